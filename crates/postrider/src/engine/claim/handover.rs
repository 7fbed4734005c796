//! Passes jobs from a fan-out directly to the handlers of the same process.
//!
//! If the local worker is idle, the fan-out of a single event inserts its jobs as already running,
//! under a lease of the local session. That saves a wake-up and a claim between an event's commit
//! and its handler. Only queues whose last claim left nothing take part, so no older job is
//! overtaken.
//!
//! Slots are reserved before the fan-out. A lost response is recovered from like a lost claim.

#[cfg(feature = "webhook")]
mod webhook_seam;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::OwnedRwLockReadGuard;
use uuid::Uuid;

use super::capacity::{Capacity, ReservedSlots};
use super::dispatcher::{Dispatchers, Room};
use super::leases::SessionLeases;
use crate::store::ClaimedJob;

/// The maximum number of jobs that one fan-out starts. Larger numbers are claimed just as
/// efficiently.
const START_MAX: usize = 64;

/// Where the fan-outs of a process find its worker.
#[derive(Default)]
pub(crate) struct Handover(Mutex<Option<Arc<LocalWorker>>>);

/// The worker that currently accepts jobs.
struct LocalWorker {
    leases: Arc<SessionLeases>,
    dispatchers: Dispatchers,
    /// The capacities of the dispatchers, each with the subscriptions that share it.
    queues: Vec<(Arc<Capacity>, Vec<i32>)>,
}

impl Handover {
    /// Lets fan-outs start the jobs of `dispatchers`.
    pub(crate) fn open(&self, leases: Arc<SessionLeases>, dispatchers: Dispatchers) {
        let mut queues: Vec<(Arc<Capacity>, Vec<i32>)> = Vec::new();
        for (id, dispatcher) in &dispatchers {
            match queues.iter_mut().find(|(known, _)| Arc::ptr_eq(known, dispatcher.capacity())) {
                Some((_, subscriptions)) => subscriptions.push(*id),
                None => queues.push((Arc::clone(dispatcher.capacity()), vec![*id])),
            }
        }

        *self.worker() = Some(Arc::new(LocalWorker { leases, dispatchers, queues }));
    }

    /// Makes no more offers until it is opened again.
    pub(crate) fn close(&self) {
        *self.worker() = None;
    }

    /// The session of the worker that accepts jobs.
    pub(crate) fn session(&self) -> Option<Uuid> {
        self.worker().as_ref().map(|worker| worker.leases.session)
    }

    /// The subscriptions for which that worker has handlers.
    pub(crate) fn subscriptions(&self) -> Vec<i32> {
        self.worker().iter().flat_map(|worker| worker.dispatchers.keys().copied()).collect()
    }

    /// Reserves slots for the jobs of one event, in the queues that are waiting for jobs. `None`
    /// unless each queue has room for an event that matches every subscription.
    pub(crate) fn offer(&self) -> Option<SlotOffer> {
        self.offer_of(|capacity, _| capacity.is_drained())
    }

    /// Reserves slots in each queue that `takes_part`, given its capacity and subscriptions.
    fn offer_of(&self, takes_part: impl Fn(&Capacity, &[i32]) -> bool) -> Option<SlotOffer> {
        let worker = self.worker().clone()?;
        let admitted = worker.leases.admit_starts()?;

        let mut reserved = Vec::new();
        let mut subscriptions = Vec::new();
        let is_full = |id: &i32| matches!(worker.dispatchers[id].room(), Room::NoneFor(_));
        for (capacity, served) in &worker.queues {
            let takes_part = takes_part(capacity, served) && !served.iter().any(is_full);
            // The other half stays available, so that a hung fan-out cannot block claims.
            let most = if takes_part { capacity.free() / 2 } else { 0 };
            let slots = capacity.reserve(most.min(START_MAX));
            if slots.count() > 0 {
                reserved.push(slots);
                subscriptions.extend(served);
            }
        }

        let has_room = reserved.iter().map(ReservedSlots::count).min()? >= subscriptions.len();
        has_room.then(|| SlotOffer {
            worker,
            subscriptions,
            reserved,
            is_answered: false,
            admitted,
        })
    }

