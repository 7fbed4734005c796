//! The outlets of a process: one for each live subscription whose kind of sink it serves.
//!
//! What it is: subscriptions come, go and change while the process runs. Each change counts the
//! version of the routing up; the worker looks at it when it is told of a change, and at least once
//! in a poll interval.
//!
//! How it fails: settings that this version of a sink refuses, or a file of theirs that is gone,
//! leave the subscription's jobs waiting, with a warning in the log each time it is tried again.
//! Invariant: an outlet has the settings that stand in its subscription's row.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use postrider_core::SinkType;
use tokio::time::Instant;

use super::functions::Calls;
use super::outlet::{Ends, Outlet};
use super::room::Queues;
use crate::Error;
use crate::store::due::BoundsOfEach;
use crate::store::{Store, StoredSubscription};

/// How soon to try again to open a sink that could not be.
const OPEN_AGAIN: Duration = Duration::from_secs(30);

/// All outlets of a worker, by kind of sink.
pub(crate) struct Outlets {
    pub(crate) kinds: Vec<Kind>,
    ends: Ends,
    calls: Arc<Calls>,
    /// The version of the routing that they follow.
    version: Option<i64>,
    /// When to try again to open those that are not.
    again_at: Option<Instant>,
    looked_at: Option<Instant>,
}

/// The outlets of one kind of sink.
pub(crate) struct Kind {
    sink_type: SinkType,
    /// By the id of the subscription.
    outlets: HashMap<i32, Outlet>,
    pub(crate) bounds: BoundsOfEach,
    /// The same for claims in lanes.
    pub(crate) lane_bounds: BoundsOfEach,
}

/// Which subscriptions a claim may take jobs of.
#[derive(Debug)]
pub(crate) struct Open {
    pub(crate) subscriptions: Vec<i32>,
    /// Those of them that have lanes.
    pub(crate) with_lanes: Vec<i32>,
    /// The most jobs of one claim: each of them has room for as many.
    pub(crate) most: usize,
    /// When the first of those that rest may be asked again; the longest time when none rests.
    pub(crate) rested_in: Duration,
}

impl Outlets {
    pub(crate) fn new(types: &[SinkType], ends: Ends, calls: Calls) -> Self {
        let kind = |sink_type: &SinkType| Kind {
            sink_type: sink_type.clone(),
            outlets: HashMap::new(),
            bounds: BoundsOfEach::default(),
            lane_bounds: BoundsOfEach::default(),
        };
        let (kinds, calls) = (types.iter().map(kind).collect(), Arc::new(calls));
        Self { kinds, ends, calls, version: None, again_at: None, looked_at: None }
    }

    /// Follows the subscriptions, if a look is due: when they are said to have changed, or after
    /// `every`. Each has its room in one of `queues`.
    pub(crate) async fn follow(
        &mut self,
        store: &Store,
        queues: &mut Queues,
        changed: bool,
        every: Duration,
    ) -> Result<(), Error> {
        let is_due = self.looked_at.is_none_or(|at| at.elapsed() >= every);
        if self.kinds.is_empty() || !(changed || is_due) {
            return Ok(());
        }
        // Read first: what changes in between is looked at once more.
        let version = store.routing_version().await?;
        let is_due_again = self.again_at.is_some_and(|at| at <= Instant::now());
        if self.version != Some(version) || is_due_again {
            let stored = store.subscriptions().await?;
            let mut is_open = true;
            for kind in &mut self.kinds {
                is_open &= kind.follow(&stored, queues, &self.ends, &self.calls);
            }
            self.version = Some(version);
            // A file that one needs may be there then.
            self.again_at = (!is_open).then(|| Instant::now() + OPEN_AGAIN);
        }
        self.looked_at = Some(Instant::now());
        Ok(())
    }

    /// The subscriptions that have an outlet; `None` in a process that serves no kind of sink.
    pub(crate) fn subscriptions(&self) -> Option<Vec<i32>> {
        let ids = self.kinds.iter().flat_map(|kind| kind.outlets.keys().copied());
        (!self.kinds.is_empty()).then(|| ids.collect())
    }

