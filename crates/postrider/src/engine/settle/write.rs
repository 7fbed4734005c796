//! Writes grouped outcomes in bulk, falling back to single writes if the database rejects them.
//!
//! A database failure leaves the unwritten outcomes for the next try. A rejected outcome blocks no
//! others: it is retried with a note instead of the handler's data, and deferred if that fails too.

use uuid::Uuid;

use super::decisions::Decisions;
use crate::store::{BatchRow, Settled, Store};
use crate::{Error, ErrorKind, JobLease};

/// The SQLSTATE of a statement that timed out or was cancelled.
const QUERY_CANCELED: &str = "57014";

/// Writes the outcomes that remain in `decisions`.
pub(crate) async fn write(
    store: &Store,
    session: Uuid,
    decisions: &mut Decisions,
) -> Result<(), Error> {
    match write_together(store, session, decisions).await {
        Err(error) if is_refusal(&error) => write_singly(store, session, decisions).await?,
        written => written?,
    }
    store.count_attempts(decisions.take_settled());

    if decisions.must_free_lanes {
        store.free_lanes(&decisions.lanes).await?;
        decisions.must_free_lanes = false;
        decisions.lanes_expect_job = true;
    }
    Ok(())
}

/// Writes each list of `decisions` with one statement.
async fn write_together(
    store: &Store,
    session: Uuid,
    decisions: &mut Decisions,
) -> Result<(), Error> {
    if !decisions.completed_by_batch.is_empty() {
        write_whole_batches(store, session, decisions).await?;
    }
    if !decisions.completed.is_empty() {
        write_completed(store, session, decisions).await?;
    }
    if !decisions.pending.is_empty() {
        write_pending(store, session, decisions).await?;
    }
    if !decisions.ended.is_empty() {
        write_ended(store, session, decisions).await?;
    }
    Ok(())
}

/// Completes, each as one row, the batches whose jobs have all completed. The jobs of other
/// batches move to `decisions.completed`, and so do all if one was split meanwhile.
async fn write_whole_batches(
    store: &Store,
    session: Uuid,
    decisions: &mut Decisions,
) -> Result<(), Error> {
    let by_batch = std::mem::take(&mut decisions.completed_by_batch);
    let is_whole = |row: &BatchRow| usize::try_from(row.size) == Ok(by_batch[row].len());
    let whole: Vec<BatchRow> = by_batch.keys().copied().filter(is_whole).collect();

    // A series may span rows. If its later jobs completed in an earlier transaction, a crash would
    // repeat the others without them.
    let has_others = whole.len() < by_batch.len() || !decisions.completed.is_empty();
    let settled = if whole.is_empty() || decisions.has_series && has_others {
        Ok(Settled::default())
    } else {
        store.settle_batches(session, &whole, &decisions.lanes).await
    };

    // This loop also runs after an error, so that no job is missing from the next try.
    for (row, jobs) in by_batch {
        let settled_row = settled.as_ref().ok().and_then(|settled| settled.jobs.get(&row.id));
        match settled_row.filter(|_| whole.binary_search(&row).is_ok()) {
            Some(true) => decisions.emptied_leases.retain(|token| *token != row.token),
            Some(false) => {}
            None => decisions.completed.extend(jobs.into_iter().map(|job| (job, None))),
        }
    }

    decisions.lanes_expect_job |= settled?.lanes_expect_job;
    Ok(())
}

async fn write_completed(
    store: &Store,
    session: Uuid,
    decisions: &mut Decisions,
) -> Result<(), Error> {
    // Usually nothing else is left to write, so the same statement deletes the emptied leases.
    let is_last_write = decisions.pending.is_empty() && decisions.ended.is_empty();
    let emptied_leases: &[i64] = if is_last_write { &decisions.emptied_leases } else { &[] };
    let settled = store
        .settle_completed(session, &decisions.completed, emptied_leases, decisions.whereabouts())
        .await?;
    decisions.lanes_expect_job |= settled.lanes_expect_job;

    for (lease, _) in std::mem::take(&mut decisions.completed) {
        note_if_missing(decisions, &settled, lease, false);
    }
    if is_last_write {
        decisions.emptied_leases.clear();
    }
    Ok(())
}

async fn write_pending(
    store: &Store,
    session: Uuid,
    decisions: &mut Decisions,
) -> Result<(), Error> {
    let settled =
        store.settle_pending(session, &decisions.pending, decisions.whereabouts()).await?;
    decisions.lanes_expect_job |= settled.lanes_expect_job;

    for job in std::mem::take(&mut decisions.pending) {
        note_if_missing(decisions, &settled, job.lease, job.may_be_settled);
    }
    Ok(())
}

async fn write_ended(store: &Store, session: Uuid, decisions: &mut Decisions) -> Result<(), Error> {
    let settled = store.settle_ended(session, &decisions.ended, decisions.whereabouts()).await?;
    decisions.lanes_expect_job |= settled.lanes_expect_job;

    for job in std::mem::take(&mut decisions.ended) {
        note_if_missing(decisions, &settled, job.lease, job.may_be_settled);
    }
    Ok(())
}

/// Notes why a job is not among those that its statement `settled`: either its consumer's
/// transaction has completed it, or its lease was lost.
fn note_if_missing(
    decisions: &mut Decisions,
    settled: &Settled,
    lease: JobLease,
    may_be_settled: bool,
) {
    let JobLease { job_id, token } = lease;
    if settled.jobs.contains(&job_id) {
        return;
    }

    if may_be_settled {
        decisions.committed.push(job_id);
    } else {
        tracing::warn!(job = job_id, token, "ignored an outcome whose lease was lost");
        decisions.stale.push(job_id);
    }
}

/// Writes each outcome in a transaction of its own.
async fn write_singly(
    store: &Store,
    session: Uuid,
    decisions: &mut Decisions,
) -> Result<(), Error> {
    let mut unwritten = decisions.singles();

    while let Some(mut single) = unwritten.pop_front() {
        let job = single.jobs().next();
        let written = write_one(store, session, &mut single).await;
        decisions.committed.append(&mut single.committed);

        match written {
            Ok(()) => decisions.stale.append(&mut single.stale),
            Err(error) if is_refusal(&error) => {
                tracing::warn!(job, %error, "the database rejected an outcome");
                decisions.refused.extend(job.map(|job| (job, error)));
            }
            Err(error) => {
                unwritten.push_front(single);
                unwritten.into_iter().for_each(|single| decisions.take_back(single));
                return Err(error);
            }
        }
    }
    Ok(())
}

/// Writes one outcome. If the database rejects the consumer's data, a note replaces it.
async fn write_one(store: &Store, session: Uuid, single: &mut Decisions) -> Result<(), Error> {
    let job = single.jobs().next();
    let refusal = match write_together(store, session, single).await {
        Err(error) if is_refusal(&error) => error,
        written => return written,
    };
    tracing::warn!(job, error = %refusal, "cannot store the handler's result");

    let mut noted = single.noted(&refusal);
    let written = write_together(store, session, &mut noted).await;
    single.stale = noted.stale;
    single.committed = noted.committed;
    written
}

/// Whether the database is healthy and rejected the data itself.
fn is_refusal(error: &Error) -> bool {
    let is_of_values =
        matches!(error.kind(), ErrorKind::Invalid | ErrorKind::TooLarge | ErrorKind::Database);
    is_of_values && !error.is_transient() && error.sqlstate() != Some(QUERY_CANCELED)
}
