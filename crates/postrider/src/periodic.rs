//! Periodic jobs, which enqueue a job at each tick of a cron expression.
//!
//! A declaration that passes its check always has a computable schedule.

mod dialect;
mod month_end;
pub(crate) mod schedule;

use postrider_core::{Invalid, NewJob, Priority, has_large_exponents};
use serde::Serialize;
use serde_json::value::RawValue;

use self::schedule::Schedule;
use crate::CatchUp;

/// A job that is enqueued on a cron schedule.
///
/// The expression has five fields (minute, hour, day of month, month, day of week), or six with
/// seconds first, or is `@hourly`, `@daily` (or `@midnight`), `@weekly`, `@monthly`, `@yearly`.
/// Weekday 1 is Monday. If both day fields are restricted, either may match.
///
/// Across daylight saving changes, a schedule whose minute and hour are numbers or lists of numbers
/// fires once for each of its times: at the end of the gap if the time is skipped, and at the first
/// occurrence if it is repeated. Any other schedule fires whenever the local clock matches, so a
/// quarter-hourly one keeps its spacing.
///
/// Declare it with [`EngineBuilder::periodic`](crate::EngineBuilder::periodic). Each tick enqueues
/// exactly one job, however many engines run. The job has the tick as its
/// [`tick_at`](crate::Job::tick_at), and this name as its key. For times that your users choose,
/// set a [`NewSchedule`](crate::NewSchedule) instead.
///
/// ```
/// use postrider::{CatchUp, Periodic};
/// let report = Periodic::new("report.nightly", "report.build", "30 2 * * *")?
///     .time_zone("America/New_York")?
///     .arguments(&serde_json::json!({"pages": 3}))?
///     .catch_up(CatchUp::All, 10);
/// assert!(report.check().is_ok());
/// # Ok::<(), postrider::Invalid>(())
/// ```
#[derive(Debug, Clone)]
pub struct Periodic {
    /// The unique name, such as `report.nightly`: letters, digits, `.`, `_`, `-`; at most 128
    /// bytes.
    pub name: String,
    /// The job kind, which must be declared.
    pub kind: String,
    /// The cron expression, at most 255 bytes.
    pub cron: String,
    /// The IANA name of the time zone. Defaults to `UTC`.
    pub time_zone: String,
    /// The arguments of its jobs. Defaults to `{}`.
    pub arguments: Box<RawValue>,
    /// The priority of its jobs. Defaults to the job kind's priority.
    pub priority: Option<Priority>,
    /// How to handle missed ticks. Defaults to one job for all of them.
    pub catch_up: CatchUp,
    /// The maximum number of missed ticks to catch up on, 1 to 1,000. Defaults to 100.
    pub catch_up_max: i32,
    /// The version of this declaration, 1 or more. A lower version never overwrites a higher one.
    /// Defaults to 1.
    pub version: i32,
}

impl Periodic {
    /// Describes the periodic job `name`, which enqueues a job of `kind` at each tick of `cron`, in
    /// UTC.
    ///
    /// # Errors
    /// [`Invalid`] when a name or the expression is invalid.
    pub fn new(
        name: impl Into<String>,
        kind: impl Into<String>,
        cron: impl Into<String>,
    ) -> Result<Self, Invalid> {
        let job = NewJob::new(kind)?;
        let periodic = Self {
            name: name.into(),
            kind: job.kind,
            cron: dialect::canonical(&cron.into()),
            time_zone: "UTC".to_owned(),
            arguments: job.arguments,
            priority: None,
            catch_up: CatchUp::default(),
            catch_up_max: 100,
            version: 1,
        };
        periodic.check()?;
        Ok(periodic)
    }

    /// Sets the time zone by its IANA name, such as `Europe/Berlin`. The default is `UTC`.
    ///
    /// # Errors
    /// [`Invalid`] when the time zone is unknown.
    pub fn time_zone(mut self, name: impl Into<String>) -> Result<Self, Invalid> {
        self.time_zone = name.into();
        self.check()?;
        Ok(self)
    }

    /// Sets the arguments of its jobs. The default is `{}`, so set them unless the kind's type can
    /// be deserialized from an empty object. `()` cannot.
    ///
    /// # Errors
    /// [`Invalid`] when the arguments cannot be serialized as JSON.
    pub fn arguments<T: Serialize + ?Sized>(mut self, arguments: &T) -> Result<Self, Invalid> {
        self.arguments = NewJob::new(self.kind.as_str())?.arguments(arguments)?.arguments;
        Ok(self)
    }

    /// Sets the priority of its jobs. The default is that of their kind.
    #[must_use]
    pub fn priority(mut self, priority: Priority) -> Self {
        self.priority = Some(priority);
        self
    }

    /// Sets which ticks get a job after a time without engines. The default, [`CatchUp::Once`],
    /// enqueues the latest. With [`CatchUp::All`], the latest `ticks` get a job: 1 to 1,000, and
    /// 100 by default.
    #[must_use]
    pub fn catch_up(mut self, catch_up: CatchUp, ticks: i32) -> Self {
        self.catch_up = catch_up;
        self.catch_up_max = ticks;
        self
    }

    /// Sets the version of the declaration, 1 or more. Defaults to 1. Raise it when the declaration
    /// changes, so that older code cannot change it back.
    #[must_use]
    pub fn version(mut self, version: i32) -> Self {
        self.version = version;
        self
    }

    /// Explains the parts of the expression that Quartz or other schedulers read differently.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        dialect::warnings(&self.cron)
    }

    /// Checks every field.
    ///
    /// # Errors
    /// [`Invalid`] for the first invalid field.
    pub fn check(&self) -> Result<(), Invalid> {
        // Periodic jobs and job kinds share their naming rules.
        NewJob::new(self.name.as_str()).map_err(|error| {
            let text = error.to_string();
            Invalid::new("name", text.strip_prefix("kind: ").unwrap_or(&text))
        })?;
        NewJob::new(self.kind.as_str())?;

        if has_large_exponents(self.arguments.get()) {
            let problem = "contain numbers whose exponents are too large; write them as strings";
            return Err(Invalid::new("arguments", problem));
        }
        if !(1..=1000).contains(&self.catch_up_max) {
            return Err(Invalid::new("catch_up_max", "must be between 1 and 1,000"));
        }
        if self.version < 1 {
            return Err(Invalid::new("version", "must be at least 1"));
        }

        Schedule::parse(&self.cron, &self.time_zone).map(|_| ())
    }
}