    /// The outlet of a subscription.
    pub(crate) fn find(&self, subscription: i32) -> Option<&Outlet> {
        self.kinds.iter().find_map(|kind| kind.outlets.get(&subscription))
    }
}

impl Kind {
    /// Closes, opens and replaces outlets as the subscriptions say. Returns whether all are open.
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
        self.outlets.retain(|id, outlet| {
            wanted.get(id).is_some_and(|stored| stored.declared.settings == outlet.settings)
        });
        let mut is_open = true;
        for (id, stored) in wanted {
            let (has_lanes, most) = (stored.declared.policy.lanes.is_some(), sink_type.batch_max);
            let queue = queues.of(&stored.declared.policy.queue);
            let (name, settings) = (&stored.declared.name, &stored.declared.settings);
            if let Some(outlet) = self.outlets.get_mut(&id) {
                outlet.has_lanes = has_lanes;
                outlet.move_to(queue, most);
                continue;
            }
            match sink_type.open(settings) {
                Ok(sink) => {
                    let (what, ends) = ((name.as_str(), settings), ends.clone());
                    let mut outlet = Outlet::open(what, sink, most, queue, ends, calls);
                    outlet.has_lanes = has_lanes;
                    self.outlets.insert(id, outlet);
                }
                Err(error) => {
                    tracing::warn!(subscription = name, %error, "its jobs wait");
                    is_open = false;
                }
            }
        }
        self.forget_bounds();
        is_open
    }

    /// After an error nothing known before need hold.
    pub(crate) fn forget_bounds(&mut self) {
        self.bounds.forget();
        self.lane_bounds.forget();
    }

    /// The subscriptions with room for a whole batch whose sinks take something. Those of a queue
    /// with a limit are apart.
    pub(crate) fn open(&self) -> Open {
        let most = self.sink_type.batch_max;
        let mut rested_in = Duration::MAX;
        let has_room = |(_, outlet): &(&i32, &Outlet)| {
            let rest = outlet.resting();
            if !rest.is_zero() {
                rested_in = rested_in.min(rest);
            }
            let has_places = !outlet.room.is_bounded() && outlet.room.free() >= most;
            rest.is_zero() && has_places && !outlet.is_doubtful()
        };
        let subscriptions: Vec<i32> =
            self.outlets.iter().filter(has_room).map(|(id, _)| *id).collect();
        let has_lanes = |id: &i32| self.outlets.get(id).is_some_and(|outlet| outlet.has_lanes);
        let with_lanes = subscriptions.iter().copied().filter(has_lanes).collect();
        Open { subscriptions, with_lanes, most, rested_in }
    }

    /// The subscriptions that are claimed for apart from the others, each group with the most jobs
    /// that it may have: those of a queue with a limit, and, each by itself, those of which a
    /// single job should find out whether somebody is there again.
    pub(crate) fn apart(&self) -> Vec<(Vec<i32>, usize)> {
        let mut groups: Vec<(Vec<i32>, usize, &Outlet)> = Vec::new();
        for (id, outlet) in self.outlets.iter().filter(|(_, outlet)| outlet.resting().is_zero()) {
            let is_doubtful = outlet.is_doubtful();
            let most = match is_doubtful {
                true => usize::from(outlet.room.is_empty()),
                false if outlet.room.is_bounded() => {
                    outlet.room.free().min(self.sink_type.batch_max)
                }
                false => 0,
            };
            let is_alike = |first: &Outlet| {
                !is_doubtful
                    && !first.is_doubtful()
                    && first.has_lanes == outlet.has_lanes
                    && first.room.shares_queue(&outlet.room)
            };
            match groups.iter_mut().find(|(.., first)| is_alike(first)) {
                _ if most == 0 => {}
                Some((ids, least, _)) => {
                    ids.push(*id);
                    *least = most.min(*least);
                }
                None => groups.push((vec![*id], most, outlet)),
            }
        }
        groups.into_iter().map(|(ids, most, _)| (ids, most)).collect()
    }
}
