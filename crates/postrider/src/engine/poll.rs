//! The poll: one statement that finds the work of all idle loops, and wakes those that have some.
//!
//! It finds what nothing announces, such as a retry that has become due, and makes up for lost
//! notifications. Either waits for one poll interval at most.
//!
//! The poll is only a saving. While it fails or is late, every loop is woken at its turn and looks
//! for itself. The same holds while the poll rests: it has no scan bounds, so an old snapshot makes
//! it read ever more, whereas the loops' own scans stay short. The poll goes by what it has read,
//! and not by its time. A server that is slow or distant is no faster for the loops, and would only
//! get more statements.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until, timeout};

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
/// How long the loops wait for the answer before they look for themselves. The poll is then
/// probably blocked by a lock, or its socket is half open.
const LATE: Duration = Duration::from_secs(5);

/// A poll that reads more index entries than this is costly; they take about 25 ms. The live
/// entries are fewer, even with the greatest number of subscriptions.
const ENTRIES_MAX: u32 = 100_000;
/// The number of costly polls in a row after which the poll rests. Without an old snapshot, the
/// entries of deleted rows are read only once.
const COSTLY_MAX: u32 = 3;
/// The rest for each entry that the last poll read: about 200 times as long as reading it.
const REST_PER_ENTRY: Duration = Duration::from_micros(50);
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
                let unasked = self.tick().await;
                self.pause_and_wake(&unasked).await;
            }
        };

        tokio::select! {
            () = polling => {}
            _ = stop.wait_for(|stop| *stop) => {}
        }
    }

    /// Polls, unless the poll rests. Returns the loops that must look for themselves.
    async fn tick(&mut self) -> Vec<Loop> {
        let loops = self.turns.advance();
        if self.rest.is_resting() {
            return loops;
        }

        let began = Instant::now();
        match self.ask(&loops).await {
            // This may be the old primary after a failover, which gets no new work. The first write
            // that it refuses makes the pool reconnect.
            Ok(polled) if polled.is_read_only => loops,
            Ok(polled) => {
                self.rest.record(polled.entries_read);
                self.act_on(polled, &loops);
                Vec::new()
            }
            Err(error) => {
                // The loops meet the cause too, and report it.
                tracing::debug!(%error, "the poll failed");
                self.rest.record_failure(began.elapsed());
                loops
            }
        }
    }

    /// Waits for the next tick. Meanwhile wakes the `unasked` loops one by one, so that they can
    /// share a connection.
    async fn pause_and_wake(&self, unasked: &[Loop]) {
        let pause = jittered(self.turns.tick);
        let began = Instant::now();

        for (index, one) in unasked.iter().enumerate() {
            sleep_until(began + pause.mul_f64(index as f64 / unasked.len() as f64)).await;
            wake_unasked(&self.signals, &[*one]);
        }
        sleep_until(began + pause).await;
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
                // The watermark tracks the numbers, also those of rollbacks and of other relays.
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

/// Decides when a costly poll rests.
struct Rest {
    costly_in_a_row: u32,
    until: Instant,
}

impl Rest {
    fn new() -> Self {
        Self { costly_in_a_row: 0, until: Instant::now() }
    }

    fn is_resting(&self) -> bool {
        Instant::now() < self.until
    }

    fn record(&mut self, entries_read: u32) {
        let is_costly = entries_read > ENTRIES_MAX;
        self.costly_in_a_row = if is_costly { self.costly_in_a_row + 1 } else { 0 };

        if self.costly_in_a_row >= COSTLY_MAX {
            self.until = Instant::now() + (REST_PER_ENTRY * entries_read).min(REST_MAX);
        }
    }

    /// A poll that ran into its timeout may have been reading all along, so it rests as long.
    fn record_failure(&mut self, took: Duration) {
        if took >= LATE {
            self.until = Instant::now() + took.min(REST_MAX);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Kind;
    use crate::store::stopped_clock::StoppedClock;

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
    async fn the_poll_rests_while_it_keeps_reading_much() {
        let mut rest = Rest::new();
        for thousands in [9_000, 0, 200, 200, 40, 200, 200, 200] {
            assert!(!rest.is_resting());
            rest.record(thousands * 1_000);
        }

        for next in [200_000, 10] {
            tokio::time::advance(Duration::from_secs(9)).await;
            assert!(rest.is_resting());
            tokio::time::advance(Duration::from_secs(1)).await;
            assert!(!rest.is_resting());
            rest.record(next);
        }
        assert!(!rest.is_resting());
    }

    #[tokio::test]
    async fn an_old_snapshot_shows_in_the_entries_that_each_poll_reads() {
        let test = StoppedClock::new().await;
        let entries_read = async || {
            let request = PollRequest {
                subscriptions: &[1],
                sinks: &[],
                watermark: Some(0),
                ended_within: None,
            };
            test.store.poll(request).await.unwrap().entries_read
        };

        let holder = test.database.connect().await.unwrap();
        // tidy: sql — the data of a test.
        holder.batch_execute("begin isolation level repeatable read; select").await.unwrap();
        let kind = Kind::<()>::named("k").unwrap().into_subscription();
        test.store.declare(&[], &[kind], None).await.unwrap();
        assert!(entries_read().await < 10);

        // tidy: sql — the data of a test.
        test.sql("select enqueue('k') from generate_series(1, 300); delete from job").await;
        for _ in 0..COSTLY_MAX {
            assert!((300..310).contains(&entries_read().await));
        }
    }
}
