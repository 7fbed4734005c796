//! Tables `replay` and `replay_job`: starting, advancing, reading and changing replays.
//!
//! The work itself is in `replay.sql`. A chunk is a single statement, so a process
//! that freezes holds no lock.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use time::format_description::well_known::Rfc3339;
use time::{OffsetDateTime, UtcOffset};
use tokio_postgres::Row;

use super::{ClaimedJob, Connection, JobPayload, PooledTransaction, Store};
use crate::model::event::EventRef;
use crate::model::replay::{NewReplay, Replay, ReplayFilter, ReplayPreview, Since};
use crate::sql;
use crate::{Error, ErrorKind, Glob, Invalid};

/// The number of jobs cancelled per transaction.
const CANCEL_CHUNK: i64 = 2_000;
/// How far the caller's clock may be ahead of the database's.
const CLOCK_SKEW: Duration = Duration::from_secs(60);

/// The result of one chunk of a replay.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Advanced {
    /// The time until a replay is due; `None` if none is running.
    pub(crate) wait: Option<Duration>,
    /// Whether workers have new jobs to claim.
    pub(crate) has_jobs: bool,
}

impl Store {
    /// Starts a replay and returns its id, or `None` if another replay is still sending.
    pub(crate) async fn start_replay(
        &self,
        subscription: i32,
        new: &NewReplay,
    ) -> Result<Option<i64>, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;
        let columns = self.replay_columns(&transaction, subscription, new, false).await?;
        self.lock_routing(&transaction).await?;

        let rows = self.query_on(&transaction, sql::ReplayInsert { replay: &columns }).await?;
        let Some(row) = rows.first() else { return Ok(None) };

        self.query_on(&transaction, sql::RoutingBump).await?;
        self.query_on(&transaction, sql::Notify { payload: &"replay" }).await?;
        transaction.commit().await?;
        Ok(Some(row.try_get("id")?))
    }

    /// Starts the backfill of a subscription that `transaction` has created but not yet routed.
    pub(super) async fn start_backfill(
        &self,
        transaction: &PooledTransaction<'_>,
        subscription: i32,
        new: &NewReplay,
    ) -> Result<(), Error> {
        let columns = self.replay_columns(transaction, subscription, new, true).await?;
        self.query_on(transaction, sql::ReplayInsert { replay: &columns }).await?;
        self.query_on(transaction, sql::Notify { payload: &"replay" }).await?;
        Ok(())
    }

    /// Counts the events of a replay in chunks, until all are counted or `within` has passed.
    pub(crate) async fn preview_replay(
        &self,
        subscription: i32,
        new: &NewReplay,
        within: Duration,
    ) -> Result<ReplayPreview, Error> {
        let started = Instant::now();
        let connection = self.connection().await?;
        let mut state = self.replay_columns(&connection, subscription, new, false).await?;
        drop(connection);

        loop {
            let row = self.only_row(sql::ReplayPreview { replay: &state }).await?;
            let is_complete: bool = row.try_get("is_complete")?;
            if is_complete || started.elapsed() >= within {
                return Ok(ReplayPreview {
                    events: row.try_get("events")?,
                    is_complete,
                    oldest_at: row.try_get("oldest_at")?,
                    newest_at: row.try_get("newest_at")?,
                });
            }
            state = row.try_get("state")?;
        }
    }

    /// Checks the starting point, and returns the parameter of `replay_new.sql`.
    async fn replay_columns<C: Connection>(
        &self,
        client: &C,
        subscription: i32,
        new: &NewReplay,
        is_backfill: bool,
    ) -> Result<Value, Error> {
        let field = if is_backfill { "from" } else { "since" };
        let (since, since_seq) = match new.since {
            Since::Beginning => (None, None),
            Since::Time(at) if at > OffsetDateTime::now_utc() + CLOCK_SKEW => {
                return Err(Invalid::new(field, "is in the future").into());
            }
            Since::Time(at) => (Some(timestamp(field, at)?), None),
            Since::Event(event) => {
                let (id, seq) = match event {
                    EventRef::Id(id) => (Some(id), None),
                    EventRef::Seq(seq) => (None, Some(seq)),
                };

                let rows = self.query_on(client, sql::EventFind { id: &id, seq: &seq }).await?;
                let row = rows.first().ok_or_else(|| {
                    let message = format!("{field}: event {event} does not exist or has expired");
                    Error::new(ErrorKind::NotFound, message)
                        .with_field(field)
                        .with_hint("use `beginning` to start with the oldest retained event")
                })?;
                (None, Some(row.try_get::<_, i64>("seq")?))
            }
        };

        let until = new.until.map(|until| timestamp("until", until)).transpose()?;
        let patterns: Vec<String> = new.types.iter().map(Glob::to_regex).collect();
        let pattern = (!patterns.is_empty()).then(|| patterns.join("|"));

        Ok(json!({
            "subscription_id": subscription, "is_backfill": is_backfill,
            "since": since, "since_seq": since_seq, "until": until,
            "globs": new.types, "type_pattern": pattern, "key": new.key, "tenant": new.tenant,
            "missed_only": new.missed_only, "rate": new.rate, "backlog_max": new.backlog_max,
        }))
    }

    /// Runs one chunk of the replay that has been due longest. With `yields`, that replay then
    /// pauses.
    pub(crate) async fn advance_replay(&self, yields: bool) -> Result<Advanced, Error> {
        let row = self.only_row(sql::ReplayAdvance { yields: &yields }).await?;
        let wait_us: Option<i64> = row.try_get("wait_us")?;
        let wait = wait_us.map(|us| Duration::from_micros(us.unsigned_abs()));
        Ok(Advanced { wait, has_jobs: row.try_get("has_jobs")? })
    }

    /// Reads one replay, or a page of replays and one more.
    pub(crate) async fn replays(
        &self,
        id: Option<i64>,
        filter: &ReplayFilter,
    ) -> Result<Vec<Replay>, Error> {
        let limit = filter.limit + 1;
        let query = sql::ReplayList {
            id: &id,
            subscription: &filter.subscription,
            below_id: &filter.before,
            only_unfinished: &filter.unfinished,
            rows_max: &limit,
        };
        self.query(query).await?.iter().map(replay).collect()
    }

    /// Pauses or resumes a replay, unless it has finished.
    pub(crate) async fn pause_replay(&self, id: i64, pause: bool) -> Result<(), Error> {
        self.query(sql::ReplayPause { id: &id, pause: &pause }).await?;
        self.notify("replay").await
    }

    /// Cancels a replay, and then its jobs. A repeated call finishes an interrupted one.
    pub(crate) async fn cancel_replay(&self, id: i64) -> Result<(), Error> {
        self.query(sql::ReplayCancel { id: &id }).await?;

        let mut after = Some(0_i64);

        while after.is_some() {
            let mut connection = self.connection().await?;
            let transaction = connection.begin().await?;
            let query =
                sql::ReplayCancelJobs { replay_id: &id, after_id: &after, jobs_max: &CANCEL_CHUNK };
            let rows = self.query_on(&transaction, query).await?;
            let Some(row) = rows.first() else { break };

            let lanes: Vec<i64> = row.try_get("lanes")?;
            self.recheck_lanes(&transaction, &lanes).await?;
            transaction.commit().await?;
            after = row.try_get("last_id")?;
        }

        self.notify("due").await
    }

    /// Gives replayed jobs the id of their replay. Other jobs cost no statement.
    pub(super) async fn add_replay_ids(&self, jobs: &mut [ClaimedJob]) -> Result<(), Error> {
        let mut ids = Vec::new();
        let mut seqs = Vec::new();
        for job in jobs.iter() {
            // A job with its own key is a webhook delivery, which belongs to no replay.
            if let (Ok(JobPayload::Event(event)), "replay", None) =
                (&job.payload, &*job.origin, &job.key)
            {
                ids.push(job.lease.job_id);
                seqs.push(event.seq);
            }
        }

        if ids.is_empty() {
            return Ok(());
        }

        let mut replays: HashMap<i64, i64> = HashMap::new();
        for row in self.query(sql::ReplayOfJobs { job_ids: &ids, event_seqs: &seqs }).await? {
            replays.insert(row.try_get("job_id")?, row.try_get("replay_id")?);
        }

        for job in jobs {
            job.replay_id = replays.get(&job.lease.job_id).copied();
        }
        Ok(())
    }
}

