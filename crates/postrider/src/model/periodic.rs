//! Periodic jobs as operators see them.

use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;

use crate::fields::{PERIODIC, Values};
use crate::{CatchUp, JobState, Priority};

/// A periodic job and its status.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PeriodicInfo {
    /// The name.
    pub name: String,
    /// The kind of its jobs.
    pub kind: String,
    /// Whether the job kind is declared; if not, ticks are skipped.
    pub kind_is_known: bool,
    /// The cron expression.
    pub cron: String,
    /// The time zone.
    pub time_zone: String,
    /// The arguments of its jobs.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub arguments: Box<RawValue>,
    /// The priority: 1 runs first, 4 last; `None` uses the job kind's priority.
    pub priority: Option<i16>,
    /// What happens to ticks that were missed while no engine was running.
    pub catch_up: CatchUp,
    /// The maximum number of missed ticks to catch up at once.
    pub catch_up_max: i32,
    /// The version of its declaration.
    pub version: i32,
    /// When it was paused, if it is paused.
    #[serde(with = "time::serde::rfc3339::option")]
    pub paused_at: Option<OffsetDateTime>,
    /// The next tick; `None` when the schedule has ended.
    #[serde(with = "time::serde::rfc3339::option")]
    pub next_due_at: Option<OffsetDateTime>,
    /// The last tick that enqueued a job.
    #[serde(with = "time::serde::rfc3339::option")]
    pub last_tick_at: Option<OffsetDateTime>,
    /// The last job, whether scheduled or run manually.
    pub last_job_id: Option<i64>,
    /// The state of the last job; kept after that job is deleted.
    pub last_state: Option<JobState>,
    /// When the last job finished.
    #[serde(with = "time::serde::rfc3339::option")]
    pub last_finished_at: Option<OffsetDateTime>,
    /// The error of the last failed attempt, or the reason the last tick enqueued no job.
    pub last_error: Option<String>,
}

impl PeriodicInfo {
    /// Returns the settings.
    #[doc(hidden)]
    #[must_use]
    pub fn values(&self) -> Values {
        // The arguments may contain numbers that a `Value` cannot represent.
        let rest = Self { arguments: Box::default(), ..self.clone() };
        let mut values = Values::of(&PERIODIC, &serde_json::json!(rest));
        values.set("arguments", self.arguments.get());

        let all = [Priority::High, Priority::Normal, Priority::Low, Priority::Bulk];
        let priority = all.into_iter().find(|one| Some(one.number()) == self.priority);
        values.set("priority", priority.map(Priority::as_str));
        values
    }
}

/// The result of declaring a periodic job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "result", content = "stands_at")]
pub enum PeriodicDeclared {
    /// The periodic job was created or updated.
    Declared,
    /// An identical declaration already exists.
    Unchanged,
    /// The given higher version of the periodic job is already declared; nothing was changed.
    NewerStands(i32),
}

/// The result of running a periodic job manually.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "result", content = "job_id")]
pub enum PeriodicRun {
    /// A job was enqueued.
    Enqueued(i64),
    /// The job kind was deleted.
    KindGone,
    /// There is no such periodic job.
    NotFound,
}
