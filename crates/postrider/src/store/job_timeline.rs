//! Table `job_step`, for operators: a job's steps with their failures, children and near misses.

use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::Store;
use super::job_step_record::{difference, differences};
use crate::model::count::Count;
use crate::model::difference::Difference;
use crate::model::near_miss::{MissReason, NearMiss};
use crate::model::retry_preview::RetryRisks;
use crate::model::step::{JobStep, JobSteps, StepAttempt, StepChildren, StepKind, StepState};
use crate::model::timeline::{LoggedFailure, add_failures};
use crate::model::wait::CopiedEvent;
use crate::{Error, sql};

/// The total size of the results that are loaded for one job.
const RESULT_BYTES_MAX: i64 = 1 << 20;
/// The attempts of a job that are searched for failed steps.
const ATTEMPTS_MAX: i64 = 1_000;
/// The children that are read for one job, of which each step gets an equal share.
const CHILDREN_MAX: i64 = 20_000;
/// The children of a step that are named in each state.
const CHILDREN_NAMED: i32 = 5;
/// The newest events that are searched for near misses.
const EVENTS_SEARCHED: i64 = 10_000;

impl Store {
    /// A job's steps, progress and groups.
    pub(crate) async fn job_steps(&self, id: i64) -> Result<JobSteps, Error> {
        self.steps_with_results(id, None).await
    }

    /// A job's steps, none with its result.
    pub(crate) async fn steps_without_results(&self, id: i64) -> Result<Vec<JobStep>, Error> {
        // No step has an empty name.
        Ok(self.steps_with_results(id, Some("")).await?.steps)
    }

    /// One step of a job, with its whole result.
    pub(crate) async fn job_step(&self, id: i64, name: &str) -> Result<Option<JobStep>, Error> {
        // No name has this character, and PostgreSQL refuses it.
        if name.contains('\0') {
            return Ok(None);
        }

        let all = self.steps_with_results(id, Some(name)).await?;
        Ok(all.steps.into_iter().find(|step| step.name == name))
    }

    /// A job's steps, with the results that fit, or `only` with that of one step.
    async fn steps_with_results(&self, id: i64, only: Option<&str>) -> Result<JobSteps, Error> {
        let (parent, groups) = self.groups_of_job(id).await?;
        let mut found = JobSteps { groups, parent, ..JobSteps::default() };

        let query = sql::StepList { job_id: &id, bytes_max: &RESULT_BYTES_MAX, only: &only };
        for row in &self.query(query).await? {
            let step = step(row)?;
            // The row with an empty name stores the job's progress, record and last events.
            if step.name.is_empty() {
                found.progress_at = step.result.as_ref().and(step.finished_at);
                found.progress = step.result;
                found.discard_event_id = row.try_get("discard_event_id")?;
                found.cancel_event_id = row.try_get("cancel_event_id")?;
                found.first_version = row.try_get("first_version")?;
                found.highest_version = row.try_get("highest_version")?;
                found.unseen_failures = row.try_get("unseen_failures")?;
                found.has_dropped_output = row.try_get("has_dropped_output")?;

                let all = differences(row).into_iter().chain(difference(row, "hold"));
                found.differences = all.map(Difference::with_sentence).collect();
            } else {
                found.steps.push(step);
            }
        }

        let rows = self.query(sql::StepAttempts { job_id: &id, rows_max: &ATTEMPTS_MAX }).await?;
        add_failures(&mut found.steps, rows.iter().map(failure).collect::<Result<_, _>>()?);
        self.add_children(id, &mut found.steps).await?;
        Ok(found)
    }

    async fn add_children(&self, id: i64, steps: &mut [JobStep]) -> Result<(), Error> {
        let shares: i64 = steps.iter().map(|step| i64::from(step.kind == StepKind::Children)).sum();
        let Some(share) = CHILDREN_MAX.checked_div(shares) else { return Ok(()) };

        let query =
            sql::StepChildren { job_id: &id, members_max: &share, named_max: &CHILDREN_NAMED };
        for row in &self.query(query).await? {
            let name: &str = row.try_get("name")?;
            if let Some(step) = steps.iter_mut().find(|step| step.name == name) {
                step.children = Some(children(row)?);
            }
        }
        Ok(())
    }

