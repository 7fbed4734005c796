//! Periodic jobs as operators see them.

use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;

use crate::{CatchUp, JobState};

/// A periodic job and how it does.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PeriodicInfo {
    /// The name.
    pub name: String,
    /// The kind of its jobs.
    pub kind: String,
    /// Whether that is declared; if not, its ticks pass.
    pub kind_is_known: bool,
    /// The cron expression.
    pub cron: String,
    /// The time zone.
    pub time_zone: String,
    /// The arguments of its jobs.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub arguments: Box<RawValue>,
    /// 1 goes first, 4 last; `None` for what the kind says.
    pub priority: Option<i16>,
    /// What becomes of ticks that nobody was there for.
    pub catch_up: CatchUp,
    /// The most ticks that are caught up at once.
    pub catch_up_max: i32,
    /// The version of its declaration.
    pub version: i32,
    /// Since when it is paused, if it is.
    #[serde(with = "time::serde::rfc3339::option")]
    pub paused_at: Option<OffsetDateTime>,
    /// The next tick; `None` when its schedule has no further one.
    #[serde(with = "time::serde::rfc3339::option")]
    pub next_due_at: Option<OffsetDateTime>,
    /// The last tick that got a job.
    #[serde(with = "time::serde::rfc3339::option")]
    pub last_tick_at: Option<OffsetDateTime>,
    /// The last job, by a tick or by hand.
    pub last_job_id: Option<i64>,
    /// Where that job stands; kept when its history is forgotten.
    pub last_state: Option<JobState>,
    /// When it ended.
    #[serde(with = "time::serde::rfc3339::option")]
    pub last_finished_at: Option<OffsetDateTime>,
    /// Why its last failed attempt failed, or why the last tick got no job.
    pub last_error: Option<String>,
}

/// What declaring a periodic job came to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "result", content = "stands_at")]
pub enum PeriodicDeclared {
    /// It is new, or changed.
    Declared,
    /// It was declared like this.
    Unchanged,
    /// A higher version stands, which is given; nothing was changed.
    NewerStands(i32),
}

/// What running a periodic job by hand came to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case", tag = "result", content = "job_id")]
pub enum PeriodicRun {
    /// A job was enqueued.
    Enqueued(i64),
    /// Its kind is deleted.
    KindGone,
    /// There is no such periodic job.
    NotFound,
}
