//! Webhook deliveries, which are rows of `job` and `job_history`: their log, and redelivery.
//!
//! The idempotency key of a redelivery is stored in its transaction, and only on success, so that
//! a request that failed can be repeated.

use std::time::Duration;

use time::OffsetDateTime;
use tokio_postgres::Row;

use super::endpoint::one;
use super::{Store, check_time, micros};
use crate::model::delivery::{Delivered, DeliveryFilter, EventReceiver, Recalled};
use crate::model::job::{JobView, Retried};
use crate::model::request_key::RequestKey;
use crate::sql::{self, Named as _};
use crate::webhook::{DELIVERY, Endpoint};
use crate::{Error, ErrorKind, JobState};

/// The selection and pacing of a redelivery.
pub(crate) struct Redelivery<'a> {
    pub(crate) endpoint: i64,
    pub(crate) since: OffsetDateTime,
    /// `missing`, `discarded` or `all`.
    pub(crate) which: &'a str,
    pub(crate) only_counts: bool,
    /// The interval between the due times of the new deliveries.
    pub(crate) apart: Duration,
    /// Restricts the redelivery to one event.
    pub(crate) only_event: Option<i64>,
}

/// The result of one chunk of a redelivery.
pub(crate) struct RedeliveredChunk {
    pub(crate) looked_at: i64,
    pub(crate) last_seq: Option<i64>,
    pub(crate) meant: i64,
    pub(crate) unverified: i64,
    pub(crate) before_creation: i64,
}

/// The results of a redelivery. The index into this array is stored under the idempotency key.
static STORED_RESULTS: [Recalled; 4] = [
    Recalled::SentAgain,
    Recalled::Retried(Retried::DueNow),
    Recalled::Retried(Retried::WasDue),
    Recalled::Retried(Retried::Revived),
];

impl Store {
    /// The id of the job kind of deliveries.
    pub(crate) async fn delivery_kind(&self) -> Result<i32, Error> {
        let known = self.subscriptions().await?;
        let kind = known.iter().find(|known| known.declared.name == DELIVERY);
        kind.map(|kind| kind.id).ok_or_else(|| {
            Error::new(ErrorKind::NotFound, format!("the kind `{DELIVERY}` was deleted"))
        })
    }

    /// An endpoint's deliveries, newest event first, optionally only those of `events`.
    pub(crate) async fn deliveries(
        &self,
        endpoint: &Endpoint,
        filter: &DeliveryFilter,
        events: Option<&[i64]>,
    ) -> Result<Vec<Delivered>, Error> {
        let states = filter.state.map(|view| vec![view.stored().as_str()]);
        let was_tried = match filter.state {
            Some(JobView::Scheduled) => Some(false),
            Some(JobView::Retryable) => Some(true),
            _ => None,
        };

        let limit = filter.limit + 1;
        let query = sql::DeliveryPage {
            endpoint_id: &endpoint.id,
            tenant: &endpoint.tenant,
            states: &states,
            was_tried: &was_tried,
            before: &filter.before,
            limit: &limit,
            seqs: &events,
        };

        let rows = self.query(query).await?;
        rows.iter().map(delivered).collect()
    }

