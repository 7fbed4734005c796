//! Table `job`: claiming due jobs.

use std::sync::Arc;
use std::time::Duration;

use postrider_core::{Backoff, Event, Payload, REPLAY_ID_HEADER};
use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::Json;
use uuid::Uuid;

use super::{InLane, Param, Store, Taken};
use crate::{Error, JobLease};

/// A job that this session just claimed.
#[derive(Debug)]
pub(crate) struct Claimed {
    pub(crate) lease: JobLease,
    pub(crate) subscription_id: i32,
    /// The number of this attempt, 1 for the first.
    pub(crate) attempt: i32,
    pub(crate) budget: AttemptBudget,
    pub(crate) origin: String,
    /// The replay that created the job, if any.
    pub(crate) replay_id: Option<i64>,
    pub(crate) priority: i16,
    pub(crate) due_at: OffsetDateTime,
    pub(crate) policy: Arc<ClaimPolicy>,
    /// The job's lane, if any.
    pub(crate) lane: Option<InLane>,
    /// The job's payload, or a read error that affects only this job.
    pub(crate) found: Result<Found, Error>,
    /// The job's own key, such as the endpoint of a webhook delivery.
    pub(crate) key: Option<String>,
}

impl Claimed {
    /// The payload's size in bytes.
    pub(crate) fn payload_bytes(&self) -> usize {
        match &self.found {
            Ok(Found::Event(event)) => match &event.payload {
                Payload::Json(text) => text.get().len(),
                Payload::Bytes { body, .. } => body.len(),
            },
            Ok(Found::Enqueued(job)) => job.arguments.get().len(),
            Err(_) => 0,
        }
    }

    /// Adds the replay's id to the event's headers, which is how sinks and pull clients get it.
    pub(crate) fn add_replay_header(&mut self) {
        if let (Some(id), Ok(Found::Event(event))) = (self.replay_id, &mut self.found) {
            event.headers.insert(REPLAY_ID_HEADER.to_owned(), id.to_string());
        }
    }

    /// Whether this is a replay or a manual redelivery.
    pub(crate) fn is_replay(&self) -> bool {
        matches!(self.origin.as_str(), "replay" | "redeliver")
    }
}

/// The payload of a claimed job.
#[derive(Debug)]
pub(crate) enum Found {
    /// A delivery has an event.
    Event(Event),
    /// An enqueued job has arguments.
    Enqueued(EnqueuedJob),
}

/// The fields specific to an enqueued job.
#[derive(Debug)]
pub(crate) struct EnqueuedJob {
    pub(crate) arguments: Box<RawValue>,
    pub(crate) tenant: String,
    pub(crate) key: Option<String>,
    pub(crate) tick_at: Option<OffsetDateTime>,
}

/// An attempt's position in its job's retry policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct AttemptBudget {
    /// The attempt's number since the last manual retry, which selects the backoff step.
    pub(crate) step: i32,
    /// The number of attempts left after this attempt.
    pub(crate) left: i32,
}

impl AttemptBudget {
    /// Reads the budget from a row with the column names of `job`.
    pub(super) fn of(row: &Row, policy: &ClaimPolicy) -> Result<Self, Error> {
        let (attempt, extra): (i32, i32) =
            (row.try_get("attempt")?, row.try_get("extra_attempts")?);
        let before: Option<i32> = row.try_get("attempts_before")?;
        let left = match attempt {
            // The counter would overflow, so this is the last attempt.
            i32::MAX => 0,
            _ => policy.max_attempts.saturating_add(extra).saturating_sub(attempt),
        };
        Ok(Self { step: attempt.saturating_sub(before.unwrap_or(0)), left })
    }
}

/// The policy in force when a job was claimed.
#[derive(Debug, Clone)]
pub(crate) struct ClaimPolicy {
    pub(crate) max_attempts: i32,
    pub(crate) backoff: Backoff,
    pub(crate) timeout: Duration,
}

impl Store {
    /// Claims up to `most` due jobs from one of `subscriptions`, scanning from the bounds `from`.
    /// Returns only the lease; the jobs are read separately.
    pub(crate) async fn claim_jobs(
        &self,
        session: Uuid,
        subscriptions: &[i32],
        most: usize,
        from: &[OffsetDateTime],
    ) -> Result<Option<Taken>, Error> {
        let shift = self.clock.shift();
        let most = i64::try_from(most).unwrap_or(i64::MAX);
        let params: &[Param<'_>] = &[&session, &subscriptions, &most, &shift, &from];
        Taken::of(self.query(&self.statements.claim_jobs, params).await?.first())
    }
}

/// Reads the policy. An unparsable backoff (from a hand-edited row) falls back to the default,
/// because the jobs are already claimed.
pub(super) fn policy(row: &Row) -> Result<ClaimPolicy, Error> {
    let timeout_ms: i64 = row.try_get("timeout_ms")?;
    let backoff: Json<Backoff> = row.try_get("backoff").unwrap_or_else(|error| {
        tracing::warn!(%error, "a subscription's backoff cannot be read; using the default");
        Json(Backoff::default())
    });
    Ok(ClaimPolicy {
        max_attempts: row.try_get("max_attempts")?,
        backoff: backoff.0,
        timeout: Duration::from_millis(u64::try_from(timeout_ms).unwrap_or(1)),
    })
}
