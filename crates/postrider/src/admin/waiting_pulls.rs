//! What the pulls of one process share while they wait for jobs.
//!
//! Of the pulls that wait for one subscription, only one looks for jobs: when it is woken, and
//! when the poll that all subscriptions share finds some. A wake-up does not say whose jobs are
//! due, so checks that find nothing are rationed, and take at most a quarter of one connection.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{OwnedMutexGuard, watch};
use tokio::time::{Instant, sleep_until, timeout, timeout_at};

use crate::model::scan_bounds::ScanBounds;
use crate::store::{IdleCheck, IdleSubscriptions, Store};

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
    poll: tokio::sync::Mutex<SharedPoll>,
}

/// The last poll, whose result serves all waiting pulls until the next is due.
#[derive(Debug, Default)]
struct SharedPoll {
    check: IdleCheck,
    idle: IdleSubscriptions,
    next_at: Option<Instant>,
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

    /// Polls, unless another pull has just done so. Returns the time of the next poll if this one
    /// found no job of the subscription.
    async fn idle_until(&self, store: &Store, name: &str) -> Option<Instant> {
        let (id, _) = self.last_seen(name)?;
        // A poll on a silent connection must not delay the other pulls.
        let mut poll = timeout(POLL_INTERVAL, self.poll.lock()).await.ok()?;

        if poll.next_at.is_none_or(|at| at <= Instant::now()) {
            poll.idle = poll.check.run(store, &self.awaited()).await;
            poll.next_at = Some(Instant::now() + POLL_INTERVAL);
        }
        poll.next_at.filter(|_| poll.idle.contains_key(&id))
    }

    /// The ids of the subscriptions for which a pull waits.
    fn awaited(&self) -> Vec<i32> {
        let state = self.state();
        let awaited = state.known.values().filter(|known| known.turn.try_lock().is_err());
        awaited.map(|known| known.seen.0).collect()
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

/// Why a pull has stopped waiting.
#[derive(Debug, PartialEq, Eq)]
enum WaitEnd {
    /// It was woken, has taken over from another pull, or has its last chance.
    Look,
    Poll,
    TimeUp,
}

impl Waiter<'_> {
    /// Lets the next pull of the subscription look for jobs, because some are due.
    pub(crate) fn step_aside(&mut self) {
        self.turn = None;
    }

    /// Waits until this pull should look again, which may be worthwhile after `again_in`. Returns
    /// `false` if its time is up.
    pub(crate) async fn wait(&mut self, store: &Store, again_in: Duration) -> bool {
        let mut end = self.wait_until(Instant::now() + POLL_INTERVAL, again_in).await;
        while end == WaitEnd::Poll
            && let Some(poll_at) = self.pulls.idle_until(store, self.name).await
            && Instant::now() < self.deadline
        {
            end = self.wait_until(poll_at, Duration::MAX).await;
        }
        end != WaitEnd::TimeUp
    }

    /// Waits for a wake-up, `again_in` or `poll_at`, and then for the subscription's turn.
    async fn wait_until(&mut self, poll_at: Instant, again_in: Duration) -> WaitEnd {
        let now = Instant::now();
        if now >= self.deadline {
            return WaitEnd::TimeUp;
        }

        let poll_at = self.deadline.min(poll_at);
        let wakes_before = self.wakes.clone();
        let paused_until = self.woken_at.map(|at| self.pulls.pause(now - at));
        let early = async {
            if let Some(until) = paused_until.filter(|until| *until > now) {
                sleep_until(until).await;
            }
            let _ = timeout_at(now + again_in.min(POLL_INTERVAL), self.wakes.changed()).await;
        };
        let _ = timeout_at(poll_at, early).await;

        let had_turn = self.turn.is_some();
        if !had_turn {
            let turn = self.pulls.state().known.get(self.name).map(|known| known.turn.clone());
            let turn = timeout_at(self.deadline, turn.unwrap_or_default().lock_owned()).await;
            self.turn = turn.ok();
        }

        self.wakes.mark_unchanged();
        self.woken_at = Some(Instant::now()).filter(|now| *now < poll_at);

        let was_woken = wakes_before.has_changed().unwrap_or(false) || again_in < POLL_INTERVAL;
        if self.turn.is_none() {
            WaitEnd::TimeUp
        } else if was_woken || !had_turn || poll_at == self.deadline {
            WaitEnd::Look
        } else {
            WaitEnd::Poll
        }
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
        assert_ne!(waiter.wait_until(began + POLL_INTERVAL, Duration::MAX).await, WaitEnd::TimeUp);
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
        let mut waiting = std::pin::pin!(second.wait_until(Instant::now(), Duration::MAX));
        assert!(tokio::time::timeout(LONG / 2, &mut waiting).await.is_err());
        first.step_aside();
        assert_eq!(waiting.now_or_never(), Some(WaitEnd::Look));
    }
}
