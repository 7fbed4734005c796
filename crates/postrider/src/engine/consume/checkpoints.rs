//! The rules for the steps of one attempt, which Rust handlers and piped workers share.
//!
//! Stored steps are read once, when the first begins, so a job without steps costs no statement.

mod call;
mod failures;
mod halt;
mod open_steps;
mod turns;
mod waits;

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use postrider_core::Outcome;
use serde_json::value::RawValue;
use tokio::sync::Mutex;

use self::call::Unreturned;
pub(super) use self::failures::StepError;
use self::halt::NAME_BYTES_MAX;
pub(super) use self::halt::StepHalt;
pub(super) use self::open_steps::OpenSteps;
use self::turns::Turns;
pub(super) use self::waits::Awaited;
use crate::engine::settle::AttemptEnd;
use crate::model::step_failure::{StepOptions, StepResult};
use crate::store::{ClaimPolicy, FinishedStep, Store};
use crate::{Error, ErrorKind, JobLease};

/// The limit that `admit_step` enforces when a step is stored.
const STEPS_MAX: usize = 1_000;

/// A step that an earlier run has finished.
pub(super) struct StoredStep {
    pub(super) result: StepResult,
    /// How many of the job's steps finished before it.
    pub(super) order: usize,
}

enum StepState {
    Stored {
        step: StoredStep,
        is_unhandled: bool,
    },
    Begun,
    /// The step's result was returned in this run.
    Used,
}

/// What a run knows about its job's steps.
#[derive(Default)]
struct KnownSteps {
    by_name: HashMap<String, StepState>,
    is_loaded: bool,
    /// The steps whose failure the handler has got since it last began one.
    unhandled: Vec<String>,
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

/// The steps of one attempt at a job.
pub(super) struct Checkpoints {
    pub(super) store: Arc<Store>,
    /// `None` for a batch handler, which cannot suspend one of its jobs.
    lease: Option<JobLease>,
    policy: Arc<ClaimPolicy>,
    /// Whether the handler runs in the engine's transaction, which a suspension would roll back.
    pub(super) is_in_transaction: bool,
    /// Locked during each statement, so that a job takes one connection however many steps it runs.
    steps: Mutex<KnownSteps>,
    pub(super) open: Arc<OpenSteps>,
    pub(super) suspension: OnceLock<Suspension>,
    /// Whether the handler may rely on this attempt being its last.
    knows_last_attempt: AtomicBool,
    has_open_wait: AtomicBool,
    /// The name of a sleep or wait that began while another was open.
    second_wait: OnceLock<String>,
    /// Used only for a Rust handler, as is `unreturned`.
    turns: Turns,
    unreturned: Unreturned,
}

impl Checkpoints {
    pub(super) fn new(
        store: &Arc<Store>,
        lease: Option<JobLease>,
        policy: &Arc<ClaimPolicy>,
        open: &Arc<OpenSteps>,
    ) -> Self {
        Self {
            store: Arc::clone(store),
            lease,
            policy: Arc::clone(policy),
            is_in_transaction: false,
            steps: Mutex::default(),
            open: Arc::clone(open),
            suspension: OnceLock::new(),
            knows_last_attempt: AtomicBool::new(false),
            has_open_wait: AtomicBool::new(false),
            second_wait: OnceLock::new(),
            turns: Turns::default(),
            unreturned: Unreturned::default(),
        }
    }

    pub(super) fn lease(&self) -> Result<JobLease, StepHalt> {
        let error = "a batch handler has no steps; use a handler for single events";
        self.lease.ok_or_else(|| StepHalt::Failed { error: error.to_owned(), is_permanent: false })
    }

    /// Whether the handler has asked for a step.
    pub(super) fn are_used(&self) -> bool {
        self.steps.try_lock().map_or(true, |steps| steps.is_loaded)
    }

