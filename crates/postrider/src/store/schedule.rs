//! Table `schedule`: the schedules that applications set.

use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::Store;
use crate::model::schedule::ScheduleFilter;
use crate::{CatchUp, Error, ScheduleInfo, sql};

/// A schedule whose next tick has come, or is not known yet.
#[derive(Debug)]
pub(crate) struct DueSchedule {
    pub(crate) id: i64,
    pub(crate) revision: i64,
    /// `None` for one that is deleted.
    pub(crate) cron: Option<String>,
    pub(crate) time_zone: String,
    pub(crate) catch_up: CatchUp,
    /// When its times were changed, if it has no next tick yet.
    pub(crate) counts_from: Option<OffsetDateTime>,
    pub(crate) next_tick_at: Option<OffsetDateTime>,
    /// The stored size of its arguments.
    pub(crate) bytes: i32,
    /// The database's time.
    pub(crate) now: OffsetDateTime,
}

/// What to do for a [`DueSchedule`]. Times are in RFC 3339.
#[derive(Debug, Serialize)]
pub(crate) struct SchedulePlan {
    pub(crate) id: i64,
    pub(crate) revision: i64,
    pub(crate) ticks: Vec<String>,
    pub(crate) next: Option<String>,
    pub(crate) problem: Option<String>,
}

/// What some plans have achieved.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FiredSchedules {
    /// Whether any was stored. Another process may have been faster.
    pub(crate) has_advanced: bool,
    pub(crate) has_enqueued: bool,
}

impl Store {
    pub(crate) async fn due_schedules(&self, limit: i64) -> Result<Vec<DueSchedule>, Error> {
        let rows = self.query(sql::SchedulesDue { rows_max: &limit }).await?;

        let due = rows.iter().map(|row| {
            Ok(DueSchedule {
                id: row.try_get("id")?,
                revision: row.try_get("revision")?,
                cron: row.try_get("cron")?,
                time_zone: row.try_get("time_zone")?,
                catch_up: row.try_get::<_, &str>("catch_up")?.parse()?,
                counts_from: row.try_get("counts_from")?,
                next_tick_at: row.try_get("next_tick_at")?,
                bytes: row.try_get("bytes")?,
                now: row.try_get("now")?,
            })
        });
        due.collect()
    }

    pub(crate) async fn fire_schedules(
        &self,
        plans: &[SchedulePlan],
    ) -> Result<FiredSchedules, Error> {
        let row = self.only_row(sql::SchedulesFire { plans: &Json(plans) }).await?;
        Ok(FiredSchedules {
            has_advanced: row.try_get::<_, i32>("advanced")? > 0,
            has_enqueued: row.try_get::<_, i32>("enqueued")? > 0,
        })
    }

    /// The schedules of a page, and one more if there is another page.
    pub(crate) async fn schedules(
        &self,
        filter: &ScheduleFilter,
    ) -> Result<Vec<ScheduleInfo>, Error> {
        let ScheduleFilter { tenant, kind, key, only_problems, before, limit } = filter;
        let rows_max = &(limit + 1);
        let query = sql::ScheduleList { tenant, kind, key, only_problems, before, rows_max };
        self.query(query).await?.iter().map(info).collect()
    }

    pub(crate) async fn schedule_tenant(&self, id: i64) -> Result<Option<String>, Error> {
        let rows = self.query(sql::ScheduleTenant { id: &id }).await?;
        Ok(rows.first().map(|row| row.try_get("tenant")).transpose()?)
    }

    /// Deletes a schedule. Returns whether it existed.
    pub(crate) async fn delete_schedule(&self, id: i64) -> Result<bool, Error> {
        Ok(!self.query(sql::ScheduleDelete { id: &id }).await?.is_empty())
    }
}

fn info(row: &Row) -> Result<ScheduleInfo, Error> {
    let Json(arguments): Json<Box<RawValue>> = row.try_get("arguments")?;
    Ok(ScheduleInfo {
        id: row.try_get("id")?,
        tenant: row.try_get("tenant")?,
        kind: row.try_get("kind")?,
        key: row.try_get("key")?,
        cron: row.try_get("cron")?,
        time_zone: row.try_get("time_zone")?,
        arguments,
        catch_up: row.try_get::<_, &str>("catch_up")?.parse()?,
        next_tick_at: row.try_get("next_tick_at")?,
        last_tick_at: row.try_get("last_tick_at")?,
        last_job_id: row.try_get("last_job_id")?,
        problem: row.try_get("problem")?,
    })
}
