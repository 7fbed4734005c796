//! A job that an application enqueues.
//!
//! The fields are validated here. Only the database can check that the job kind is declared.

use std::time::Duration;

use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;

use crate::event::{KEY_BYTES_MAX, TENANT_BYTES_MAX};
use crate::invalid::{check_optional_text, check_text};
use crate::json::check_json;
use crate::subscription::check_name;
use crate::{Invalid, JobState, Priority};

/// The maximum size of a job's arguments in bytes, unless the instance overrides it.
pub const ARGUMENTS_BYTES_MAX: usize = crate::DATA_BYTES_MAX;
/// The maximum delay: 366 days.
const WAIT_MAX: Duration = Duration::from_secs(366 * 24 * 60 * 60);
/// The maximum number of argument names in a uniqueness rule.
const UNIQUE_NAMES_MAX: usize = 20;

/// A job to enqueue.
///
/// ```
/// use std::time::Duration;
/// use postrider_core::{NewJob, Priority, Unique};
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
    /// The tenant. Empty by default.
    pub tenant: String,
    /// The key, used for display and ordering; at most 1,024 bytes.
    pub key: Option<String>,
    /// The rule for detecting duplicates. By default the job is always enqueued.
    pub unique: Option<Unique>,
}

impl NewJob {
    /// Creates a job of `kind` with the arguments `{}`.
    ///
    /// # Errors
    /// [`Invalid`] if the name is invalid.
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

    /// Sets the arguments.
    ///
    /// # Errors
    /// [`Invalid`] when the value cannot be written as JSON.
    pub fn arguments<T: Serialize + ?Sized>(mut self, arguments: &T) -> Result<Self, Invalid> {
        self.arguments = to_raw(arguments)?;
        Ok(self)
    }

    /// Sets the earliest time to run.
    #[must_use]
    pub fn run_at(mut self, at: OffsetDateTime) -> Self {
        self.run_at = Some(at);
        self
    }

    /// Delays the job by up to a year, measured by the database's clock.
    #[must_use]
    pub fn delay(mut self, delay: Duration) -> Self {
        self.delay = Some(delay);
        self
    }

    /// Sets the priority.
    #[must_use]
    pub fn priority(mut self, priority: Priority) -> Self {
        self.priority = Some(priority);
        self
    }

    /// Sets the maximum number of attempts, 1 to 1,000.
    #[must_use]
    pub fn max_attempts(mut self, attempts: i32) -> Self {
        self.max_attempts = Some(attempts);
        self
    }

    /// Sets the tenant.
    #[must_use]
    pub fn tenant(mut self, tenant: impl Into<String>) -> Self {
        self.tenant = tenant.into();
        self
    }

    /// Sets the key, used for display and ordering.
    #[must_use]
    pub fn key(mut self, key: impl Into<String>) -> Self {
        self.key = Some(key.into());
        self
    }

    /// Enqueues the job only if no duplicate exists.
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

    /// Checks every field.
    ///
    /// # Errors
    /// [`Invalid`] for the first invalid field.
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

/// The rule for detecting duplicates among the jobs of one kind and tenant.
///
/// By default a pending job counts as a duplicate. A running job does not, since it may have read
/// data that the caller is about to change. See [`Unique::also_while_running`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unique {
    by: Vec<String>,
    states: Vec<JobState>,
    within: Option<Duration>,
    debounce: Option<Duration>,
    debounce_max: Option<Duration>,
}

impl Unique {
    /// Compares all arguments.
    #[must_use]
    pub fn by_arguments() -> Self {
        Self::by(["*"])
    }

    /// Compares the named top-level arguments, at most 20.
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
    pub fn also_while_running(self) -> Self {
        self.in_states([JobState::Pending, JobState::Running])
    }

    /// Sets the states in which a job counts as a duplicate. The default, `Pending`, includes
    /// scheduled jobs and retries. Finished jobs count for as long as history is retained, or for
    /// the period of [`Unique::within`].
    #[must_use]
    pub fn in_states(mut self, states: impl IntoIterator<Item = JobState>) -> Self {
        self.states = states.into_iter().collect();
        self
    }

    /// Counts only jobs enqueued within the last `period`, up to a year.
    #[must_use]
    pub fn within(mut self, period: Duration) -> Self {
        self.within = Some(period);
        self
    }

    /// Debounces the job: it runs with the latest arguments once no duplicate has been enqueued for
    /// `wait`, or at the latest `longest` after it was first enqueued.
    ///
    /// ```
    /// use std::time::Duration;
    /// use postrider_core::Unique;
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
