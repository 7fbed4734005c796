//! One claim: the statement, its scan bounds, and the reading of its jobs.
//!
//! After an error the claim may have committed anyway, so the caller must return the jobs that are
//! leased to its session under an unknown token.

use std::time::Duration;

use time::OffsetDateTime;
use tokio::time::Instant;
use tokio_postgres::Row;

use crate::Error;
use crate::model::scan_bounds::{SLACK, ScanBounds, TURN, WAKE_UP};
use crate::store::{ClaimRequest, ClaimedJob, Store};

/// The retry delay for the lanes' wake-ups that could not be drained yet.
const WAKE_UP_AGAIN: Duration = Duration::from_millis(5);
/// The shortest wait for a lane's turn.
const TURN_WAIT_MIN: Duration = Duration::from_millis(1);

/// The result of a claim.
pub(crate) struct Claim {
    /// The jobs, all of one subscription, in execution order.
    pub(crate) jobs: Vec<ClaimedJob>,
    /// Whether the claim took every due job that it could.
    pub(crate) is_drained: bool,
    /// When more jobs may be due without a notification: zero, later, or `Duration::MAX`.
    pub(crate) again_in: Duration,
    /// How many of the ordered lanes had further due jobs.
    pub(crate) lanes_with_more: usize,
    /// The rows of [`ClaimRequest::first`].
    #[cfg_attr(not(feature = "webhook"), allow(dead_code, reason = "only webhooks read them"))]
    pub(crate) first: Vec<Row>,
}

impl Claim {
    pub(super) fn empty(again_in: Duration) -> Self {
        let again_in = again_in.max(TURN_WAIT_MIN);
        Self { jobs: Vec::new(), is_drained: true, again_in, lanes_with_more: 0, first: Vec::new() }
    }
}

/// Claims and reads jobs, and advances `scan_bounds`, where the next claim's scan starts.
pub(crate) async fn claim(
    store: &Store,
    scan_bounds: &ScanBounds,
    request: &ClaimRequest<'_>,
) -> Result<Claim, Error> {
    let mut bounds = scan_bounds.of(request.scope);
    let from = bounds.next();

    let sent_at = Instant::now();
    let answer = store.claim(request, &from).await.inspect_err(|_| scan_bounds.forget())?;
    let first_due_at = answer.lease.as_ref().and_then(|lease| lease.first_due_at);
    let has_more = answer.lease.as_ref().is_some_and(|lease| lease.has_more);
    let jobs = store.read_claimed(answer.lease, request).await?;
    let lanes = answer.lanes;
    let took = sent_at.elapsed();

    // Near the limit on bytes, some of the claimed jobs may have returned to pending.
    let is_large =
        || jobs.iter().map(ClaimedJob::payload_bytes).sum::<usize>() > request.bytes_max / 4;
    let is_drained = jobs.is_empty() || !has_more && !is_large();

    // The next scan starts a little earlier, to find jobs that commit out of order. Under a
    // backlog it does not, because those jobs can wait for a full scan.
    let has_backlog = request.is_repeated && jobs.len() >= request.most;
    let slack = if has_backlog { Duration::ZERO } else { SLACK };
    let head = jobs.first().zip(first_due_at).map(|(job, at)| (job.priority, at - slack));
    bounds.record_scan(from, took, head);
    for (bound, reached) in [(TURN, lanes.turn_at), (WAKE_UP, lanes.first_wake_up_at)] {
        bounds.record_scan(from, took, reached.map(|at| (bound, at - SLACK)));
    }
    // A pull is not repeated, and so could not make up for a job that these bounds hide.
    if first_due_at.is_none() && request.is_repeated && !request.scope.in_lanes {
        bounds.record_no_job(from, took, OffsetDateTime::now_utc());
    }
    // A batched subscription has few lanes, so their full scan is as quick as one without lanes.
    bounds.set_drained(is_drained && (request.is_batched || !request.scope.in_lanes));
    scan_bounds.keep(request.scope, bounds);

    let until_turn = |us: i64| Duration::from_micros(us.max(0).unsigned_abs()).max(TURN_WAIT_MIN);
    let waits = [
        (!is_drained || lanes.has_more).then_some(Duration::ZERO),
        (lanes.left_alone > 0).then_some(WAKE_UP_AGAIN),
        lanes.next_turn_us.map(until_turn),
    ];
    let again_in = waits.into_iter().flatten().fold(bounds.rest_after(&from), Duration::min);

    Ok(Claim { jobs, is_drained, again_in, lanes_with_more: lanes.more, first: answer.first })
}
