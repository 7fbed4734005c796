//! Streams: pipelined subscriptions to sinks.
//!
//! One session owns a stream, and runs all of its jobs. The database hands it whole rows, and the
//! order of each key lives in its memory:
//!
//! - [`ownership`] bids for the stream, and releases it.
//! - [`owner`] writes the ends of jobs and gets new ones, in rounds. Under a steady load a round is
//!   part of the relay's fan-out, and takes one trip to the database; see [`round`].
//! - The [`line`] queues the jobs by key, and one task per stream makes its calls.
//! - [`policy`] decides which keys leave the stream for a lane of their own.
//!
//! # Why no event overtakes a refused one
//!
//! 1. The database hands out the pending jobs of a key in order, and only to the owner. A claim
//!    does so in `claim_by_key`, and a fan-out in `lease_to_owner`.
//! 2. The line sends a job only after the job before it was delivered, or with it in one call of a
//!    sink that promises their order. After a refusal it *stops* the key, and returns all of its
//!    later jobs unsent, also those that are still on their way.
//! 3. The stop ends only when the refusal and those returns are written. A session makes one round
//!    at a time, so no job is on its way at that moment, and 1 holds again.
//! 4. Every running job is in the line, or else `may_lease_stream` hands out nothing: after a lost
//!    response until its jobs have returned, and after a change of the owner or the server until no
//!    job of the stream is running.

mod line;
#[cfg(test)]
mod model;
mod owner;
mod ownership;
mod policy;
mod round;
mod standing;

use std::sync::atomic::AtomicUsize;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use postrider_core::Outcome;
use tokio::sync::Notify;
use tokio::time::Instant;

use self::line::{Job, Line};
pub(crate) use self::owner::{LocalOwner, Owner};
use self::standing::Standing;
use super::caller::Caller;
use super::supervisor::SupervisedJob;
use crate::engine::claim::{Booking, Capacity, QueueSlots, ReservedSlots};
use crate::engine::settle::{AttemptEnd, AttemptResult};
use crate::store::ClaimedJob;

/// The length of a line, in batches of its sink.
const BATCHES_IN_LINE: usize = 4;
/// The most jobs that come into a line at once, which is what one fan-out brings.
const INTAKE_MAX: usize = 1_000;
/// When a stream that has no slot looks again, because nothing tells it of a larger share of its
/// queue.
const SLOTS_AGAIN: Duration = Duration::from_millis(50);
/// The same while other jobs have all slots of its queue. The next free one waits for the stream.
const BOOKED_AGAIN: Duration = Duration::from_millis(5);

/// One stream that this session could own.
struct Stream {
    id: i32,
    state: Mutex<State>,
    /// Wakes the task that makes the calls.
    has_work: Notify,
}

struct State {
    line: Line<SupervisedJob>,
    caller: Arc<Caller>,
    /// `None` unless the session owns the stream, so that it takes no share of a limited queue.
    capacity: Option<Arc<Capacity>>,
    /// The queue's next free slot, while a claim is due and the stream has none.
    booking: Option<Booking>,
    /// Whether the session gives the stream up, and only finishes the jobs that it has.
    is_closed: bool,
    standing: Standing,
    /// When jobs may be due that no fan-out of this engine brings.
    claim_at: Option<Instant>,
    /// Whether only a wake-up suggests that, which may have been meant for another subscription.
    is_guess: bool,
}

/// Slots for the next jobs of a stream.
struct Intake {
    stream: Arc<Stream>,
    slots: ReservedSlots,
    /// The latest lease that the owner has received.
    last_token: i64,
}

impl Stream {
    /// Starts a stream, and the task that makes its calls.
    fn start(id: i32, caller: Arc<Caller>) -> Arc<Self> {
        let state = State {
            line: Line::new(jobs_in_line(&caller)),
            caller,
            capacity: None,
            booking: None,
            is_closed: false,
            standing: Standing::default(),
            claim_at: None,
            is_guess: false,
        };
        let stream = Arc::new(Self { id, state: Mutex::new(state), has_work: Notify::new() });
        stream.spawn_calls();
        stream
    }

    /// Starts the task that makes the calls, where the current sink may run.
    fn spawn_calls(self: &Arc<Self>) {
        let caller = Arc::clone(&self.state().caller);
        caller.stream_runtime().spawn(Arc::clone(self).make_calls(caller));
    }

    /// Makes calls until the owner has forgotten the stream, or has given it another caller. Wakes
    /// the owner when there are ends to write.
    async fn make_calls(self: Arc<Self>, caller: Arc<Caller>) {
        loop {
            let mut jobs = {
                let mut state = self.state();
                if state.standing.is_forgotten {
                    return;
                }
                if !Arc::ptr_eq(&caller, &state.caller) {
                    drop(state);
                    return self.spawn_calls();
                }
                state.line.next_call(caller.per_stream_call(), caller.supervisor.takes_series())
            };
            if jobs.is_empty() {
                self.has_work.notified().await;
                continue;
            }

            let began = Instant::now();
            caller.call(&mut jobs).await;

            let now = Instant::now();
            let line = &mut self.state().line;
            let had_news = line.has_news();
            line.end_call(jobs, now - began, now);
            if line.has_news() && (!had_news || line.ends_due_at(now) <= Some(now)) {
                caller.supervisor.session.signals.wakes.stream_ends.notify_one();
            }
        }
    }

