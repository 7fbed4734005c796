//! Table `fanout`: claiming owed events and creating their jobs.
//!
//! A fan-out is atomic. A batch takes the routing lock in share mode before its statement's
//! snapshot.
//!
//! Three statements are needed for correctness: `fanout_batch_special` handles every kind of
//! subscription, `fanout_one` retries a failed event, and `fanout_behind` releases the events that
//! waited behind it. The others exist for speed:
//!
//! * `fanout_batch` raises the relay's rate by about a quarter where no subscription is special.
//! * `fanout_into_batches` is the only one that puts several jobs into one row.
//! * `fanout_single` cuts the idle latency by about a third.
//!
//! A batch leaves its jobs to the workers' claims. Starting them would make a transaction of
//! a few events 5 % faster, but double the 99th percentile of the latency under load.

use std::collections::HashMap;

use futures_util::join;
use serde_json::value::RawValue;
use tokio_postgres::Row;
use tokio_postgres::types::Json;

use super::fanout_failure::Failure;
use super::lease::started;
use super::{Claimed, Store};
use crate::Error;
use crate::sql::Statement;

/// The code of a fan-out that met types which must be declared first; its hint lists them.
const UNDECLARED_TYPES: &str = "PR008";
/// The code of a plain fan-out that met a subscription which filters, coalesces or has lanes.
const SPECIAL: &str = "PR090";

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
    /// Ordered events that were skipped because an earlier event of their key is owed.
    pub(crate) held_back: i64,
    /// Whether the plain fan-out rolled back because a subscription filters, coalesces or has
    /// lanes. The caller must repeat it with the special statement.
    pub(crate) is_special: bool,
    /// Whether some of the events went to a subscription that filters, coalesces or has lanes.
    pub(crate) has_special: bool,
    /// Whether some of the events went to a batched subscription.
    pub(crate) has_batched: bool,
}

/// An object from the id of a subscription to the error of its filter.
type FilterErrors = Json<Box<RawValue>>;

/// Jobs that the fan-out of a single event started.
pub(crate) enum Started {
    /// The jobs came with the response.
    Here(Vec<Claimed>),
    /// The jobs are large and must be read by this lease token.
    Apart(i64),
}

impl Store {
    /// Fans out up to `batch_max` owed events above `bound` in one transaction. Passing the
    /// watermark's `checkpoint` selects the statement for filters, coalescing and lanes,
    /// which `makes_batches` if asked.
    pub(crate) async fn fan_out_batch(
        &self,
        (bound, batch_max): (i64, i32),
        checkpoint: Option<Vec<i64>>,
        makes_batches: bool,
    ) -> Result<Fanned, Error> {
        let shift = self.clock.shift();
        let bounds = checkpoint.map(|checkpoint| above(bound, checkpoint));
        let (statement, bound): (_, super::Param<'_>) = match &bounds {
            Some(bounds) if makes_batches => (&self.statements.fanout_into_batches, bounds),
            Some(bounds) => (&self.statements.fanout_batch_special, bounds),
            None => (&self.statements.fanout_batch, &bound),
        };
        self.fan_out(statement, &[bound, &batch_max, &shift]).await
    }

    /// Fans out the events of up to `keys` keys that no longer wait behind a failed event.
    pub(crate) async fn fan_out_behind(&self, keys: i64, batch_max: i32) -> Result<Fanned, Error> {
        let params: &[super::Param<'_>] = &[&keys, &batch_max, &self.clock.shift()];
        self.fan_out(&self.statements.fanout_behind, params).await
    }

    /// Retries the fan-out of a claimed `failure` whose attempt is committed.
    pub(crate) async fn fan_out_failure(
        &self,
        failure: Failure,
        checkpoint: &[i64],
    ) -> Result<Fanned, Error> {
        let params: &[super::Param<'_>] =
            &[&failure.seq, &failure.attempt, &self.clock.shift(), &checkpoint];
        self.fan_out(&self.statements.fanout_one, params).await
    }

    /// Pipelines begin, lock, statement and commit in one round trip. If the statement fails, the
    /// server turns the commit into a rollback.
    async fn fan_out(
        &self,
        statement: &Statement,
        params: &[super::Param<'_>],
    ) -> Result<Fanned, Error> {
        let mut result = self.fan_out_once(statement, params).await;
        if super::is_invalidated(&result) {
            result = self.fan_out_once(statement, params).await;
        }
        let rows = match result {
            Err(error) if error.sqlstate() == Some(UNDECLARED_TYPES) => {
                return undeclared(&error);
            }
            Err(error) if error.sqlstate() == Some(SPECIAL) => {
                return Ok(Fanned { is_special: true, ..Fanned::default() });
            }
            result => result?,
        };
        let Some(row) = rows.first() else { return Ok(Fanned::default()) };
        let filter_errors: Option<FilterErrors> = row.try_get("filter_errors")?;
        if let Some(errors) = &filter_errors {
            self.query(&self.statements.filter_error, &[errors]).await?;
        }
        Ok(Fanned {
            events: row.try_get("events")?,
            jobs: row.try_get("jobs")?,
            last_seq: row.try_get("last_seq")?,
            filter_failed: filter_errors.is_some(),
            undeclared: Vec::new(),
            held_back: row.try_get("held_back")?,
            is_special: false,
            has_special: row.try_get("has_special")?,
            has_batched: row.try_get("has_batched")?,
        })
    }

    async fn fan_out_once(
        &self,
        statement: &Statement,
        params: &[super::Param<'_>],
    ) -> Result<Vec<Row>, Error> {
        let connection = &self.connection().await?;
        // Prepare first: a statement that still needed preparing would be sent after the commit.
        let share = self.ready(connection, &self.statements.routing_share).await?;
        let statement = self.ready(connection, statement).await?;
        let waits_for_disk: &[super::Param<'_>] = &[&false];
        let (begun, shared, rows, committed) = join!(
            self.command(connection, self.opening()),
            self.run_ready(connection, &share, waits_for_disk),
            self.run_ready(connection, &statement, params),
            self.command(connection, super::COMMIT),
        );
        begun?;
        let rows = first_failure(shared, rows)?;
        committed?;
        Ok(rows)
    }

    /// Notifies every process of this schema.
    pub(crate) async fn notify(&self, word: &str) -> Result<(), Error> {
        self.query(&self.statements.notify, &[&word]).await?;
        Ok(())
    }
}

/// The first parameter of an ordered claim: the lower bound followed by the checkpoint.
fn above(bound: i64, checkpoint: Vec<i64>) -> Vec<i64> {
    std::iter::once(bound).chain(checkpoint).collect()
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
