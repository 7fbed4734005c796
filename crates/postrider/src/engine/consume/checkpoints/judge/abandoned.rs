//! What the judge does about a step that a handler drops in flight, as `tokio::time::timeout` and
//! `select!` do, or cancels, as `asyncio.timeout` does.
//!
//! Such a step has no result. If the handler goes on to other work, that work may be a
//! compensation, so a later run must not do the step before it. That run's call of the step
//! therefore stays pending, as in this run, until the handler drops it again. If the handler does
//! not, the run differs from its record.

use std::time::Instant;

use super::super::Host;
use super::super::calls::{Kind, Stage};
use super::{Caller, Judge};

impl<C: Caller> Judge<'_, C> {
    /// Notes that the handler has dropped the work of a call. The losers of a race do not count.
    pub(super) fn note_abandoned(&mut self, name: String) {
        let Some(call) = self.calls.get(&name) else { return };
        if call.kind != Kind::Step || call.is_cut || self.calls.is_lost(call.branch.as_ref()) {
            return;
        }

        // A later run will be idle for as long, before the handler drops the step again.
        self.calls.record.note_lag(Instant::now(), self.calls.open.len() == 1);
        self.abandoned.push(name);
    }

    /// Notes that a worker has left a call without a failure. For a running step, that is a
    /// cancellation. A Rust handler also leaves so for other reasons, and reports a drop itself.
    pub(super) fn note_cancelled(&mut self, name: &str) {
        let is_running = |stage: &Stage| matches!(stage, Stage::Running { .. });
        let call = self.calls.get(name).filter(|call| is_running(&call.stage));
        if self.run.host == Host::Worker && call.is_some() {
            self.note_abandoned(name.to_owned());
        }
    }

    /// Notes that the work of `next` begins after the abandoned steps. A handler that repeats such
    /// a step does nothing wrong.
    pub(super) fn go_on_without_abandoned(&mut self, next: &str) {
        for name in std::mem::take(&mut self.abandoned) {
            if name == next || self.calls.get(&name).is_some() {
                continue;
            }
            self.calls.record.forbid_repetition(&name);

            let sequel = match self.calls.record.blocks {
                true => "Each later run waits until that happens again, or the job is held",
                false => "Without `strict`, a later run does the step again",
            };
            let problem = format!(
                "was dropped or cancelled while it ran, and the handler went on to `{next}`. \
                 {sequel}. To store what has happened, give the step a `timeout` of its own, or \
                 use a race"
            );
            if let Some(warning) = self.rules().warning(&name, &problem) {
                self.caller.warn(&warning);
            }
        }
    }
}