/// Formats a time for PostgreSQL.
fn timestamp(field: &'static str, at: OffsetDateTime) -> Result<String, Invalid> {
    let utc = at.checked_to_offset(UtcOffset::UTC).filter(|utc| (1..9999).contains(&utc.year()));
    utc.and_then(|utc| utc.format(&Rfc3339).ok())
        .ok_or_else(|| Invalid::new(field, "the year is out of range"))
}

fn replay(row: &Row) -> Result<Replay, Error> {
    let is_backfill: bool = row.try_get("is_backfill")?;
    Ok(Replay {
        id: row.try_get("id")?,
        subscription: row.try_get("subscription")?,
        is_backfill,
        state: row.try_get::<_, &str>("state")?.parse()?,
        since: row.try_get("since")?,
        since_seq: row.try_get("since_seq")?,
        until: row.try_get("until")?,
        types: row.try_get("globs")?,
        key: row.try_get("key")?,
        tenant: row.try_get("tenant")?,
        missed_only: row.try_get("missed_only")?,
        rate: row.try_get("rate")?,
        backlog_max: if is_backfill { None } else { row.try_get("backlog_max")? },
        events: row.try_get("events")?,
        jobs: row.try_get("jobs")?,
        done: row.try_get("done")?,
        skipped: row.try_get("skipped")?,
        remaining_ms: row.try_get("remaining_ms")?,
        waiting: waiting(row)?,
        created_at: row.try_get("created_at")?,
        advanced_at: row.try_get("advanced_at")?,
        finished_at: row.try_get("finished_at")?,
    })
}

/// Says why a replay is making no progress.
fn waiting(row: &Row) -> Result<Option<String>, Error> {
    let Some(reason) = row.try_get::<_, Option<&str>>("waits_for")? else { return Ok(None) };
    let text = |column: &str| row.try_get::<_, String>(column);
    Ok(Some(match reason {
        "retry" => format!("{}{}", Replay::FAILED, text("last_error")?),
        "engine" => "no process is running it; start `postrider serve` or an engine of this \
                     version"
            .to_owned(),
        "fanout" => "waiting for earlier events to be fanned out".to_owned(),
        "keys" => format!(
            "replayed jobs wait behind held or retrying keys; see: postrider keys list {}",
            text("subscription")?
        ),
        _ => format!("waiting for `{}` to finish the replayed jobs", text("subscription")?),
    }))
}
