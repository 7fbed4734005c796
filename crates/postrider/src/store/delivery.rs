//! Webhook deliveries, which are rows of `job` and `job_history`: their log, and redelivery.
//!
//! The idempotency key of a redelivery is stored in its transaction, and only on success, so that
//! a request that failed can be repeated.

use std::time::Duration;

use time::OffsetDateTime;
use tokio_postgres::Row;
use uuid::Uuid;

use super::endpoint::one;
use super::{Param, Store, micros};
use crate::model::delivery::{Delivered, DeliveryFilter, EventReceiver, Recalled};
use crate::model::job::{JobView, Retried};
use crate::model::request_key::RequestKey;
use crate::webhook::{DELIVERY, Endpoint};
use crate::{Error, ErrorKind, JobState};

/// Which deliveries are sent again, and how.
pub(crate) struct Again<'a> {
    pub(crate) endpoint: i64,
    pub(crate) since: OffsetDateTime,
    /// `missing`, `discarded` or `all`.
    pub(crate) which: &'a str,
    pub(crate) only_counts: bool,
    /// How far apart they are due.
    pub(crate) apart: Duration,
    /// This event alone.
    pub(crate) only_event: Option<i64>,
}

/// What one batch of them came to.
pub(crate) struct AgainBatch {
    pub(crate) looked_at: i64,
    pub(crate) last_seq: Option<i64>,
    pub(crate) meant: i64,
}

/// What a delivery that was sent again came to. The place here is what is kept under the key.
static KEPT: [Recalled; 4] = [
    Recalled::SentAgain,
    Recalled::Retried(Retried::DueNow),
    Recalled::Retried(Retried::WasDue),
    Recalled::Retried(Retried::Revived),
];

impl Store {
    /// The id of the kind of jobs that deliveries are.
    pub(crate) async fn delivery_kind(&self) -> Result<i32, Error> {
        let known = self.subscriptions().await?;
        let kind = known.iter().find(|known| known.declared.name == DELIVERY);
        kind.map(|kind| kind.id).ok_or_else(|| {
            Error::new(ErrorKind::NotFound, format!("the kind `{DELIVERY}` was deleted"))
        })
    }

    /// Deliveries of an endpoint, those of the newest events first.
    pub(crate) async fn deliveries(
        &self,
        endpoint: &Endpoint,
        filter: &DeliveryFilter,
    ) -> Result<Vec<Delivered>, Error> {
        let states = filter.state.map(|view| vec![view.stored().as_str()]);
        let limit = filter.limit + 1;
        let params: &[Param<'_>] =
            &[&endpoint.id, &endpoint.tenant, &states, &filter.before, &limit, &self.clock.shift()];
        let rows = self.query(&self.statements.delivery_page, params).await?;
        rows.iter().map(delivered).collect()
    }

    /// Which endpoint a delivery is for, with its tenant and event; `None` when it is none.
    pub(crate) async fn delivery_owner(
        &self,
        job: i64,
    ) -> Result<Option<(i64, String, i64, OffsetDateTime)>, Error> {
        let rows = self.query(&self.statements.delivery_owner, &[&job]).await?;
        let Some(row) = rows.first() else { return Ok(None) };
        Ok(Some((
            row.try_get("endpoint_id")?,
            row.try_get("tenant")?,
            row.try_get("event_seq")?,
            row.try_get("event_occurred_at")?,
        )))
    }

    /// Sends a batch of events to an endpoint again, those after `after`; `sent` were before them.
    pub(crate) async fn send_again(
        &self,
        again: &Again<'_>,
        after: i64,
        most: i64,
        sent: i64,
    ) -> Result<AgainBatch, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        self.query_on(&transaction, &self.statements.routing_share, &[&true]).await?;
        let batch = self.send_again_in(&transaction, again, (after, most), sent).await?;
        transaction.commit().await?;
        Ok(batch)
    }

    /// The same in a transaction that has the routing lock in share mode.
    pub(super) async fn send_again_in(
        &self,
        transaction: &super::LinkTransaction<'_>,
        again: &Again<'_>,
        (after, most): (i64, i64),
        sent: i64,
    ) -> Result<AgainBatch, Error> {
        let apart = micros(again.apart);
        let first = apart.saturating_mul(sent);
        let params: &[Param<'_>] = &[
            &again.endpoint,
            &again.since,
            &after,
            &most,
            &again.which,
            &again.only_counts,
            &first,
            &apart,
            &self.clock.shift(),
            &again.only_event,
        ];
        let rows = self.query_on(transaction, &self.statements.delivery_again, params).await?;
        let row = one(&rows)?;
        Ok(AgainBatch {
            looked_at: row.try_get("looked_at")?,
            last_seq: row.try_get("last_seq")?,
            meant: row.try_get("meant")?,
        })
    }

    /// What became of an event at the endpoints that ask for its type, `limit` of them at most.
    pub(crate) async fn deliveries_of_event(
        &self,
        seq: i64,
        occurred_at: OffsetDateTime,
        limit: i64,
    ) -> Result<Vec<EventReceiver>, Error> {
        let params: &[Param<'_>] = &[&seq, &occurred_at, &limit];
        let rows = self.query(&self.statements.delivery_of_event, params).await?;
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

    /// What stands between an event and an endpoint.
    pub(crate) async fn delivery_why(&self, id: i64, event: Uuid) -> Result<Option<Row>, Error> {
        let rows = self.query(&self.statements.delivery_why, &[&id, &event]).await?;
        Ok(rows.into_iter().next())
    }

    /// For how long a delivery has been there, and how often its receiver asked to wait.
    pub(crate) async fn delivery_put_off(&self, job: i64) -> Result<(Duration, i32), Error> {
        let params: &[Param<'_>] = &[&job, &self.clock.shift()];
        let rows = self.query(&self.statements.delivery_put_off, params).await?;
        // Somebody else settled it: whatever is said of it now comes too late.
        let Some(row) = rows.first() else { return Ok((Duration::ZERO, 0)) };
        let (age_us, times): (i64, i64) = (row.try_get("age_us")?, row.try_get("times")?);
        let age = Duration::from_micros(u64::try_from(age_us).unwrap_or(0));
        Ok((age, i32::try_from(times).unwrap_or(i32::MAX)))
    }

    /// Sends a delivery again: one that waits now, one that was given up with new attempts, one
    /// that was delivered once more, as `again` says. With a key, however often the request is
    /// repeated.
    pub(crate) async fn recall(
        &self,
        job: i64,
        again: &Again<'_>,
        key: Option<&RequestKey>,
    ) -> Result<Recalled, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        if let Some(key) = key
            && let Some(made) = self.take_request_key(&transaction, key).await?
        {
            let known = usize::try_from(made.id).ok().and_then(|place| KEPT.get(place));
            return Ok(known.copied().unwrap_or(Recalled::SentAgain));
        }
        let recalled = match self.retry_job_in(&transaction, job).await? {
            Retried::Conflict(JobState::Completed) => {
                let sent = self.send_again_in(&transaction, again, (0, 1), 0).await?;
                if sent.meant > 0 { Recalled::SentAgain } else { Recalled::NotWanted }
            }
            retried => Recalled::Retried(retried),
        };
        let place = KEPT.iter().position(|kept| *kept == recalled);
        if let Some(made) = place.and_then(|place| i64::try_from(place).ok()) {
            if let Some(key) = key {
                self.keep_request_key(&transaction, key, made).await?;
            }
            self.query_on(&transaction, &self.statements.bell_ring, &[&"changed"]).await?;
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
