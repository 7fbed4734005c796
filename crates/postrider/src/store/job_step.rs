//! Table `job_step`: the steps, waits and progress of running jobs.
//!
//! A call with a lease fails with [`ErrorKind::Stale`] once that lease is lost.

use std::collections::HashMap;
use std::time::Duration;

use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::job_step_record::differences;
use super::{Store, check_time, micros};
use crate::model::difference::{Difference, Outline};
use crate::model::duration::bounded;
use crate::model::step_failure::{StepFailed, StepResult};
use crate::model::wait::Wait;
use crate::sql;
use crate::{Error, ErrorKind, JobLease};

/// The state of a sleep or wait.
pub(crate) enum Waited {
    /// The wait has ended. The value is its event, the counts of its children, or null.
    Over(Box<RawValue>),
    /// The job should be snoozed for this long.
    Lasts(Duration),
}

impl Waited {
    /// Reads a row with either a `result` or a `delay_us`.
    pub(super) fn of(row: &Row) -> Result<Self, Error> {
        if let Some(Json(result)) = row.try_get("result")? {
            return Ok(Self::Over(result));
        }
        let delay: i64 = row.try_get("delay_us")?;
        Ok(Self::Lasts(Duration::from_micros(delay.unsigned_abs())))
    }
}

/// A step that has a result, or has failed for good.
pub(crate) struct FinishedStep {
    pub(crate) name: String,
    pub(crate) result: StepResult,
    /// Whether it or a child of it failed, and the handler has begun no step since.
    pub(crate) is_unhandled: bool,
    /// For a wait, when that for which it waited has happened.
    pub(crate) ended_at: OffsetDateTime,
}

/// A sleep or wait that an earlier run has begun.
pub(crate) struct BegunWait {
    pub(crate) name: String,
    pub(crate) is_sleep: bool,
}

/// What the earlier runs of a job have stored.
#[derive(Default)]
pub(crate) struct StoredSteps {
    /// In the order of their ends.
    pub(crate) finished: Vec<FinishedStep>,
    /// In the order of their deadlines.
    pub(crate) open: Vec<BegunWait>,
    /// The database's time when they were read.
    pub(crate) read_at: Option<OffsetDateTime>,
    /// The failed steps that are not due yet, with the rest of their backoff.
    pub(crate) backoffs: Vec<(String, Duration)>,
    pub(crate) record: StoredRecord,
    pub(crate) is_job_cancelled: bool,
}

/// What a run is checked against, besides the names of the steps.
#[derive(Default)]
pub(crate) struct StoredRecord {
    pub(crate) highest_version: Option<i32>,
    pub(crate) outline: Outline,
    pub(crate) differences: Vec<Difference>,
    pub(crate) is_held: bool,
    /// Those of each step's children, unless version 0.2.0 has started them.
    pub(crate) digests: HashMap<String, Vec<u8>>,
}

impl FinishedStep {
    fn of(name: String, row: &Row) -> Result<Self, Error> {
        let result = match row.try_get("error")? {
            Some(error) => {
                let attempts = row.try_get("failures")?;
                Err(StepFailed { step: name.clone(), error, attempts, child: None })
            }
            None => Ok(stored_json(row.try_get("output")?)?),
        };
        let is_unhandled = row.try_get("is_unhandled")?;
        Ok(Self { name, result, is_unhandled, ended_at: row.try_get("ended_at")? })
    }
}

pub(super) fn stored_json(text: String) -> Result<Box<RawValue>, Error> {
    RawValue::from_string(text).map_err(|error| {
        Error::new(ErrorKind::Database, "a stored result is not JSON").with_source(error)
    })
}

/// When waits and groups need their next round, from the least to the most urgent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum NextRound {
    Unused,
    /// After a fan-out or a settle.
    AfterActivity,
    Soon,
    Now,
}

/// The result of a round of waits.
pub(crate) struct Woken {
    pub(crate) jobs: i32,
    pub(crate) next: NextRound,
    /// Whether a group needs a check, which spares an idle engine a second statement.
    pub(crate) has_groups: bool,
}

