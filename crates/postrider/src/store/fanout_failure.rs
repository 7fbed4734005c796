//! Table `fanout_failure`: events whose fan-out failed, and those that wait behind them.

use std::time::Duration;

use tokio_postgres::Row;

use super::{Store, micros};
use crate::sql;
use crate::{Error, ErrorKind};

/// An owed event that failed before, claimed for one more try.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) seq: i64,
    /// The number of this attempt, 1 for the first.
    pub(crate) attempt: i32,
}

/// The result of looking for a failed event to retry.
pub(crate) enum DueFailure {
    Claimed(Failure),
    /// None is due. `has_behind` tells whether any event waits behind another of its key.
    None {
        has_behind: bool,
    },
}

impl Store {
    /// Schedules the first waiting event of each key to be retried singly.
    pub(crate) async fn part_behind(&self) -> Result<(), Error> {
        self.query(sql::BehindPart).await?;
        Ok(())
    }

    /// Moves the next owed event above `bound` to the failures, its first attempt counted.
    pub(crate) async fn suspect_next(
        &self,
        bound: i64,
        wait: Duration,
    ) -> Result<Option<Failure>, Error> {
        let query = sql::FailureSuspect { after: &bound, first_delay_us: &micros(wait) };
        let rows = self.query(query).await?;
        rows.first().map(failure).transpose()
    }

    /// Claims the next due failure that is not in `tried`, and counts the attempt.
    pub(crate) async fn claim_failure(
        &self,
        wait: Duration,
        tried: &[i64],
    ) -> Result<DueFailure, Error> {
        let query = sql::FailureClaim { base_delay_us: &micros(wait), tried_seqs: &tried };
        let rows = self.query(query).await?;
        let row =
            rows.first().ok_or_else(|| Error::new(ErrorKind::Bug, "a claim returned no row"))?;

        Ok(match row.try_get::<_, Option<i64>>("seq")? {
            Some(_) => DueFailure::Claimed(failure(row)?),
            None => DueFailure::None { has_behind: row.try_get("has_behind")? },
        })
    }

    /// Records an attempt's error. Returns whether the event is now poisoned.
    pub(crate) async fn note_failure(
        &self,
        failure: Failure,
        error: &str,
        attempts_max: i32,
    ) -> Result<bool, Error> {
        let query = sql::FailureNote {
            seq: &failure.seq,
            attempt: &failure.attempt,
            error: &error,
            attempts_max: &attempts_max,
        };
        let rows = self.query(query).await?;
        rows.first().map_or(Ok(false), |row| Ok(row.try_get("poisoned")?))
    }

    /// Refunds an attempt to events that were not at fault.
    pub(crate) async fn refund_failures(&self, seqs: &[i64]) -> Result<(), Error> {
        self.query(sql::FailureRefund { seqs: &seqs }).await?;
        Ok(())
    }
}

fn failure(row: &Row) -> Result<Failure, Error> {
    Ok(Failure { seq: row.try_get("seq")?, attempt: row.try_get("attempts")? })
}
