//! Maintenance of all tables: new partitions, retention, and expired keys.
//!
//! Each step runs in its own transactions. An event is *pinned*, and survives its partition, while
//! it is owed or poisoned or has a job that is unfinished or retryable. Requests for locks that
//! could block other sessions time out after 50 ms and are retried with backoff.

use std::fmt::Display;
use std::time::{Duration, Instant};

use time::{Date, OffsetDateTime};

use super::Store;
use crate::sql::{self, Param, Query};
use crate::{Error, ErrorKind};

/// The maximum number of pinned events moved during a drop; larger numbers are copied beforehand.
const PINNED_MAX: i32 = 2_000;
/// The maximum number of rows per statement in a step that works in chunks.
const CHUNK: i64 = 1_000;

/// How often a drop is attempted when its locks are unavailable.
const DROP_TRIES: u32 = 5;
/// The delay before retrying a drop, doubled each time.
const DROP_AGAIN: Duration = Duration::from_millis(100);
/// How long a step that works in chunks may run before it yields to the other steps.
const STEP_LIMIT: Duration = Duration::from_secs(30);

/// Makes a statement that deletes at most `rows_max` rows. Some start their scan at `scan_bound`.
type Deletion = for<'a> fn(rows_max: Param<'a>, scan_bound: Param<'a>) -> Query<'a>;

/// What housekeeping deletes row by row, with the name of each step for the log.
const DELETIONS: [(&str, Deletion); 10] = [
    ("idempotency keys", |rows_max, scan_bound| {
        sql::RecordKeyForget { rows_max, scan_bound }.into()
    }),
    ("request keys", |rows_max, scan_bound| sql::RequestKeyForget { rows_max, scan_bound }.into()),
    ("routing history", |rows_max, _| sql::RoutingHistoryTrim { rows_max }.into()),
    ("replays", |rows_max, _| sql::ReplayForget { rows_max }.into()),
    ("unique keys", |rows_max, scan_bound| sql::UniqueKeyForget { rows_max, scan_bound }.into()),
    ("steps", |rows_max, scan_bound| sql::StepForget { rows_max, scan_bound }.into()),
    ("awaited events", |rows_max, scan_bound| {
        sql::ListedEventForget { rows_max, scan_bound }.into()
    }),
    ("groups", |rows_max, scan_bound| sql::GroupForget { rows_max, scan_bound }.into()),
    ("merged samples", |rows_max, _| sql::SubscriptionSampleThin { rows_max }.into()),
    ("expired samples", |rows_max, _| sql::SubscriptionSampleForget { rows_max }.into()),
];

impl Store {
    /// Creates future partitions, applies retention, cancels the jobs of deleted subscriptions, and
    /// deletes old keys and sessions. A failed step does not stop the others. Returns whether all
    /// work is done, or the first error.
    pub(crate) async fn housekeeping(&self) -> Result<bool, Error> {
        let this = self.patient();
        let partitions = this.make_partitions().await;
        let retention = this.drop_old_days().await;
        let mut is_done = matches!((&partitions, &retention), (Ok(true), Ok(true)));
        let mut steps = vec![
            ("partitions", partitions.map(|_| ())),
            ("retention", retention.map(|_| ())),
            ("deleted subscriptions", this.cancel_jobs_of_deleted().await.map(|_| ())),
            ("lanes of deleted subscriptions", this.forget_lanes().await),
            ("kept events", this.forget_kept_events().await),
            ("inbox", this.forget_inbox().await),
            #[cfg(feature = "webhook")]
            ("endpoints", this.judge_endpoints().await),
            ("sessions", this.forget_sessions().await),
            ("globs", this.narrow_globs().await),
            ("dropped periodic jobs", this.pause_dropped().await),
            ("samples", this.thin_samples().await),
        ];

        for (step, deletion) in DELETIONS {
            let deleted = this.delete_in_chunks(deletion).await;
            steps.push((step, deleted.map(|is_all| is_done &= is_all)));
        }

        let mut first = Ok(());
        for (step, outcome) in steps {
            if let Err(error) = outcome {
                crate::log_rarely!(
                    warn,
                    cause = cause_of(&error, step),
                    error = &error as &dyn std::error::Error,
                    step,
                    "a housekeeping task failed"
                );
                first = first.and(Err(error));
            }
        }

        first.map(|()| is_done)
    }

