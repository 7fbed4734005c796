//! What administration asks about endpoints and their deliveries.
//!
//! How it fails: the database's error; a change that failed has changed nothing. Invariant: what is
//! sealed is bound to its tenant and row, also after it was wrapped anew.

use std::collections::BTreeMap;
use std::time::Duration;

use postrider_core::{Check, EventType, Exposure, Globs, Rate, SinkKind, Subscription, TypeName};
use time::OffsetDateTime;
use tokio_postgres::Row;
use uuid::Uuid;

use super::endpoints::{one, open_headers, place_of};
use super::{Param, Store, micros};
use crate::model::delivery::{Delivered, DeliveryFilter, EventReceiver};
use crate::model::job::JobView;
use crate::webhook::{
    BodyFormat, DELIVERY, Endpoint, EndpointState, FANOUT, MasterKeys, Webhooks, allowed_rate,
    policy,
};
use crate::{Error, ErrorKind};

/// Most seals that are looked at together.
const SEALED_BATCH: i64 = 500;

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

impl Store {
    /// Declares what all endpoints share: their subscription, the kind of their deliveries, and the
    /// types that tell of endpoints in trouble.
    pub(crate) async fn set_up_endpoints(&self) -> Result<(), Error> {
        let known = self.subscriptions().await?;
        if known.iter().any(|known| known.declared.name == FANOUT) {
            return Ok(());
        }
        let mut fanout = Subscription::new(FANOUT, ["**"])?;
        fanout.sink = SinkKind::Webhook;
        let own = |name: &str, description: &str| {
            Ok::<_, Error>(EventType {
                name: TypeName::parse(name)?,
                description: description.to_owned(),
                exposure: Exposure::Internal,
                version: 1,
                schema: None,
                check: Check::default(),
            })
        };
        let types = [
            own("postrider.endpoint.failing", "An endpoint fails and will be disabled.")?,
            own("postrider.endpoint.disabled", "An endpoint gets no webhooks any more.")?,
        ];
        let kind = policy::kind().into_subscription();
        self.declare(&types, &[fanout, kind], None).await?;
        Ok(())
    }

    /// Draws the ids of a new endpoint and of a new secret.
    pub(crate) async fn endpoint_numbers(&self) -> Result<(i64, i64), Error> {
        let rows = self.query(&self.statements.endpoint_number, &[]).await?;
        let row = one(&rows)?;
        Ok((row.try_get("endpoint_id")?, row.try_get("secret_id")?))
    }

    /// The id of the kind of jobs that deliveries are.
    pub(crate) async fn delivery_kind(&self) -> Result<i32, Error> {
        let known = self.subscriptions().await?;
        let kind = known.iter().find(|known| known.declared.name == DELIVERY);
        kind.map(|kind| kind.id).ok_or_else(|| {
            Error::new(ErrorKind::NotFound, format!("the kind `{DELIVERY}` was deleted"))
        })
    }

    /// Endpoints with what is sealed, newest first.
    pub(crate) async fn endpoints(
        &self,
        tenant: Option<&str>,
        id: Option<i64>,
        before: Option<i64>,
        limit: i64,
    ) -> Result<Vec<Endpoint>, Error> {
        let params: &[Param<'_>] = &[&tenant, &id, &before, &limit, &self.clock.shift()];
        let rows = self.query(&self.statements.endpoint_list, params).await?;
        rows.iter().map(stored_endpoint).collect()
    }

    /// The headers of an endpoint with their values.
    pub(crate) async fn endpoint_headers(
        &self,
        id: i64,
        webhooks: &Webhooks,
    ) -> Result<BTreeMap<String, String>, Error> {
        let params: &[Param<'_>] = &[&vec![id], &self.clock.shift()];
        let rows = self.query(&self.statements.endpoint_read, params).await?;
        let Some(row) = rows.first() else { return Ok(BTreeMap::new()) };
        open_headers(row, webhooks, id, row.try_get("tenant")?)
    }

    /// Wraps what is sealed under other master keys, a batch at a time. Returns how many were
    /// changed, and whether there may be more.
    pub(crate) async fn rewrap(&self, keys: &MasterKeys) -> Result<(i64, bool), Error> {
        let params: &[Param<'_>] = &[&keys.current_id(), &SEALED_BATCH];
        let rows = self.query(&self.statements.endpoint_sealed, params).await?;
        let mut changed = 0;
        for row in &rows {
            let (kind, id): (&str, i64) = (row.try_get("kind")?, row.try_get("id")?);
            let tenant: &str = row.try_get("tenant")?;
            let (key_id, bytes): (String, Vec<u8>) =
                (row.try_get("key_id")?, row.try_get("sealed")?);
            let place = place_of(kind, tenant, id);
            let sealed = crate::webhook::Sealed { key_id, bytes };
            let anew = keys.seal(&place, &keys.open(&place, &sealed)?);
            let params: &[Param<'_>] = &[&kind, &id, &sealed.bytes, &anew.key_id, &anew.bytes];
            let rows = self.query(&self.statements.endpoint_rewrap, params).await?;
            changed += one(&rows)?.try_get::<_, i64>("changed")?;
        }
        Ok((changed, i64::try_from(rows.len()).unwrap_or(0) == SEALED_BATCH))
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
}

/// Reads a row of `endpoint_list`.
pub(super) fn stored_endpoint(row: &Row) -> Result<Endpoint, Error> {
    let is_disabled = row.try_get::<_, Option<OffsetDateTime>>("disabled_at")?.is_some();
    let failing_since: Option<OffsetDateTime> = row.try_get("failing_since")?;
    let format: &str = row.try_get("format")?;
    let own = row.try_get::<_, Option<i32>>("rate_jobs")?.zip(row.try_get("rate_per_ms")?);
    let own_rate = own.map(|(jobs, per_ms)| Rate { jobs, per_ms });
    Ok(Endpoint {
        id: row.try_get("id")?,
        tenant: row.try_get("tenant")?,
        url: row.try_get("url")?,
        description: row.try_get("description")?,
        types: Globs::parse(row.try_get::<_, Vec<String>>("globs")?)?,
        subjects: row.try_get::<_, Option<_>>("subjects")?.unwrap_or_default(),
        filter: row.try_get("filter_text")?,
        header_names: row.try_get("header_names")?,
        format: format.parse().unwrap_or(BodyFormat::Standard),
        permanent_statuses: row.try_get("permanent_statuses")?,
        running_max: row.try_get("running_max")?,
        rate: allowed_rate(own_rate, row.try_get("allowed_per_minute")?),
        own_rate,
        state: match (is_disabled, failing_since) {
            (true, _) => EndpointState::Disabled,
            (false, Some(_)) => EndpointState::Failing,
            (false, None) => EndpointState::Healthy,
        },
        disabled_reason: row.try_get("disabled_reason")?,
        failing_since,
        warned_percent: row.try_get("warned_percent")?,
        last_error: row.try_get("last_error")?,
        public_key: row.try_get("public_key")?,
        old_secret_expires_at: row.try_get("old_secret_expires_at")?,
        consented_at: row.try_get("consented_at")?,
        created_at: row.try_get("created_at")?,
    })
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
