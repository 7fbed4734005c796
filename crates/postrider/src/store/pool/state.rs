//! The connections of a pool, the callers that wait, and the rules for who gets which.
//!
//! Invariants after [`State::serve_waiters`]: no caller waits for a connection that it could have,
//! so a new caller passes nobody; and a reservation lacks its connection only while none is idle.
//! Nothing here waits, so the pool's lock is held only briefly.

use std::collections::VecDeque;
use std::time::Duration;

use deadpool_postgres::ClientWrapper;
use tokio::sync::oneshot;
use tokio::task::AbortHandle;
use tokio::time::Instant;

use super::Purpose;
use super::demand::{Demand, InUse};
use crate::Error;
use crate::connect::FullPauses;
use crate::store::KeptPlans;

/// How many connections beyond the limit the renewals of a reservation may hold. The second serves
/// while the response on the first is late.
const RENEWALS_MAX: usize = 2;

/// A connection that is set up, and has answered.
pub(crate) struct Open {
    pub(crate) client: ClientWrapper,
    pub(crate) plans: KeptPlans,
    uses: u64,
    /// The value of [`State::generation`] when it became ready.
    generation: u64,
}

/// Why the pool last got no new connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Trouble {
    /// The server said that it is full.
    Full,
    /// The login was accepted but nothing is answered, as by a full pooler in session mode.
    Stalled,
    /// Any other error.
    Failed,
}

/// The pool's end of a caller that waits.
struct Waiter {
    id: u64,
    purpose: Purpose,
    since: Instant,
    /// Whether the caller has stopped hoping for its turn on an open connection.
    wants_new: bool,
    served: oneshot::Sender<Result<Open, Error>>,
}

/// The caller's end of its place in the line.
pub(super) struct Ticket {
    id: u64,
    purpose: Purpose,
    /// How long to wait before [`State::ask_for_new`]. Without it, the pool is asked already.
    pub(super) turn: Option<Duration>,
    pub(super) served: oneshot::Receiver<Result<Open, Error>>,
}

/// An attempt to open a connection.
#[derive(Debug, Clone, Copy)]
pub(super) struct Attempt {
    id: u64,
    /// The end of the pause after a refusal.
    pub(super) not_before: Option<Instant>,
}

/// The task of an attempt, which ends when this is dropped.
struct AttemptTask {
    id: u64,
    task: AbortHandle,
}

impl Drop for AttemptTask {
    fn drop(&mut self) {
        self.task.abort();
    }
}

#[derive(Default)]
pub(super) struct State {
    /// The most connections, apart from those of a reservation.
    limit: usize,
    /// A lower limit, while the pool makes room on the server.
    ceiling: Option<usize>,
    reservations: usize,
    /// Grows whenever all connections are discarded.
    generation: u64,

    reserved: Option<Open>,
    /// The last is taken first, because its backend has cached plans and warm caches.
    idle: Vec<Open>,
    in_use: InUse,
    demand: Demand,
    is_shrinking: bool,

    /// The last id of a waiter or an attempt. Both lines are sorted by it.
    last_id: u64,
    waiting_renewals: VecDeque<Waiter>,
    waiting_work: VecDeque<Waiter>,

    attempts: Vec<AttemptTask>,
    /// Stays until a connection is opened.
    trouble: Option<Trouble>,
    pauses: FullPauses,
    paused_until: Option<Instant>,
}

// Counts.
impl State {
    pub(super) fn new(limit: usize) -> Self {
        Self { limit, ..Self::default() }
    }

    pub(super) fn size(&self) -> usize {
        usize::from(self.reserved.is_some()) + self.idle.len() + self.in_use.total()
    }

    pub(super) fn limit(&self) -> usize {
        self.ceiling.map_or(self.limit, |ceiling| ceiling.min(self.limit))
    }

    /// How many connections renewals may hold beyond the limit.
    fn allowance(&self) -> usize {
        if self.reservations > 0 { RENEWALS_MAX } else { 0 }
    }

