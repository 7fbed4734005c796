//! The process's dispatchers: one per live subscription whose kind of sink the process serves.
//!
//! The worker claims for all subscriptions of a sink kind together, so idle subscriptions need no
//! claims of their own. Dispatchers follow the stored settings: every change increments the routing
//! version, which the worker checks when notified and at least once per poll interval.
//!
//! If a sink cannot be opened, because its settings are invalid or a file is missing, its jobs wait
//! and each new attempt to open it logs a warning.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use postrider_core::{SinkKind, SinkType, Uuid};
use tokio::time::Instant;

use super::capacity::Queues;
use super::dispatcher::{Dispatcher, Ends};
use super::functions::Calls;
use crate::Error;
use crate::store::scan_bounds::BoundsOfEach;
use crate::store::{Store, StoredSubscription};

/// The retry delay for a sink that failed to open.
const OPEN_AGAIN: Duration = Duration::from_secs(30);

/// A worker's dispatchers, grouped by sink kind.
pub(crate) struct Dispatchers {
    pub(crate) kinds: Vec<Kind>,
    ends: Ends,
    calls: Arc<Calls>,
    /// The routing version that the dispatchers reflect.
    version: Option<i64>,
    /// When to retry the sinks that failed to open.
    again_at: Option<Instant>,
    checked_at: Option<Instant>,
}

/// The dispatchers of one sink kind.
pub(crate) struct Kind {
    sink_type: SinkType,
    /// Keyed by subscription id.
    dispatchers: HashMap<i32, Dispatcher>,
    pub(crate) bounds: BoundsOfEach,
    /// Scan bounds for claims in lanes.
    pub(crate) lane_bounds: BoundsOfEach,
}

/// The subscriptions that are ready for a claim.
#[derive(Debug)]
pub(crate) struct Open {
    pub(crate) subscriptions: Vec<i32>,
    /// The subset that has lanes.
    pub(crate) with_lanes: Vec<i32>,
    /// The claim's size limit; every subscription has this many free slots.
    pub(crate) most: usize,
    /// The time until the next cooldown ends, or `Duration::MAX` if there is none.
    pub(crate) ready_in: Duration,
}

impl Dispatchers {
    pub(crate) fn new(types: &[SinkType], ends: Ends, calls: Calls) -> Self {
        let kind = |sink_type: &SinkType| Kind {
            sink_type: sink_type.clone(),
            dispatchers: HashMap::new(),
            bounds: BoundsOfEach::default(),
            lane_bounds: BoundsOfEach::default(),
        };
        let (kinds, calls) = (types.iter().map(kind).collect(), Arc::new(calls));
        Self { kinds, ends, calls, version: None, again_at: None, checked_at: None }
    }

    /// Synchronizes the dispatchers with the stored subscriptions, if `changed` is set or `every`
    /// has elapsed. Each dispatcher takes its slots from one of `queues`.
    pub(crate) async fn follow(
        &mut self,
        store: &Store,
        session: Uuid,
        queues: &mut Queues,
        changed: bool,
        every: Duration,
    ) -> Result<(), Error> {
        let is_due = self.checked_at.is_none_or(|at| at.elapsed() >= every);
        if self.kinds.is_empty() || !(changed || is_due) {
            return Ok(());
        }
        // Read the version first, so that a concurrent change triggers another round.
        let version = store.routing_version().await?;
        let is_due_again = self.again_at.is_some_and(|at| at <= Instant::now());
        if self.version != Some(version) || is_due_again {
            let stored = store.subscriptions().await?;
            let mut is_open = true;
            for kind in &mut self.kinds {
                is_open &= kind.follow(&stored, queues, &self.ends, &self.calls);
            }
            if self.kinds.iter().any(|kind| matches!(kind.sink_type.kind, SinkKind::Custom(_))) {
                let open = self.subscriptions().unwrap_or_default();
                store.register_sinks(session, &open, &[]).await?;
            }
            self.version = Some(version);
            // A missing file may have appeared by then.
            self.again_at = (!is_open).then(|| Instant::now() + OPEN_AGAIN);
        }
        self.checked_at = Some(Instant::now());
        Ok(())
    }

    /// The subscriptions that have a dispatcher; `None` if the process serves no sinks.
    pub(crate) fn subscriptions(&self) -> Option<Vec<i32>> {
        let ids = self.kinds.iter().flat_map(|kind| kind.dispatchers.keys().copied());
        (!self.kinds.is_empty()).then(|| ids.collect())
    }

