//! Runs the line and its policy through generated schedules, against a model of the database and a
//! broker that checks the order.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hasher as _};
use std::time::Duration;

use tokio::time::Instant;

use super::line::{Ends, Job, Line};

const KEYS: u64 = 6;
const LIMIT: usize = 16;

#[derive(Debug, Clone, Copy)]
struct Event {
    key: i64,
    /// Counts the events of the key from 0.
    number: usize,
    lease: i64,
    bytes: usize,
    is_delivered: bool,
}

impl Job for Event {
    type End = Self;

    fn key(&self) -> i64 {
        self.key
    }

    fn lease(&self) -> i64 {
        self.lease
    }

    fn bytes(&self) -> usize {
        self.bytes
    }

    fn is_delivered(&self) -> bool {
        self.is_delivered
    }

    fn unstarted(self) -> Self {
        Self { is_delivered: false, ..self }
    }

    fn may_ride(&self) -> bool {
        self.is_delivered
    }

    fn end(self) -> Self {
        self
    }
}

/// Where the owner is in its round. The sink's calls go on at any of these points.
enum Round {
    Idle,
    Writing(Ends<Event>),
    Claiming(Vec<Event>),
}

struct World {
    dice: DefaultHasher,
    now: Instant,
    takes_series: bool,
    line: Line<Event>,
    round: Round,
    call: Vec<Event>,
    leases: i64,
    /// The numbers of each key's pending jobs.
    pending: BTreeMap<i64, BTreeSet<usize>>,
    running: usize,
    /// How many events of each key were recorded, are at the broker, and are completed.
    recorded: BTreeMap<i64, usize>,
    stored: BTreeMap<i64, usize>,
    completed: BTreeMap<i64, usize>,
    /// Whether a key has left for another reason than a refusal.
    has_diverted: bool,
}

impl World {
    fn new(seed: u64) -> Self {
        let mut dice = DefaultHasher::new();
        dice.write_u64(seed);
        Self {
            dice,
            now: Instant::now(),
            takes_series: seed.is_multiple_of(2),
            line: Line::new(LIMIT),
            round: Round::Idle,
            call: Vec::new(),
            leases: 0,
            pending: BTreeMap::new(),
            running: 0,
            recorded: BTreeMap::new(),
            stored: BTreeMap::new(),
            completed: BTreeMap::new(),
            has_diverted: false,
        }
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.dice.write_u8(0);
        (self.dice.finish() >> 32) % bound
    }

    /// Records an event. The first key gets half of them.
    fn record(&mut self) {
        let key = (KEYS / (1 + self.below(KEYS))).cast_signed();
        let count = self.recorded.entry(key).or_default();
        self.pending.entry(key).or_default().insert(*count);
        *count += 1;
    }

    /// Begins or ends a call. With `refuses`, the broker refuses some events.
    fn step_sink(&mut self, refuses: bool) {
        if self.call.is_empty() {
            let most = 1 + usize::try_from(self.below(8)).unwrap();
            self.call = self.line.next_call(most, self.takes_series);
            return;
        }

        let mut call = std::mem::take(&mut self.call);
        let mut refused = BTreeSet::new();
        for event in &mut call {
            if refused.contains(&event.key) || refuses && self.below(12) == 0 {
                assert!(refused.insert(event.key) || self.takes_series, "a key is twice in a call");
                continue;
            }

            let stored = self.stored.entry(event.key).or_default();
            assert_eq!(event.number, *stored, "out of order, or repeated");
            *stored += 1;
            event.is_delivered = true;
        }

        let took = Duration::from_millis(self.below(300));
        self.now += took / 4;
        self.line.end_call(call, took, self.now);
    }

    fn step_owner(&mut self) {
        self.round = match std::mem::replace(&mut self.round, Round::Idle) {
            Round::Idle if self.below(2) == 0 => {
                let mut ends = Vec::new();
                self.line.take_riders(&mut ends);
                assert!(ends.iter().all(|event| event.is_delivered));
                Round::Writing(Ends { ends, stopped: Vec::new() })
            }
            Round::Idle => Round::Writing(self.line.take_ends(self.now)),
            Round::Writing(Ends { ends, stopped }) => {
                self.write(ends);
                self.line.resume(&stopped);
                Round::Claiming(self.claim())
            }
            Round::Claiming(events) => {
                self.line.add(events, self.now);
                Round::Idle
            }
        };
    }

    fn write(&mut self, mut ends: Vec<Event>) {
        self.running -= ends.len();
        ends.sort_by_key(|event| event.number);

        for Event { key, number, is_delivered, .. } in ends {
            if is_delivered {
                let completed = self.completed.entry(key).or_default();
                assert_eq!(number, *completed, "a crash would repeat an earlier event alone");
                *completed += 1;
            } else {
                self.pending.entry(key).or_default().insert(number);
            }
        }
    }

    /// Takes the first pending jobs of keys that are not away, whatever of them is running.
    fn claim(&mut self) -> Vec<Event> {
        let away = self.line.keys_away();
        self.has_diverted |= away.iter().any(|key| self.stored.get(key) == self.completed.get(key));
        self.leases += 1;

        let mut events = Vec::new();
        for _ in 0..self.below(12) {
            let key = (KEYS / (1 + self.below(KEYS))).cast_signed();
            if self.running < LIMIT
                && !away.contains(&key)
                && let Some(number) = self.pending.entry(key).or_default().pop_first()
            {
                let lease = self.leases;
                events.push(Event { key, number, lease, bytes: 0, is_delivered: false });
                self.running += 1;
            }
        }
        events
    }
}

#[test]
fn every_event_reaches_the_broker_once_and_in_the_order_of_its_key() {
    let mut has_diverted = false;
    for seed in 0..300 {
        let mut world = World::new(seed);
        for _ in 0..600 {
            match world.below(5) {
                0 => (0..3).for_each(|_| world.record()),
                1 | 2 => world.step_sink(true),
                _ => world.step_owner(),
            }
        }

        for _ in 0..5_000 {
            if world.completed == world.recorded {
                break;
            }
            world.step_sink(false);
            world.step_owner();
        }
        assert_eq!(world.completed, world.recorded, "seed {seed} is stuck");
        assert!(world.line.is_empty());
        has_diverted |= world.has_diverted;
    }
    assert!(has_diverted, "no schedule had a key leave");
}

#[test]
fn a_long_line_gets_shorter_with_larger_payloads() {
    let limit_with = |jobs_max, bytes| {
        let mut line = Line::new(jobs_max);
        let event = Event { key: 1, number: 0, lease: 1, bytes, is_delivered: false };
        line.add(vec![event; 10], Instant::now());
        line.limit_now()
    };

    let limits = [0, 4 << 10, 8 << 10, 1 << 20].map(|bytes| limit_with(8_000, bytes));
    assert_eq!(limits, [8_000, 8_000, 4_096, 2_000]);
    assert_eq!(limit_with(200, 1 << 20), 200);
}

#[test]
fn large_payloads_make_a_call_shorter() {
    let jobs_in_call = |bytes| {
        let mut line = Line::new(100);
        let event = Event { key: 1, number: 0, lease: 1, bytes, is_delivered: false };
        line.add(vec![event; 50], Instant::now());
        line.next_call(20, true).len()
    };
    assert_eq!([100, 1 << 20, 30 << 20].map(jobs_in_call), [20, 8, 1]);
}
