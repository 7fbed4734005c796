//! The rules for the steps of one attempt, which Rust handlers and piped workers share.
//!
//! Stored steps are read once, when the first begins, so a job without steps costs no statement.

mod call;
mod turns;

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use serde_json::value::RawValue;
use tokio::sync::Mutex;

use self::call::Unreturned;
use self::turns::Turns;
use crate::model::wait::Wait;
use crate::store::{Store, Waited};
use crate::{Error, ErrorKind, JobLease};

const NAME_BYTES_MAX: usize = 255;
/// The limit that `admit_step` enforces when a step is stored.
const STEPS_MAX: usize = 1_000;

/// Why a handler cannot go on.
pub(super) enum StepHalt {
    /// The job sleeps or waits.
    Suspended,
    Failed {
        error: String,
        is_permanent: bool,
    },
}

impl StepHalt {
    pub(super) fn retry(name: &str, problem: impl std::fmt::Display) -> Self {
        Self::Failed {
            error: format!("step `{name:.NAME_BYTES_MAX$}`: {problem}"),
            is_permanent: false,
        }
    }

    fn reused(name: &str) -> Self {
        Self::retry(name, "has already finished; give each step its own name")
    }

    /// Converts an error of the database. A value that it cannot store fails the job for good,
    /// because the next attempt would produce the same value.
    pub(super) fn of(name: &str, error: &Error) -> Self {
        let is_permanent = error.kind() == ErrorKind::TooLarge
            || error.sqlstate().is_some_and(|code| code.starts_with("22") || code == "54001");
        let hint = error.hint().map(|hint| format!("\n{hint}")).unwrap_or_default();
        Self::Failed { error: format!("step `{name}`: {}{hint}", error.chain()), is_permanent }
    }
}

/// A step that an earlier run has finished.
pub(super) struct StoredStep {
    pub(super) result: Box<RawValue>,
    /// How many of the job's steps finished before it.
    pub(super) order: usize,
}

enum StepState {
    Stored(StoredStep),
    Begun(Instant),
    /// The step's result was returned in this run.
    Used,
}

/// Marks a sleep or wait as open, until this is dropped.
struct OpenWait<'a>(&'a AtomicBool);

impl Drop for OpenWait<'_> {
    fn drop(&mut self) {
        self.0.store(false, Ordering::Release);
    }
}

/// The steps of one attempt at a job.
pub(super) struct Checkpoints {
    pub(super) store: Arc<Store>,
    /// `None` for a batch handler, which cannot suspend one of its jobs.
    lease: Option<JobLease>,
    /// Whether the handler runs in the engine's transaction, which a suspension would roll back.
    pub(super) is_in_transaction: bool,
    /// Locked during each statement, so that a job takes one connection however many steps it runs.
    steps: Mutex<Option<HashMap<String, StepState>>>,
    suspended_until: OnceLock<Instant>,
    has_open_wait: AtomicBool,
    /// The name of a sleep or wait that began while another was open.
    second_wait: OnceLock<String>,
    /// Used only for a Rust handler, as is `unreturned`.
    turns: Turns,
    unreturned: Unreturned,
}

