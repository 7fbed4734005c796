//! Reports a value that a handler returns after it has completed its job in a transaction.
//!
//! Such a value cannot become the output. The commit has shown the job's end to its waiters and its
//! parent already, and a crash before the handler returns would lose the value without a trace.

use std::sync::atomic::{AtomicBool, Ordering};

use postrider_core::Outcome;
use serde_json::value::RawValue;

use super::task::STOP_GRACE;
use crate::engine::settle::{AttemptEnd, AttemptResult};
use crate::store::Store;

/// What a session knows of the dropped values of one handler.
#[derive(Default)]
pub(super) struct DroppedOutputs {
    has_warned: AtomicBool,
}

impl DroppedOutputs {
    /// Returns the value of an attempt that needs a check. Deliveries get no note in the database,
    /// so they need none after the warning.
    pub(super) fn suspect<'a>(
        &self,
        result: &'a AttemptResult,
        is_enqueued: bool,
    ) -> Option<&'a RawValue> {
        let AttemptEnd::Outcome(Outcome::Done(Some(returned))) = &result.end else { return None };

        let is_news = is_enqueued || !self.has_warned.load(Ordering::Relaxed);
        (result.may_be_settled && is_news && returned.get() != "null").then_some(&**returned)
    }

    /// Notes with the job that it lacks the `returned` value, if so. Returns the first warning.
    pub(super) async fn check(
        &self,
        store: &Store,
        handler: &str,
        job_id: i64,
        returned: &RawValue,
    ) -> Option<String> {
        let noted = tokio::time::timeout(STOP_GRACE, store.note_dropped_output(job_id, returned));
        let Ok(Ok(is_dropped)) = noted.await else {
            tracing::warn!(job = job_id, "cannot check whether the handler's value is the output");
            return None;
        };

        let is_first = is_dropped && !self.has_warned.swap(true, Ordering::Relaxed);
        is_first.then(|| {
            format!(
                "in `{handler}`, the value that job {job_id} returned after `complete` is dropped, \
                 because the job had ended with that commit. To make it the output, pass it to \
                 `complete`, or in Rust to `complete_with`. Otherwise return nothing"
            )
        })
    }
}
