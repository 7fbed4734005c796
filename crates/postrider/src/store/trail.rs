//! The facts behind an event's trail: its jobs, and the settings that applied to its fan-out.
//!
//! Table `routing_history` has replaced settings. The settings at some point are those of the
//! first entry after it, or else the current ones.

use std::collections::HashMap;

use time::OffsetDateTime;
use tokio_postgres::Row;

use super::Store;
use crate::model::event::EventDetail;
use crate::model::trail::{EndedWait, TrailJob};
use crate::sql;
use crate::{Error, Event, Globs, SinkKind, TypeName};

/// The circumstances of an event's fan-out.
#[derive(Debug)]
pub(crate) struct Routing {
    pub(crate) was_internal: bool,
    pub(crate) is_internal: bool,
    /// Whether the history has every change since the fan-out.
    pub(crate) has_history: bool,
    /// Whether no type or subscription has changed since the fan-out.
    pub(crate) is_unchanged: bool,
    /// Whether the subscription that serves endpoints existed; `None` if it does not exist now.
    pub(crate) had_webhooks: Option<bool>,
    /// Whether a relay is running now.
    pub(crate) has_relay: bool,
}

/// A subscription or endpoint, compared with an event under the settings of that time.
#[derive(Debug)]
pub(crate) struct Candidate {
    pub(crate) name: String,
    pub(crate) endpoint_id: Option<i64>,
    pub(crate) is_deleted: bool,
    pub(crate) job_id: Option<i64>,
    pub(crate) coalesced_into: Option<i64>,
    pub(crate) replay_id: Option<i64>,
    /// Whether it was created after the fan-out.
    pub(crate) is_later: bool,
    /// Whether the settings have been replaced since.
    pub(crate) has_changed: bool,
    pub(crate) globs: Vec<String>,
    pub(crate) tenant: Option<String>,
    pub(crate) filter: Option<String>,
    pub(crate) disabled_reason: Option<String>,
    /// Whether it receives only external types.
    pub(crate) is_external: bool,
    pub(crate) matches_type: bool,
    pub(crate) matches_subject: bool,
    /// Whether an endpoint's filter rejects the event. Subscription filters are not evaluated,
    /// because the `fanout` row shows their result.
    pub(crate) is_filtered: bool,
}

impl Store {
    /// Reads the circumstances of an event's fan-out.
    pub(crate) async fn trail_routing(
        &self,
        event: &Event,
        detail: &EventDetail,
    ) -> Result<Routing, Error> {
        let query = sql::TrailRouting {
            event_type: &event.event_type,
            routing_version: &detail.routing_version,
            fanned_out_at: &detail.fanned_out_at,
        };
        let row = self.only_row(query).await?;
        Ok(Routing {
            was_internal: row.try_get("was_internal")?,
            is_internal: row.try_get("is_internal")?,
            has_history: row.try_get("has_history")?,
            is_unchanged: row.try_get("is_unchanged")?,
            had_webhooks: row.try_get("had_webhooks")?,
            has_relay: row.try_get("has_relay")?,
        })
    }

    /// Compares an event with the subscriptions as of a routing version.
    pub(crate) async fn trail_subscriptions(
        &self,
        event: &Event,
        version: Option<i64>,
    ) -> Result<Vec<Candidate>, Error> {
        let query = sql::TrailSubscriptions {
            seq: &event.seq,
            occurred_at: &event.occurred_at,
            routing_version: &version,
        };
        let rows = self.query(query).await?;

        // An event may be poisoned precisely because its type is malformed.
        let event_type = TypeName::parse(event.event_type.as_str()).ok();
        rows.iter().map(|row| subscription(row, event_type.as_ref())).collect()
    }

