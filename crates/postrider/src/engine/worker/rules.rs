//! What the worker must know of its subscriptions and queues, which people and newer versions of
//! the code may change: who has lanes, which queues are paused or have a limit for all processes.
//!
//! How it fails: as a claim; it is asked again then, and queues that had a limit start nothing
//! until the answer. Invariants: the shares of a queue never sum up to more than its limit, so each
//! session starts no more than its own; a session says what it uses only while it can take no more.

use std::time::Duration;

use tokio::time::Instant;

use super::Worker;
use crate::Error;
use crate::store::Share;

/// How often it is asked without a notification of a change.
const ASK_EVERY: Duration = Duration::from_secs(5);
/// How often while the shares of a queue may still be uneven, or jobs change their lanes.
const ASK_SOON: Duration = Duration::from_secs(1);

impl Worker {
    /// Asks, if something may have changed since.
    pub(super) async fn ask_for_rules(&mut self) -> Result<(), Error> {
        let is_known = self.ask_again_at.is_some_and(|at| at > Instant::now());
        if !self.wakes.rules_changed() && is_known {
            return Ok(());
        }
        // Until everything is answered, nothing is known.
        self.ask_again_at = None;
        let is_settled = self.ask_for_lanes().await? & self.ask_for_shares().await?;
        self.ask_again_at = Some(Instant::now() + if is_settled { ASK_EVERY } else { ASK_SOON });
        Ok(())
    }

    /// Asks which subscriptions have lanes, and moves jobs whose lanes were declared anew. Returns
    /// whether all are where they should be.
    async fn ask_for_lanes(&mut self) -> Result<bool, Error> {
        let all: Vec<i32> = self.config.registered.keys().copied().collect();
        let with_lanes = self.store.with_lanes(&all).await?;
        let mut is_settled = true;
        for (subscription, change) in &with_lanes {
            if let Some(up_to) = change {
                is_settled &= self.store.change_lanes(*subscription, *up_to).await?;
            }
        }
        for queue in &mut self.queues {
            let has = |(id, _): &&(i32, Option<i64>)| queue.subscriptions.contains(id);
            let count = with_lanes.iter().filter(has).count();
            queue.lanes.some = count > 0;
            queue.lanes.all = count == queue.subscriptions.len();
        }
        Ok(is_settled)
    }

    /// Takes this session's share of queues with a limit. Returns whether it need not be asked for
    /// again soon.
    pub(super) async fn ask_for_shares(&mut self) -> Result<bool, Error> {
        let unused = self.places.unused();
        if !unused.is_empty() {
            self.store.leave_queues(self.session, &unused).await?;
            self.places.forget(&unused);
        }
        let (names, queues) = self.places.all();
        // What is said to be in use must not grow meanwhile.
        let taken = queues.iter().map(|places| i32::try_from(places.freeze()).unwrap_or(i32::MAX));
        let taken: Vec<i32> = taken.collect();
        let sinks = self.outlets.subscriptions();
        let shares =
            self.store.queue_shares(self.session, &names, &taken, sinks.as_deref()).await?;
        let mut is_settled = true;
        for ((name, places), taken) in names.iter().zip(queues).zip(taken) {
            let share = shares.get(&**name).copied();
            let is_enough = |share: Share| i32::try_from(share.places).unwrap_or(0) >= taken;
            is_settled &= share.is_none_or(is_enough);
            places.set_has_limit(share.is_some_and(|share| share.has_limit));
            places.set(share.map(|share| share.places));
        }
        self.places.is_known = true;
        Ok(is_settled)
    }
}
