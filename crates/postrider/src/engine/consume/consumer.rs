//! The interface between the engine and whatever does the work of a job.

use std::sync::Arc;

use postrider_core::BoxFuture;
use time::OffsetDateTime;
use uuid::Uuid;

use super::call::{CallContext, CallExit, CallResult};
use super::checkpoints::Trial;
use crate::model::difference::Versions;
use crate::store::{ClaimPolicy, ClaimedJob, JobPayload};
use crate::{Error, JobLease};

/// Does the work of a subscription's jobs.
pub(crate) trait Consumer: Send + Sync {
    /// Makes one call, which attempts each of `jobs`, and returns how the attempts ended. Only
    /// batch handlers and sinks get several jobs. The future is dropped when the call times out or
    /// is stopped; results that must survive that are saved in `context`.
    fn consume(
        self: Arc<Self>,
        jobs: Vec<JobInput>,
        context: Arc<CallContext>,
    ) -> BoxFuture<'static, CallResult>;

    /// Whether the work goes on when the call's future is dropped. If so, the supervisor only asks
    /// the consumer to stop, and the job stays leased until the future ends or the process stops.
    fn outlives_its_future(&self) -> bool {
        false
    }

    /// Whether the consumer sends messages out of the process, which it may do only under a valid
    /// lease.
    fn sends(&self) -> bool {
        false
    }

    /// Whether the consumer wants no further jobs, and only finishes those that it has.
    fn is_quiet(&self) -> bool {
        false
    }

    /// Whether the consumer is a batch handler, whose calls succeed or fail as a whole.
    fn takes_batches(&self) -> bool {
        false
    }

    /// Whether the consumer can convert a job's payload for its handler without calling that, as a
    /// rehearsal asks it to.
    fn can_read(&self) -> bool {
        false
    }

    /// Whether a sink keeps the order of a series within one call, also through a refusal.
    fn takes_series(&self) -> bool {
        false
    }

    /// See [`postrider_core::Sink::runs_batch_max`].
    fn series_batch_max(&self) -> Option<usize> {
        None
    }

    /// See [`postrider_core::Sink::is_portable`].
    fn is_portable(&self) -> bool {
        false
    }

    /// Finds out without a job whether the consumer's receiver answers.
    fn is_reachable(&self) -> BoxFuture<'_, bool> {
        Box::pin(async { true })
    }

    /// Whether the consumer declares that it completes its jobs in the transaction of their work.
    fn completes_in_transaction(&self) -> bool {
        false
    }

    /// Logs a warning where the author of the handler looks.
    fn warn(&self, words: &str) {
        tracing::warn!("{words}");
    }

    /// Returns the error of a job that has no result after a call ended with `exit`.
    fn explain(&self, exit: &CallExit) -> String {
        match exit {
            CallExit::TimedOut(limit) => {
                format!("the handler took longer than {} ms", limit.as_millis())
            }
            CallExit::Panicked(message) => format!("the handler panicked: {message}"),
            _ => "the handler returned no result".to_owned(),
        }
    }
}

/// One job, as its consumer sees it.
#[cfg_attr(not(feature = "webhook"), allow(dead_code, reason = "only webhooks read every field"))]
pub(crate) struct JobInput {
    pub(crate) payload: JobPayload,
    pub(crate) subscription: Arc<str>,
    pub(crate) subscription_id: i32,
    /// The name of the job's database in its fleet.
    pub(crate) database: Option<Arc<str>>,
    /// The number of this attempt, 1 for the first.
    pub(crate) attempt: i32,
    /// Whether a failure would discard the job.
    pub(crate) is_last_attempt: bool,
    /// Whether the job runs with no other in its process, after repeated crashes.
    pub(crate) is_isolated: bool,
    /// The step of the backoff that follows a failure.
    pub(crate) step: i32,
    pub(crate) policy: Arc<ClaimPolicy>,
    pub(crate) is_replay: bool,
    pub(crate) replay_id: Option<i64>,
    /// The job's own key, such as the endpoint of a webhook delivery.
    pub(crate) key: Option<String>,
    /// See [`crate::store::ClaimedJob::own_key`].
    pub(crate) own_key: Option<Uuid>,
    /// When a fan-out created the job, unless its first attempt was postponed.
    pub(crate) made_at: Option<OffsetDateTime>,
    /// Equal for the jobs of one key, if a call may have several.
    pub(crate) series: Option<i64>,
    /// Lets a consumer complete the job in its own transaction.
    pub(crate) lease: JobLease,
    /// `None` unless an earlier run has asked for a step.
    pub(crate) versions: Option<Versions>,
    /// What a rehearsal wants of the call.
    pub(super) trial: Option<Arc<Trial>>,
}

impl JobInput {
    /// Returns a job as the consumer of `subscription` sees it, or the error from reading its
    /// payload.
    pub(super) fn of(job: ClaimedJob, subscription: &Arc<str>) -> Result<Self, Error> {
        let is_last_attempt = job.is_last_attempt();
        let is_replay = job.is_replay();

        Ok(Self {
            payload: job.payload?,
            subscription: Arc::clone(subscription),
            subscription_id: job.subscription_id,
            database: None,
            attempt: job.attempt,
            is_last_attempt,
            is_isolated: false,
            step: job.budget.step,
            policy: job.policy,
            is_replay,
            replay_id: job.replay_id,
            key: job.key,
            own_key: job.own_key,
            series: job.lane.and_then(|lane| lane.series),
            lease: job.lease,
            versions: job.versions,
            made_at: (job.origin == "fanout").then_some(job.due_at),
            trial: None,
        })
    }

    /// Returns the key that a handler passes to other systems.
    pub(crate) fn idempotency_key(&self) -> Uuid {
        self.payload.idempotency_key(self.policy.name_in_keys(&self.subscription), self.own_key)
    }
}
