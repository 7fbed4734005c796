//! The suite of faults: whatever a broker or the way to it does, every recorded event is stored,
//! and each key's events first arrive in order.
//!
//! A run generates a schedule of faults from a seed, and sends events through each, by an ordered
//! and a pipelined subscription. Then [`judge`] compares what the broker has with what the run has
//! recorded. Postrider's tables only tell the run when to go on.
//!
//! To add a sink, call [`survives`] with [`single::Single`] and the sink's rig. To add the faults
//! that only its broker has, implement [`Broker`].
//!
//! | Variable | Effect |
//! |---|---|
//! | `POSTRIDER_TEST_SEED` | Repeats the schedule of a run, which prints its seed |
//! | `POSTRIDER_TEST_ENGINE` | The path of a `postrider` program that sends instead of this build |

mod engines;
mod judge;
mod kafka;
mod link;
mod nats;
mod rabbitmq;
mod redis;
pub(crate) mod single;
mod version;

use std::time::{Duration, Instant};

use fastrand::Rng;
use postrider::{EventType, OnFailure, Settings, SinkKind, Subscription};
use postrider_harness::Direction;
use postrider_testkit::{by_tier, wait_until};

use crate::engine::{Outbox, eager};
use crate::support::TIMEOUT;
use engines::Engines;
use judge::{Ledger, Stored};
use link::Link;

/// The event types of the pipelined and of the ordered subscription.
const TYPES: [&str; 2] = ["a.pipelined", "a.ordered"];
/// How long an attempt waits for an answer that a fault holds back.
const ATTEMPT_TIMEOUT_MS: i64 = 3_000;

/// What goes wrong.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    /// The broker takes the events, but the connection breaks before its answers arrive.
    LostAnswers,
    /// The answers arrive after the sink has given up.
    LateAnswers,
    /// The events reach the broker after the sink has given up, beside their repeats.
    LateRequests,
    /// The broker refuses events for the moment.
    Refusals,
    /// The stream or queue is at its limit.
    Full,
    /// The node that takes the events is killed, and another takes over.
    LeaderChange,
    /// The leader is alone, and is killed before the others return.
    LostMajority,
    /// The topic gets more partitions.
    AddedPartitions,
}

/// The faults that the links cause, and so every broker has.
const NETWORK_FAULTS: [Fault; 3] = [Fault::LostAnswers, Fault::LateAnswers, Fault::LateRequests];

/// A broker with one destination, as the suite needs it.
pub(crate) trait Broker {
    /// The most events in one transaction.
    const BURST_MAX: usize = 24;

    /// Returns the sink, with settings that reach the destination only through [`Self::links`].
    fn sink(&self) -> (SinkKind, Settings);
    fn links(&self) -> &[Link];
    /// Returns the faults that [`Self::begin`] can cause.
    fn faults(&self) -> Vec<Fault>;
    async fn begin(&mut self, fault: Fault);
    /// Ends a fault, and waits until the broker can bear the next.
    async fn end(&mut self, fault: Fault);
    /// Reads all that the destination has, as a consumer would.
    async fn stored(&mut self) -> Vec<Stored>;
}

/// One fault of a schedule.
#[derive(Debug, Clone, Copy)]
struct Step {
    fault: Fault,
    /// Whether the fault meets the first requests of new engines, instead of engines at work.
    is_before_start: bool,
    engines: usize,
}

/// For how long the long tier begins new rounds of faults. It always has two.
const FURTHER_ROUNDS: Duration = Duration::from_secs(60);

/// Sends events through every fault that the broker has, and judges what it has stored.
pub(crate) async fn survives<B: Broker>(mut broker: B) {
    let seed = match std::env::var("POSTRIDER_TEST_SEED") {
        Ok(seed) => seed.parse().expect("POSTRIDER_TEST_SEED is a number"),
        Err(_) => by_tier(1, fastrand::u64(..)),
    };
    println!("POSTRIDER_TEST_SEED={seed}");
    let mut random = Rng::with_seed(seed);

    let outbox = Outbox::new().await;
    subscribe(&outbox, broker.sink()).await;

    let mut ledger = Ledger::new(random.fork(), B::BURST_MAX);
    let end = Instant::now() + by_tier(Duration::ZERO, FURTHER_ROUNDS);
    for round in (0..).take_while(|&round| round < by_tier(1, 2) || Instant::now() < end) {
        for step in schedule(round, &mut random, &broker.faults()) {
            println!("{step:?}");
            Box::pin(take_step(step, &mut broker, &outbox, &mut ledger)).await;
        }
    }

    // A subscriber may get a message after the publisher has its acknowledgement.
    let verdict = judge::patiently(async || ledger.judge(&broker.stored().await)).await;
    println!("{}", verdict.unwrap_or_else(|problem| panic!("{problem}")));
}

