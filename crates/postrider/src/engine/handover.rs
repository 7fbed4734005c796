//! Passes jobs from a fan-out directly to the worker of the same process.
//!
//! If the local worker is idle, the fan-out inserts some jobs as already running, under a lease of
//! the local session, and hands them over in memory. That saves a wake-up and a claim between an
//! event's commit and its handler. Only queues whose last claim found nothing take part, so no
//! older job is overtaken. The fan-out to webhook endpoints hands over jobs too, which it gets from
//! an ordinary claim in its transaction.
//!
//! Slots are reserved before the fan-out, and unused slots are released afterwards. If the response
//! is lost, the session may hold jobs that the worker never received, and the worker returns them
//! as it does after a lost claim. That recovery never overlaps with a fan-out that may start jobs.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::{OwnedRwLockReadGuard, OwnedRwLockWriteGuard, RwLock, mpsc};
use uuid::Uuid;

use super::capacity::Capacity;
use crate::Error;
use crate::store::Claimed;

/// The maximum number of jobs that one fan-out starts. Starting jobs forces a synchronous commit,
/// and larger numbers are claimed just as efficiently.
const START_MAX: usize = 64;

/// A queue's capacity and the subscriptions whose jobs may start there.
pub(crate) type OpenQueue = (Arc<Capacity>, Vec<i32>);

/// State shared by the fan-outs and the worker of a process.
#[derive(Debug, Default)]
pub(crate) struct Handover {
    worker: Mutex<Option<WorkerSide>>,
    /// Whether the session may hold jobs that the worker never received.
    answer_lost: AtomicBool,
    /// Shared while a fan-out may start jobs, and exclusive while the worker returns lost claims.
    order: Arc<RwLock<()>>,
    /// Whether the worker's last attempt to hold `order` failed. No offer is made meanwhile.
    is_awaited: AtomicBool,
}

/// The worker that currently accepts jobs.
#[derive(Debug)]
struct WorkerSide {
    session: Uuid,
    queues: Vec<OpenQueue>,
    jobs: mpsc::UnboundedSender<Vec<Claimed>>,
}

impl Handover {
    /// Registers the worker of `session`. Jobs arrive on the returned receiver.
    pub(crate) fn open(
        &self,
        session: Uuid,
        queues: Vec<OpenQueue>,
    ) -> mpsc::UnboundedReceiver<Vec<Claimed>> {
        let (jobs, handed) = mpsc::unbounded_channel();
        *self.worker() = Some(WorkerSide { session, queues, jobs });
        self.is_awaited.store(false, Ordering::Release);
        handed
    }

    /// Unregisters the worker of `session`.
    pub(crate) fn close(&self, session: Uuid) {
        let mut worker = self.worker();
        if worker.as_ref().is_some_and(|worker| worker.session == session) {
            *worker = None;
        }
    }

    /// The session of the registered worker.
    pub(crate) fn session(&self) -> Option<Uuid> {
        self.worker().as_ref().map(|worker| worker.session)
    }

    /// Reserves slots for a fan-out, if the worker is waiting for jobs.
    pub(crate) fn offer(self: &Arc<Self>) -> Option<Offer> {
        self.offer_of(&|(capacity, _)| capacity.is_drained())
    }

    /// Reserves slots for a claim from `subscription` if a quarter of its queue's slots are free.
    /// An idle worker reserves half of them whenever it looks for jobs.
    #[cfg(feature = "webhook")]
    pub(crate) fn offer_to_claim(self: &Arc<Self>, subscription: i32) -> Option<Offer> {
        self.offer_of(&|(capacity, served)| {
            served.contains(&subscription) && capacity.free() * 4 >= capacity.limit()
        })
    }

    fn offer_of(self: &Arc<Self>, takes_part: &dyn Fn(&OpenQueue) -> bool) -> Option<Offer> {
        let worker = self.worker();
        let worker = worker.as_ref().filter(|_| !self.is_awaited.load(Ordering::Acquire))?;
        let order = Arc::clone(&self.order).try_read_owned().ok()?;
        let taken: Vec<Taken> = (worker.queues.iter().filter(|queue| takes_part(queue)))
            .map(|(capacity, subscriptions)| Taken {
                slots: capacity.take_half(START_MAX),
                capacity: Arc::clone(capacity),
                subscriptions: subscriptions.clone(),
            })
            .filter(|taken| taken.slots > 0)
            .collect();
        // The statement takes a single limit, which must fit every queue.
        let most = taken.iter().map(|taken| taken.slots).min()?;
        Some(Offer {
            session: worker.session,
            most: i64::try_from(most).unwrap_or(0),
            subscriptions: taken.iter().flat_map(|taken| taken.subscriptions.clone()).collect(),
            taken,
            jobs: worker.jobs.clone(),
            handover: Arc::clone(self),
            is_answered: false,
            _order: order,
        })
    }

    /// Returns and clears the flag that a fan-out's response was lost.
    pub(crate) fn answer_was_lost(&self) -> bool {
        self.answer_lost.swap(false, Ordering::AcqRel)
    }

    /// Keeps fan-outs from starting jobs while the guard lives. `None` if an offer is outstanding;
    /// no new ones are then made until a later call succeeds.
    pub(crate) fn try_hold(&self) -> Option<OwnedRwLockWriteGuard<()>> {
        let held = Arc::clone(&self.order).try_write_owned().ok();
        self.is_awaited.store(held.is_none(), Ordering::Release);
        held
    }

    /// Waits until no offer is outstanding.
    pub(crate) async fn offer_ended(&self) {
        drop(self.order.write().await);
    }