    /// The number of connections that count towards the limit.
    fn counted(&self) -> usize {
        let for_renewals = usize::from(self.reserved.is_some()) + self.in_use.renewals;
        self.size() - for_renewals.min(self.allowance())
    }

    fn lacks_reserved(&self) -> bool {
        self.reservations > 0 && self.reserved.is_none() && self.in_use.renewals == 0
    }

    pub(super) fn is_renewal_crowded_out(&self) -> bool {
        !self.waiting_renewals.is_empty() && self.in_use.total() > self.in_use.renewals
    }
}

// Checkouts.
impl State {
    pub(super) fn take_or_join_line(&mut self, purpose: Purpose) -> Result<Open, Ticket> {
        if let Some(open) = self.take(purpose) {
            return Ok(open);
        }

        let turn = self.demand.turn(purpose, self.in_use);
        let (sender, served) = oneshot::channel();
        let id = self.next_id();
        let since = Instant::now();
        let waiter = Waiter { id, purpose, since, wants_new: turn.is_none(), served: sender };
        self.line(purpose).push_back(waiter);
        Err(Ticket { id, purpose, turn, served })
    }

    fn take(&mut self, purpose: Purpose) -> Option<Open> {
        self.fill_reserved();

        // A renewal that finds another under way takes no idle connection. If the other's socket is
        // half open, that of an idle one probably is too, unlike one that has just answered.
        let is_reserved_for_it = purpose == Purpose::Renewal && self.reservations > 0;
        let is_the_only_one = self.trouble.is_some() && self.size() == 1 && self.reserved.is_some();
        let mut open = if is_reserved_for_it || is_the_only_one {
            self.reserved.take()?
        } else {
            std::iter::from_fn(|| self.idle.pop()).find(|open| !open.client.is_closed())?
        };

        open.uses += 1;
        *self.in_use.of(purpose) += 1;
        self.demand.note_checkout(purpose, self.in_use);
        Some(open)
    }

    fn fill_reserved(&mut self) {
        self.reserved.take_if(|open| open.client.is_closed());
        if self.lacks_reserved() {
            self.forget_closed();
            self.reserved = (!self.idle.is_empty()).then(|| self.idle.remove(0));
        }
    }

    pub(super) fn give_back(&mut self, purpose: Purpose, reusable: Option<Open>) {
        *self.in_use.of(purpose) -= 1;

        let is_usable =
            |open: &Open| open.generation == self.generation && !open.client.is_closed();
        if let Some(open) = reusable.filter(is_usable) {
            self.put(open, purpose == Purpose::Renewal);
        }
    }

    /// Keeps a connection that has become ready, or closes it if the pool is full.
    fn put(&mut self, open: Open, has_renewed: bool) {
        let suits_renewals =
            has_renewed || self.in_use.renewals == 0 || !self.waiting_renewals.is_empty();
        if self.reservations > 0 && self.reserved.is_none() && suits_renewals {
            self.reserved = Some(open);
        } else if self.counted() < self.limit() {
            self.idle.push(open);
        }
    }

    /// Hands the free connections to the callers in line, renewals first.
    pub(super) fn serve_waiters(&mut self) {
        self.fill_reserved();

        for line in [Purpose::Renewal, Purpose::Work] {
            while let Some(purpose) = self.line(line).front().map(|waiter| waiter.purpose)
                && let Some(open) = self.take(purpose)
                && let Some(waiter) = self.line(line).pop_front()
            {
                // A ticket leaves the line before it is dropped, so somebody receives this.
                let _ = waiter.served.send(Ok(open));
            }
        }
    }

    pub(super) fn ask_for_new(&mut self, ticket: &Ticket) {
        let line = self.line(ticket.purpose);
        if let Ok(index) = line.binary_search_by_key(&ticket.id, |waiter| waiter.id) {
            line[index].wants_new = true;
        }
    }