impl Checkpoints {
    pub(super) fn new(store: &Arc<Store>, lease: Option<JobLease>) -> Self {
        Self {
            store: Arc::clone(store),
            lease,
            is_in_transaction: false,
            steps: Mutex::default(),
            suspended_until: OnceLock::new(),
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

    /// The delay for which to snooze the job if it is suspended, whatever its handler returns.
    pub(super) fn suspension(&self) -> Option<Duration> {
        self.suspended_until.get().map(|until| until.saturating_duration_since(Instant::now()))
    }

    /// Returns a step's stored result, or `None` if it must run.
    pub(super) async fn begin(&self, name: &str) -> Result<Option<StoredStep>, StepHalt> {
        let mut steps = self.steps.lock().await;
        if self.suspension().is_some() {
            return Err(StepHalt::Suspended);
        }
        if !(1..=NAME_BYTES_MAX).contains(&name.len()) || name.contains(char::is_control) {
            return Err(StepHalt::retry(
                name,
                "a name has 1 to 255 bytes, and no control character",
            ));
        }

        if steps.is_none() {
            let stored = self.store.load_steps(self.lease()?).await;
            let stored = stored.map_err(|error| StepHalt::of(name, &error))?;
            let named =
                |(order, (name, result))| (name, StepState::Stored(StoredStep { result, order }));
            *steps = Some(stored.into_iter().enumerate().map(named).collect());
        }

        let steps = steps.get_or_insert_default();
        match steps.insert(name.to_owned(), StepState::Used) {
            Some(StepState::Stored(stored)) => Ok(Some(stored)),
            Some(StepState::Used) => Err(StepHalt::reused(name)),
            Some(StepState::Begun(_)) | None => {
                steps.insert(name.to_owned(), StepState::Begun(Instant::now()));
                if steps.len() > STEPS_MAX {
                    self.check_room(name).await?;
                }
                Ok(None)
            }
        }
    }

    /// Refuses a step that could not be stored, before its work is done. Only the database knows
    /// which of the begun steps have failed, and which were stored in a handler's transaction.
    async fn check_room(&self, name: &str) -> Result<(), StepHalt> {
        let stored = self.store.load_steps(self.lease()?).await;
        if stored.map_err(|error| StepHalt::of(name, &error))?.len() < STEPS_MAX {
            return Ok(());
        }

        let error = Error::new(ErrorKind::TooLarge, format!("a job may have {STEPS_MAX} steps"));
        Err(StepHalt::of(name, &error.with_hint("Divide the work among the jobs of a group.")))
    }

    /// Stores the result of a step, even if another has suspended the job meanwhile.
    pub(super) async fn save(&self, name: &str, result: &RawValue) -> Result<(), StepHalt> {
        let mut steps = self.steps.lock().await;
        let step = steps.as_mut().and_then(|steps| steps.get_mut(name));
        let Some(step @ &mut StepState::Begun(at)) = step else {
            return Err(StepHalt::retry(name, "is not running; give each step its own name"));
        };

        let saved = self.store.save_step(self.lease()?, name, result, at.elapsed()).await;
        saved.map(|()| *step = StepState::Used).map_err(|error| StepHalt::of(name, &error))
    }

    /// Returns the result of a sleep or wait if it is over, and otherwise suspends the job.
    pub(super) async fn wait(&self, name: &str, wait: Wait) -> Result<Box<RawValue>, StepHalt> {
        let _open = self.open_wait(name)?;
        match self.begin(name).await? {
            Some(stored) => Ok(stored.result),
            None => self.result_of(self.begin_wait(name, wait).await?),
        }
    }

    /// Begins or continues a sleep or wait that has no stored result.
    async fn begin_wait(&self, name: &str, wait: Wait) -> Result<Waited, StepHalt> {
        if self.is_in_transaction {
            let problem = "a handler in a transaction cannot sleep or wait; use a plain handler";
            return Err(StepHalt::retry(name, problem));
        }

        let mut steps = self.steps.lock().await;
        let waited = self.store.begin_wait(self.lease()?, name, wait).await;
        let waited = waited.map_err(|error| StepHalt::of(name, &error))?;
        if matches!(waited, Waited::Over(_)) {
            steps.get_or_insert_default().insert(name.to_owned(), StepState::Used);
        }
        Ok(waited)
    }

    /// Returns the result of a sleep or wait, or suspends the job if it has none yet.
    fn result_of(&self, waited: Waited) -> Result<Box<RawValue>, StepHalt> {
        match waited {
            Waited::Over(result) => Ok(result),
            Waited::Lasts(delay) => {
                // Checked first, because a suspended job is snoozed whatever its handler returns,
                // which would hide the error about a second wait.
                self.refuse_second_wait()?;
                self.suspended_until.get_or_init(|| Instant::now() + delay);
                Err(StepHalt::Suspended)
            }
        }
    }

    /// Admits one sleep or wait at a time. With two, the first would suspend the job, which would
    /// then miss the end of the second.
    fn open_wait(&self, name: &str) -> Result<OpenWait<'_>, StepHalt> {
        if self.has_open_wait.swap(true, Ordering::AcqRel) {
            self.second_wait.get_or_init(|| name.to_owned());
        }
        let open = OpenWait(&self.has_open_wait);
        self.refuse_second_wait().map(|()| open)
    }

    fn refuse_second_wait(&self) -> Result<(), StepHalt> {
        let problem = "another sleep or wait is still open; await one before the next begins";
        self.second_wait.get().map_or(Ok(()), |name| Err(StepHalt::retry(name, problem)))
    }

    pub(super) async fn report_progress(&self, progress: &RawValue) -> Result<(), StepHalt> {
        let _one_statement = self.steps.lock().await;
        let reported = self.store.report_progress(self.lease()?, progress).await;
        reported.map_err(|error| StepHalt::Failed { error: error.chain(), is_permanent: false })
    }
}
