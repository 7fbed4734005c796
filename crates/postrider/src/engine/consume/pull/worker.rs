//! A process that pulls under one session, to which its jobs stay leased until it stops renewing.
//!
//! The worker times its handlers itself, so a job that it still runs starts nowhere else. A job
//! whose pull response was lost would stay leased for ever, so renewals list the worker's jobs.

use std::collections::{BTreeSet, HashSet};
use std::time::Duration;

use postrider_core::Invalid;
use uuid::Uuid;

use super::answer::{ReceiptStatus, Refusal};
use super::fetch::{Pulled, PulledDelivery, PulledJob, Puller, pullable, worker_ended};
use super::receipt::Receipt;
use super::request::{PULL_MAX, PullRequest, check};
use crate::admin::{Admin, reserved};
use crate::model::scan_bounds::FROM_THE_BEGINNING;
use crate::store::WorkerLease;
use crate::{Error, JobLease, Source};

/// The maximum number of jobs that a worker can name in a renewal.
pub const WORKER_JOBS_MAX: usize = 100_000;
/// How long after its claim a job may still be on its way to the worker.
const UNKNOWN_FOR_MAX: Duration = Duration::from_secs(30);
/// The maximum number of subscriptions and job kinds of a worker.
const HANDLED_MAX: usize = 1_000;
/// The maximum length of a worker's name, and of its client's.
const NAME_BYTES_MAX: usize = 255;

/// A worker that is about to start.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct NewPullWorker {
    /// Its name in the panel and in attempts, such as the host and process id.
    pub name: String,
    /// The name and version of its package.
    pub client: String,
    /// The subscriptions that it pulls.
    pub subscriptions: Vec<String>,
    /// The job kinds that it pulls.
    pub kinds: Vec<String>,
    /// How long its session lasts without a renewal, from 1 s to 12 h. 30 s by default.
    pub lease: Duration,
}

impl NewPullWorker {
    /// Describes a worker that pulls nothing yet.
    #[must_use]
    pub fn new(name: impl Into<String>, client: impl Into<String>) -> Self {
        let name = name.into();
        let client = client.into();
        let lease = PullRequest::default().lease;
        Self { name, client, subscriptions: Vec::new(), kinds: Vec::new(), lease }
    }

    fn check(&self) -> Result<(), Error> {
        for (field, text) in [("name", &self.name), ("client", &self.client)] {
            if !(1..=NAME_BYTES_MAX).contains(&text.len()) || text.contains(char::is_control) {
                let problem =
                    format!("must have 1 to {NAME_BYTES_MAX} bytes and no control characters");
                return Err(Invalid::new(field, problem).into());
            }
        }

        if self.subscriptions.len() + self.kinds.len() > HANDLED_MAX {
            let problem =
                format!("a worker can pull at most {HANDLED_MAX} subscriptions and kinds");
            return Err(Invalid::new("kinds", problem).into());
        }
        check_lease(self.lease)
    }
}

/// The session of a worker. Outcomes are reported as for any pull, with [`Admin::acknowledge`].
///
/// Once the session has ended, calls fail with [`crate::ErrorKind::NotFound`] and the field
/// `worker`.
#[derive(Debug, Clone, Copy)]
pub struct PullWorker<'a> {
    admin: &'a Admin,
    id: Uuid,
    may_handle: bool,
}

impl Admin {
    /// Opens a worker's session, and returns its id. Besides what has the sink `pull`, the worker
    /// may stand in for the handlers whose names `may_handle` accepts, and so get internal types.
    ///
    /// # Errors
    /// Those of [`Admin::pull`] and [`Admin::pull_jobs`], for each name.
    pub async fn open_worker(
        &self,
        new: &NewPullWorker,
        may_handle: impl Fn(&str) -> bool,
    ) -> Result<Uuid, Error> {
        new.check()?;

        let mut handled = Vec::new();
        for (field, names, source) in [
            ("subscriptions", &new.subscriptions, Source::Events),
            ("kinds", &new.kinds, Source::Enqueue),
        ] {
            for name in names {
                postrider_core::check_name(field, name)?;
                reserved::reject(field, name)?;
                let found = self.store.find_pullable(name, &FROM_THE_BEGINNING, None).await?;
                handled.push(pullable(found, name, source, may_handle(name))?.id);
            }
        }

        let id = Uuid::new_v4();
        self.store.open_worker(id, &new.name, &new.client, new.lease, &handled).await?;
        Ok(id)
    }

    /// Returns the worker whose session [`Admin::open_worker`] opened.
    #[must_use]
    pub fn worker(&self, id: Uuid) -> PullWorker<'_> {
        PullWorker { admin: self, id, may_handle: false }
    }
}

