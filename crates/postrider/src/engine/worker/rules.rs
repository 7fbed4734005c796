//! Reloads the settings that operators or newer code can change at runtime: which subscriptions
//! have lanes, and which queues are paused or globally limited.
//!
//! A queue's shares never add up to more than its limit, and each session stays within its share. A
//! session takes no slots while it reports its usage, so after a failed reload, limited queues
//! start no jobs until a retry succeeds.

use std::time::Duration;

use tokio::time::Instant;

use super::Worker;
use crate::Error;
use crate::store::Share;

/// The reload interval when no change is notified.
const REFRESH_EVERY: Duration = Duration::from_secs(5);
/// The reload interval while shares are being rebalanced or jobs are moving between lanes.
const REFRESH_SOON: Duration = Duration::from_secs(1);

impl Worker {
    /// Reloads the settings if they may have changed.
    pub(super) async fn refresh_rules(&mut self) -> Result<(), Error> {
        let is_known = self.refresh_at.is_some_and(|at| at > Instant::now());
        if !self.wakes.rules_changed() && is_known {
            return Ok(());
        }
        // If a query fails, the next round reloads everything.
        self.refresh_at = None;
        let is_settled = self.refresh_lanes().await? & self.refresh_shares().await?;
        self.refresh_at =
            Some(Instant::now() + if is_settled { REFRESH_EVERY } else { REFRESH_SOON });
        Ok(())
    }

    /// Reloads which subscriptions have lanes, and moves jobs whose lane definition changed.
    /// Returns whether all moves are complete.
    async fn refresh_lanes(&mut self) -> Result<bool, Error> {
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

    /// Updates this session's shares of limited queues. Returns whether the shares are stable.
    pub(super) async fn refresh_shares(&mut self) -> Result<bool, Error> {
        let unused = self.slots.unused();
        if !unused.is_empty() {
            self.store.leave_queues(self.session, &unused).await?;
            self.slots.forget(&unused);
        }
        let (names, queues) = self.slots.all();
        // Usage must not grow while it is being reported.
        let taken = queues.iter().map(|slots| i32::try_from(slots.freeze()).unwrap_or(i32::MAX));
        let taken: Vec<i32> = taken.collect();
        let sinks = self.dispatchers.subscriptions();
        let shares =
            self.store.queue_shares(self.session, &names, &taken, sinks.as_deref()).await?;
        let mut is_settled = true;
        for ((name, slots), taken) in names.iter().zip(queues).zip(taken) {
            let share = shares.get(&**name).copied();
            let is_enough = |share: Share| i32::try_from(share.slots).unwrap_or(0) >= taken;
            is_settled &= share.is_none_or(is_enough);
            slots.set_has_limit(share.is_some_and(|share| share.has_limit));
            slots.set(share.map(|share| share.slots));
        }
        self.slots.is_known = true;
        Ok(is_settled)
    }
}
