//! Table `fanout`: claiming owed events and creating their jobs.
//!
//! A fan-out is atomic. It takes the routing lock in share mode before its statement's snapshot.
//!
//! `fanout_general` handles every kind of subscription. `fanout_retry` and `fanout_behind` differ
//! from it only in where they take their events from: a failed event, and those that waited behind
//! one. Two more statements exist for speed:
//!
//! * `fanout_plain` costs less where no subscription is special or batched.
//! * `fanout_single` cuts the idle latency by about a third.
//!
//! Only `fanout_single` starts jobs. Starting them in the others would make a transaction of a few
//! events 5 % faster, but double the 99th percentile of the latency under load.

use std::collections::HashMap;

use futures_util::join;
use serde_json::value::RawValue;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::fanout_failure::Failure;
use super::lease::started;
use super::{ClaimedJob, Store};
use crate::Error;
use crate::sql::{self, Query};

/// The code of a fan-out that met types which must be declared first; its hint lists them.
const UNDECLARED_TYPES: &str = "PR008";

/// The result of one fan-out transaction.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct Fanned {
    /// Events that were fanned out.
    pub(crate) events: i64,
    /// Jobs that were created.
    pub(crate) jobs: i64,
    /// The highest sequence number among the events.
    pub(crate) last_seq: Option<i64>,
    /// Whether a subscription's filter raised an error.
    pub(crate) filter_failed: bool,
    /// Types that must be declared first; nothing was fanned out then.
    pub(crate) undeclared: Vec<String>,
    /// Ordered events that stay owed, because an earlier event of their key is still owed.
    pub(crate) deferred: i64,
    /// Whether some of the events are for a subscription that filters, coalesces or has lanes.
    pub(crate) has_special: bool,
    /// Whether some of the events are for a batched subscription.
    pub(crate) has_batched: bool,
    /// Whether some of the events may be for webhook endpoints.
    pub(crate) has_webhooks: bool,
}

impl Fanned {
    /// Whether a plain fan-out has left its events to the general one.
    pub(crate) fn was_declined(&self) -> bool {
        self.has_special || self.has_batched
    }
}

/// An object from the id of a subscription to the error of its filter.
type FilterErrors = Json<Box<RawValue>>;

/// Jobs that the fan-out of a single event started.
pub(crate) enum Started {
    /// The jobs came with the response.
    Here(Vec<ClaimedJob>),
    /// The jobs are large and must be read by this lease token.
    Apart(i64),
}

impl Store {
    /// Fans out up to `events_max` owed events with a number `above` the bound, unless one of them
    /// is for a special or a batched subscription. Then it changes nothing, and says which it met.
    pub(crate) async fn fan_out_plain(&self, above: i64, events_max: i32) -> Result<Fanned, Error> {
        self.fan_out(sql::FanoutPlain { above: &above, events_max: &events_max }.into()).await
    }

    /// Fans out up to `events_max` owed events with a number `above` the bound, for any kind of
    /// subscription. `checkpoint` is the watermark's.
    pub(crate) async fn fan_out_general(
        &self,
        above: i64,
        events_max: i32,
        checkpoint: &[i64],
    ) -> Result<Fanned, Error> {
        let query =
            sql::FanoutGeneral { above: &above, checkpoint: &checkpoint, events_max: &events_max };
        self.fan_out(query.into()).await
    }

    /// Fans out the events of up to `keys_max` keys that no longer wait behind a failed event.
    pub(crate) async fn fan_out_behind(
        &self,
        keys_max: i64,
        events_max: i32,
    ) -> Result<Fanned, Error> {
        let query = sql::FanoutBehind { keys_max: &keys_max, events_max: &events_max };
        self.fan_out(query.into()).await
    }

    /// Retries the fan-out of a claimed `failure` whose attempt is committed.
    pub(crate) async fn fan_out_failure(
        &self,
        failure: Failure,
        checkpoint: &[i64],
    ) -> Result<Fanned, Error> {
        let query = sql::FanoutRetry {
            seq: &failure.seq,
            attempt: &failure.attempt,
            checkpoint: &checkpoint,
        };
        self.fan_out(query.into()).await
    }

