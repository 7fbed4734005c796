//! The poll: one statement that finds the work of all idle loops, and wakes those that have some.
//!
//! It finds what nothing announces, such as a retry that has become due, and makes up for lost
//! notifications. Either waits for one poll interval at most.
//!
//! The poll is only a saving. While it fails or is late, every loop is woken at its turn and looks
//! for itself. The same holds while the poll rests: it has no scan bounds, so an old snapshot slows
//! it down, whereas the loops' own scans stay fast.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use super::claim::Handover;
use super::lease::rescue::RescueRange;
use super::loops::Loop;
use super::signals::Signals;
use crate::Error;
use crate::jitter::jittered;
use crate::store::{PollRequest, Polled, Store};

/// The longest delay of the first poll. The relay and the worker begin with scans of their own.
const POLL_FIRST: Duration = Duration::from_millis(200);
/// The interval for periodic jobs, waits, replays and backlog limits, at any poll interval.
const UPKEEP_EVERY: Duration = Duration::from_secs(1);
const RESCUE_EVERY: Duration = Duration::from_secs(2);
/// How long the loops wait for the answer before they look for themselves.
const LATE: Duration = Duration::from_secs(1);

/// A poll that takes this much longer than the fastest one is slow.
const SLOW: Duration = Duration::from_millis(25);
/// The number of slow polls in a row after which the poll rests. Fewer may have waited for a
/// connection or a plan.
const SLOW_MAX: u32 = 5;
/// A rest, as a multiple of the last poll's duration.
const REST_FACTOR: u32 = 200;
const REST_MAX: Duration = Duration::from_secs(300);

/// The loop that polls.
pub(super) struct Poll {
    store: Store,
    signals: Arc<Signals>,
    handover: Arc<Handover>,
    sinks: Vec<&'static str>,
    turns: Turns,
    rest: Rest,
    rescue_range: RescueRange,
    /// [`Polled::newest_seq`] at the relay's last turn.
    newest_seq: Option<i64>,
    /// [`Polled::settings`] of the last poll.
    settings: String,
}

impl Poll {
    pub(super) fn new(
        store: Store,
        signals: Arc<Signals>,
        handover: Arc<Handover>,
        sinks: Vec<&'static str>,
        interval: Duration,
    ) -> Self {
        Self {
            store,
            signals,
            handover,
            sinks,
            turns: Turns::new(interval),
            rest: Rest::new(),
            rescue_range: RescueRange::new(),
            newest_seq: None,
            settings: String::new(),
        }
    }

    /// Polls until `stop` turns true.
    pub(super) async fn run(mut self, mut stop: watch::Receiver<bool>) {
        let polling = async {
            sleep(self.turns.tick.min(POLL_FIRST)).await;
            loop {
                self.tick().await;
                sleep(jittered(self.turns.tick)).await;
            }
        };

        tokio::select! {
            () = polling => {}
            _ = stop.wait_for(|stop| *stop) => {}
        }
    }

    async fn tick(&mut self) {
        let loops = self.turns.advance();
        if self.rest.is_resting() {
            return wake_unasked(&self.signals, &loops);
        }

        let began = Instant::now();
        match self.ask(&loops).await {
            // This may be the old primary after a failover, which gets no new work. The first write
            // that it refuses makes the pool reconnect.
            Ok(polled) if polled.is_read_only => wake_unasked(&self.signals, &loops),
            Ok(polled) => {
                self.rest.record(began.elapsed());
                self.act_on(polled, &loops);
            }
            Err(error) => {
                // The loops meet the cause too, and report it.
                tracing::debug!(%error, "the poll failed");
                if began.elapsed() >= LATE {
                    self.rest.record(began.elapsed());
                }
                wake_unasked(&self.signals, &loops);
            }
        }
    }

    /// Runs the statement, and keeps the loops going while its answer is late.
    async fn ask(&mut self, loops: &[Loop]) -> Result<Polled, Error> {
        let subscriptions = self.handover.subscriptions();
        let ended_within = loops.contains(&Loop::Rescue).then(|| self.rescue_range.advance());
        let request = PollRequest {
            subscriptions: &subscriptions,
            sinks: &self.sinks,
            watermark: *self.signals.idle_watermark.borrow(),
            ended_within,
        };

        let mut answer = pin!(self.store.poll(request));
        let mut patience = LATE;
        loop {
            match timeout(patience, &mut answer).await {
                Ok(answer) => return answer,
                Err(_) => wake_unasked(&self.signals, &[loops, &self.turns.advance()].concat()),
            }
            patience = self.turns.tick;
        }
    }