    /// The dispatcher of a subscription.
    pub(crate) fn find(&self, subscription: i32) -> Option<&Dispatcher> {
        self.kinds.iter().find_map(|kind| kind.dispatchers.get(&subscription))
    }
}

impl Kind {
    /// Opens, closes and replaces dispatchers to match `stored`. Returns whether all sinks opened.
    fn follow(
        &mut self,
        stored: &[StoredSubscription],
        queues: &mut Queues,
        ends: &Ends,
        calls: &Arc<Calls>,
    ) -> bool {
        let sink_type = &self.sink_type;
        let wanted: HashMap<i32, &StoredSubscription> = stored
            .iter()
            .filter(|stored| stored.declared.sink == sink_type.kind)
            .map(|stored| (stored.id, stored))
            .collect();
        self.dispatchers.retain(|id, dispatcher| {
            wanted.get(id).is_some_and(|stored| stored.declared.settings == dispatcher.settings)
        });
        let mut is_open = true;
        for (id, stored) in wanted {
            let (has_lanes, most) = (stored.declared.policy.lanes.is_some(), sink_type.batch_max);
            let queue = queues.of(&stored.declared.policy.queue);
            let (name, settings) = (&stored.declared.name, &stored.declared.settings);
            if let Some(dispatcher) = self.dispatchers.get_mut(&id) {
                dispatcher.has_lanes = has_lanes;
                dispatcher.move_to(queue, most);
                continue;
            }
            match sink_type.open(settings) {
                Ok(sink) => {
                    let (what, ends) = ((name.as_str(), settings), ends.clone());
                    let mut dispatcher = Dispatcher::open(what, sink, most, queue, ends, calls);
                    dispatcher.has_lanes = has_lanes;
                    self.dispatchers.insert(id, dispatcher);
                }
                Err(error) => {
                    tracing::warn!(subscription = name, %error, "cannot open the sink; jobs wait");
                    is_open = false;
                }
            }
        }
        self.forget_bounds();
        is_open
    }

    /// Resets the scan bounds, which may be invalid after an error.
    pub(crate) fn forget_bounds(&mut self) {
        self.bounds.forget();
        self.lane_bounds.forget();
    }

    /// The subscriptions that have capacity for a full batch and are not cooling down, except those
    /// that [`Kind::apart`] returns.
    pub(crate) fn open(&self) -> Open {
        let most = self.sink_type.batch_max;
        let mut ready_in = Duration::MAX;
        let has_capacity = |(_, dispatcher): &(&i32, &Dispatcher)| {
            let cooldown = dispatcher.cooldown_left();
            if !cooldown.is_zero() {
                ready_in = ready_in.min(cooldown);
            }
            let has_slots = !dispatcher.capacity.is_bounded() && dispatcher.capacity.free() >= most;
            cooldown.is_zero() && has_slots && !dispatcher.is_probing()
        };
        let subscriptions: Vec<i32> =
            self.dispatchers.iter().filter(has_capacity).map(|(id, _)| *id).collect();
        let has_lanes =
            |id: &i32| self.dispatchers.get(id).is_some_and(|dispatcher| dispatcher.has_lanes);
        let with_lanes = subscriptions.iter().copied().filter(has_lanes).collect();
        Open { subscriptions, with_lanes, most, ready_in }
    }

    /// The groups of subscriptions that need their own claim, each with its job limit:
    /// subscriptions that share a limited queue, and each subscription whose sink is being probed.
    pub(crate) fn apart(&self) -> Vec<(Vec<i32>, usize)> {
        let mut groups: Vec<(Vec<i32>, usize, &Dispatcher)> = Vec::new();
        for (id, dispatcher) in
            self.dispatchers.iter().filter(|(_, dispatcher)| dispatcher.cooldown_left().is_zero())
        {
            let is_probing = dispatcher.is_probing();
            let most = match is_probing {
                true => usize::from(dispatcher.capacity.is_empty()),
                false if dispatcher.capacity.is_bounded() => {
                    dispatcher.capacity.free().min(self.sink_type.batch_max)
                }
                false => 0,
            };
            let is_alike = |first: &Dispatcher| {
                !is_probing
                    && !first.is_probing()
                    && first.has_lanes == dispatcher.has_lanes
                    && first.capacity.shares_queue(&dispatcher.capacity)
            };
            match groups.iter_mut().find(|(.., first)| is_alike(first)) {
                _ if most == 0 => {}
                Some((ids, least, _)) => {
                    ids.push(*id);
                    *least = most.min(*least);
                }
                None => groups.push((vec![*id], most, dispatcher)),
            }
        }
        groups.into_iter().map(|(ids, most, _)| (ids, most)).collect()
    }
}
