//! Tables `periodic` and `periodic_tick`: schedules and their ticks.
//!
//! One statement enqueues a schedule's jobs and advances its next tick, so a tick gets at most one
//! job across all processes.

use std::time::Duration;

use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::{Store, micros};
use crate::model::periodic::PeriodicInfo;
use crate::periodic::schedule::Plan;
use crate::sql;
use crate::{Error, ErrorKind, JobState, Periodic};

/// A schedule whose next tick has come.
#[derive(Debug)]
pub(crate) struct DuePeriodic {
    pub(crate) id: i32,
    pub(crate) name: String,
    pub(crate) cron: String,
    pub(crate) time_zone: String,
    pub(crate) catch_up: String,
    pub(crate) catch_up_max: i32,
    pub(crate) next_due_at: OffsetDateTime,
    /// The database's time.
    pub(crate) now: OffsetDateTime,
}

/// The result of firing a schedule.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fired {
    /// The jobs were enqueued and the next tick was set.
    Enqueued,
    /// The job kind was deleted, so the ticks were skipped.
    NoKind,
    /// Another process was faster, or the schedule is paused.
    Taken,
}

/// The result of declaring a periodic job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Put {
    /// The previously stored version.
    pub(crate) stood_at: Option<i32>,
    pub(crate) kind_is_known: bool,
    pub(crate) changed: bool,
}

impl Store {
    /// The database's time, including the test offset.
    pub(crate) async fn now(&self) -> Result<OffsetDateTime, Error> {
        let rows = self.query(sql::Clock).await?;
        one(&rows)?.try_get("now").map_err(Into::into)
    }

    /// Declares a periodic job. `next` becomes the next tick unless the schedule is unchanged.
    pub(crate) async fn put_periodic(
        &self,
        new: &Periodic,
        next: Option<OffsetDateTime>,
    ) -> Result<Put, Error> {
        let priority = new.priority.map(postrider_core::Priority::number);
        let arguments = Json(&*new.arguments);
        let catch_up = new.catch_up.as_str();

        let query = sql::PeriodicPut {
            name: &new.name,
            kind: &new.kind,
            cron: &new.cron,
            time_zone: &new.time_zone,
            arguments: &arguments,
            priority: &priority,
            catch_up: &catch_up,
            catch_up_max: &new.catch_up_max,
            version: &new.version,
            next_due_at: &next,
        };

        let rows = self.query(query).await?;
        let row = one(&rows)?;

        let bytes: i32 = row.try_get("arguments_bytes")?;
        let bytes_max: i32 = row.try_get("arguments_bytes_max")?;
        if bytes > bytes_max {
            return Err(too_large(bytes, bytes_max));
        }

        Ok(Put {
            stood_at: row.try_get("stood_at")?,
            kind_is_known: row.try_get("kind_is_known")?,
            changed: row.try_get("changed")?,
        })
    }

    /// At most a hundred due schedules, without those that are due for longer than `overdue_max`.
    pub(crate) async fn due_periodic(
        &self,
        overdue_max: Option<Duration>,
    ) -> Result<Vec<DuePeriodic>, Error> {
        let overdue_max_us = overdue_max.map(micros);
        let rows = self.query(sql::PeriodicDue { overdue_max_us: &overdue_max_us }).await?;

        let due = rows.iter().map(|row| {
            Ok(DuePeriodic {
                id: row.try_get("id")?,
                name: row.try_get("name")?,
                cron: row.try_get("cron")?,
                time_zone: row.try_get("time_zone")?,
                catch_up: row.try_get("catch_up")?,
                catch_up_max: row.try_get("catch_up_max")?,
                next_due_at: row.try_get("next_due_at")?,
                now: row.try_get("now")?,
            })
        });
        due.collect()
    }

    /// Enqueues the jobs of the planned ticks and sets the next tick.
    pub(crate) async fn fire_periodic(
        &self,
        due: &DuePeriodic,
        plan: &Plan,
    ) -> Result<Fired, Error> {
        let query = sql::PeriodicFire {
            id: &due.id,
            expected_due_at: &due.next_due_at,
            ticks: &plan.ticks,
            next_due_at: &plan.next,
        };
        let rows = self.query(query).await?;
        Ok(match one(&rows)?.try_get("result")? {
            "fired" => Fired::Enqueued,
            "no_kind" => Fired::NoKind,
            _ => Fired::Taken,
        })
    }

