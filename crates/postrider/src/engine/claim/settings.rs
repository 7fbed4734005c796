//! The settings that operators or newer code can change at runtime: which subscriptions have
//! lanes, and which queues are paused or globally limited.
//!
//! A queue's shares never add up to more than its limit, and each session stays within its share. A
//! session takes no slots while it reports its usage, so after a failed reload, limited queues
//! start no jobs until a retry succeeds.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

use super::capacity::Queues;
use super::dispatcher::{Dispatchers, Room};
use super::leases::SessionLeases;
use crate::Error;
use crate::model::duration::pause_after;

/// The reload interval while the session has shares, or the poll does not work.
const REFRESH_EVERY: Duration = Duration::from_secs(5);
/// The reload interval while shares are being rebalanced or jobs are moving between lanes.
const REFRESH_SOON: Duration = Duration::from_secs(1);

/// The settings as a session last read them.
#[derive(Debug, Default)]
pub(super) struct LiveSettings {
    pub(super) queues: Queues,
    /// The subscriptions that have lanes, each with whether it is batched.
    pub(super) with_lanes: HashMap<i32, bool>,
    /// The streams that the session owns.
    pub(super) streams: Vec<i32>,
    /// When to reload; `None` for at once.
    pub(super) refresh_at: Option<Instant>,
    /// Whether it has neither shares to renew nor jobs to move, so only a change needs a reload.
    is_at_rest: bool,
    /// Whether the session has served a sink, and must keep that registration current.
    has_served_sinks: bool,
}

impl LiveSettings {
    /// The time until a reload that no change causes.
    pub(super) fn until_refresh(&self) -> Duration {
        match self.refresh_at {
            None => Duration::ZERO,
            Some(_) if self.is_at_rest => Duration::MAX,
            Some(at) => at.saturating_duration_since(Instant::now()),
        }
    }

    /// Reloads the settings if that is due. `is_polled` says whether the poll notices changes.
    pub(super) async fn refresh(
        &mut self,
        leases: &SessionLeases,
        dispatchers: &Dispatchers,
        is_polled: bool,
    ) -> Result<(), Error> {
        if self.refresh_at.is_some_and(|at| at > Instant::now() || is_polled && self.is_at_rest) {
            return Ok(());
        }

        let are_lanes_stable = self.refresh_lanes(leases, dispatchers).await?;
        let began = Instant::now();
        let are_shares_stable = self.refresh_shares(leases, dispatchers).await?;

        self.is_at_rest = are_lanes_stable && !self.queues.is_any_bounded();

        // Dividing spare slots reads the jobs as a claim's full scan does, so it is paced like one.
        let pause = pause_after(began.elapsed(), 10);
        let wait = if are_lanes_stable && are_shares_stable { REFRESH_EVERY } else { REFRESH_SOON };
        self.refresh_at = Some(Instant::now() + wait.max(pause));
        Ok(())
    }

    /// Reloads which subscriptions have lanes, and moves jobs whose lane definition changed.
    /// Returns whether all moves are complete.
    async fn refresh_lanes(
        &mut self,
        leases: &SessionLeases,
        dispatchers: &Dispatchers,
    ) -> Result<bool, Error> {
        let served: Vec<i32> = dispatchers.keys().copied().collect();
        let with_lanes = leases.store.with_lanes(&served).await?;

        let mut is_stable = true;
        for subscription in &with_lanes {
            if let Some(up_to) = subscription.change_up_to {
                is_stable &= leases.store.change_lanes(subscription.id, up_to).await?;
            }
        }

        self.with_lanes = with_lanes.into_iter().map(|one| (one.id, one.is_batched)).collect();
        Ok(is_stable)
    }

    /// Updates the session's shares of limited queues. Returns whether the shares are stable.
    async fn refresh_shares(
        &mut self,
        leases: &SessionLeases,
        dispatchers: &Dispatchers,
    ) -> Result<bool, Error> {
        let unused = self.queues.unused();
        if !unused.is_empty() {
            leases.store.leave_queues(leases.session, &unused).await?;
            self.queues.forget(&unused);
        }

        let (names, queues) = self.queues.all();
        // Usage must not grow while it is being reported.
        let taken = queues.iter().map(|slots| i32::try_from(slots.freeze()).unwrap_or(i32::MAX));
        let taken: Vec<i32> = taken.collect();

        // The report also updates the session's list of sinks, which come and go. Handlers were
        // registered when the session opened.
        let sinks = dispatchers.iter().filter(|(_, dispatcher)| {
            !matches!(dispatcher.room(), Room::FreeSlots | Room::OneSlot(_))
        });
        let sinks: Vec<i32> = sinks.map(|(id, _)| id).chain(&self.streams).copied().collect();
        self.has_served_sinks |= !sinks.is_empty();
        let sinks = self.has_served_sinks.then_some(&sinks[..]);

        let shares = leases.store.queue_shares(leases.session, &names, &taken, sinks).await?;
        let mut is_stable = true;
        for ((name, slots), taken) in names.iter().zip(queues).zip(taken) {
            let share = shares.get(&**name);
            is_stable &= share.is_none_or(|share| i32::try_from(share.slots).unwrap_or(0) >= taken);
            slots.set_has_limit(share.is_some_and(|share| share.has_limit));
            slots.set(share.map(|share| share.slots));
        }
        Ok(is_stable)
    }
}