    /// Runs a fan-out that ends in the part `fanout_summary`, and reads that.
    async fn fan_out(&self, query: Query<'_>) -> Result<Fanned, Error> {
        let mut result = self.fan_out_once(&query).await;
        if super::is_invalidated(&result) {
            result = self.fan_out_once(&query).await;
        }

        let rows = match result {
            Err(error) if error.sqlstate() == Some(UNDECLARED_TYPES) => {
                return undeclared(&error);
            }
            result => result?,
        };
        let Some(row) = rows.first() else { return Ok(Fanned::default()) };

        let filter_errors: Option<FilterErrors> = row.try_get("filter_errors")?;
        if let Some(errors) = &filter_errors {
            self.query(sql::FilterError { errors }).await?;
        }

        Ok(Fanned {
            events: row.try_get("events")?,
            jobs: row.try_get("jobs")?,
            last_seq: row.try_get("last_seq")?,
            filter_failed: filter_errors.is_some(),
            undeclared: Vec::new(),
            deferred: row.try_get("deferred")?,
            has_special: row.try_get("has_special")?,
            has_batched: row.try_get("has_batched")?,
            has_webhooks: row.try_get("has_webhooks")?,
        })
    }

    /// Pipelines begin, lock, statement and commit in one round trip. If the statement fails, the
    /// server turns the commit into a rollback.
    async fn fan_out_once(&self, query: &Query<'_>) -> Result<Vec<Row>, Error> {
        let connection = &self.connection().await?;

        // Prepare first: a statement that still needed preparing would be sent after the commit.
        let share = Query::from(sql::RoutingShare { is_durable: &false });
        let share = self.ready(connection, &share).await?;
        let fan_out = self.ready(connection, query).await?;

        let (begun, shared, rows, committed) = join!(
            self.command(connection, self.opening()),
            self.run_ready(connection, &share),
            self.run_ready(connection, &fan_out),
            self.command(connection, super::COMMIT),
        );

        begun?;
        let rows = first_failure(shared, rows)?;
        committed?;
        Ok(rows)
    }

    /// Tells the workers that jobs may be due, if a job has drawn `id_min` or a higher id. Returns
    /// the newest id.
    pub(crate) async fn announce_jobs(&self, id_min: i64) -> Result<i64, Error> {
        Ok(self.only_row(sql::JobsAnnounce { id_min: &id_min }).await?.try_get("newest_id")?)
    }

    /// Notifies every process of this schema.
    pub(crate) async fn notify(&self, word: &str) -> Result<(), Error> {
        self.query(sql::Notify { payload: &word }).await?;
        Ok(())
    }
}

/// Reads the result of a single-event fan-out and the jobs that it started.
pub(crate) fn fanned_single(rows: &[Row]) -> Result<(Fanned, Started), Error> {
    let none = Started::Here(Vec::new());
    let Some(row) = rows.first() else { return Ok((Fanned::default(), none)) };

    let jobs: i32 = row.try_get("jobs")?;
    let last_seq = Some(row.try_get("last_seq")?);
    let fanned = Fanned { events: 1, jobs: jobs.into(), last_seq, ..Fanned::default() };

    let started = match (row.try_get("lease_token")?, row.try_get::<_, Option<i64>>("id")?) {
        (None, _) => none,
        (Some(token), None) => Started::Apart(token),
        (Some(_), Some(_)) => Started::Here(started(rows, &mut HashMap::new())?),
    };
    Ok((fanned, started))
}

/// The rows of the second of two pipelined statements. If both failed, returns the root cause
/// rather than "transaction is aborted".
fn first_failure(
    first: Result<Vec<Row>, Error>,
    second: Result<Vec<Row>, Error>,
) -> Result<Vec<Row>, Error> {
    match (first, second) {
        (Ok(_), second) => second,
        (Err(_), Err(second)) if second.sqlstate() != Some("25P02") => Err(second),
        (Err(first), _) => Err(first),
    }
}

/// The empty result of a fan-out whose error lists types that must be declared first.
fn undeclared(error: &Error) -> Result<Fanned, Error> {
    let listed = error.hint().unwrap_or_default();
    let undeclared = serde_json::from_str(listed).map_err(|error| {
        Error::new(crate::ErrorKind::Bug, "undeclared types cannot be read").with_source(error)
    })?;
    Ok(Fanned { undeclared, ..Fanned::default() })
}
