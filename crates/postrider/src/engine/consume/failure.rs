//! Tells the application of failed attempts, for its error tracker.

use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

/// An attempt that has failed; see [`EngineBuilder::on_failure`](crate::EngineBuilder::on_failure).
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct FailedAttempt {
    /// The name of the job kind or subscription.
    pub subscription: Arc<str>,
    /// The id of the job, or of the first if a batch handler failed as a whole.
    pub job_id: i64,
    /// The number of the attempt, 1 for the first.
    pub attempt: i32,
    /// The error with its causes. It may quote the payload.
    pub error: String,
}

impl FailedAttempt {
    pub(super) fn log(&self) {
        /// Applications name it in their filters.
        const TARGET: &str = "postrider::attempt";

        let Self { subscription: kind, job_id: job, attempt, error } = self;
        tracing::warn!(target: TARGET, job, %kind, attempt, error, "an attempt has failed");
    }
}

impl fmt::Display for FailedAttempt {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { subscription, job_id, attempt, error } = self;
        write!(f, "{subscription}: {error} (job {job_id}, attempt {attempt})")
    }
}

impl std::error::Error for FailedAttempt {}

/// The application's functions that hear of failed attempts.
#[derive(Clone, Default)]
pub(crate) struct FailureHooks(Vec<Arc<FailureHook>>);

type FailureHook = dyn Fn(&FailedAttempt) + Send + Sync;

impl FailureHooks {
    pub(crate) fn add(&mut self, hook: impl Fn(&FailedAttempt) + Send + Sync + 'static) {
        self.0.push(Arc::new(hook));
    }

    /// Calls every hook. One that panics has been reported by the panic handler, and changes
    /// nothing for the job.
    pub(super) fn call(&self, failure: &FailedAttempt) {
        for hook in &self.0 {
            let _ = catch_unwind(AssertUnwindSafe(|| hook(failure)));
        }
    }
}