    /// Compares an event with one endpoint, or with those of its tenant, as of a point in time.
    /// Returns at least `limit` endpoints if there are that many.
    pub(crate) async fn trail_endpoints(
        &self,
        event: &Event,
        at: Option<OffsetDateTime>,
        only: Option<i64>,
        limit: i64,
    ) -> Result<Vec<Candidate>, Error> {
        let query = sql::TrailEndpoints {
            seq: &event.seq,
            occurred_at: &event.occurred_at,
            settings_at: &at,
            endpoint_id: &only,
            candidates_max: &limit,
        };
        self.query(query).await?.iter().map(endpoint).collect()
    }

    /// Lists the waits that an event has ended.
    pub(crate) async fn trail_waits(&self, seq: i64, limit: i64) -> Result<Vec<EndedWait>, Error> {
        let rows = self.query(sql::TrailWaits { seq: &seq, rows_max: &limit }).await?;
        let waits = rows.iter().map(|row| {
            Ok(EndedWait {
                job_id: row.try_get("job_id")?,
                subscription: row.try_get("subscription")?,
                step: row.try_get("step")?,
                ended_at: row.try_get("finished_at")?,
            })
        });
        waits.collect()
    }

    /// Reads the progress of jobs, omitting those that were deleted.
    pub(crate) async fn trail_jobs(&self, ids: &[i64]) -> Result<HashMap<i64, TrailJob>, Error> {
        let mut jobs = HashMap::new();
        if ids.is_empty() {
            return Ok(jobs);
        }

        let query = sql::TrailJobs { job_ids: &ids };
        for row in self.query(query).await? {
            let job = TrailJob {
                id: row.try_get("id")?,
                state: row.try_get::<_, &str>("shown")?.parse()?,
                attempt: row.try_get("attempt")?,
                started_at: row.try_get("started_at")?,
                finished_at: row.try_get("finished_at")?,
                reason: super::job_reasons::reason(&row)?,
                last_error: row.try_get("last_error")?,
                waiting: None,
            };
            jobs.insert(job.id, job);
        }
        Ok(jobs)
    }
}

fn subscription(row: &Row, event_type: Option<&TypeName>) -> Result<Candidate, Error> {
    let globs: Vec<String> = row.try_get("globs")?;
    let parsed = Globs::parse(globs.iter().map(String::as_str))?;
    let sink = row.try_get::<_, &str>("sink")?.parse::<SinkKind>().ok();
    Ok(Candidate {
        name: row.try_get("name")?,
        endpoint_id: None,
        is_deleted: row.try_get("is_deleted")?,
        job_id: row.try_get("job_id")?,
        coalesced_into: row.try_get("coalesced_into")?,
        replay_id: row.try_get("replay_id")?,
        is_later: row.try_get("is_later")?,
        has_changed: row.try_get("has_changed")?,
        globs,
        tenant: row.try_get("tenant")?,
        filter: row.try_get("filter")?,
        disabled_reason: None,
        is_external: sink.is_none_or(SinkKind::is_external),
        matches_type: event_type.is_some_and(|name| parsed.matches(name)),
        matches_subject: true,
        is_filtered: false,
    })
}

fn endpoint(row: &Row) -> Result<Candidate, Error> {
    let id: i64 = row.try_get("id")?;
    let url: Option<String> = row.try_get("url")?;
    Ok(Candidate {
        is_deleted: url.is_none(),
        name: url.unwrap_or_else(|| format!("endpoint {id}")),
        endpoint_id: Some(id),
        job_id: row.try_get("job_id")?,
        coalesced_into: None,
        replay_id: None,
        is_later: row.try_get("is_later")?,
        has_changed: row.try_get("has_changed")?,
        globs: row.try_get("globs")?,
        tenant: row.try_get("tenant")?,
        filter: row.try_get("filter")?,
        disabled_reason: row.try_get("disabled_reason")?,
        is_external: true,
        matches_type: row.try_get("matches_type")?,
        matches_subject: row.try_get("matches_subject")?,
        is_filtered: row.try_get("is_filtered")?,
    })
}
