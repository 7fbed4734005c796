//! What periodic jobs and schedules do about missed ticks.

use serde::{Deserialize, Serialize};

/// How to handle ticks that were missed because no engine was running.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum CatchUp {
    /// Skip them: a tick that is more than a minute late gets no job.
    Skip,
    /// Enqueue one job, for the latest tick.
    #[default]
    Once,
    /// Enqueue a job for each tick, in order. Above the limit, the oldest ticks are skipped.
    All,
}

postrider_core::names!(pub CatchUp parsed as "catch_up" {
    Skip = "skip",
    Once = "once",
    All = "all",
});