    /// Creates missing partitions one day at a time, to keep locks short. Returns whether it
    /// finished; emptying a large default partition takes several rounds.
    async fn make_partitions(&self) -> Result<bool, Error> {
        let started = Instant::now();
        for days in 0..=crate::migrate::PARTITION_DAYS_AHEAD {
            self.make_partitions_up_to(days).await?;
        }

        while started.elapsed() < STEP_LIMIT {
            if self.make_partitions_up_to(crate::migrate::PARTITION_DAYS_AHEAD).await? == 0 {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn make_partitions_up_to(&self, days_ahead: i32) -> Result<i32, Error> {
        let rows = self.query(sql::PartitionsMake { days_ahead: &days_ahead }).await?;
        rows.first().map_or(Ok(0), |row| Ok(row.try_get("made")?))
    }

    /// Drops every partition past its retention. A failed drop does not stop the others. Returns
    /// whether it finished; copying the retained events of a large day takes several rounds.
    async fn drop_old_days(&self) -> Result<bool, Error> {
        let mut first = Ok(());
        let mut is_done = true;

        for row in self.query(sql::PartitionsOld).await? {
            let parent: String = row.try_get("parent")?;
            let day: Date = row.try_get("day")?;
            let dropped = match parent.as_str() {
                // Waits until the previous day's retained events are copied, to limit the extra
                // disk space.
                "event" if !is_done => continue,
                "event" => self.drop_event_day(day).await.map(|in_time| is_done = in_time),
                _ => self.drop_history_day(&parent, day).await,
            };
            if let Err(error) = dropped {
                crate::log_rarely!(
                    warn, cause = cause_of(&error, format_args!("{parent} {day}")),
                    error = &error as &dyn std::error::Error, parent, %day,
                    "cannot drop an expired partition"
                );
                first = first.and(Err(error));
            }
        }
        first.map(|()| is_done)
    }

    async fn drop_history_day(&self, parent: &str, day: Date) -> Result<(), Error> {
        let mut wait = DROP_AGAIN;
        for _ in 0..DROP_TRIES {
            let query = sql::HistoryDayDrop { table: &parent, day: &day };
            let rows = self.query(query).await?;
            let result: &str = rows.first().map_or(Ok("dropped"), |row| row.try_get("result"))?;
            if result != "busy" {
                break;
            }
            tokio::time::sleep(wait).await;
            wait *= 2;
        }
        Ok(())
    }

    /// Drops a day's expired events, retrying briefly if a lock is unavailable. Returns false if
    /// the step's time ran out.
    async fn drop_event_day(&self, day: Date) -> Result<bool, Error> {
        let started = Instant::now();
        let mut wait = DROP_AGAIN;
        let mut tries = 0;

        while tries < DROP_TRIES {
            if started.elapsed() >= STEP_LIMIT {
                return Ok(false);
            }
            let query = sql::EventDayDrop { day: &day, pinned_max: &PINNED_MAX };
            let rows = self.query(query).await?;
            let Some(row) = rows.first() else { return Ok(true) };

            let result: &str = row.try_get("result")?;
            let pinned: i64 = row.try_get("pinned")?;
            match result {
                // Pinned or retained events are still being copied in chunks.
                "more" => {}
                "busy" => {
                    tokio::time::sleep(wait).await;
                    wait *= 2;
                    tries += 1;
                }
                _ => {
                    if pinned > 0 {
                        let why = "keeping expired events: owed, poisoned, unfinished, or with \
                                   a job that can be retried";
                        tracing::info!(%day, pinned, result, "{why}");
                    }
                    return Ok(true);
                }
            }
        }
        tracing::warn!(%day, "an expired partition is in use; will retry");
        Ok(true)
    }

    /// Deletes events that are no longer pinned, while fan-outs and manual retries are locked out.
    async fn forget_kept_events(&self) -> Result<(), Error> {
        let started = Instant::now();
        while started.elapsed() < STEP_LIMIT {
            let rows = self.query(sql::EventKeptScan { rows_max: &CHUNK }).await?;
            let Some(row) = rows.first() else { break };
            let seqs: Option<Vec<i64>> = row.try_get("seqs")?;
            let times: Option<Vec<OffsetDateTime>> = row.try_get("times")?;
            let (Some(seqs), Some(times)) = (seqs, times) else { break };

            let mut connection = self.connection().await?;
            let transaction = connection.begin().await?;
            self.lock_routing(&transaction).await?;
            let forget = sql::EventKeptForget { seqs: &seqs, times: &times };
            let rows = self.query_on(&transaction, forget).await?;
            transaction.commit().await?;

            if rows.first().map_or(Ok(0_i64), |row| row.try_get("forgotten"))? == 0 {
                break;
            }
        }
        Ok(())
    }

    /// Repeats a deletion until its chunk is not full. Returns false if time ran out.
    ///
    /// A statement with a scan bound gets the `bound` that its last chunk returned. So a round
    /// passes only once over the deleted rows that an old snapshot keeps in an index.
    async fn delete_in_chunks(&self, deletion: Deletion) -> Result<bool, Error> {
        let started = Instant::now();
        let mut bound: Option<OffsetDateTime> = None;

        while started.elapsed() < STEP_LIMIT {
            let query = deletion(&CHUNK, &bound);
            let is_bounded = query.statement.parameters.contains(&"scan_bound");

            let rows = self.query(query).await?;
            if is_last(&rows)? {
                return Ok(true);
            }
            if is_bounded && let Some(row) = rows.first() {
                bound = row.try_get("bound")?;
            }
        }
        Ok(false)
    }

    /// Deletes expired inbox entries, skipping days that are in use.
    async fn forget_inbox(&self) -> Result<(), Error> {
        let started = Instant::now();
        let rows_max = i32::try_from(CHUNK).unwrap_or(i32::MAX);
        while started.elapsed() < STEP_LIMIT {
            let rows = self.query(sql::InboxForget { rows_max: &rows_max }).await?;
            let result: &str = rows.first().map_or(Ok("done"), |row| row.try_get("result"))?;
            if result != "more" {
                break;
            }
        }
        Ok(())
    }

    async fn forget_lanes(&self) -> Result<(), Error> {
        let started = Instant::now();
        while started.elapsed() < STEP_LIMIT {
            if is_last(&self.query(sql::LanesForget { rows_max: &CHUNK }).await?)? {
                break;
            }
        }
        Ok(())
    }

    async fn forget_sessions(&self) -> Result<(), Error> {
        self.query(sql::SessionForget).await?;
        Ok(())
    }

    /// Cancels the jobs of deleted subscriptions in chunks, until done or out of time.
    pub(crate) async fn cancel_jobs_of_deleted(&self) -> Result<i64, Error> {
        let started = Instant::now();
        let mut cancelled = 0;
        while started.elapsed() < STEP_LIMIT {
            let rows = self.query(sql::DeletedCancel { jobs_max: &CHUNK }).await?;
            cancelled += rows.first().map_or(Ok(0_i64), |row| row.try_get("cancelled"))?;
            if is_last(&rows)? {
                break;
            }
        }
        Ok(cancelled)
    }
}

/// Whether a statement found less than a full chunk.
fn is_last(rows: &[tokio_postgres::Row]) -> Result<bool, Error> {
    let looked_at: i64 = rows.first().map_or(Ok(0), |row| row.try_get("looked_at"))?;
    Ok(looked_at < CHUNK)
}

/// Returns what sets a failure apart in the log. An outage is one cause for all tasks.
fn cause_of(error: &Error, task: impl Display) -> String {
    match error.kind() {
        ErrorKind::Unreachable => error.to_string(),
        _ => format!("{task}: {error}"),
    }
}
