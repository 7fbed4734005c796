//! What the pulls of one process share while they wait for jobs.
//!
//! Of the pulls that wait for one subscription, only one looks for jobs: when it is woken, and
//! otherwise by polling. A wake-up does not say whose jobs are due, so checks that find nothing are
//! rationed, and take at most a quarter of one connection besides the polls.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{OwnedMutexGuard, watch};
use tokio::time::{Instant, sleep_until, timeout_at};

use crate::model::scan_bounds::ScanBounds;

/// How often a waiting pull looks for jobs without being woken.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// A check that finds nothing is followed by a pause of this many times its duration.
const PAUSE_FACTOR: u32 = 4;

/// The pulls of one process.
#[derive(Debug, Default)]
pub(crate) struct WaitingPulls {
    pub(crate) bounds: ScanBounds,
    wakes: watch::Sender<()>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// By name. Only subscriptions that exist get an entry.
    known: HashMap<String, KnownSubscription>,
    /// The end of the pause that follows the checks that found nothing.
    paused_until: Option<Instant>,
}

#[derive(Debug, Default)]
struct KnownSubscription {
    /// The subscription's id, and whether it has lanes.
    seen: (i32, bool),
    /// Locked by the one pull that looks for this subscription's jobs.
    turn: Arc<tokio::sync::Mutex<()>>,
}

impl WaitingPulls {
    /// Returns the state for pulls that are woken by each change of `wakes`.
    pub(crate) fn woken_by(wakes: watch::Sender<()>) -> Self {
        Self { wakes, ..Self::default() }
    }

    /// Signals that jobs may be due.
    pub(crate) fn wake(&self) {
        self.wakes.send_replace(());
    }

    /// The id that a subscription had at the last check, and whether it had lanes.
    pub(crate) fn last_seen(&self, name: &str) -> Option<(i32, bool)> {
        self.state().known.get(name).map(|known| known.seen)
    }

    pub(crate) fn note_seen(&self, name: &str, seen: (i32, bool)) {
        self.state().known.entry(name.to_owned()).or_default().seen = seen;
    }

    /// Begins a pull, before its first check.
    pub(crate) fn waiter<'a>(&'a self, name: &'a str, deadline: Instant) -> Waiter<'a> {
        let wakes = self.wakes.subscribe();
        Waiter { pulls: self, name, deadline, wakes, turn: None, woken_at: None }
    }

    /// Extends the shared pause for a check that took `took` and found nothing. Returns its end.
    fn pause(&self, took: Duration) -> Instant {
        let now = Instant::now();
        let paused_until = &mut self.state().paused_until;
        let from = paused_until.map_or(now, |until| until.max(now));
        *paused_until.insert((from + took * PAUSE_FACTOR).min(now + POLL_INTERVAL))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // A panic cannot leave the state inconsistent.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The wait of one pull.
pub(crate) struct Waiter<'a> {
    pulls: &'a WaitingPulls,
    name: &'a str,
    pub(crate) deadline: Instant,
    wakes: watch::Receiver<()>,
    turn: Option<OwnedMutexGuard<()>>,
    /// When the last check began, if a wake-up started it before its poll was due.
    woken_at: Option<Instant>,
}

impl Waiter<'_> {
    /// Lets the next pull of the subscription look for jobs, because some are due.
    pub(crate) fn step_aside(&mut self) {
        self.turn = None;
    }

    /// Waits until this pull should look again, which may be worthwhile after `again_in`. Returns
    /// `false` if its time is up.
    pub(crate) async fn wait(&mut self, again_in: Duration) -> bool {
        let now = Instant::now();
        if now >= self.deadline {
            return false;
        }

        let poll_at = self.deadline.min(now + POLL_INTERVAL);
        let paused_until = self.woken_at.map(|at| self.pulls.pause(now - at));
        let early = async {
            if let Some(until) = paused_until.filter(|until| *until > now) {
                sleep_until(until).await;
            }
            let _ = timeout_at(now + again_in.min(POLL_INTERVAL), self.wakes.changed()).await;
        };
        let _ = timeout_at(poll_at, early).await;

        if self.turn.is_none() {
            let turn = self.pulls.state().known.get(self.name).map(|known| known.turn.clone());
            let turn = timeout_at(self.deadline, turn.unwrap_or_default().lock_owned()).await;
            self.turn = turn.ok();
        }

        self.wakes.mark_unchanged();
        self.woken_at = Some(Instant::now()).filter(|now| *now < poll_at);
        self.turn.is_some()
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    const LONG: Duration = Duration::from_secs(50);
    const MS: Duration = Duration::from_millis(1);

    fn waiter<'a>(pulls: &'a WaitingPulls, name: &'a str) -> Waiter<'a> {
        pulls.note_seen(name, (1, false));
        pulls.waiter(name, Instant::now() + LONG)
    }

    async fn waited(waiter: &mut Waiter<'_>) -> Duration {
        let began = Instant::now();
        assert!(waiter.wait(Duration::MAX).await);
        began.elapsed()
    }

    #[tokio::test(start_paused = true)]
    async fn a_wake_up_during_a_check_is_not_lost_and_without_one_a_pull_polls() {
        let pulls = WaitingPulls::default();
        let mut waiter = waiter(&pulls, "s");
        assert_eq!(waited(&mut waiter).await, POLL_INTERVAL);
        pulls.wake();
        assert_eq!(waited(&mut waiter).await, Duration::ZERO);
    }

    #[tokio::test(start_paused = true)]
    async fn vain_checks_are_rationed_among_all_subscriptions() {
        let pulls = WaitingPulls::default();
        let mut one = waiter(&pulls, "one");
        let mut other = waiter(&pulls, "other");
        pulls.wake();
        tokio::join!(waited(&mut one), waited(&mut other));
        tokio::time::advance(MS * 10).await;
        pulls.wake();
        assert_eq!(tokio::join!(biased; waited(&mut one), waited(&mut other)), (MS * 40, MS * 80));
    }

    #[tokio::test(start_paused = true)]
    async fn only_one_pull_of_a_subscription_looks_until_it_finds_jobs() {
        let pulls = WaitingPulls::default();
        let mut first = waiter(&pulls, "s");
        let mut second = waiter(&pulls, "s");
        pulls.wake();
        waited(&mut first).await;
        let mut waiting = std::pin::pin!(second.wait(Duration::MAX));
        assert!(tokio::time::timeout(LONG / 2, &mut waiting).await.is_err());
        first.step_aside();
        assert_eq!(waiting.now_or_never(), Some(true));
    }
}
