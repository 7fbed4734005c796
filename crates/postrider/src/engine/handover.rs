//! Passes jobs from a fan-out directly to the worker of the same process.
//!
//! If the local worker is idle, the fan-out inserts some jobs as already running, under a lease of
//! the local session, and hands them over in memory. That saves a wake-up and a claim between an
//! event's commit and its handler. Only queues whose last claim found nothing take part, so no
//! older job is overtaken.
//!
//! Slots are reserved before the fan-out, and unused slots are released afterwards. If the response
//! is lost, the session may hold jobs that the worker never received, and the worker returns them
//! as it does after a lost claim. That recovery never overlaps with a fan-out that may start jobs.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::{OwnedMutexGuard, mpsc};
use uuid::Uuid;

use super::capacity::Capacity;
use crate::store::Claimed;

/// The maximum number of jobs that one fan-out starts. Starting jobs forces a synchronous commit,
/// and larger numbers are claimed just as efficiently.
const START_MAX: usize = 64;

/// A queue's capacity and the subscriptions whose jobs may start there.
pub(crate) type OpenQueue = (Arc<Capacity>, Vec<i32>);

/// State shared by the relay and the worker of a process.
#[derive(Debug, Default)]
pub(crate) struct Handover {
    worker: Mutex<Option<WorkerSide>>,
    /// Whether the session may hold jobs that the worker never received.
    answer_lost: AtomicBool,
    /// Held while a fan-out may start jobs, and while the worker returns lost claims.
    order: Arc<tokio::sync::Mutex<()>>,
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
        let worker = self.worker();
        let worker = worker.as_ref()?;
        let order = Arc::clone(&self.order).try_lock_owned().ok()?;
        let waiting = worker.queues.iter().filter(|(capacity, _)| capacity.is_drained());
        let taken: Vec<Taken> = waiting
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

    /// Keeps fan-outs from starting jobs while the guard lives. `None` if an offer is outstanding.
    pub(crate) fn try_hold(&self) -> Option<OwnedMutexGuard<()>> {
        Arc::clone(&self.order).try_lock_owned().ok()
    }

    /// Waits until no offer is outstanding.
    pub(crate) async fn offer_ended(&self) {
        drop(self.order.lock().await);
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
    _order: OwnedMutexGuard<()>,
}

impl Offer {
    /// Whether there are enough slots for an event that matches every subscription.
    pub(crate) fn has_capacity_for_an_event(&self) -> bool {
        usize::try_from(self.most).is_ok_and(|most| most >= self.subscriptions.len())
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
        assert!(handover.offer().is_none(), "one at a time");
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
}
