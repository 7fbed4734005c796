//! A job that an application enqueues.
//!
//! The fields are validated here. Only the database can check that the job kind is declared.

use std::time::Duration;

use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;

use crate::declared_name::check_name;
use crate::event::{KEY_BYTES_MAX, TENANT_BYTES_MAX};
use crate::invalid::{check_optional_text, check_text};
use crate::json::check_json;
use crate::{Invalid, JobState, Priority};

/// The maximum size of a job's arguments in bytes, unless the instance overrides it.
pub const ARGUMENTS_BYTES_MAX: usize = crate::DATA_BYTES_MAX;
/// The maximum delay: 366 days.
const WAIT_MAX: Duration = Duration::from_secs(366 * 24 * 60 * 60);
/// The maximum number of argument names in a uniqueness rule.
const UNIQUE_NAMES_MAX: usize = 20;

/// A job to enqueue with `Recorder::enqueue`.
///
/// It names a [`Kind`](crate::Kind), whose handler gets the arguments. For headers, a deadline or a
/// group, convert it to a `JobRequest`.
///
/// The methods for options cannot fail. Enqueueing validates their values, as [`NewJob::check`]
/// does.
///
/// ```
/// # use std::time::Duration;
/// # use postrider_core::{NewJob, Priority, Unique};
/// let job = NewJob::new("mail.receipt")?
///     .arguments(&serde_json::json!({"order_id": 42}))?
///     .delay(Duration::from_secs(60))
///     .priority(Priority::Low)
///     .unique(Unique::by(["order_id"]));
/// assert!(job.check().is_ok());
/// # Ok::<(), postrider_core::Invalid>(())
/// ```
#[derive(Debug, Clone)]
pub struct NewJob {
    /// The kind; it must be declared.
    pub kind: String,
    /// The arguments as JSON. Defaults to `{}`.
    pub arguments: Box<RawValue>,
    /// The earliest time to run. By default the job is due immediately.
    pub run_at: Option<OffsetDateTime>,
    /// The minimum delay before running, up to a year. An alternative to `run_at`.
    pub delay: Option<Duration>,
    /// The priority. Defaults to that of the job kind.
    pub priority: Option<Priority>,
    /// The maximum number of attempts, 1 to 1,000. Defaults to the job kind's limit. It is stored
    /// as an offset from that limit, so it shifts when the job kind changes.
    pub max_attempts: Option<i32>,
    /// The customer who owns the job. Defaults to the empty string, which means no tenant.
    pub tenant: String,
    /// What the job is about, such as `order:42`; see [`NewJob::key()`]. Defaults to none.
    pub key: Option<String>,
    /// The rule for detecting duplicates. By default the job is always enqueued.
    pub unique: Option<Unique>,
}

impl NewJob {
    /// Creates a job of `kind` with the arguments `{}`. It is due at once, and has its kind's
    /// priority and attempts.
    ///
    /// # Errors
    /// [`Invalid`] unless the name has 1 to 128 letters, digits, `.`, `_` and `-`. Whether the kind
    /// is declared is checked only when the job is enqueued.
    pub fn new(kind: impl Into<String>) -> Result<Self, Invalid> {
        let kind = kind.into();
        check_name("kind", &kind)?;
        Ok(Self {
            kind,
            arguments: to_raw(&serde_json::Map::new())?,
            run_at: None,
            delay: None,
            priority: None,
            max_attempts: None,
            tenant: String::new(),
            key: None,
            unique: None,
        })
    }

    /// Sets the arguments, which the handler gets as its kind's type. They may be any JSON, and
    /// default to `{}`.
    ///
    /// Enqueueing refuses arguments above the database's setting `data_bytes_max`, which is 256 KiB
    /// by default.
    ///
    /// # Errors
    /// [`Invalid`] if the value cannot be written as JSON, for example because it contains NaN.
    pub fn arguments<T: Serialize + ?Sized>(mut self, arguments: &T) -> Result<Self, Invalid> {
        self.arguments = to_raw(arguments)?;
        Ok(self)
    }

