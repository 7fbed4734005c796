//! What the core of `consume` knows of steps.
//!
//! A handler's consumer prepares the steps of its call, and keeps them in the [`CallContext`]. The
//! supervisor reaches them only through the methods here, which also work for a call without steps.

use std::sync::Arc;
use std::time::Duration;

use super::call::{CallContext, CallExit};
use super::checkpoints::{Checkpoints, JobTerms, Purpose, StepTerms};
use super::consumer::JobInput;
use super::run_end;
use crate::engine::settle::AttemptResult;
use crate::store::Store;

impl JobInput {
    /// Whether a rehearsal only wants to know if the handler can read the payload.
    pub(super) fn is_read_only(&self) -> bool {
        self.trial.as_ref().is_some_and(|trial| trial.purpose == Purpose::Read)
    }

    /// Prepares the steps of a call that begins with this job.
    pub(super) fn checkpoints<'a>(
        &self,
        terms: &StepTerms,
        context: &'a CallContext,
    ) -> &'a Arc<Checkpoints> {
        context.steps.get_or_init(|| {
            Checkpoints::new(
                terms,
                JobTerms {
                    lease: self.lease,
                    earlier: self.versions,
                    is_retry: self.attempt > 1,
                    trial: self.trial.clone(),
                },
                &self.subscription,
                &self.policy,
                &context.open_steps,
                &context.stop_request,
            )
        })
    }
}

impl CallContext {
    /// Whether the job's timeout is paused, also because a step runs under its own.
    pub(super) fn is_timeout_paused(&self) -> bool {
        self.is_queued() || self.open_steps.has_timer()
    }

    /// Counts how often a step has let the job's timeout begin anew.
    pub(super) fn timeout_renewals(&self) -> usize {
        self.steps.get().map_or(0, |steps| steps.timeout_renewals())
    }

    /// Resolves with the limit of a step that has taken longer than its own timeout.
    pub(super) fn until_step_timeout(&self) -> impl Future<Output = Duration> {
        self.open_steps.until_timeout()
    }

    /// Whether the call has stopped itself, because a step has found its job cancelled.
    pub(super) fn has_found_cancellation(&self) -> bool {
        self.steps.get().is_some_and(|steps| steps.is_cancelled())
    }

    /// The store of a handler's call. The calls of other consumers have none.
    pub(super) fn handler_store(&self) -> Option<&Store> {
        self.steps.get().map(|steps| &*steps.store)
    }

    /// Stores what is left of the job's log, when the call is over.
    pub(super) async fn close_log(&self) {
        if let Some(steps) = self.steps.get() {
            steps.close_log().await;
        }
    }

    /// Amends the `result` of the call's job by what its steps mean for it, if it has used any.
    pub(super) async fn conclude_steps(&self, exit: &CallExit, result: &mut AttemptResult) {
        if let Some(steps) = self.steps.get().filter(|steps| steps.are_used()) {
            Box::pin(run_end::conclude(steps, exit, result)).await;
        }
    }
}
