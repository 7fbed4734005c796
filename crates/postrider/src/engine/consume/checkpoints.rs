//! The steps of one run of a handler.
//!
//! A handler makes [requests](Request), in Rust and in a piped worker alike, and one [`judge`]
//! answers them. It keeps the handler's [`calls`], refuses what the [`rules`] forbid, and lets the
//! others go on in their [`turns`]. A job without steps costs no judge and no statement.

mod calls;
mod cancellation;
mod failures;
mod halt;
mod judge;
mod open_steps;
mod races;
mod rank;
mod request;
mod rules;
mod runners;
mod turns;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use postrider_core::Outcome;
use tokio::sync::watch;

pub(super) use self::failures::StepError;
pub(super) use self::halt::StepHalt;
pub(super) use self::judge::{Caller, serve};
pub(super) use self::open_steps::OpenSteps;
pub(super) use self::races::RaceResult;
pub(super) use self::request::{Branch, Place, Reply, Request, Ticket, Work};
pub(super) use self::rules::warning_of_timeout;
use super::stop::StopReason;
use crate::JobLease;
use crate::engine::settle::AttemptEnd;
use crate::store::{ClaimPolicy, Store};

/// The limit that `admit_step` enforces when a step is stored.
const STEPS_MAX: usize = 1_000;

/// Where a handler runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Host {
    Engine,
    /// In a transaction of the engine, which a suspension would roll back.
    EngineTransaction,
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
}

/// What the judge, the handler and the supervisor share of a run's steps.
pub(super) struct Checkpoints {
    pub(super) store: Arc<Store>,
    /// `None` for a batch handler, which cannot suspend one of its jobs.
    lease: Option<JobLease>,
    /// The name of the job's kind or subscription.
    handler: Arc<str>,
    policy: Arc<ClaimPolicy>,
    host: Host,
    is_strict: bool,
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
}

/// What a consumer gives the steps of all its jobs.
pub(super) struct StepTerms {
    pub(super) store: Arc<Store>,
    pub(super) host: Host,
    pub(super) is_strict: bool,
    pub(super) takes_batches: bool,
}

impl Checkpoints {
    pub(super) fn new(
        terms: &StepTerms,
        lease: JobLease,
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
            open: Arc::clone(open),
            suspension: OnceLock::new(),
            mistake: OnceLock::new(),
            stop_request: stop_request.clone(),
            is_cancelled: AtomicBool::new(false),
            are_used: AtomicBool::new(false),
            knows_last_attempt: AtomicBool::new(false),
        })
    }

    pub(super) fn lease(&self) -> Result<JobLease, StepHalt> {
        let error = "a batch handler has no steps; use a handler for single events";
        self.lease.ok_or_else(|| StepHalt::Failed { error: error.to_owned(), is_permanent: false })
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
                AttemptEnd::Outcome(Outcome::Snooze(delay))
            }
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