    /// Sets the earliest time to run, at most a hundred years away. A time in the past makes the
    /// job due at once, which is also the default.
    ///
    /// A job may have only one of a run time, a [delay](NewJob::delay()) and a
    /// [debounce](Unique::debounce).
    #[must_use]
    pub fn run_at(mut self, at: OffsetDateTime) -> Self {
        self.run_at = Some(at);
        self
    }

    /// Delays the job by up to a year. The delay counts from the call that enqueues it, by the
    /// database's clock. By default the job is due at once.
    ///
    /// A job may have only one of a delay, a [run time](NewJob::run_at()) and a
    /// [debounce](Unique::debounce).
    #[must_use]
    pub fn delay(mut self, delay: Duration) -> Self {
        self.delay = Some(delay);
        self
    }

    /// Sets the priority among the due jobs of its queue. The default is that of the kind's
    /// [`Policy`](crate::Policy), which is [`Priority::Normal`] unless you set another.
    ///
    /// The jobs of one key of an ordered kind run as they were enqueued, whatever their priority.
    #[must_use]
    pub fn priority(mut self, priority: Priority) -> Self {
        self.priority = Some(priority);
        self
    }

    /// Sets the number of attempts before the job is discarded, 1 to 1,000. The default is that of
    /// the kind's [`Policy`](crate::Policy), which is 20 unless you set another.
    ///
    /// The job stores the difference from its kind's number. For example, a job with 3 attempts has
    /// 8 once its kind goes from 20 to 25.
    #[must_use]
    pub fn max_attempts(mut self, attempts: i32) -> Self {
        self.max_attempts = Some(attempts);
        self
    }

    /// Sets the customer who owns the job: up to 255 bytes without control characters. The default
    /// is the empty string, which means no tenant.
    ///
    /// Uniqueness, keys and groups apply within a tenant. To read or cancel the job later, you must
    /// name its tenant.
    #[must_use]
    pub fn tenant(mut self, tenant: impl Into<String>) -> Self {
        self.tenant = tenant.into();
        self
    }

    /// Sets what the job is about, such as `order:42`: 1 to 1,024 bytes without control characters.
    /// By default a job has no key.
    ///
    /// If the kind has [lanes](crate::Kind::lanes) by key, jobs with the same key share their order
    /// or limit. `Recorder::find_job` finds a job by its key. A key does not make a job unique; use
    /// [`NewJob::unique()`] for that.
    #[must_use]
    pub fn key(mut self, key: impl Into<String>) -> Self {
        self.key = Some(key.into());
        self
    }

    /// Enqueues the job only if it has no duplicate by this rule. Otherwise enqueueing returns the
    /// id of the duplicate. By default every call adds a job.
    #[must_use]
    pub fn unique(mut self, unique: Unique) -> Self {
        self.unique = Some(unique);
        self
    }

    /// Formats `run_at` as RFC 3339.
    ///
    /// # Errors
    /// [`Invalid`] for a year that the format cannot represent.
    pub fn run_at_text(&self) -> Result<Option<String>, Invalid> {
        let text = self.run_at.map(|at| at.format(&time::format_description::well_known::Rfc3339));
        text.transpose().map_err(|_| Invalid::new("run_at", "is out of range"))
    }

    /// Validates every field. Enqueueing calls this first, so an invalid job costs no round trip
    /// and leaves the transaction usable.
    ///
    /// # Errors
    /// [`Invalid`] for the first field that is outside its limits, or if the job has more than one
    /// of a run time, a delay and a debounce.
    pub fn check(&self) -> Result<(), Invalid> {
        check_name("kind", &self.kind)?;
        check_json("arguments", self.arguments.get())?;
        check_optional_text("tenant", &self.tenant, TENANT_BYTES_MAX)?;
        if let Some(key) = &self.key {
            check_text("key", key, KEY_BYTES_MAX)?;
        }

        if !self.max_attempts.is_none_or(|attempts| (1..=1000).contains(&attempts)) {
            return Err(Invalid::new("max_attempts", "is out of range; expected 1 to 1,000"));
        }
        check_wait("delay", self.delay)?;

        let debounce = self.unique.as_ref().and_then(|unique| unique.debounce);
        let times =
            [self.run_at.is_some(), self.delay.is_some(), debounce.is_some()].map(usize::from);
        if times.iter().sum::<usize>() > 1 {
            let problem = "set only one of a run time, a delay and a debounce";
            return Err(Invalid::new("run_at", problem));
        }
        self.unique.as_ref().map_or(Ok(()), Unique::check)
    }
}

