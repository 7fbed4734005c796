//! Warns of debounced jobs that start beside their predecessors, as they do without `strict`.
//!
//! A check is a statement, so a busy handler has only a sample of its jobs checked.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use super::checkpoints::StepTerms;
use super::consumer::JobInput;
use crate::store::JobPayload;

const CHECK_EVERY: Duration = Duration::from_secs(1);

/// What a session knows of the debounced jobs of one handler.
#[derive(Default)]
pub(super) struct Overlaps {
    checked_at: Mutex<Option<Instant>>,
    has_warned: AtomicBool,
}

impl Overlaps {
    /// Returns a warning for the first job that is found to start beside its predecessor.
    pub(super) async fn check(&self, terms: &StepTerms, job: &JobInput) -> Option<String> {
        let is_debounced = matches!(&job.payload, JobPayload::Enqueued(it) if it.is_debounced);
        if !is_debounced || terms.is_rehearsal || terms.is_fully_strict() || !self.takes_turn() {
            return None;
        }

        let job_id = job.lease.job_id;
        let older = Box::pin(terms.store.predecessor_of(job_id)).await.ok()??;
        let handler = &job.subscription;

        (!self.has_warned.swap(true, Ordering::Relaxed)).then(|| {
            format!(
                "in `{handler}`, the debounced job {job_id} starts while job {older} is \
                 unfinished, which has older arguments and may finish last. With `strict`, it \
                 waits for that job or replaces it"
            )
        })
    }

    fn takes_turn(&self) -> bool {
        let mut checked_at = self.checked_at.lock().unwrap_or_else(PoisonError::into_inner);
        let is_due = checked_at.is_none_or(|at| at.elapsed() >= CHECK_EVERY);
        if is_due {
            *checked_at = Some(Instant::now());
        }
        is_due && !self.has_warned.load(Ordering::Relaxed)
    }
}