impl Store {
    /// Reads a job's steps. With a `version`, a job without a record gets one.
    pub(crate) async fn load_steps(
        &self,
        job: JobLease,
        version: Option<i32>,
    ) -> Result<StoredSteps, Error> {
        let query = sql::StepLoad { job_id: &job.job_id, token: &job.token, version: &version };
        let mut steps = StoredSteps::default();

        for row in self.query(query).await? {
            let name: String = row.try_get("name")?;
            if let Some(digests) = row.try_get("digests")? {
                steps.record.digests.insert(name.clone(), digests);
            }

            if name.is_empty() {
                let outline: Option<Json<Outline>> = row.try_get("outline")?;
                steps.record.outline = outline.map(|json| json.0).unwrap_or_default();
                steps.record.highest_version = row.try_get("highest_version")?;
                steps.record.differences = differences(&row);
                steps.record.is_held = row.try_get("is_held")?;
                steps.is_job_cancelled = row.try_get("is_cancelled")?;
                steps.read_at = row.try_get("read_at")?;
            } else if let Some(left) = row.try_get::<_, Option<i64>>("backoff_us")? {
                steps.backoffs.push((name, Duration::from_micros(left.unsigned_abs())));
            } else if row.try_get("is_open")? {
                steps.open.push(BegunWait { name, is_sleep: row.try_get("is_sleep")? });
            } else {
                steps.finished.push(FinishedStep::of(name, &row)?);
            }
        }
        Ok(steps)
    }

    /// Whether a running job or a parent of it is cancelled.
    pub(crate) async fn is_cancelled(&self, job: JobLease) -> Result<bool, Error> {
        let query = sql::StepCheck { job_id: &job.job_id, token: &job.token };
        Ok(self.only_row(query).await?.try_get("is_cancelled")?)
    }

    pub(crate) async fn report_progress(
        &self,
        job: JobLease,
        progress: &RawValue,
    ) -> Result<(), Error> {
        let query =
            sql::StepProgress { job_id: &job.job_id, token: &job.token, progress: &Json(progress) };
        self.query(query).await.map(drop)
    }

    /// Begins a sleep or wait, or continues the one with this name. That for a condition is never
    /// over, but lasts no time once its deadline has passed.
    pub(crate) async fn begin_wait(
        &self,
        job: JobLease,
        name: &str,
        wait: &Wait,
        is_condition: bool,
    ) -> Result<Waited, Error> {
        check_time("since", wait.since)?;

        let query = sql::WaitBegin {
            job_id: &job.job_id,
            token: &job.token,
            name: &name,
            duration_us: &micros(bounded(wait.timeout)),
            event_type: &wait.subject.as_ref().map(|_| wait.types.join(", ")),
            subject: &wait.subject,
            since: &wait.since,
            selection: &wait.selection()?,
            is_condition: &is_condition,
        };
        Waited::of(&self.only_row(query).await?)
    }

    /// Looks at an open wait again. It lasts no time if an event that came before its deadline, or
    /// before `rival_at`, may still be on its way.
    pub(crate) async fn review_wait(
        &self,
        job: JobLease,
        name: &str,
        rival_at: Option<OffsetDateTime>,
    ) -> Result<Waited, Error> {
        let query = sql::WaitReview {
            job_id: &job.job_id,
            token: &job.token,
            name: &name,
            rival_at: &rival_at,
        };
        Waited::of(&self.only_row(query).await?)
    }

    /// Returns when a wait has ended, or when an open condition may have come true.
    pub(crate) async fn wait_ended_at(
        &self,
        job: JobLease,
        name: &str,
    ) -> Result<OffsetDateTime, Error> {
        let query = sql::WaitEndedAt { job_id: &job.job_id, name: &name };
        Ok(self.only_row(query).await?.try_get("ended_at")?)
    }

    pub(crate) async fn leave_wait(&self, job: JobLease, name: &str) -> Result<(), Error> {
        let query = sql::WaitLeave { job_id: &job.job_id, token: &job.token, name: &name };
        self.query(query).await.map(drop)
    }

    /// Stores the result of a race, and ends the steps at which its `losers` stand.
    pub(crate) async fn end_race(
        &self,
        job: JobLease,
        name: &str,
        result: &RawValue,
        took: Duration,
        losers: &[String],
    ) -> Result<(), Error> {
        let query = sql::RaceEnd {
            job_id: &job.job_id,
            token: &job.token,
            name: &name,
            output: &Json(result),
            duration_us: &micros(took),
            losers: &losers,
        };
        self.query(query).await.map(drop)
    }

    /// Makes some jobs due whose event has come.
    pub(crate) async fn wake_waits(&self) -> Result<Woken, Error> {
        let row = self.only_row(sql::WaitsWake).await?;
        let next = match row.try_get("next")? {
            Some("now") => NextRound::Now,
            Some("soon") => NextRound::Soon,
            Some(_) => NextRound::AfterActivity,
            None => NextRound::Unused,
        };
        Ok(Woken { jobs: row.try_get("woken")?, next, has_groups: row.try_get("has_groups")? })
    }
}
