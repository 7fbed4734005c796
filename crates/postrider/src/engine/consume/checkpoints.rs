//! The steps of one run of a handler.
//!
//! A handler makes [requests](Request), in Rust and in a piped worker alike, and one [`judge`]
//! answers them. It keeps the handler's [`calls`], refuses what the [`rules`] forbid, and lets the
//! others go on in their [`turns`], as far as they fit the job's [`record`]. A job without steps
//! costs no judge and no statement.

mod calls;
mod cancellation;
mod failures;
mod halt;
mod judge;
mod log;
mod open_steps;
mod races;
mod rank;
mod record;
mod request;
mod rules;
mod runners;
mod trial;
mod turns;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use postrider_core::{EndReason, Outcome};
use tokio::sync::watch;

pub(super) use self::failures::StepError;
pub(super) use self::halt::StepHalt;
pub(super) use self::judge::{Caller, serve};
use self::log::RunLog;
pub(super) use self::open_steps::OpenSteps;
pub(super) use self::races::RaceResult;
pub(super) use self::request::{Branch, Place, Reply, Request, StepChange, Ticket, Work};
pub(super) use self::rules::{
    warning_of_changed_result, warning_of_missing_log, warning_of_timeout,
};
pub(super) use self::trial::{Purpose, Trial, WaitEnd};
use super::stop::StopReason;
use crate::JobLease;
use crate::engine::settle::AttemptEnd;
use crate::model::difference::{Difference, DifferenceKind, Versions};
use crate::store::{ClaimPolicy, JobPayload, Store};

/// The limit that `admit_step` enforces when a step is stored.
const STEPS_MAX: usize = 1_000;
const UNSTORED_HOLD: Duration = Duration::from_secs(10);

/// Where a handler runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Host {
    Engine,
    /// In a transaction of the engine, which a suspension would roll back.
    EngineTransaction,
    /// In a `JobTransaction`. It has no steps: a stored one would outlast a rollback of its writes.
    JobTransaction,
    Worker,
    /// In a worker that answers no probes, and does not say when a step ends without a result. It
    /// orders its own calls, so each of its requests is answered at once.
    WorkerWithoutProbes,
}

/// Why a run ends early, whatever its handler returns.
pub(super) enum Suspension {
    /// The job sleeps or waits.
    Until(Instant),
    /// A step has failed, and has attempts left.
    Retry { error: String, delay: Duration },
    /// The end of a step with attempts of its own could not be stored, for this reason.
    Unstored(String),
    /// The run differs from the job's record, and the next check is after this delay.
    Held(Box<Difference>, Duration),
    /// A rehearsal cannot catch up without running this step.
    Unrehearsable(String),
}

/// What the judge, the handler and the supervisor share of a run's steps.
#[expect(clippy::struct_excessive_bools, reason = "these are independent settings")]
pub(super) struct Checkpoints {
    pub(super) store: Arc<Store>,
    /// `None` for a batch handler, which cannot suspend one of its jobs.
    lease: Option<JobLease>,
    /// The name of the job's kind or subscription.
    handler: Arc<str>,
    policy: Arc<ClaimPolicy>,
    host: Host,
    is_strict: bool,
    stops_at_difference: bool,
    continues_after_rollback: bool,
    is_rehearsal: bool,
    /// The workflow version of the handler's code.
    version: i32,
    /// Those of the earlier runs, if any has asked for a step.
    earlier: Option<Versions>,
    /// Whether an earlier run may have broken off.
    is_retry: bool,
    /// What a rehearsal wants of the run.
    trial: Option<Arc<Trial>>,
    began: Instant,
    pub(super) open: Arc<OpenSteps>,
    pub(super) suspension: OnceLock<Suspension>,
    /// The words of a refusal that fails the attempt, even if the handler catches it.
    mistake: OnceLock<String>,
    /// The call's request to stop, which the judge makes itself after a cancellation.
    stop_request: watch::Sender<Option<StopReason>>,
    is_cancelled: AtomicBool,
    are_used: AtomicBool,
    /// Whether the handler may rely on this attempt being its last.
    knows_last_attempt: AtomicBool,
    pub(super) log: RunLog,
}

/// What a consumer gives the steps of all its jobs.
#[expect(clippy::struct_excessive_bools, reason = "these are independent settings")]
pub(super) struct StepTerms {
    pub(super) store: Arc<Store>,
    pub(super) host: Host,
    pub(super) is_strict: bool,
    pub(super) stops_at_difference: bool,
    /// Whether a job that a higher workflow version has run goes on once no worker has that
    /// version.
    pub(super) continues_after_rollback: bool,
    pub(super) takes_batches: bool,
    pub(super) version: i32,
    /// Whether runs end where real work would begin, and store nothing.
    pub(super) is_rehearsal: bool,
}