    pub(super) fn leave_line(&mut self, ticket: &mut Ticket) {
        let line = self.line(ticket.purpose);
        if let Ok(index) = line.binary_search_by_key(&ticket.id, |waiter| waiter.id) {
            line.remove(index);
        } else if let Ok(Ok(open)) = ticket.served.try_recv() {
            self.give_back(ticket.purpose, Some(open));
        }
    }

    fn line(&mut self, purpose: Purpose) -> &mut VecDeque<Waiter> {
        match purpose {
            Purpose::Renewal => &mut self.waiting_renewals,
            Purpose::Work | Purpose::Background => &mut self.waiting_work,
        }
    }

    fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }
}

// Growing.
impl State {
    /// How many more connections the pool needs, and may have.
    fn wanted(&self) -> usize {
        let room = (self.limit() + self.allowance()).saturating_sub(self.size());
        let room_for_work = self.limit().saturating_sub(self.counted());
        let asking = |line: &VecDeque<Waiter>, most| {
            line.iter().filter(|waiter| waiter.wants_new).take(most).count()
        };

        // An engine gets its two connections unasked. After an error that waits for a caller, who
        // can report the next one.
        let is_standing = self.reservations > 0 && self.trouble != Some(Trouble::Failed);
        let renewals_min = usize::from(is_standing && self.lacks_reserved());
        let work_min = usize::from(is_standing && self.counted() == 0).min(room_for_work);

        let for_renewals = asking(&self.waiting_renewals, room).max(renewals_min);
        let for_work = asking(&self.waiting_work, room_for_work).max(work_min);
        (for_renewals + for_work).min(room)
    }

    /// How many attempts should run. While callers wait out a refusal, one is enough to learn that
    /// it has ended.
    fn attempts_wanted(&self) -> usize {
        let is_waiting_out = self.paused_until.is_some() || self.trouble == Some(Trouble::Stalled);
        if is_waiting_out { self.wanted().min(1) } else { self.wanted() }
    }

    pub(super) fn lacks_tasks(&mut self) -> bool {
        // A task also ends with its runtime, which the pool may outlive.
        self.attempts.retain(|attempt| !attempt.task.is_finished());
        self.attempts.len() < self.attempts_wanted() || self.lacks_shrinking()
    }

    pub(super) fn start_attempts(&mut self, mut spawn: impl FnMut(Attempt) -> AbortHandle) {
        for _ in self.attempts.len()..self.attempts_wanted() {
            let id = self.next_id();
            let task = spawn(Attempt { id, not_before: self.paused_until });
            self.attempts.push(AttemptTask { id, task });
        }
    }

    pub(super) fn is_opening(&self) -> bool {
        !self.attempts.is_empty()
    }

    pub(super) fn trouble(&self) -> Option<Trouble> {
        self.trouble
    }

    /// Ends an attempt. Returns `false` if the pool had ended it already.
    fn end(&mut self, attempt: Attempt) -> bool {
        let index = self.attempts.iter().position(|task| task.id == attempt.id);
        index.map(|index| self.attempts.remove(index)).is_some()
    }

    /// Ends an attempt that nobody needs any more. Returns whether it goes on.
    pub(super) fn keep_if_needed(&mut self, attempt: Attempt) -> bool {
        let is_needed = self.attempts.len() <= self.wanted();
        if !is_needed {
            self.end(attempt);
        }
        is_needed
    }

    pub(super) fn note_stalled(&mut self) {
        self.trouble = Some(Trouble::Stalled);
    }

    pub(super) fn note_opened(
        &mut self,
        attempt: Attempt,
        client: ClientWrapper,
        plans: KeptPlans,
    ) {
        self.trouble = None;
        self.pauses = FullPauses::default();
        self.paused_until = None;

        if self.end(attempt) {
            self.put(Open { client, plans, uses: 0, generation: self.generation }, false);
        }
    }