    fn worker(&self) -> MutexGuard<'_, Option<Arc<LocalWorker>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Slots for the jobs that a fan-out may start. An offer that is dropped without
/// [`SlotOffer::hand_over`] counts as a lost response.
pub(crate) struct SlotOffer {
    worker: Arc<LocalWorker>,
    subscriptions: Vec<i32>,
    reserved: Vec<ReservedSlots>,
    is_answered: bool,
    #[expect(dead_code, reason = "keeps a recovery from starting until the offer is dropped")]
    admitted: OwnedRwLockReadGuard<()>,
}

impl SlotOffer {
    /// The session under which to start jobs.
    pub(crate) fn session(&self) -> Uuid {
        self.worker.leases.session
    }

    /// The subscriptions whose jobs may start.
    pub(crate) fn subscriptions(&self) -> Vec<i32> {
        self.subscriptions.clone()
    }

    /// Passes the started jobs, if any, to their consumers and releases the unused slots.
    pub(crate) fn hand_over(mut self, started: Vec<ClaimedJob>) {
        let LocalWorker { leases, dispatchers, .. } = &*self.worker;
        leases.hand_out(started, dispatchers, std::mem::take(&mut self.reserved));
        self.is_answered = true;
    }
}

impl Drop for SlotOffer {
    fn drop(&mut self) {
        if !self.is_answered {
            self.worker.leases.suspect_lost_claim();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::dispatcher::{Dispatcher, JobWithSlot};
    use super::*;
    use crate::store::Store;
    use crate::{Database, Schema};

    impl Dispatcher for Arc<Capacity> {
        fn capacity(&self) -> &Arc<Capacity> {
            self
        }

        fn room(&self) -> Room {
            Room::FreeSlots
        }

        fn dispatch(&self, _: Vec<JobWithSlot>) {}
    }

    fn queue(limit: usize, is_drained: bool) -> Arc<Capacity> {
        let capacity = Capacity::new(limit, Arc::default());
        capacity.set_drained(is_drained);
        capacity
    }

    /// Opens a handover whose subscriptions, numbered from 1, have these capacities.
    fn open(capacities: &[&Arc<Capacity>]) -> (Handover, Arc<SessionLeases>) {
        let database = Database::new("postgres://nobody@127.0.0.1:1/none").expect("a URL");
        let store = Store::new(&database, &Schema::default());
        let handover = Handover::default();
        let leases = SessionLeases::new(store, Uuid::nil());
        let dispatcher =
            |capacity: &&Arc<Capacity>| Arc::new(Arc::clone(capacity)) as Arc<dyn Dispatcher>;
        handover.open(Arc::clone(&leases), (1..).zip(capacities.iter().map(dispatcher)).collect());
        (handover, leases)
    }

    #[test]
    fn an_offer_takes_half_of_each_waiting_queue_and_gives_back_what_is_not_used() {
        let wide = queue(100, true);
        let narrow = queue(7, true);
        let busy = queue(9, false);
        let (handover, leases) = open(&[&wide, &wide, &narrow, &busy]);
        let offer = handover.offer().expect("two queues wait");
        assert_eq!(offer.subscriptions(), [1, 2, 3]);
        assert_eq!((wide.free(), narrow.free(), busy.free()), (50, 4, 9));
        assert!(handover.offer().is_none(), "two slots are too few for three subscriptions");
        offer.hand_over(Vec::new());
        assert_eq!((wide.free(), narrow.free(), leases.may_have_lost_claim()), (100, 7, false));
        drop(handover.offer());
        assert_eq!((wide.free(), narrow.free(), leases.may_have_lost_claim()), (100, 7, true));
        handover.close();
        assert!(handover.offer().is_none());
    }

    #[tokio::test]
    async fn a_recovery_waits_for_an_outstanding_offer_and_goes_before_the_next() {
        let (handover, leases) = open(&[&queue(100, true)]);
        let offer = handover.offer().expect("the queue waits");
        leases.suspect_lost_claim();
        leases.return_lost().await.expect("the database is not asked");
        offer.hand_over(Vec::new());
        assert!(leases.may_have_lost_claim() && handover.offer().is_none());
    }

    #[test]
    #[cfg(feature = "webhook")]
    fn a_claim_is_offered_slots_beside_the_relay_but_not_of_a_busy_queue() {
        let plain = queue(10, true);
        let lanes = queue(20, false);
        let (handover, _) = open(&[&plain, &lanes]);
        let offers = (handover.offer(), handover.offer_to_claim(2));
        assert_eq!((plain.free(), lanes.free()), (5, 10));
        drop(offers);
        let _running = lanes.reserve(16);
        assert!(handover.offer_to_claim(2).is_none(), "most slots are in use");
        assert!(handover.offer_to_claim(3).is_none(), "the worker does not serve it");
    }
}
