//! Table `job`: writing the outcomes of attempts.
//!
//! A settle changes a job only while the job is leased under the given token. A failed settle has
//! changed nothing and may be repeated.

use std::collections::{BTreeSet, HashMap, HashSet};

use serde_json::value::RawValue;
use tokio_postgres::Row;
use tokio_postgres::types::Json;
use uuid::Uuid;

use super::{BatchRow, Store};
use crate::model::attempt::AttemptOutcome;
use crate::sql::{self, Query};
use crate::{EndReason, Error, JobLease};

/// A running job that goes back to pending.
#[derive(Debug, Clone)]
pub(crate) struct JobToReschedule {
    pub(crate) lease: JobLease,
    pub(crate) delay_us: i64,
    /// Any outcome except the final ones, `Completed` and `Discarded`.
    pub(crate) outcome: AttemptOutcome,
    pub(crate) reason: EndReason,
    pub(crate) error: Option<String>,
    /// Whether the handler may have settled the job itself, so a missing job is expected.
    pub(crate) may_be_settled: bool,
    /// The report to store with the attempt.
    pub(crate) report: Option<Box<RawValue>>,
    /// The lane to block because this job failed permanently.
    pub(crate) blocks: Option<i64>,
}

/// A running job that ends without success.
#[derive(Debug, Clone)]
pub(crate) struct JobToEnd {
    pub(crate) lease: JobLease,
    /// A final outcome, whose name is also the job's last state.
    pub(crate) outcome: AttemptOutcome,
    pub(crate) reason: EndReason,
    pub(crate) error: Option<String>,
    /// Whether the handler may have settled the job itself, so a missing job is expected.
    pub(crate) may_be_settled: bool,
    /// The report to store with the attempt.
    pub(crate) report: Option<Box<RawValue>>,
    /// The lane to park until an operator intervenes.
    pub(crate) parks: Option<i64>,
}

/// The permanently failed head of an ordered lane.
pub(super) struct FailedHead<'a> {
    pub(super) lane: i64,
    pub(super) job: i64,
    /// `blocked` or `parked`.
    pub(super) cause: &'static str,
    pub(super) error: &'a str,
}

/// What a settle must do besides changing its jobs.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Whereabouts<'a> {
    /// The lanes of the jobs, whose slots are freed.
    pub(crate) lanes: &'a [i64],
    /// Whether any of the jobs may be in a batch, which must then be split.
    pub(crate) in_batches: bool,
}

/// The result of a settle.
#[derive(Debug, Default)]
pub(crate) struct Settled<T = HashSet<i64>> {
    /// The jobs that it has changed.
    pub(crate) jobs: T,
    /// Whether any of the freed lanes has a job that is due, or will be.
    pub(crate) lanes_expect_job: bool,
}

/// The ids and tokens of the jobs that leave their batches.
#[derive(Default)]
struct Splits {
    /// The jobs that each get a row of their own.
    singly: (Vec<i64>, Vec<i64>),
    /// The jobs that have nothing of their own to store, and so can share a new row.
    together: (Vec<i64>, Vec<i64>),
}

impl Splits {
    fn of(in_batches: bool, jobs: impl Iterator<Item = (JobLease, bool)>) -> Self {
        let mut splits = Self::default();
        for (lease, stays_together) in jobs.take_while(|_| in_batches) {
            let part = if stays_together { &mut splits.together } else { &mut splits.singly };
            part.extend([(lease.job_id, lease.token)]);
        }
        splits
    }
}

impl Store {
    /// Returns one of these jobs whose lock somebody waits for, and the backend that holds it.
    pub(crate) async fn contended_job(
        &self,
        jobs: &[i64],
    ) -> Result<Option<(i64, Option<i32>)>, Error> {
        let rows = self.query(sql::SettleContended { ids: &jobs }).await?;
        rows.first().map(|row| Ok((row.try_get("id")?, row.try_get("pid")?))).transpose()
    }

