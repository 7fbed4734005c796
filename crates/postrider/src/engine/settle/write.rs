//! Writes grouped outcomes in bulk, falling back to single writes if the database rejects them.
//!
//! A database failure leaves the unwritten outcomes for the next try. A rejected outcome blocks no
//! others: it is retried with a note instead of the handler's data, and deferred if that fails too.

use std::collections::HashSet;

use super::Settler;
use super::sorted::Sorted;
use crate::{Error, ErrorKind, JobLease};

/// The SQLSTATE of a statement that timed out or was cancelled.
const QUERY_CANCELED: &str = "57014";

impl Settler {
    /// Writes the outcomes that remain in `sorted`.
    pub(super) async fn write(&self, sorted: &mut Sorted) -> Result<(), Error> {
        match self.write_together(sorted).await {
            Err(error) if is_refusal(&error) => self.write_singly(sorted).await?,
            written => written?,
        }
        if sorted.frees_lanes {
            self.store.free_lanes(&sorted.lanes).await?;
            sorted.frees_lanes = false;
        }
        Ok(())
    }

    async fn write_together(&self, sorted: &mut Sorted) -> Result<(), Error> {
        let (session, lanes) = (self.session, &sorted.lanes);
        if !sorted.completed.is_empty() {
            // The usual batch has nothing else to settle, so its leases go in the same statement.
            let is_all = sorted.pending.is_empty() && sorted.ended.is_empty();
            let over: &[i64] = if is_all { &sorted.over } else { &[] };
            let settled =
                self.store.settle_completed(session, &sorted.completed, over, lanes).await?;
            let leases = sorted.completed.iter().map(|(lease, _)| lease);
            sorted.stale.extend(warn_stale(&settled, leases));
            sorted.completed.clear();
            if is_all {
                sorted.over.clear();
            }
        }
        if !sorted.pending.is_empty() {
            let settled = self.store.settle_pending(session, &sorted.pending, lanes).await?;
            let expected = sorted.pending.iter().filter(|job| !job.may_be_settled);
            warn_stale(&settled, expected.map(|job| &job.lease));
            sorted.pending.clear();
        }
        if !sorted.ended.is_empty() {
            let settled = self.store.settle_ended(session, &sorted.ended, lanes).await?;
            let expected = sorted.ended.iter().filter(|job| !job.may_be_settled);
            warn_stale(&settled, expected.map(|job| &job.lease));
            sorted.ended.clear();
        }
        Ok(())
    }

    /// Writes each outcome in a transaction of its own.
    async fn write_singly(&self, sorted: &mut Sorted) -> Result<(), Error> {
        let mut left = sorted.singles();
        while let Some(mut single) = left.pop() {
            let job = single.jobs().next();
            let mut written = self.write_together(&mut single).await;
            if let Err(refusal) = &written
                && is_refusal(refusal)
            {
                tracing::warn!(job, error = %refusal, "cannot store the handler's result");
                let mut noted = single.noted(refusal);
                written = self.write_together(&mut noted).await;
                single.stale = noted.stale;
            }
            match written {
                Ok(()) => sorted.stale.append(&mut single.stale),
                Err(error) if is_refusal(&error) => {
                    tracing::warn!(job, %error, "the database rejected an outcome; will retry");
                    self.wakes.health.failed(super::Part::Settles, &error);
                    sorted.refused.extend(job);
                }
                Err(error) => {
                    left.push(single);
                    left.into_iter().for_each(|single| sorted.take_back(single));
                    return Err(error);
                }
            }
        }
        Ok(())
    }
}

/// Whether the database is healthy and rejected the data itself.
fn is_refusal(error: &Error) -> bool {
    let is_of_values =
        matches!(error.kind(), ErrorKind::Invalid | ErrorKind::TooLarge | ErrorKind::Database);
    is_of_values && !error.is_transient() && error.sqlstate() != Some(QUERY_CANCELED)
}

/// Logs the stale outcomes and returns their job ids.
fn warn_stale<'a>(settled: &HashSet<i64>, leases: impl Iterator<Item = &'a JobLease>) -> Vec<i64> {
    let stale = leases.filter(|lease| !settled.contains(&lease.job_id)).inspect(|lease| {
        tracing::warn!(
            job = lease.job_id,
            token = lease.token,
            "ignored an outcome whose lease was lost"
        );
    });
    stale.map(|lease| lease.job_id).collect()
}
