//! Writes grouped outcomes in bulk, falling back to single writes if the database rejects them.
//!
//! A database failure leaves the unwritten outcomes for the next try. A rejected outcome blocks no
//! others: it is retried with a note instead of the handler's data, and deferred if that fails too.

use std::collections::{HashMap, HashSet};

use uuid::Uuid;

use super::decisions::Decisions;
use crate::store::{BatchRow, Store};
use crate::{Error, ErrorKind, JobLease};

/// The SQLSTATE of a statement that timed out or was cancelled.
const QUERY_CANCELED: &str = "57014";

/// Writes the outcomes that remain in `batch`.
pub(crate) async fn write(
    store: &Store,
    session: Uuid,
    batch: &mut Decisions,
) -> Result<(), Error> {
    match write_together(store, session, batch).await {
        Err(error) if is_refusal(&error) => write_singly(store, session, batch).await?,
        written => written?,
    }
    store.count_attempts(batch.take_settled());
    if batch.frees_lanes {
        store.free_lanes(&batch.lanes).await?;
        batch.frees_lanes = false;
    }
    Ok(())
}

async fn write_together(store: &Store, session: Uuid, batch: &mut Decisions) -> Result<(), Error> {
    let at = (&batch.lanes[..], batch.in_batches);
    if !batch.by_batch.is_empty() {
        let by_batch = std::mem::take(&mut batch.by_batch);
        let is_whole = |row: &BatchRow| usize::try_from(row.size) == Ok(by_batch[row].len());
        let whole: Vec<BatchRow> = by_batch.keys().copied().filter(is_whole).collect();
        let settled = match whole.is_empty() {
            true => Ok(HashMap::new()),
            false => store.settle_batches(session, &whole, &batch.lanes).await,
        };
        for (row, jobs) in by_batch {
            // The same id under two tokens would not say which of them was settled.
            let is_only = whole.iter().filter(|other| other.id == row.id).eq([&row]);
            match settled.as_ref().ok().and_then(|ids| ids.get(&row.id)).filter(|_| is_only) {
                Some(is_released) => batch.over.retain(|token| !is_released || *token != row.token),
                None => batch.completed.extend(jobs.into_iter().map(|job| (job, None))),
            }
        }
        settled?;
    }
    if !batch.completed.is_empty() {
        // The usual batch has nothing else to settle, so its leases go in the same statement.
        let is_all = batch.pending.is_empty() && batch.ended.is_empty();
        let over: &[i64] = if is_all { &batch.over } else { &[] };
        let settled = store.settle_completed(session, &batch.completed, over, at).await?;
        let leases = batch.completed.iter().map(|(lease, _)| lease);
        batch.stale.extend(warn_stale(&settled, leases));
        batch.completed.clear();
        if is_all {
            batch.over.clear();
        }
    }
    if !batch.pending.is_empty() {
        let settled = store.settle_pending(session, &batch.pending, at).await?;
        let expected = batch.pending.iter().filter(|job| !job.may_be_settled);
        batch.stale.extend(warn_stale(&settled, expected.map(|job| &job.lease)));
        let own = batch.pending.drain(..).filter(|job| job.may_be_settled);
        batch.committed.extend(own.map(|job| job.lease.job_id).filter(|id| !settled.contains(id)));
    }
    if !batch.ended.is_empty() {
        let settled = store.settle_ended(session, &batch.ended, at).await?;
        let expected = batch.ended.iter().filter(|job| !job.may_be_settled);
        batch.stale.extend(warn_stale(&settled, expected.map(|job| &job.lease)));
        let own = batch.ended.drain(..).filter(|job| job.may_be_settled);
        batch.committed.extend(own.map(|job| job.lease.job_id).filter(|id| !settled.contains(id)));
    }
    Ok(())
}

/// Writes each outcome in a transaction of its own.
async fn write_singly(store: &Store, session: Uuid, batch: &mut Decisions) -> Result<(), Error> {
    let mut left = batch.singles();
    while let Some(mut single) = left.pop() {
        let job = single.jobs().next();
        let mut written = write_together(store, session, &mut single).await;
        if let Err(refusal) = &written
            && is_refusal(refusal)
        {
            tracing::warn!(job, error = %refusal, "cannot store the handler's result");
            let mut noted = single.noted(refusal);
            written = write_together(store, session, &mut noted).await;
            single.stale = noted.stale;
            single.committed = noted.committed;
        }
        batch.committed.append(&mut single.committed);
        match written {
            Ok(()) => batch.stale.append(&mut single.stale),
            Err(error) if is_refusal(&error) => {
                tracing::warn!(job, %error, "the database rejected an outcome");
                batch.refused.extend(job.map(|job| (job, error)));
            }
            Err(error) => {
                left.push(single);
                left.into_iter().for_each(|single| batch.take_back(single));
                return Err(error);
            }
        }
    }
    Ok(())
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