/// The rule for detecting duplicates among the jobs of one kind and tenant. Pass it to
/// [`NewJob::unique()`].
///
/// A rule has two parts. Its constructor says which arguments to compare; keys, headers and other
/// options are never compared. Its methods say which existing jobs count.
///
/// By default only a pending job counts, including one that is scheduled or awaits a retry. That
/// job keeps its arguments and its due time, even if that is hours away. It cannot start until your
/// transaction ends, so it sees your writes.
///
/// A running job does not count by default, because it may have read the data that you are about to
/// change. An unfinished job that has steps counts as running, also while it sleeps or waits.
///
/// ```no_run
/// # use std::time::Duration;
/// # use postrider_core::{JobState, Unique};
/// // At most one waiting job for each customer.
/// let refresh = Unique::by(["customer_id"]);
///
/// // At most one import that waits or runs, whatever its arguments.
/// let import = Unique::by_kind().also_while_running();
///
/// // At most one reminder a day for each user, unless it has failed or was cancelled.
/// let reminder = Unique::by(["user_id"])
///     .in_states([JobState::Pending, JobState::Running, JobState::Completed])
///     .within(Duration::from_secs(24 * 60 * 60));
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unique {
    by: Vec<String>,
    states: Vec<JobState>,
    within: Option<Duration>,
    debounce: Option<Duration>,
    debounce_max: Option<Duration>,
}

impl Unique {
    /// Compares all arguments. The order of an object's keys does not matter.
    #[must_use]
    pub fn by_arguments() -> Self {
        Self::by(["*"])
    }

    /// Compares only the named top-level arguments, at most 20. With `["order_id"]`, the arguments
    /// `{"order_id": 42, "copy": true}` duplicate `{"order_id": 42}`.
    ///
    /// Use the names as they are in the JSON, after any `serde` renaming. Enqueueing fails with
    /// `ErrorKind::Invalid` if the job's arguments lack one of them.
    pub fn by<N: Into<String>>(names: impl IntoIterator<Item = N>) -> Self {
        Self {
            by: names.into_iter().map(Into::into).collect(),
            states: vec![JobState::Pending],
            within: None,
            debounce: None,
            debounce_max: None,
        }
    }

    /// Ignores the arguments, allowing one job per kind and tenant.
    #[must_use]
    pub fn by_kind() -> Self {
        Self::by::<String>([])
    }

    /// Counts running jobs as duplicates too. Work that arrives during a run is then left to that
    /// run, which may miss it.
    #[must_use]
    pub fn also_while_running(mut self) -> Self {
        for state in [JobState::Pending, JobState::Running] {
            if !self.states.contains(&state) {
                self.states.push(state);
            }
        }
        self
    }

    /// Sets the states in which a job counts as a duplicate; there must be at least one. The
    /// default is [`JobState::Pending`] alone, which includes scheduled jobs and retries.
    ///
    /// The list replaces the default, so name `Pending` too. Finished jobs count for as long as
    /// history is retained, or for the period of [`Unique::within`].
    #[must_use]
    pub fn in_states(mut self, states: impl IntoIterator<Item = JobState>) -> Self {
        self.states = states.into_iter().collect();
        self
    }

    /// Counts only the jobs that were enqueued within the last `period`, up to a year. By default
    /// their age does not matter.
    ///
    /// This adds no state. To let a completed job count for the period, also call
    /// [`Unique::in_states`].
    #[must_use]
    pub fn within(mut self, period: Duration) -> Self {
        self.within = Some(period);
        self
    }