    /// Reserves the free slots, if they are worth a trip to the database. Otherwise returns how
    /// long to wait, unless jobs are settled first.
    fn intake(self: &Arc<Self>) -> Result<Intake, Duration> {
        let state = &mut *self.state();
        let (Some(capacity), Some(last_token), false) =
            (&state.capacity, state.standing.last_token, state.is_closed)
        else {
            return Err(Duration::MAX);
        };
        let cooldown = state.caller.cooldown_left();
        if !cooldown.is_zero() {
            return Err(cooldown);
        }

        state.line.slots = capacity.limit();
        let limit = state.line.limit_now();
        let room = limit.saturating_sub(capacity.in_use()).min(capacity.free());
        let most = limit.div_ceil(2).min(INTAKE_MAX);

        let slots = if state.caller.is_probing() {
            capacity.reserve(usize::from(capacity.in_use() == 0))
        } else if capacity.in_use() == 0 || room * 2 >= most {
            capacity.reserve(room.min(most))
        } else {
            return Err(SLOTS_AGAIN);
        };
        if slots.count() == 0 {
            return Err(SLOTS_AGAIN);
        }
        Ok(Intake { stream: Arc::clone(self), slots, last_token })
    }

    /// Like [`Stream::intake`], for a claim that is due. If other jobs have all slots of a limited
    /// queue, it books the next, so that they cannot starve the stream.
    fn intake_or_book(self: &Arc<Self>) -> Result<Intake, Duration> {
        self.intake().map_err(|wait| {
            let mut state = self.state();
            let idle = state.capacity.as_ref().filter(|capacity| capacity.in_use() == 0);
            let Some(capacity) = idle.filter(|it| wait == SLOTS_AGAIN && it.limit() > 0) else {
                return wait;
            };
            state.booking = capacity.book();
            BOOKED_AGAIN
        })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A panic in the line would be a bug that ends the session's tasks anyway.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn jobs_in_line(caller: &Caller) -> usize {
    caller.limits.per_claim.max(caller.per_stream_call()) * BATCHES_IN_LINE
}

impl State {
    /// Makes future jobs go to `caller`, and take their slots from `queue`.
    fn serve(&mut self, caller: Arc<Caller>, queue: Option<Arc<QueueSlots>>) {
        let limit = jobs_in_line(&caller);
        let kept = self.capacity.take().filter(|_| limit == self.line.jobs_max);
        self.capacity = queue.map(|queue| {
            kept.filter(|kept| kept.is_in(&queue)).unwrap_or_else(|| Capacity::new(limit, queue))
        });

        self.line.jobs_max = limit;
        self.caller = caller;
        self.is_closed = false;
        self.expect_jobs(Instant::now());
    }

    /// Notes that jobs will be due by a time.
    fn expect_jobs(&mut self, at: Instant) {
        self.claim_at = Some(self.claim_at.map_or(at, |earlier| earlier.min(at)));
        self.is_guess = false;
    }
}

impl Intake {
    /// Puts the jobs of one lease into the line. `unsettled` counts them.
    fn fill(mut self, jobs: Vec<ClaimedJob>, unsettled: &Arc<AtomicUsize>) {
        let Some(token) = jobs.first().map(|job| job.lease.token) else { return };
        let caller = Arc::clone(&self.stream.state().caller);
        let accept = |job| caller.supervisor.accept(job, unsettled, self.slots.split_off_one());
        let jobs = jobs.into_iter().map(accept).collect();

        let mut state = self.stream.state();
        state.standing.last_token = state.standing.last_token.map(|last| last.max(token));
        state.line.add(jobs, Instant::now());
        self.stream.has_work.notify_one();
    }
}

impl Job for SupervisedJob {
    type End = AttemptResult;

    fn key(&self) -> i64 {
        self.result.terms.lane.and_then(|lane| lane.series).unwrap_or_default()
    }

    fn lease(&self) -> i64 {
        self.result.lease.token
    }

    fn bytes(&self) -> usize {
        self.payload_bytes()
    }

    fn is_delivered(&self) -> bool {
        self.result.end.is_done()
    }

    fn unstarted(mut self) -> Self {
        self.result.end = AttemptEnd::Unstarted;
        self
    }

    fn may_ride(&self) -> bool {
        let AttemptResult { end, batch, terms, may_be_settled, .. } = &self.result;
        matches!(end, AttemptEnd::Outcome(Outcome::Done(None)))
            && !may_be_settled
            && batch.is_some()
            && terms.lane.is_some_and(|lane| !lane.is_listed)
    }

    fn end(self) -> AttemptResult {
        self.result
    }
}