    /// Wakes those of `loops` that have work.
    fn act_on(&mut self, polled: Polled, loops: &[Loop]) {
        let wakes = &self.signals.wakes;
        // After a gap, the worker may have read settings that no poll saw.
        if !wakes.is_polled() || self.settings != polled.settings {
            self.settings = polled.settings;
            wakes.note_change();
        }
        wakes.set_polled(true);
        wakes.set_has_leader(polled.has_leader);
        wakes.set_has_awaited_types(polled.has_awaited_types);

        let holds = |condition: &str| polled.conditions.iter().any(|found| found == condition);
        for one in loops {
            let has_news = match one {
                // The watermark follows the numbers, also those of rollbacks and of other relays.
                Loop::Relay => {
                    self.newest_seq.replace(polled.newest_seq) != Some(polled.newest_seq)
                }
                Loop::Worker => wakes.has_change(),
                _ => false,
            };
            if has_news || one.while_idle().any(holds) {
                wakes.wake(*one);
            }
        }
    }
}

/// Lets `loops` look for themselves.
fn wake_unasked(signals: &Signals, loops: &[Loop]) {
    signals.wakes.set_polled(false);
    loops.iter().for_each(|one| signals.wakes.wake(*one));
}

/// Gives each loop its turn at its own interval, counted in ticks.
struct Turns {
    /// The time between polls: the poll interval, or an equal part of it that is a second at most.
    tick: Duration,
    interval: Duration,
    ticks: u128,
}

impl Turns {
    fn new(interval: Duration) -> Self {
        let parts = interval.as_nanos().div_ceil(UPKEEP_EVERY.as_nanos());
        let tick = u32::try_from(parts).map_or(UPKEEP_EVERY, |parts| interval / parts);
        Self { tick, interval, ticks: 0 }
    }

    /// Returns the loops whose turn it is at the next tick.
    fn advance(&mut self) -> Vec<Loop> {
        let before = self.ticks;
        self.ticks += 1;

        let ticks_in = |every: Duration| every.as_nanos() / self.tick.as_nanos();
        let has_turn = |one: &Loop| match one {
            // These scan when they start, so their first turn comes after a whole interval.
            Loop::Relay | Loop::Endpoints | Loop::Worker => {
                self.ticks.is_multiple_of(ticks_in(self.interval))
            }
            Loop::Rescue => before.is_multiple_of(ticks_in(RESCUE_EVERY)),
            _ => before.is_multiple_of(ticks_in(UPKEEP_EVERY)),
        };
        Loop::VARIANTS.into_iter().filter(has_turn).collect()
    }
}

/// Decides when a slow poll rests.
struct Rest {
    /// The duration of the fastest poll, which is mostly the way to the server and back.
    fastest: Duration,
    slow_in_a_row: u32,
    until: Instant,
}

impl Rest {
    fn new() -> Self {
        // The cap lets the poll rest even if the old snapshot was there before the engine.
        Self { fastest: SLOW * 2, slow_in_a_row: 0, until: Instant::now() }
    }

    fn is_resting(&self) -> bool {
        Instant::now() < self.until
    }

    fn record(&mut self, took: Duration) {
        self.fastest = self.fastest.min(took);
        self.slow_in_a_row = if took > self.fastest + SLOW { self.slow_in_a_row + 1 } else { 0 };

        if self.slow_in_a_row >= SLOW_MAX {
            self.until = Instant::now() + took.saturating_mul(REST_FACTOR).min(REST_MAX);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_loop_waits_longer_than_its_interval_whatever_the_poll_interval_is() {
        for interval in [1, 7, 100, 999, 1_000, 1_500, 60_000].map(Duration::from_millis) {
            let mut turns = Turns::new(interval);
            let ticks = Vec::from_iter((0..5_000).map(|_| turns.advance()));

            for (one, every) in [
                (Loop::Worker, interval),
                (Loop::Periodic, UPKEEP_EVERY),
                (Loop::Rescue, RESCUE_EVERY),
            ] {
                let gaps = ticks.split_inclusive(|loops| loops.contains(&one)).map(<[_]>::len);
                let longest = turns.tick * u32::try_from(gaps.max().unwrap()).unwrap();
                assert!(every / 2 < longest && longest <= every, "{one:?} at {interval:?}");
            }
        }
        assert_eq!(Turns::new(Duration::MAX).tick, UPKEEP_EVERY);
    }

    #[tokio::test(start_paused = true)]
    async fn the_poll_rests_while_it_stays_slow() {
        let mut rest = Rest::new();
        for took_ms in [900, 1, 50, 50, 50, 50, 1, 50, 50, 50, 50, 50] {
            assert!(!rest.is_resting());
            rest.record(Duration::from_millis(took_ms));
        }

        for next_ms in [50, 1] {
            tokio::time::advance(Duration::from_secs(9)).await;
            assert!(rest.is_resting());
            tokio::time::advance(Duration::from_secs(1)).await;
            assert!(!rest.is_resting());
            rest.record(Duration::from_millis(next_ms));
        }
        assert!(!rest.is_resting());
    }
}