/// What one job brings to its steps.
pub(super) struct JobTerms {
    pub(super) lease: JobLease,
    pub(super) earlier: Option<Versions>,
    pub(super) is_retry: bool,
    pub(super) trial: Option<Arc<Trial>>,
}

impl StepTerms {
    /// Whether the program has set `strict`, and not only the library of Java, which always does.
    pub(super) fn is_fully_strict(&self) -> bool {
        self.is_strict && self.stops_at_difference
    }
}

impl Checkpoints {
    pub(super) fn new(
        terms: &StepTerms,
        JobTerms { lease, earlier, is_retry, trial }: JobTerms,
        handler: &Arc<str>,
        policy: &Arc<ClaimPolicy>,
        open: &Arc<OpenSteps>,
        stop_request: &watch::Sender<Option<StopReason>>,
    ) -> Arc<Self> {
        Arc::new(Self {
            store: Arc::clone(&terms.store),
            lease: (!terms.takes_batches).then_some(lease),
            handler: Arc::clone(handler),
            policy: Arc::clone(policy),
            host: terms.host,
            is_strict: terms.is_strict,
            stops_at_difference: terms.stops_at_difference,
            continues_after_rollback: terms.continues_after_rollback,
            is_rehearsal: terms.is_rehearsal,
            version: terms.version,
            earlier: earlier.filter(|_| !terms.takes_batches),
            is_retry,
            trial,
            began: Instant::now(),
            open: Arc::clone(open),
            suspension: OnceLock::new(),
            mistake: OnceLock::new(),
            stop_request: stop_request.clone(),
            is_cancelled: AtomicBool::new(false),
            are_used: AtomicBool::new(false),
            knows_last_attempt: AtomicBool::new(false),
            log: RunLog::new(earlier.is_some()),
        })
    }

    pub(super) fn lease(&self) -> Result<JobLease, StepHalt> {
        let error = "a batch handler has no steps; use a handler for single events";
        self.lease.ok_or_else(|| StepHalt::Failed { error: error.to_owned(), is_permanent: false })
    }

    /// Returns the workflow version of the code that began the job's steps, or is about to.
    pub(super) fn first_version(&self) -> i32 {
        self.earlier.map_or(self.version, |versions| versions.first)
    }

    /// Whether an earlier run has asked for a step, so that even a run without any is checked.
    pub(super) fn has_record(&self) -> bool {
        self.earlier.is_some()
    }

    /// Returns the end of a job whose handler must not be called now.
    pub(super) async fn refuse_start(&self, payload: &JobPayload) -> Option<AttemptEnd> {
        if let Some(held) = self.refuse_lower_version().await {
            return Some(held);
        }

        // Java's library is always strict, and says in `on_difference` what its program wants.
        let keeps_order = self.is_strict && self.stops_at_difference && !self.is_rehearsal;
        let is_debounced = matches!(payload, JobPayload::Enqueued(job) if job.is_debounced);
        let lease = self.lease.filter(|_| keeps_order && is_debounced)?;

        // Without an answer, the predecessor may be running.
        let delay = Box::pin(self.store.await_predecessors(lease)).await;
        let delay = delay.unwrap_or_else(|error| {
            crate::log_rarely!(
                warn, cause = error,
                %error, job = lease.job_id, "a debounced job is put off unchecked"
            );
            Some(UNSTORED_HOLD)
        });
        Some(AttemptEnd::Outcome(Outcome::Snooze(delay?)))
    }

    /// Returns the difference of a run whose job a higher workflow version has run.
    fn lower_version(&self) -> Option<Difference> {
        let highest =
            self.earlier.map(|versions| versions.highest).filter(|it| *it > self.version)?;
        let found = Difference::new(DifferenceKind::LowerVersion, Vec::new(), self.version);
        Some(Difference { needed_version: Some(highest), ..found })
    }

    /// Returns the end of a job that a higher workflow version has run, unless it goes on after a
    /// rollback.
    async fn refuse_lower_version(&self) -> Option<AttemptEnd> {
        let difference = self.lower_version()?;
        let is_rolled_back = Box::pin(self.is_rolled_back(difference.needed_version?)).await;
        if is_rolled_back && self.continues_after_rollback {
            return None;
        }

        if is_rolled_back
            && !self.is_rehearsal
            && let Some(warning) = rules::warning_of_rollback(self, &difference)
        {
            tracing::warn!("{warning}");
        }
        Box::pin(self.hold(difference)).await;
        self.suspended_end()
    }