async fn subscribe(outbox: &Outbox, (sink, settings): (SinkKind, Settings)) {
    let types = TYPES.map(|name| EventType::new(name).unwrap().external());
    outbox.admin.declare_types(&types).await.unwrap();

    let [pipelined, ordered] = TYPES.map(|name| {
        let mut policy = eager(name, sink, settings.clone()).policy;
        policy.timeout_ms = ATTEMPT_TIMEOUT_MS;
        Subscription::new(name, [name]).unwrap().policy(policy).sink(sink, settings.clone())
    });
    for subscription in [pipelined.pipelined(), ordered.in_order(OnFailure::Block)] {
        outbox.admin.create_subscription(&subscription).await.unwrap();
    }
}

/// Returns a round, which has every fault once.
fn schedule(round: usize, random: &mut Rng, of_broker: &[Fault]) -> Vec<Step> {
    let mut faults = [&NETWORK_FAULTS, of_broker].concat();
    random.shuffle(&mut faults);

    let step = |fault| {
        // A broker knows least about a new client, so every run refuses one's first requests.
        let is_before_start = if round == 0 { fault == Fault::Refusals } else { random.bool() };
        // Several engines keep a key in one partition only through a pause, as the manual says.
        let engines = if fault == Fault::AddedPartitions { 1 } else { random.usize(1..=2) };
        Step { fault, is_before_start, engines }
    };
    faults.into_iter().map(step).collect()
}

/// Records events before, during and after a fault, and waits until no job is left.
async fn take_step(step: Step, broker: &mut impl Broker, outbox: &Outbox, ledger: &mut Ledger) {
    let mut engines = None;
    if !step.is_before_start {
        engines = Some(Engines::start(outbox, step.engines).await);
        ledger.record_burst(outbox).await;
        outbox.wait_finished().await;

        // A limit is set by what the destination has, so nothing may be on its way then.
        if step.fault != Fault::Full {
            ledger.record_burst(outbox).await;
        }
    }

    begin(step.fault, broker).await;
    let failures = count_failures(outbox).await;
    ledger.record_burst(outbox).await;
    let engines = match engines {
        Some(engines) => engines,
        None => Engines::start(outbox, step.engines).await,
    };

    wait_for_effect(outbox, failures).await;
    if step.fault == Fault::Full {
        // A broker may answer the repeat of a refused message differently.
        wait_for_effect(outbox, count_failures(outbox).await).await;
    }
    end(step.fault, broker).await;
    ledger.record_burst(outbox).await;
    outbox.wait_finished().await;
    engines.stop().await;
}

async fn begin(fault: Fault, broker: &mut impl Broker) {
    let held = match fault {
        Fault::LostAnswers | Fault::LateAnswers => Direction::Response,
        Fault::LateRequests => Direction::Request,
        _ => return broker.begin(fault).await,
    };
    broker.links().iter().for_each(|link| link.hold(held));
}

async fn end(fault: Fault, broker: &mut impl Broker) {
    match fault {
        Fault::LostAnswers => broker.links().iter().for_each(Link::cut),
        Fault::LateAnswers | Fault::LateRequests => broker.links().iter().for_each(Link::release),
        _ => broker.end(fault).await,
    }
}

async fn count_failures(outbox: &Outbox) -> i64 {
    let sql = "select count(*) from postrider.job_attempt";
    outbox.client.query_one(sql, &[]).await.unwrap().get(0)
}

/// Waits until an attempt has failed, or the sink has got through the fault without that.
async fn wait_for_effect(outbox: &Outbox, failures_before: i64) {
    let unfinished = "select (select count(*) from postrider.owed) + count(*) from postrider.job";
    wait_until("the fault has its effect", TIMEOUT, async || {
        let left: i64 = outbox.client.query_one(unfinished, &[]).await.unwrap().get(0);
        let has_effect = left == 0 || count_failures(outbox).await > failures_before;
        has_effect.then_some(()).ok_or(format!("{left} events are unfinished, and none failed"))
    })
    .await;
}