impl PullWorker<'_> {
    /// Sets whether pulls may take jobs whose sink is `handler`. Decide that for each pull, because
    /// sinks and permissions change.
    #[must_use]
    pub fn may_handle(self, may_handle: bool) -> Self {
        Self { may_handle, ..self }
    }

    fn puller(self) -> Puller {
        Puller { worker: Some(self.id), may_handle: self.may_handle }
    }

    /// Leases due events for as long as the session lasts.
    ///
    /// # Errors
    /// See [`Admin::pull`].
    pub async fn pull(self, name: &str, request: &PullRequest) -> Result<Vec<Pulled>, Error> {
        let deliveries = self.pull_deliveries(name, request).await?;
        Ok(deliveries.into_iter().map(|delivery| delivery.pulled).collect())
    }

    /// Like [`PullWorker::pull`], with each delivery's idempotency key and timeout.
    ///
    /// # Errors
    /// See [`Admin::pull`].
    pub async fn pull_deliveries(
        self,
        name: &str,
        request: &PullRequest,
    ) -> Result<Vec<PulledDelivery>, Error> {
        reserved::reject("subscription", name)?;
        Ok(self.admin.lease_due(name, Source::Events, request, self.puller()).await?.events)
    }

    /// Leases due jobs for as long as the session lasts, also beyond their timeout.
    ///
    /// # Errors
    /// See [`Admin::pull_jobs`].
    pub async fn pull_jobs(
        self,
        kind: &str,
        request: &PullRequest,
    ) -> Result<Vec<PulledJob>, Error> {
        reserved::reject("kind", kind)?;
        Ok(self.admin.lease_due(kind, Source::Enqueue, request, self.puller()).await?.jobs)
    }

    /// Extends the session to `lease` from now.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a lease out of range.
    pub async fn keep_alive(self, lease: Duration) -> Result<(), Error> {
        check_lease(lease)?;
        self.admin.store.renew_worker(self.id, lease).await?.then_some(()).ok_or_else(worker_ended)
    }

    /// Extends the session, and says of each job whether it may go on. `receipts` must name all
    /// that the worker has: the attempts of other jobs fail once their pull is 30 s old.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a lease out of range, or over [`WORKER_JOBS_MAX`]
    /// receipts.
    pub async fn renew(
        self,
        receipts: &[Receipt],
        lease: Duration,
    ) -> Result<Vec<ReceiptStatus>, Error> {
        if receipts.len() > WORKER_JOBS_MAX {
            let problem = format!("must be at most {WORKER_JOBS_MAX}, got {}", receipts.len());
            return Err(Invalid::new("receipts", problem).into());
        }

        self.keep_alive(lease).await?;
        let leases = self.admin.store.worker_leases(self.id, UNKNOWN_FOR_MAX).await?;
        self.give_up_unknown(&leases, receipts).await?;

        let running = leases.iter().flat_map(|leased| {
            receipts_of(leased)
                .filter(|receipt| !leased.cancelled_ids.contains(&receipt.lease.job_id))
        });
        let running: HashSet<JobLease> = running.map(|receipt| receipt.lease).collect();
        let status = |receipt: &Receipt| {
            if running.contains(&receipt.lease) {
                ReceiptStatus::Taken
            } else {
                ReceiptStatus::Stale
            }
        };
        Ok(receipts.iter().map(status).collect())
    }

    /// Ends the session. Its remaining jobs are due at once, without using an attempt.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn close(self) -> Result<(), Error> {
        // The renewal also proves that the id is a worker's, and not an engine's.
        self.keep_alive(PullRequest::default().lease).await?;

        // The worker's own session ends first, so that its waiting pulls do not get the jobs again.
        let store = &self.admin.store;
        store.close_and_return_claims(self.id).await?;

        let leases = store.worker_leases(self.id, Duration::ZERO).await?;
        for session in BTreeSet::from_iter(leases.iter().map(|leased| leased.session)) {
            store.close_and_return_claims(session).await?;
        }
        self.admin.pulls.wake();
        Ok(())
    }

    /// Fails the old jobs that the worker does not know, and finishes interrupted settles.
    async fn give_up_unknown(self, leases: &[WorkerLease], known: &[Receipt]) -> Result<(), Error> {
        let known: HashSet<JobLease> = known.iter().map(|receipt| receipt.lease).collect();
        let old = || leases.iter().filter(|leased| leased.is_old);
        let unknown = old().flat_map(receipts_of).filter(|receipt| !known.contains(&receipt.lease));

        // The attempt counts, because the job itself may be what the worker could not read.
        let error = "the job or its outcome was lost between the server and the worker".to_owned();
        let refusal = Refusal { error, delay: Some(Duration::ZERO), permanent: false };
        for receipts in Vec::from_iter(unknown).chunks(PULL_MAX) {
            self.admin.refuse(receipts, &refusal).await?;
        }

        let (sessions, tokens): (Vec<Uuid>, Vec<i64>) = old()
            .filter(|leased| leased.job_ids.is_empty())
            .map(|leased| (leased.session, leased.token))
            .unzip();
        if !tokens.is_empty() {
            self.admin.store.let_go(&tokens).await?;
            self.admin.store.end_pulls(&sessions, &tokens).await?;
        }
        Ok(())
    }
}

fn receipts_of(leased: &WorkerLease) -> impl Iterator<Item = Receipt> {
    let WorkerLease { session, token, .. } = *leased;
    leased.job_ids.iter().map(move |&job_id| Receipt {
        session,
        lease: JobLease { job_id, token },
        lane: None,
    })
}

fn check_lease(lease: Duration) -> Result<(), Error> {
    check(&PullRequest { lease, ..PullRequest::default() })
}
