//! A job as a claim returns it, with its payload and the policy of its subscription.

use std::sync::Arc;
use std::time::Duration;

use postrider_core::{Backoff, Event, Headers, OnFailure, Payload};
use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::Json;
use uuid::Uuid;

use super::InLane;
use crate::model::difference::Versions;
use crate::model::job_context::delivery_key;
use crate::{Error, JobLease};

/// A job that this session just claimed.
#[derive(Debug)]
pub(crate) struct ClaimedJob {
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
    pub(crate) payload: Result<JobPayload, Error>,
    /// The job's own key, such as the endpoint of a webhook delivery.
    pub(crate) key: Option<String>,
    /// Whether the job may be in a batch.
    pub(crate) is_batched: bool,
    /// The batch in which it was claimed.
    pub(crate) batch: Option<BatchRow>,
    /// Whether a batch handler must get the job in a call of its own, as after a failure.
    pub(crate) runs_alone: bool,
    /// How many of its latest runs ended with their process.
    pub(crate) crashes: i16,
    /// The idempotency key of the job itself. One that a fan-out created has none.
    pub(crate) own_key: Option<Uuid>,
    /// `None` unless an earlier run has asked for a step.
    pub(crate) versions: Option<Versions>,
}

/// A row of a batched subscription as it was claimed, which may have a single job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct BatchRow {
    pub(crate) id: i64,
    pub(crate) token: i64,
    pub(crate) size: i16,
}

impl ClaimedJob {
    /// The payload's size in bytes.
    pub(crate) fn payload_bytes(&self) -> usize {
        match &self.payload {
            Ok(JobPayload::Event(event)) => match &event.payload {
                Payload::Json(text) => text.get().len(),
                Payload::Bytes { body, .. } => body.len(),
            },
            Ok(JobPayload::Enqueued(job)) => job.arguments.get().len(),
            Err(_) => 0,
        }
    }

    /// Whether this is a replay or a manual redelivery.
    pub(crate) fn is_replay(&self) -> bool {
        matches!(self.origin.as_str(), "replay" | "redeliver")
    }

    /// Whether the job has no attempt left after this one. A job that blocks its lane is retried
    /// without end.
    pub(crate) fn is_last_attempt(&self) -> bool {
        let blocks_lane = self.lane.is_some_and(|lane| lane.on_failure == Some(OnFailure::Block));
        self.budget.left <= 0 && !blocks_lane
    }
}

/// The payload of a claimed job.
#[derive(Debug)]
pub(crate) enum JobPayload {
    /// A delivery has an event.
    Event(Event),
    /// An enqueued job has arguments.
    Enqueued(EnqueuedJob),
}

impl JobPayload {
    /// The headers of the event, or of the enqueued job.
    pub(crate) fn headers(&self) -> &Headers {
        match self {
            Self::Event(event) => &event.headers,
            Self::Enqueued(job) => &job.headers,
        }
    }

    /// Returns the key that a handler passes to other systems; see [`ClaimedJob::own_key`].
    pub(crate) fn idempotency_key(&self, subscription: &str, own_key: Option<Uuid>) -> Uuid {
        match self {
            Self::Event(event) => delivery_key(event, subscription, own_key),
            Self::Enqueued(job) => job.idempotency_key,
        }
    }
}

/// The fields specific to an enqueued job.
#[derive(Debug)]
pub(crate) struct EnqueuedJob {
    pub(crate) arguments: Box<RawValue>,
    pub(crate) headers: Headers,
    pub(crate) idempotency_key: Uuid,
    pub(crate) tenant: String,
    pub(crate) key: Option<String>,
    pub(crate) tick_at: Option<OffsetDateTime>,
    pub(crate) enqueued_at: OffsetDateTime,
    pub(crate) is_debounced: bool,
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
        let attempt: i32 = row.try_get("attempt")?;
        let extra: i32 = row.try_get("extra_attempts")?;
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
    /// The name with which the subscription was created, if it has been renamed.
    pub(crate) first_name: Option<String>,
}

impl ClaimPolicy {
    /// Returns the name that goes into the idempotency keys of the subscription `name`.
    pub(crate) fn name_in_keys<'a>(&'a self, name: &'a str) -> &'a str {
        self.first_name.as_deref().unwrap_or(name)
    }
}

/// Reads the policy. An unparsable backoff (from a hand-edited row) falls back to the default,
/// because the jobs are already claimed.
pub(super) fn policy(row: &Row) -> Result<ClaimPolicy, Error> {
    let timeout_ms: i64 = row.try_get("timeout_ms")?;
    let backoff: Json<Backoff> = row.try_get("backoff").unwrap_or_else(|error| {
        crate::log_rarely!(
            warn, cause = error,
            %error, "a subscription's backoff cannot be read; using the default"
        );
        Json(Backoff::default())
    });

    let former_names: Option<Vec<String>> = row.try_get("former_names")?;
    Ok(ClaimPolicy {
        first_name: former_names.into_iter().flatten().next(),
        max_attempts: row.try_get("max_attempts")?,
        backoff: backoff.0,
        timeout: Duration::from_millis(u64::try_from(timeout_ms).unwrap_or(1)),
    })
}
