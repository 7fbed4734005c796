//! Pulls, which deliver and therefore redact nothing. Only a consumer can make one.

use postrider::admin::{Admin, PullRequest, PullWorker, PulledDelivery, PulledJob};
use postrider::{Error, Uuid};

// tidy: circle — the unredacted handle must stay private to `redaction`.
use crate::{As, Consumer};

/// A consumer's access to whole events and jobs.
#[derive(Clone, Copy)]
pub(crate) struct Pulls<'a>(&'a Admin);

impl As<Consumer> {
    /// Returns the handle with which the caller fetches its work.
    pub(crate) fn pulls(&self) -> Pulls<'_> {
        Pulls(&self.redacted().unredacted)
    }
}

impl<'a> Pulls<'a> {
    /// See [`Admin::worker`].
    pub(crate) fn worker(self, id: Uuid) -> PullWorker<'a> {
        self.0.worker(id)
    }

    /// See [`Admin::pull_deliveries`].
    pub(crate) async fn pull_deliveries(
        self,
        name: &str,
        request: &PullRequest,
    ) -> Result<Vec<PulledDelivery>, Error> {
        self.0.pull_deliveries(name, request).await
    }

    /// See [`Admin::pull_jobs`].
    pub(crate) async fn pull_jobs(
        self,
        kind: &str,
        request: &PullRequest,
    ) -> Result<Vec<PulledJob>, Error> {
        self.0.pull_jobs(kind, request).await
    }
}