    /// Stores the result of each schedule's latest job.
    pub(crate) async fn note_periodic(&self) -> Result<(), Error> {
        if !self.query(sql::PeriodicUnnoted).await?.is_empty() {
            self.query(sql::PeriodicNote).await?;
        }
        Ok(())
    }

    /// Enqueues a job outside the schedule. Returns `None` for an unknown periodic job, and
    /// `Some(None)` if its kind was deleted.
    pub(crate) async fn run_periodic(&self, name: &str) -> Result<Option<Option<i64>>, Error> {
        ran(&self.query(sql::PeriodicRun { name: &name }).await?)
    }

    /// Pauses a periodic job. Returns whether it exists.
    pub(crate) async fn pause_periodic(&self, name: &str) -> Result<bool, Error> {
        Ok(!self.query(sql::PeriodicPause { name: &name }).await?.is_empty())
    }

    /// Resumes a periodic job at the tick `next`. Returns whether it exists.
    pub(crate) async fn resume_periodic(
        &self,
        name: &str,
        next: Option<OffsetDateTime>,
    ) -> Result<bool, Error> {
        let query = sql::PeriodicResume { name: &name, next_due_at: &next };
        Ok(!self.query(query).await?.is_empty())
    }

    /// Deletes a periodic job. Returns whether it existed.
    pub(crate) async fn delete_periodic(&self, name: &str) -> Result<bool, Error> {
        Ok(!self.query(sql::PeriodicDelete { name: &name }).await?.is_empty())
    }

    /// All periodic jobs ordered by name, or only the named job.
    pub(crate) async fn periodic(&self, name: Option<&str>) -> Result<Vec<PeriodicInfo>, Error> {
        let query =
            sql::PeriodicList { name: &name, after_name: &None::<&str>, rows_max: &None::<i64> };
        let rows = self.query(query).await?;
        rows.iter().map(info).collect()
    }

    /// The periodic jobs after a name, by name.
    pub(crate) async fn periodic_page(
        &self,
        after: Option<&str>,
        limit: i64,
    ) -> Result<Vec<PeriodicInfo>, Error> {
        let query = sql::PeriodicList { name: &None::<&str>, after_name: &after, rows_max: &limit };
        let rows = self.query(query).await?;
        rows.iter().map(info).collect()
    }
}

/// Reads the result of `periodic_run`.
pub(super) fn ran(rows: &[Row]) -> Result<Option<Option<i64>>, Error> {
    let row = one(rows)?;
    let is_known: bool = row.try_get("is_known")?;
    Ok(if is_known { Some(row.try_get("job_id")?) } else { None })
}

fn one(rows: &[Row]) -> Result<&Row, Error> {
    rows.first().ok_or_else(|| Error::new(ErrorKind::Bug, "a statement returned no row"))
}

/// Rejects arguments that exceed the size limit of jobs.
fn too_large(bytes: i32, bytes_max: i32) -> Error {
    let message = format!("arguments: are {bytes} bytes long; the limit is {bytes_max}");
    Error::new(ErrorKind::TooLarge, message)
        .with_field("arguments")
        .with_hint("store large content elsewhere, or raise the setting data_bytes_max")
}

fn info(row: &Row) -> Result<PeriodicInfo, Error> {
    let Json(arguments): Json<Box<RawValue>> = row.try_get("arguments")?;
    let state: Option<&str> = row.try_get("last_state")?;
    Ok(PeriodicInfo {
        name: row.try_get("name")?,
        kind: row.try_get("kind")?,
        kind_is_known: row.try_get("kind_is_known")?,
        cron: row.try_get("cron")?,
        time_zone: row.try_get("time_zone")?,
        arguments,
        priority: row.try_get("priority")?,
        catch_up: row.try_get::<_, &str>("catch_up")?.parse()?,
        catch_up_max: row.try_get("catch_up_max")?,
        version: row.try_get("version")?,
        paused_at: row.try_get("paused_at")?,
        next_due_at: row.try_get("next_due_at")?,
        last_tick_at: row.try_get("last_tick_at")?,
        last_job_id: row.try_get("last_job_id")?,
        last_state: state.and_then(|word| JobState::ALL.into_iter().find(|s| s.as_str() == word)),
        last_finished_at: row.try_get("last_finished_at")?,
        last_error: row.try_get("last_error")?,
    })
}