    /// The near misses of a job's latest wait without a result, the likeliest mistake first.
    pub(crate) async fn near_misses(&self, id: i64) -> Result<Vec<NearMiss>, Error> {
        let query = sql::WaitNearMisses { job_id: &id, scan_max: &EVENTS_SEARCHED };
        let rows = self.query(query).await?;

        let mut misses = rows.iter().map(near_miss).collect::<Result<Vec<_>, _>>()?;
        misses.sort_by_key(|miss| miss.reason);
        Ok(misses)
    }

    /// Whether a retry from a step would keep its completed children.
    pub(crate) async fn keeps_children(&self, id: i64, step: &str) -> Result<bool, Error> {
        let rows = self.query(sql::StepCanResume { job_id: &id, name: &step }).await?;
        rows.first().map_or(Ok(false), |row| Ok(row.try_get("can_resume")?))
    }

    pub(crate) async fn retry_risks_of(&self, ids: &[i64]) -> Result<RetryRisks, Error> {
        retry_risks(&self.only_row(sql::RetryRisks { ids: &ids }).await?)
    }
}

pub(super) fn retry_risks(row: &Row) -> Result<RetryRisks, Error> {
    let is_cut = row.try_get("is_cut")?;
    let is_partial = row.try_get("is_partial")?;
    Ok(RetryRisks {
        discard_events: Count::scanned(row.try_get("discard_events")?, is_cut),
        cancel_events: Count::scanned(row.try_get("cancel_events")?, is_cut),
        left_children: Count::scanned(row.try_get("left_children")?, is_cut),
        out_of_order: Count::scanned(row.try_get("out_of_order")?, is_cut),
        expired: Count::scanned(row.try_get("expired")?, is_partial),
        superseded: Count::scanned(row.try_get("superseded")?, is_partial),
        risky_children: Count::scanned(row.try_get("risky_children")?, is_cut),
        left_out: Count::scanned(row.try_get("left_out")?, is_partial),
        cancelled: Count::scanned(row.try_get("cancelled")?, is_partial),
        scheduled: Count::scanned(row.try_get("scheduled")?, is_partial),
    })
}

fn kind(row: &Row) -> Result<StepKind, Error> {
    let deadline: Option<OffsetDateTime> = row.try_get("deadline")?;
    let event_type: Option<&str> = row.try_get("type")?;

    Ok(match row.try_get("kind")? {
        Some("children") => StepKind::Children,
        Some("condition") => StepKind::Condition,
        _ if deadline.is_none() => StepKind::Work,
        _ if event_type.is_none() => StepKind::Sleep,
        _ => StepKind::Event,
    })
}

fn state(row: &Row, kind: StepKind) -> Result<StepState, Error> {
    let finished_at: Option<OffsetDateTime> = row.try_get("finished_at")?;
    if finished_at.is_none() {
        return Ok(match (kind, row.try_get("has_job_ended")?) {
            (StepKind::Work, true) => StepState::Failed,
            (StepKind::Work, false) => StepState::Retrying,
            (_, true) => StepState::Interrupted,
            (StepKind::Sleep, false) => StepState::Sleeping,
            (_, false) => StepState::Waiting,
        });
    }

    let stored_kind: Option<&str> = row.try_get("kind")?;
    let failures: i32 = row.try_get("failures")?;
    let has_output: bool = row.try_get("has_output")?;
    let has_lost: Option<bool> = row.try_get("has_lost")?;
    Ok(match kind {
        StepKind::Children if has_lost == Some(true) => StepState::Interrupted,
        StepKind::Work if stored_kind == Some("failure") => StepState::Failed,
        StepKind::Children if failures > 0 => StepState::Failed,
        StepKind::Work | StepKind::Children => StepState::Completed,
        StepKind::Sleep => StepState::Slept,
        StepKind::Event if has_output => StepState::Received,
        StepKind::Condition if has_output => StepState::Completed,
        StepKind::Event | StepKind::Condition => StepState::TimedOut,
    })
}

