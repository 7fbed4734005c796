//! Reports what a handler goes on without: steps whose failure is unseen or not stored, and
//! children's erased outputs.

use serde::Deserialize;
use serde_json::value::RawValue;

use super::super::calls::Kind;
use super::super::rules::is_name;
use super::super::{Host, Request, StepHalt};
use super::{Caller, Judge};

/// The part of a child's result that says whether its output was erased.
#[derive(Deserialize)]
struct Child {
    job_id: i64,
    #[serde(default)]
    erased: bool,
}

impl<C: Caller> Judge<'_, C> {
    /// Judges a failed step at which a piped worker's handler has not looked.
    pub(super) async fn judge_unawaited(&mut self, name: &str) -> Result<(), StepHalt> {
        let admitted = self.obey(self.rules().admit_unawaited(name));

        // A refusal comes too late for a job that the handler's transaction has completed.
        let may_complete = admitted.is_ok() || self.is_completing;
        if may_complete && !self.rules().has_lost_race(name) {
            self.note_unseen(name).await;
        }
        admitted
    }

    /// Notes a step that fails in a task of a Rust handler, after that handler has returned.
    pub(super) async fn notice_late_failure(&mut self, request: &Request) {
        if let Request::Leave { name, has_failed: true } | Request::Fail { name, .. } = request
            && self.rules().ends_unseen(name)
        {
            self.note_unseen(name).await;
        }
    }

    async fn note_unseen(&mut self, name: &str) {
        let is_storable = !self.run.is_rehearsal && is_name(name);
        let Some(lease) = self.run.lease.filter(|_| is_storable) else { return };

        if let Err(error) = self.run.store.note_unseen_step(lease, name).await {
            tracing::warn!(%error, job = lease.job_id, step = name, "cannot note a failed step");
        }
    }

    /// Warns if the work of `next` takes the place of a plain step that has failed. A handler that
    /// repeats the step, perhaps after a wait, does nothing wrong.
    pub(super) fn warn_of_caught_failure(&mut self, next: &str) {
        let kind = self.calls.get(next).map(|call| call.kind);
        let is_work = matches!(kind, Some(Kind::Step | Kind::Children));
        let Some(failed) = self.failed_plain.take_if(|_| is_work) else { return };

        // Another branch may go on without having caught the error. The steps of a handler in the
        // engine's transaction cannot have attempts.
        let is_caught = failed != next && !self.calls.record.has_branches();
        if !is_caught || !matches!(self.run.host, Host::Engine | Host::Worker) {
            return;
        }

        let problem = format!(
            "has failed, and the handler went on to `{next}`. The failure is not stored, so a \
             later run would try the step again; to keep the failure, give the step `max_attempts`"
        );
        if let Some(warning) = self.rules().warning(&failed, &problem) {
            self.caller.warn(&warning);
        }
    }

    /// Warns if a page of results gives a worker null for an output. A Rust handler gets null only
    /// if its type allows that.
    pub(super) fn warn_of_erased_output(&mut self, name: &str, page: &RawValue) {
        if self.run.host != Host::Worker {
            return;
        }

        let children: Vec<Child> = serde_json::from_str(page.get()).unwrap_or_default();
        let Some(Child { job_id, .. }) = children.iter().find(|child| child.erased) else { return };

        let problem = format!(
            "gets null from a child whose output was erased; see `postrider jobs show {job_id}`"
        );
        if let Some(warning) = self.rules().warning(name, &problem) {
            self.caller.warn(&warning);
        }
    }
}