    /// A delivery's endpoint, tenant and event; `None` if the job is not a delivery.
    pub(crate) async fn delivery_owner(
        &self,
        job: i64,
    ) -> Result<Option<(i64, String, i64, OffsetDateTime)>, Error> {
        let rows = self.query(sql::DeliveryOwner { job_id: &job }).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some((
            row.try_get("endpoint_id")?,
            row.try_get("tenant")?,
            row.try_get("event_seq")?,
            row.try_get("event_occurred_at")?,
        )))
    }

    /// Redelivers the chunk of events that follows `after`. `sent` counts the earlier deliveries.
    pub(crate) async fn send_again(
        &self,
        redelivery: &Redelivery<'_>,
        after: i64,
        most: i64,
        sent: i64,
    ) -> Result<RedeliveredChunk, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.admit(&transaction, sql::DeliveryAgain::statement()).await?;
        self.query_on(&transaction, sql::RoutingShare { is_durable: &true }).await?;

        let chunk = self.send_again_in(&transaction, redelivery, after, most, sent).await?;
        transaction.commit().await?;
        Ok(chunk)
    }

    /// Redelivers a chunk in the caller's transaction, which must share the routing lock.
    pub(super) async fn send_again_in(
        &self,
        transaction: &super::PooledTransaction<'_>,
        redelivery: &Redelivery<'_>,
        after: i64,
        most: i64,
        sent: i64,
    ) -> Result<RedeliveredChunk, Error> {
        check_time("since", Some(redelivery.since))?;

        let apart = micros(redelivery.apart);
        let first = apart.saturating_mul(sent);
        let query = sql::DeliveryAgain {
            endpoint_id: &redelivery.endpoint,
            since: &redelivery.since,
            after: &after,
            scan_max: &most,
            which: &redelivery.which,
            dry_run: &redelivery.only_counts,
            first_delay_us: &first,
            interval_us: &apart,
            only_seq: &redelivery.only_event,
        };
        let rows = self.query_on(transaction, query).await?;

        let row = one(&rows)?;
        Ok(RedeliveredChunk {
            looked_at: row.try_get("looked_at")?,
            last_seq: row.try_get("last_seq")?,
            meant: row.try_get("meant")?,
            unverified: row.try_get("unverified")?,
            before_creation: row.try_get("before_creation")?,
        })
    }

    /// An event's deliveries to at most `limit` of the endpoints that subscribe to its type.
    pub(crate) async fn deliveries_of_event(
        &self,
        seq: i64,
        occurred_at: OffsetDateTime,
        limit: i64,
    ) -> Result<Vec<EventReceiver>, Error> {
        let query = sql::DeliveryOfEvent { seq: &seq, occurred_at: &occurred_at, limit: &limit };
        let rows = self.query(query).await?;

        let receiver = |row: &Row| {
            let state: Option<&str> = row.try_get("state")?;
            Ok(EventReceiver {
                endpoint_id: row.try_get("id")?,
                url: row.try_get("url")?,
                is_disabled: row.try_get("is_disabled")?,
                job_id: row.try_get("job_id")?,
                state: state.map(str::parse).transpose()?,
            })
        };
        rows.iter().map(receiver).collect()
    }

    /// The events with `subject` among at most `limit` deliveries of an endpoint. Also returns
    /// where the scan stopped, if it was cut short.
    pub(crate) async fn delivered_events(
        &self,
        endpoint: &Endpoint,
        subject: &str,
        before: Option<i64>,
        limit: i64,
    ) -> Result<(Vec<i64>, Option<i64>), Error> {
        let query = sql::DeliverySubject {
            endpoint_id: &endpoint.id,
            tenant: &endpoint.tenant,
            subject: &subject,
            before: &before,
            scan_max: &limit,
        };

        let row = self.only_row(query).await?;
        Ok((row.try_get("events")?, row.try_get("scanned_to")?))
    }

    /// A delivery's age, and how often its receiver has postponed it.
    pub(crate) async fn delivery_put_off(&self, job: i64) -> Result<(Duration, i32), Error> {
        let rows = self.query(sql::DeliveryPutOff { job_id: &job }).await?;
        // The job was settled elsewhere, so this attempt's outcome will be stale anyway.
        let Some(row) = rows.first() else { return Ok((Duration::ZERO, 0)) };

        let age_us: i64 = row.try_get("age_us")?;
        let times: i64 = row.try_get("times")?;
        let age = Duration::from_micros(u64::try_from(age_us).unwrap_or(0));
        Ok((age, i32::try_from(times).unwrap_or(i32::MAX)))
    }

    /// Resends a delivery: a pending delivery becomes due now, a discarded delivery gets fresh
    /// attempts, and a completed delivery is repeated as `redelivery` specifies. Idempotent with a
    /// key.
    pub(crate) async fn recall(
        &self,
        job: i64,
        redelivery: &Redelivery<'_>,
        key: Option<&RequestKey>,
    ) -> Result<Recalled, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;

        if let Some(key) = key
            && let Some(made) = self.take_request_key(&transaction, key).await?
        {
            let known = usize::try_from(made.id).ok().and_then(|index| STORED_RESULTS.get(index));
            return Ok(known.copied().unwrap_or(Recalled::SentAgain));
        }

        let recalled = match self.retry_job_in(&transaction, job).await? {
            Retried::Conflict(JobState::Completed) => {
                let sent = self.send_again_in(&transaction, redelivery, 0, 1, 0).await?;
                if sent.meant > 0 { Recalled::SentAgain } else { Recalled::NotWanted }
            }
            retried => Recalled::Retried(retried),
        };

        let index = STORED_RESULTS.iter().position(|kept| *kept == recalled);
        if let Some(made) = index.and_then(|index| i64::try_from(index).ok()) {
            if let Some(key) = key {
                self.keep_request_key(&transaction, key, made).await?;
            }
            self.query_on(&transaction, sql::Notify { payload: &"changed" }).await?;
            transaction.commit().await?;
        }
        Ok(recalled)
    }
}

fn delivered(row: &Row) -> Result<Delivered, Error> {
    let shown: &str = row.try_get("shown")?;
    Ok(Delivered {
        id: row.try_get("id")?,
        state: shown.parse::<JobView>()?,
        origin: row.try_get("origin")?,
        event_seq: row.try_get("event_seq")?,
        event_id: row.try_get("event_id")?,
        event_type: row.try_get("event_type")?,
        subject: row.try_get("subject")?,
        attempt: row.try_get("attempt")?,
        due_at: row.try_get("due_at")?,
        finished_at: row.try_get("finished_at")?,
        status: row.try_get("status")?,
        took_ms: row.try_get("took_ms")?,
        last_error: row.try_get("last_error")?,
    })
}