    /// Completes jobs, frees their `lanes`, and deletes the leases in `over` that are now empty.
    pub(crate) async fn settle_completed(
        &self,
        session: Uuid,
        done: &[(JobLease, Option<Box<RawValue>>)],
        over: &[i64],
        Whereabouts { lanes, in_batches }: Whereabouts<'_>,
    ) -> Result<Settled, Error> {
        // The statements find each job's result by a binary search.
        let mut done = Vec::from_iter(done);
        done.sort_by_key(|(lease, _)| lease.job_id);

        let ids: Vec<i64> = done.iter().map(|(lease, _)| lease.job_id).collect();
        let tokens: Vec<i64> = done.iter().map(|(lease, _)| lease.token).collect();
        let splits =
            Splits::of(in_batches, done.iter().map(|(job, output)| (*job, output.is_none())));

        if done.iter().all(|(_, output)| output.is_none()) {
            let query = sql::SettleCompleted {
                ids: &ids,
                tokens: &tokens,
                session: &session,
                emptied_tokens: &over,
            };
            return self.settle(query.into(), splits, lanes, &[]).await;
        }

        let outputs: Vec<Option<Json<&RawValue>>> =
            done.iter().map(|(_, output)| output.as_deref().map(Json)).collect();
        let query = sql::SettleWithOutput {
            ids: &ids,
            tokens: &tokens,
            session: &session,
            emptied_tokens: &over,
            outputs: &outputs,
        };
        self.settle(query.into(), splits, lanes, &[]).await
    }

    /// Completes the batches if all are still whole. Returns their ids, and for each whether its
    /// lease went with it.
    pub(crate) async fn settle_batches(
        &self,
        session: Uuid,
        batches: &[BatchRow],
        lanes: &[i64],
    ) -> Result<Settled<HashMap<i64, bool>>, Error> {
        let (ids, tokens, sizes): (Vec<i64>, Vec<i64>, Vec<i16>) =
            batches.iter().map(|batch| (batch.id, batch.token, batch.size)).collect();
        let query =
            sql::SettleBatches { ids: &ids, tokens: &tokens, sizes: &sizes, session: &session };

        let (answers, lanes_expect_job) = self.freeing(vec![query.into()], lanes, &[]).await?;
        let read = |row: &Row| Ok((row.try_get("id")?, row.try_get("is_released")?));
        let jobs = answers[0].iter().map(read).collect::<Result<_, Error>>()?;
        Ok(Settled { jobs, lanes_expect_job })
    }

    /// Makes running jobs pending again.
    pub(crate) async fn settle_pending(
        &self,
        session: Uuid,
        back: &[JobToReschedule],
        Whereabouts { lanes, in_batches }: Whereabouts<'_>,
    ) -> Result<Settled, Error> {
        let ids: Vec<i64> = back.iter().map(|job| job.lease.job_id).collect();
        let tokens: Vec<i64> = back.iter().map(|job| job.lease.token).collect();
        let delays: Vec<i64> = back.iter().map(|job| job.delay_us).collect();
        let outcomes: Vec<&str> = back.iter().map(|job| job.outcome.as_str()).collect();
        let reasons: Vec<&str> = back.iter().map(|job| job.reason.as_str()).collect();
        let errors: Vec<Option<&str>> = back.iter().map(|job| job.error.as_deref()).collect();
        let reports = reports(back.iter().map(|job| job.report.as_deref()));

        let query = sql::SettlePending {
            ids: &ids,
            tokens: &tokens,
            delays_us: &delays,
            outcomes: &outcomes,
            reasons: &reasons,
            errors: &errors,
            session: &session,
            reports: &reports,
        };

        let blocked = back.iter().filter_map(|job| {
            Some(FailedHead {
                lane: job.blocks?,
                job: job.lease.job_id,
                cause: "blocked",
                error: job.error.as_deref().unwrap_or_default(),
            })
        });
        let failed: Vec<FailedHead<'_>> = blocked.collect();

        let unstarted =
            back.iter().map(|job| (job.lease, job.outcome == AttemptOutcome::Unstarted));
        let splits = Splits::of(in_batches, unstarted);
        self.settle(query.into(), splits, lanes, &failed).await
    }