    /// Whether no worker has the workflow version that the job needs. While one has, a deployment
    /// is under way, and the job is left to that worker. A rehearsal looks past the end of its
    /// deployment.
    async fn is_rolled_back(&self, needed_version: i32) -> bool {
        let Some(lease) = self.lease.filter(|_| !self.is_rehearsal) else { return true };

        match self.store.is_version_served(lease, needed_version).await {
            Ok(is_served) => !is_served,
            Err(error) => {
                tracing::warn!(%error, job = lease.job_id, "a newer version's job is put off");
                false
            }
        }
    }

    /// Ends the run without using an attempt, and tells operators why.
    async fn hold(&self, difference: Difference) {
        let stored = match self.lease.filter(|_| !self.is_rehearsal) {
            Some(lease) => self.store.hold_job(lease, &difference).await.ok(),
            None => None,
        };

        // If the hold could not be stored, the next run finds the difference again.
        let delay = stored.unwrap_or(UNSTORED_HOLD);
        self.suspension.get_or_init(|| Suspension::Held(Box::new(difference), delay));
    }

    pub(super) fn about_job(&self, words: &str) -> String {
        let id = self.lease.map(|lease| lease.job_id).unwrap_or_default();
        format!("job {id} of `{}` {words}", self.handler)
    }

    /// Whether the handler has asked for a step.
    pub(super) fn are_used(&self) -> bool {
        self.are_used.load(Ordering::Acquire)
    }

    pub(super) fn is_suspended(&self) -> bool {
        self.suspension.get().is_some()
    }

    /// Returns how often the job's timeout has begun anew in this run.
    pub(super) fn timeout_renewals(&self) -> usize {
        // Steps whose transactions roll back could go on for ever.
        if self.is_strict { self.open.stored().min(STEPS_MAX) } else { 0 }
    }

    /// Whether a step was refused because the job is cancelled.
    pub(super) fn is_cancelled(&self) -> bool {
        self.is_cancelled.load(Ordering::Acquire)
    }

    /// Ends the run of a cancelled job, without waiting for its session to hear of that.
    fn stop_for_cancellation(&self) {
        self.is_cancelled.store(true, Ordering::Release);
        self.stop_request.send_modify(|reason| _ = reason.get_or_insert(StopReason::Cancelled));
    }

    /// Node's package of 0.2.0 takes a reply that it does not know for a result.
    fn halt_of_cancellation(&self) -> StepHalt {
        match self.host {
            Host::WorkerWithoutProbes => {
                StepHalt::Failed { error: StepHalt::CLOSED.to_owned(), is_permanent: false }
            }
            _ => StepHalt::Closed,
        }
    }

    /// Returns why the run can neither go on nor complete its job.
    pub(super) fn halt(&self) -> Option<StepHalt> {
        if self.is_cancelled() {
            return Some(self.halt_of_cancellation());
        }

        let suspended = self.is_suspended().then_some(StepHalt::Suspended);
        suspended.or_else(|| self.mistake.get().cloned().map(StepHalt::Mistake))
    }

    /// Returns the end of a suspended job, which replaces its handler's outcome.
    pub(super) fn suspended_end(&self) -> Option<AttemptEnd> {
        Some(match self.suspension.get()? {
            Suspension::Until(until) => {
                let delay = until.saturating_duration_since(Instant::now());
                AttemptEnd::PutOff { delay, reason: EndReason::Suspended }
            }
            Suspension::Held(_, delay) => {
                AttemptEnd::PutOff { delay: *delay, reason: EndReason::Held }
            }
            Suspension::Unrehearsable(_) => AttemptEnd::Outcome(Outcome::Snooze(Duration::ZERO)),
            Suspension::Unstored(error) => AttemptEnd::Outcome(Outcome::Retry(error.clone())),
            Suspension::Retry { error, delay } => {
                AttemptEnd::Failed { error: error.clone(), delay: *delay, is_permanent: false }
            }
        })
    }

    /// Returns the end of an attempt whose handler has chosen `end`.
    pub(super) fn overrule(&self, end: AttemptEnd) -> AttemptEnd {
        if self.is_cancelled() {
            return AttemptEnd::Stopped(None);
        }

        let hidden = self.mistake.get().filter(|_| end.failure().is_none());
        let failed = hidden.map(|words| AttemptEnd::Outcome(Outcome::Retry(words.clone())));
        self.suspended_end().or(failed).unwrap_or(end)
    }

    /// Notes what the handler has learned about its attempt, and returns that. One that knows it to
    /// be the last may compensate, so a new step must not earn the job another.
    pub(super) fn tell_last_attempt(&self, is_last: bool) -> bool {
        let is_last = is_last && !matches!(self.suspension.get(), Some(Suspension::Retry { .. }));
        self.knows_last_attempt.fetch_or(is_last, Ordering::AcqRel);
        is_last
    }

    pub(super) fn knows_last_attempt(&self) -> bool {
        self.knows_last_attempt.load(Ordering::Acquire)
    }
}