    /// Runs one job for a burst of calls, with the latest arguments. By default a duplicate changes
    /// nothing.
    ///
    /// Each call replaces the pending job's arguments and headers, and makes it due after `wait`.
    /// So that steady calls cannot put it off for ever, it is due at the latest `longest` after it
    /// was first enqueued. Both may be up to a year. The job cannot also have a delay or a run
    /// time.
    ///
    /// Once the job has started, the next call adds a new one. The two can overlap unless every
    /// worker of the kind is strict (`EngineBuilder::strict`).
    ///
    /// Calls for the same job wait for each other's transactions. Debounce several jobs in a
    /// consistent order to avoid deadlocks.
    ///
    /// ```
    /// # use std::time::Duration;
    /// # use postrider_core::Unique;
    /// // Index a document 5 seconds after its last edit, or a minute after the first.
    /// let minute = Duration::from_secs(60);
    /// let unique = Unique::by(["document"]).debounce(Duration::from_secs(5), minute);
    /// # let _ = unique;
    /// ```
    #[must_use]
    pub fn debounce(mut self, wait: Duration, longest: Duration) -> Self {
        self.debounce = Some(wait);
        self.debounce_max = Some(longest);
        self
    }

    /// The names of the compared arguments, or a single `*` for all.
    #[must_use]
    pub fn names(&self) -> &[String] {
        &self.by
    }

    /// The states in which a job counts as a duplicate.
    #[must_use]
    pub fn states(&self) -> &[JobState] {
        &self.states
    }

    /// How long after being enqueued a job counts as a duplicate.
    #[must_use]
    pub fn period(&self) -> Option<Duration> {
        self.within
    }

    /// The debounce delay and its maximum.
    #[must_use]
    pub fn debounced(&self) -> Option<(Duration, Duration)> {
        self.debounce.zip(self.debounce_max)
    }

    fn check(&self) -> Result<(), Invalid> {
        if self.by.len() > UNIQUE_NAMES_MAX {
            return Err(Invalid::new("unique_by", "at most 20 argument names are allowed"));
        }
        for name in &self.by {
            check_text("unique_by", name, KEY_BYTES_MAX)?;
        }

        if self.states.is_empty() {
            return Err(Invalid::new("unique_states", "at least one state is required"));
        }

        check_wait("unique_for", self.within)?;
        check_wait("debounce", self.debounce)?;
        check_wait("debounce_max", self.debounce_max)
    }
}

fn check_wait(field: &'static str, wait: Option<Duration>) -> Result<(), Invalid> {
    if wait.is_some_and(|wait| wait > WAIT_MAX) {
        return Err(Invalid::new(field, "is longer than a year"));
    }
    Ok(())
}

fn to_raw<T: Serialize + ?Sized>(arguments: &T) -> Result<Box<RawValue>, Invalid> {
    crate::exact_json(arguments)
        .map_err(|error| Invalid::new("arguments", format!("cannot be written as JSON: {error}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_the_invalid_field() {
        let new = || NewJob::new("a").expect("a kind");
        let hour = Duration::from_secs(3600);
        let years = WAIT_MAX * 2;
        let wrong = [
            (new().tenant("a\nb"), "tenant"),
            (new().key(""), "key"),
            (new().max_attempts(0), "max_attempts"),
            (new().delay(years), "delay"),
            (new().delay(hour).run_at(OffsetDateTime::UNIX_EPOCH), "run_at"),
            (new().delay(hour).unique(Unique::by_kind().debounce(hour, hour)), "run_at"),
            (new().unique(Unique::by(vec!["a"; 21])), "unique_by"),
            (new().unique(Unique::by([""])), "unique_by"),
            (new().unique(Unique::by_kind().in_states([])), "unique_states"),
            (new().unique(Unique::by_kind().within(years)), "unique_for"),
        ];
        for (job, field) in wrong {
            assert_eq!(job.check().expect_err(field).field(), field);
        }
    }
}