fn step(row: &Row) -> Result<JobStep, Error> {
    let kind = kind(row)?;
    let state = state(row, kind)?;

    let mut result = None::<Json<Box<RawValue>>>;
    let mut event = None::<Json<CopiedEvent>>;
    match state {
        StepState::Received => event = row.try_get("output")?,
        StepState::Completed if kind != StepKind::Children => result = row.try_get("output")?,
        _ => {}
    }

    let started_at: OffsetDateTime = row.try_get("started_at")?;
    let finished_at: Option<OffsetDateTime> = row.try_get("finished_at")?;
    let duration = finished_at.map(|end| (end - started_at).whole_milliseconds());
    let is_omitted: bool = row.try_get("is_omitted")?;
    Ok(JobStep {
        kind,
        finished_at,
        duration_ms: duration.and_then(|ms| i64::try_from(ms).ok()),
        deadline: row.try_get("deadline")?,
        event_type: row.try_get("type")?,
        subject: row.try_get("subject")?,
        since: row.try_get("since")?,
        checked_at: row.try_get("checked_at")?,
        filter: row.try_get("filter")?,
        without_tenant: row.try_get("without_tenant")?,
        result: result.map(|Json(result)| result),
        event: event.map(|Json(copy)| copy.into()),
        omitted_bytes: is_omitted.then_some(row.try_get("bytes")?),
        error: row.try_get("error")?,
        failures: if kind == StepKind::Children { 0 } else { row.try_get("failures")? },
        is_handled: row.try_get("is_handled")?,
        is_stored: true,
        winner: row.try_get("winner")?,
        ..JobStep::new(row.try_get("name")?, state, started_at)
    })
}

fn failure(row: &Row) -> Result<LoggedFailure, Error> {
    let attempt = StepAttempt {
        started_at: row.try_get("started_at")?,
        failed_at: row.try_get("finished_at")?,
        error: row.try_get("error")?,
    };
    Ok(LoggedFailure {
        step: row.try_get("name")?,
        attempt,
        is_retried: row.try_get("is_retried")?,
    })
}

fn children(row: &Row) -> Result<StepChildren, Error> {
    let number = |column: &str| row.try_get::<_, i64>(column);
    let completed = number("completed")?;
    let failed = number("discarded")? + number("cancelled")?;
    let is_partial: bool = row.try_get("is_partial")?;
    let count = |at_least| Count { at_least, exact: !is_partial };

    let ids = |column: &str| row.try_get::<_, Vec<i64>>(column);
    let unfinished_job_ids = ids("unfinished_ids")?;
    let failed_job_ids = [ids("discarded_ids")?, ids("cancelled_ids")?].concat();
    let mut completed_job_ids = ids("first_ids")?;
    completed_job_ids.retain(|id| !unfinished_job_ids.contains(id) && !failed_job_ids.contains(id));

    Ok(StepChildren {
        group_id: row.try_get("group_id")?,
        total: number("started")?,
        unfinished: count(number("total")? - completed - failed),
        completed: count(completed),
        failed: count(failed),
        is_detached: row.try_get("is_detached")?,
        unfinished_job_ids,
        completed_job_ids,
        failed_job_ids,
        has_discarded: number("discarded")? > 0,
    })
}

fn near_miss(row: &Row) -> Result<NearMiss, Error> {
    let reason: &str = row.try_get("reason")?;
    let has_filter_failed = reason == "filter_error";
    let reason = if has_filter_failed { MissReason::Filter } else { reason.parse()? };
    let event_type: String = row.try_get("type")?;
    let tenant: String = row.try_get("tenant")?;

    Ok(NearMiss {
        step: row.try_get("name")?,
        reason,
        event_seq: row.try_get("seq")?,
        occurred_at: row.try_get("occurred_at")?,
        sentence: reason.sentence(&event_type, &tenant, has_filter_failed),
        event_type,
        tenant,
    })
}
