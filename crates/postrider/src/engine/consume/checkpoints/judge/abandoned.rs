//! What the judge does about a step that a Rust handler drops in flight, as `tokio::time::timeout`
//! and `select!` do.
//!
//! Such a step has no result. If the handler goes on to other work, that work may be a
//! compensation, so a later run must not do the step before it. That run's call of the step
//! therefore stays pending, as in this run, until the handler drops it again. If the handler does
//! not, the run differs from its record.

use std::time::Instant;

use super::super::calls::Kind;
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

    /// Notes that the work of `next` begins after the abandoned steps. A handler that repeats such
    /// a step does nothing wrong.
    pub(super) fn go_on_without_abandoned(&mut self, next: &str) {
        for name in std::mem::take(&mut self.abandoned) {
            if name == next || self.calls.get(&name).is_some() {
                continue;
            }
            self.calls.record.forbid_repetition(&name);

            let sequel = match self.calls.record.blocks {
                true => "Each later run waits until the step is dropped again, or the job is held",
                false => "Without `strict`, a later run does the step again",
            };
            let problem = format!(
                "was dropped while it ran, and the handler went on to `{next}`. {sequel}. To store \
                 what has happened, give the step a `timeout` of its own, or use a race"
            );
            if let Some(warning) = self.rules().warning(&name, &problem) {
                self.caller.warn(&warning);
            }
        }
    }
}