    fn worker(&self) -> std::sync::MutexGuard<'_, Option<WorkerSide>> {
        self.worker.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Slots reserved in one queue.
#[derive(Debug)]
struct Taken {
    capacity: Arc<Capacity>,
    subscriptions: Vec<i32>,
    slots: usize,
}

/// Slots for the jobs that a fan-out may start. Dropping the offer without calling
/// [`Offer::hand_over`] tells the worker that the response was lost.
#[derive(Debug)]
pub(crate) struct Offer {
    pub(crate) session: Uuid,
    /// The maximum number of jobs to start, all from `subscriptions`.
    pub(crate) most: i64,
    pub(crate) subscriptions: Vec<i32>,
    taken: Vec<Taken>,
    jobs: mpsc::UnboundedSender<Vec<Claimed>>,
    handover: Arc<Handover>,
    is_answered: bool,
    _order: OwnedRwLockReadGuard<()>,
}

impl Offer {
    /// Whether there are enough slots for an event that matches every subscription.
    pub(crate) fn has_capacity_for_an_event(&self) -> bool {
        usize::try_from(self.most).is_ok_and(|most| most >= self.subscriptions.len())
    }

    /// Hands over the jobs if they could be read. Otherwise the worker returns them to pending.
    pub(crate) fn hand_over_read(self, started: Result<Vec<Claimed>, Error>) {
        match started {
            Ok(started) => self.hand_over(started),
            Err(error) => tracing::debug!(%error, "could not read the jobs that a fan-out started"),
        }
    }

    /// Passes the started jobs, if any, to the worker and releases the unused slots.
    pub(crate) fn hand_over(mut self, started: Vec<Claimed>) {
        for taken in &mut self.taken {
            let is_here = |job: &&Claimed| taken.subscriptions.contains(&job.subscription_id);
            let unused = taken.slots.saturating_sub(started.iter().filter(is_here).count());
            taken.capacity.release(unused);
            taken.slots = 0;
        }
        // A worker that is stopping takes no more jobs, and returns them like a lost claim.
        self.is_answered = started.is_empty() || self.jobs.send(started).is_ok();
    }
}

impl Drop for Offer {
    fn drop(&mut self) {
        for taken in &self.taken {
            taken.capacity.release(taken.slots);
        }
        if !self.is_answered {
            self.handover.answer_lost.store(true, Ordering::Release);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn drained(limit: usize) -> Arc<Capacity> {
        let capacity = Arc::new(Capacity::new(limit, Arc::default()));
        capacity.set_drained(true);
        capacity
    }

    #[test]
    fn an_offer_is_half_of_the_smallest_waiting_queue_and_gives_back_what_is_not_used() {
        let handover = Arc::new(Handover::default());
        assert!(handover.offer().is_none(), "no worker takes jobs");
        let (wide, narrow, busy) =
            (drained(100), drained(7), Arc::new(Capacity::new(9, Arc::default())));
        let queues =
            vec![(Arc::clone(&wide), vec![1, 2]), (Arc::clone(&narrow), vec![3]), (busy, vec![4])];
        let session = Uuid::from_u128(7);
        let _handed = handover.open(session, queues);
        let offer = handover.offer().expect("two queues wait");
        assert_eq!((offer.most, offer.subscriptions.clone()), (3, vec![1, 2, 3]));
        assert_eq!((wide.take(200), narrow.take(200)), (50, 4), "claims have the other half");
        wide.release(50);
        narrow.release(4);
        offer.hand_over(Vec::new());
        assert_eq!((wide.take(200), narrow.take(200)), (100, 7));
        assert!(handover.offer().is_none(), "no slot is free");
        assert!(!handover.answer_was_lost());
        wide.release(100);
        narrow.release(7);
        handover.close(Uuid::from_u128(8));
        drop(handover.offer().expect("another session's end closes nothing"));
        assert!(handover.answer_was_lost(), "dropped without an answer");
        assert!(!handover.answer_was_lost());
        assert_eq!((wide.take(200), narrow.take(200)), (100, 7));
        handover.close(session);
        narrow.release(7);
        assert!(handover.offer().is_none());
    }

    #[test]
    #[cfg(feature = "webhook")]
    fn a_claim_is_offered_slots_beside_the_relay_but_not_of_a_busy_queue() {
        let handover = Arc::new(Handover::default());
        let (plain, lanes) = (drained(10), Arc::new(Capacity::new(20, Arc::default())));
        let _handed = handover.open(Uuid::nil(), vec![(plain, vec![1]), (lanes.clone(), vec![2])]);
        let relay = handover.offer().expect("one queue waits");
        let claim = handover.offer_to_claim(2).expect("the queue is idle");
        assert_eq!((relay.most, claim.most, claim.subscriptions.clone()), (5, 10, vec![2]));
        relay.hand_over(Vec::new());
        assert!(handover.try_hold().is_none(), "the claim is still outstanding");
        assert!(handover.offer().is_none(), "the worker goes first");
        claim.hand_over(Vec::new());
        let held = handover.try_hold().expect("no offer is outstanding");
        assert!(handover.offer_to_claim(2).is_none(), "the worker returns lost claims");
        drop(held);
        handover.offer().expect("the worker has finished").hand_over(Vec::new());
        assert_eq!(lanes.take(16), 16);
        assert!(handover.offer_to_claim(2).is_none(), "most slots are in use");
        assert!(handover.offer_to_claim(3).is_none(), "the worker does not serve it");
    }
}
