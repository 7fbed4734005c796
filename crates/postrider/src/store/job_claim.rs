//! Table `job`: claiming due jobs.

use std::sync::Arc;
use std::time::Duration;

use postrider_core::{Backoff, Event, Payload};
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
    pub(crate) tries: Tries,
    pub(crate) origin: String,
    pub(crate) priority: i16,
    pub(crate) due_at: OffsetDateTime,
    pub(crate) terms: Arc<Terms>,
    /// The lane that it is in.
    pub(crate) lane: Option<InLane>,
    /// What it is about, or why that cannot be read: that is this job's alone.
    pub(crate) found: Result<Found, Error>,
    /// What the job says it is for, apart from its event.
    pub(crate) key: Option<String>,
}

impl Claimed {
    /// How large what it is about is, in bytes.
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

    /// Whether this repeats the past: a replay or a person's redelivery.
    pub(crate) fn is_replay(&self) -> bool {
        matches!(self.origin.as_str(), "replay" | "redeliver")
    }
}

/// What a claimed job is about.
#[derive(Debug)]
pub(crate) enum Found {
    /// A delivery has an event.
    Event(Event),
    /// An enqueued job has arguments.
    Enqueued(EnqueuedJob),
}

/// What an enqueued job has and a delivery has not.
#[derive(Debug)]
pub(crate) struct EnqueuedJob {
    pub(crate) arguments: Box<RawValue>,
    pub(crate) tenant: String,
    pub(crate) key: Option<String>,
    pub(crate) tick_at: Option<OffsetDateTime>,
}

/// How far an attempt is in the policy of its job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Tries {
    /// Its number since a person last sent the job again, which says how long the next wait is.
    pub(crate) step: i32,
    /// How many attempts are left after it.
    pub(crate) left: i32,
}

impl Tries {
    /// Reads them from a row that names its columns as the table does.
    pub(super) fn of(row: &Row, terms: &Terms) -> Result<Self, Error> {
        let (attempt, extra): (i32, i32) =
            (row.try_get("attempt")?, row.try_get("extra_attempts")?);
        let before: Option<i32> = row.try_get("attempts_before")?;
        let left = match attempt {
            // The count cannot grow any more, so this is the last.
            i32::MAX => 0,
            _ => terms.max_attempts.saturating_add(extra).saturating_sub(attempt),
        };
        Ok(Self { step: attempt.saturating_sub(before.unwrap_or(0)), left })
    }
}

/// The policy in force when a job was claimed.
#[derive(Debug, Clone)]
pub(crate) struct Terms {
    pub(crate) max_attempts: i32,
    pub(crate) backoff: Backoff,
    pub(crate) timeout: Duration,
}

impl Store {
    /// Claims up to `most` due jobs of one of `subscriptions`, looking at those due since `from`,
    /// which has a time for each priority. What it took is still to be read.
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

/// Reads the policy. Waits that cannot be read (somebody wrote the row by hand) are the usual ones:
/// the jobs are claimed already and must go on.
pub(super) fn terms(row: &Row) -> Result<Terms, Error> {
    let timeout_ms: i64 = row.try_get("timeout_ms")?;
    let backoff: Json<Backoff> = row.try_get("backoff").unwrap_or_else(|error| {
        tracing::warn!(%error, "a subscription's backoff cannot be read; the usual one is used");
        Json(Backoff::default())
    });
    Ok(Terms {
        max_attempts: row.try_get("max_attempts")?,
        backoff: backoff.0,
        timeout: Duration::from_millis(u64::try_from(timeout_ms).unwrap_or(1)),
    })
}