    /// Discards or cancels running jobs.
    pub(crate) async fn settle_ended(
        &self,
        session: Uuid,
        ended: &[JobToEnd],
        Whereabouts { lanes, in_batches }: Whereabouts<'_>,
    ) -> Result<Settled, Error> {
        let ids: Vec<i64> = ended.iter().map(|job| job.lease.job_id).collect();
        let tokens: Vec<i64> = ended.iter().map(|job| job.lease.token).collect();
        let states: Vec<&str> = ended.iter().map(|job| job.outcome.as_str()).collect();
        let reasons: Vec<&str> = ended.iter().map(|job| job.reason.as_str()).collect();
        let errors: Vec<Option<&str>> = ended.iter().map(|job| job.error.as_deref()).collect();
        let reports = reports(ended.iter().map(|job| job.report.as_deref()));

        let query = sql::SettleDiscarded {
            ids: &ids,
            tokens: &tokens,
            states: &states,
            reasons: &reasons,
            errors: &errors,
            session: &session,
            reports: &reports,
        };

        let parked = ended.iter().filter_map(|job| {
            Some(FailedHead {
                lane: job.parks?,
                job: job.lease.job_id,
                cause: "parked",
                error: job.error.as_deref().unwrap_or_default(),
            })
        });
        let failed: Vec<FailedHead<'_>> = parked.collect();
        let splits = Splits::of(in_batches, ended.iter().map(|job| (job.lease, false)));
        self.settle(query.into(), splits, lanes, &failed).await
    }

    /// Splits batches, runs a settle statement and frees the slots in `lanes`, in one transaction.
    async fn settle(
        &self,
        query: Query<'_>,
        splits: Splits,
        lanes: &[i64],
        failed: &[FailedHead<'_>],
    ) -> Result<Settled, Error> {
        let mut queries = Vec::new();
        for ((ids, tokens), together) in [(&splits.singly, &false), (&splits.together, &true)] {
            if !ids.is_empty() {
                queries.push(sql::BatchSplit { ids, tokens, together }.into());
            }
        }
        let split_count = queries.len();
        queries.push(query);

        let (answers, lanes_expect_job) = self.freeing(queries, lanes, failed).await?;

        // The statement names only the first job of each batch.
        let mut ids = settled(&answers[split_count])?;
        for row in answers[..split_count].iter().flatten() {
            ids.extend(row.try_get::<_, Vec<i64>>("ids")?);
        }
        Ok(Settled { jobs: ids, lanes_expect_job })
    }

    /// Runs statements, and frees the slots in `lanes` in their transaction. Also returns whether
    /// any of those lanes expects a job.
    async fn freeing(
        &self,
        mut queries: Vec<Query<'_>>,
        lanes: &[i64],
        failed: &[FailedHead<'_>],
    ) -> Result<(Vec<Vec<Row>>, bool), Error> {
        if lanes.is_empty() {
            return Ok((self.alone_or_together(&queries).await?, false));
        }

        let lanes = Vec::from_iter(BTreeSet::from_iter(lanes));
        let note_failures = sql::LanesFail {
            lanes: &Vec::from_iter(failed.iter().map(|head| head.lane)),
            heads: &Vec::from_iter(failed.iter().map(|head| head.job)),
            causes: &Vec::from_iter(failed.iter().map(|head| head.cause)),
            errors: &Vec::from_iter(failed.iter().map(|head| head.error)),
        };

        queries.push(sql::LanesLock { lanes: &lanes }.into());
        if !failed.is_empty() {
            queries.push(note_failures.into());
        }
        queries.push(sql::LanesFree { lanes: &lanes }.into());

        let mut answers = self.together(&queries).await?;
        let freed = answers.pop().unwrap_or_default();
        let expects_job = freed.first().map_or(Ok(true), |row| row.try_get("expects_job"))?;
        Ok((answers, expects_job))
    }
}

/// Encodes reports as a statement parameter.
fn reports<'a>(
    reports: impl Iterator<Item = Option<&'a RawValue>>,
) -> Vec<Option<Json<&'a RawValue>>> {
    reports.map(|report| report.map(Json)).collect()
}

fn settled(rows: &[Row]) -> Result<HashSet<i64>, Error> {
    rows.iter().map(|row| Ok(row.try_get("id")?)).collect()
}