    pub(super) fn is_suspended(&self) -> bool {
        self.suspension.get().is_some()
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

    /// Returns a step's stored result, or `None` if it must run.
    pub(super) async fn begin(&self, name: &str) -> Result<Option<StoredStep>, StepHalt> {
        let mut steps = self.steps.lock().await;
        if self.is_suspended() {
            return Err(StepHalt::Suspended);
        }
        if !(1..=NAME_BYTES_MAX).contains(&name.len()) || name.contains(char::is_control) {
            return Err(StepHalt::retry(
                name,
                "a name has 1 to 255 bytes, and no control character",
            ));
        }

        if !steps.is_loaded {
            for (order, finished) in self.load(name).await?.into_iter().enumerate() {
                let FinishedStep { name, result, is_unhandled } = finished;
                let step = StoredStep { result, order };
                steps.by_name.insert(name, StepState::Stored { step, is_unhandled });
            }
            steps.is_loaded = true;
        }

        match steps.by_name.insert(name.to_owned(), StepState::Used) {
            Some(StepState::Stored { step, is_unhandled }) => {
                steps.unhandled.extend(is_unhandled.then(|| name.to_owned()));
                Ok(Some(step))
            }
            Some(StepState::Used) => Err(StepHalt::reused(name)),
            Some(StepState::Begun) | None => self.begin_new(name, &mut steps).await.map(|()| None),
        }
    }

    async fn load(&self, name: &str) -> Result<Vec<FinishedStep>, StepHalt> {
        self.store.load_steps(self.lease()?).await.map_err(|error| StepHalt::of(name, &error))
    }

    /// Prepares the work of a step that has no stored result.
    async fn begin_new(&self, name: &str, steps: &mut KnownSteps) -> Result<(), StepHalt> {
        steps.by_name.insert(name.to_owned(), StepState::Begun);

        // A step that could not be stored is refused before its work is done. Only the database
        // knows which of the begun steps were stored in a handler's transaction.
        if steps.by_name.len() > STEPS_MAX && self.load(name).await?.len() >= STEPS_MAX {
            let error =
                Error::new(ErrorKind::TooLarge, format!("a job may have {STEPS_MAX} steps"));
            return Err(StepHalt::of(name, &error.with_hint("Divide the work among children.")));
        }

        // This step may compensate for those that failed, which then must never run again.
        if !steps.unhandled.is_empty() {
            let handled = self.store.handle_failures(self.lease()?, &steps.unhandled).await;
            handled.map_err(|error| StepHalt::of(name, &error))?;
            steps.unhandled.clear();
        }

        self.open.begin(name);
        Ok(())
    }

    /// Gives a step that has just begun attempts of its own, and starts its timer.
    pub(super) fn set_options(&self, name: &str, options: StepOptions) -> Result<(), StepHalt> {
        if self.is_in_transaction {
            let problem = "in a handler in a transaction, it cannot have attempts of its own";
            return Err(StepHalt::retry(name, problem));
        }
        options.check().map_err(|invalid| StepHalt::retry(name, invalid))?;

        let max_attempts = options.max_attempts.unwrap_or(self.policy.max_attempts);
        self.open.limit(name, max_attempts, options.timeout.unwrap_or(self.policy.timeout));
        Ok(())
    }

    /// Stores the result of a step, even if another has suspended the job meanwhile.
    pub(super) async fn save(&self, name: &str, result: &RawValue) -> Result<(), StepHalt> {
        self.open.stop_timer(name);
        let mut steps = self.steps.lock().await;
        let step = self.open.get(name).ok_or_else(|| StepHalt::not_running(name))?;

        let saved = self.store.save_step(self.lease()?, name, result, step.began.elapsed()).await;
        saved.map_err(|error| match step.max_attempts {
            Some(_) => self.unstored(name, &error),
            None => StepHalt::of(name, &error),
        })?;
        self.finish(name, &mut steps);
        Ok(())
    }

    /// Notes that a step has returned its result.
    fn finish(&self, name: &str, steps: &mut KnownSteps) {
        steps.by_name.insert(name.to_owned(), StepState::Used);
        self.open.finish(name);
    }

    pub(super) async fn report_progress(&self, progress: &RawValue) -> Result<(), StepHalt> {
        let _one_statement = self.steps.lock().await;
        let reported = self.store.report_progress(self.lease()?, progress).await;
        reported.map_err(|error| StepHalt::Failed { error: error.chain(), is_permanent: false })
    }
}
