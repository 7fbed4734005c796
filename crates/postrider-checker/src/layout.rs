//! Lets one query read the jobs of schemas with and without batches, and tells whether a schema has
//! steps, schedules, timers, moves of tenants, pipelining and streams.

use crate::database::fill;
use crate::{Database, Error};

const HAS_BATCHES: &str = include_str!("../sql/has_batches.sql");
const HAS_MOVES: &str = include_str!("../sql/has_moves.sql");
const HAS_PIPELINING: &str = include_str!("../sql/has_pipelining.sql");
const HAS_SCHEDULES: &str = include_str!("../sql/has_schedules.sql");
const HAS_STEPS: &str = include_str!("../sql/has_steps.sql");
const HAS_STEP_KINDS: &str = include_str!("../sql/has_step_kinds.sql");
const HAS_STREAMS: &str = include_str!("../sql/has_streams.sql");
const HAS_TIMERS: &str = include_str!("../sql/has_timers.sql");
const HEARS: &str = include_str!("../sql/hears.sql");
const GROUP_EVENTS: &str = include_str!("../sql/group_events.sql");
const EACH_JOB: &str = include_str!("../sql/each_job.sql");
const EACH_ROW: &str = "(select id as row_id, * from {schema}.{table})";
const PLAIN_STEPS: &str =
    "(select *, null::text as kind, null::jsonb as selection from {schema}.job_step)";
const NO_STREAMS: &str = "(select 0 as subscription_id where false)";

/// The columns of both tables that are the same for all jobs of a batch, as far as queries need
/// them.
const SHARED: &str = "subscription_id, state, origin, key, arguments, attempt, created_at";

/// How a schema stores its jobs.
#[derive(Clone, Copy)]
pub(crate) struct Layout {
    pub(crate) has_batches: bool,
    pub(crate) has_moves: bool,
    pub(crate) has_pipelining: bool,
    pub(crate) has_schedules: bool,
    pub(crate) has_steps: bool,
    pub(crate) has_streams: bool,
    pub(crate) has_timers: bool,
    has_step_kinds: bool,
}

impl Layout {
    pub(crate) async fn of(database: &Database<'_>) -> Result<Self, Error> {
        Ok(Self {
            has_batches: !database.query(HAS_BATCHES, &[]).await?.is_empty(),
            has_moves: !database.query(HAS_MOVES, &[]).await?.is_empty(),
            has_pipelining: !database.query(HAS_PIPELINING, &[]).await?.is_empty(),
            has_schedules: !database.query(HAS_SCHEDULES, &[]).await?.is_empty(),
            has_steps: !database.query(HAS_STEPS, &[]).await?.is_empty(),
            has_streams: !database.query(HAS_STREAMS, &[]).await?.is_empty(),
            has_timers: !database.query(HAS_TIMERS, &[]).await?.is_empty(),
            has_step_kinds: !database.query(HAS_STEP_KINDS, &[]).await?.is_empty(),
        })
    }

    /// Replaces `{jobs}` and `{history}` with tables that have a row for each job, and
    /// `{batch_max}`, `{batch_size}` and `{is_pipelined}` with those columns or null.
    /// `{group_events}` becomes a table of finished groups, `{steps}` a table of steps with a
    /// `kind` and a `selection`, and `{hears}` the condition of `hears.sql`. `{streams}` becomes a
    /// table of streams, and `{keys}` the column with the keys of a row.
    pub(crate) fn fill(self, template: &str) -> String {
        let jobs = |table, columns| {
            let query = if self.has_batches { EACH_JOB } else { EACH_ROW };
            fill(query, &[("table", table), ("columns", &format!("{SHARED}, {columns}"))])
        };
        let column = |name| (name, if self.has_batches { name } else { "null::integer" });

        let values = [
            column("batch_max"),
            column("batch_size"),
            ("is_pipelined", if self.has_pipelining { "is_pipelined" } else { "null::boolean" }),
            ("group_events", GROUP_EVENTS),
            ("steps", if self.has_step_kinds { "{schema}.job_step" } else { PLAIN_STEPS }),
            ("hears", HEARS),
            ("streams", if self.has_streams { "{schema}.stream" } else { NO_STREAMS }),
            ("keys", if self.has_streams { "key_lanes" } else { "key_hashes" }),
            (
                "jobs",
                &jobs(
                    "job",
                    "due_at, started_at, lease_token, lane_id, place, cancel_requested_at",
                ),
            ),
            ("history", &jobs("job_history", "finished_at, session_id")),
        ];
        fill(template, &values)
    }
}