    /// Notes that the server is full. Only callers who have waited for `patience` get the error.
    pub(super) fn note_full(&mut self, attempt: Attempt, error: &Error, patience: Duration) {
        self.end(attempt);
        self.trouble = Some(Trouble::Full);
        self.pause_attempts(error, patience);
    }

    /// Notes the error of an attempt. While the pool has connections for work, callers wait for
    /// those as at a full server. Otherwise they get the error, except those who came after the
    /// attempt `began`: the cause may have ended by then, so they get an attempt of their own.
    pub(super) fn note_failed(
        &mut self,
        attempt: Attempt,
        error: &Error,
        began: Instant,
        patience: Duration,
    ) {
        self.end(attempt);
        self.trouble = Some(Trouble::Failed);

        if self.idle.is_empty() && self.in_use.total() == self.in_use.renewals {
            self.paused_until = None;
            self.fail_waiters(error, |waiter| waiter.wants_new && waiter.since <= began);
        } else {
            self.pause_attempts(error, patience);
        }
    }

    /// Delays the next attempt, and gives `error` to the callers who have waited for `patience`.
    fn pause_attempts(&mut self, error: &Error, patience: Duration) {
        let now = Instant::now();
        if self.paused_until.is_none_or(|until| until <= now) {
            self.paused_until = Some(now + self.pauses.next());
        }

        self.fail_waiters(error, |waiter| now - waiter.since >= patience);
    }

    fn fail_waiters(&mut self, error: &Error, is_concerned: impl Fn(&Waiter) -> bool) {
        for line in [&mut self.waiting_renewals, &mut self.waiting_work] {
            for waiter in std::mem::take(line) {
                if is_concerned(&waiter) {
                    let _ = waiter.served.send(Err(error.duplicate()));
                } else {
                    line.push_back(waiter);
                }
            }
        }
    }
}

// Shrinking.
impl State {
    fn lacks_shrinking(&self) -> bool {
        !self.is_shrinking && self.counted() > 1
    }

    pub(super) fn start_shrinking(&mut self, spawn: impl FnOnce()) {
        if self.lacks_shrinking() {
            self.is_shrinking = true;
            spawn();
        }
    }

    /// Ends a period of [`Demand`], and closes the connections that it did not need.
    pub(super) fn end_period(&mut self) {
        let needed = self.demand.end_period(self.in_use);
        self.close_down_to(needed);
    }

    /// Closes idle connections until `kept` are left. The least used go first, because they have
    /// the fewest plans.
    fn close_down_to(&mut self, kept: usize) {
        while self.counted() > kept
            && let Some(least) = (0..self.idle.len()).min_by_key(|index| self.idle[*index].uses)
        {
            self.idle.remove(least);
        }
    }

    fn end_needless_attempts(&mut self) {
        self.attempts.truncate(self.wanted());
    }

    pub(super) fn forget_closed(&mut self) {
        self.idle.retain(|open| !open.client.is_closed());
    }

    pub(super) fn close_idle(&mut self) {
        self.idle.clear();
        self.end_needless_attempts();
    }

    pub(super) fn discard_all(&mut self) {
        self.generation += 1;
        self.reserved = None;
        self.idle.clear();
    }

    /// Returns the new limit, which is never below the number of connections in use.
    pub(super) fn resize(&mut self, limit: usize) -> usize {
        self.close_down_to(limit);
        self.limit = limit.max(self.counted());
        self.end_needless_attempts();
        self.limit
    }

    pub(super) fn lower_ceiling(&mut self) {
        let ceiling = self.counted().saturating_sub(1).max(1);
        self.ceiling = Some(ceiling);
        self.close_down_to(ceiling);
        self.end_needless_attempts();
    }

    pub(super) fn lift_ceiling(&mut self) {
        self.ceiling = None;
    }

    pub(super) fn add_reservation(&mut self) {
        self.reservations += 1;
    }

    pub(super) fn end_reservation(&mut self) {
        self.reservations -= 1;
        if self.reservations == 0 {
            self.reserved = None;
            self.end_needless_attempts();
        }
    }
}
