//! The `write`, `fanout` and `drain` benchmarks.
//!
//! The two sides of a ratio alternate (A B, B A, A B, …) on the same server within the same minute.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use postrider::{Delivery, Subscription};
use serde_json::json;

use super::db::BenchDb;
use super::load::{self, Script};
use super::report::{Metric, Report, median};
use super::{BenchError, Settings};

const WRITE_PLAIN: &str = include_str!("../../bench/ceiling/write_plain.sql");
const WRITE_NOTIFY: &str = include_str!("../../bench/ceiling/write_notify.sql");
pub(super) const WRITE_RECORD: &str = include_str!("../../bench/ours/write_record.sql");
const FANOUT: &str = include_str!("../../bench/ceiling/fanout.sql");
const DRAIN: &str = include_str!("../../bench/ceiling/drain.sql");
pub(super) const FILL_OWED: &str = include_str!("../../bench/ours/fill_owed.sql");
pub(super) const FILL_JOBS: &str = include_str!("../../bench/ours/fill_jobs.sql");
pub(super) const FANOUT_RATE: &str = include_str!("../../bench/ours/fanout_rate.sql");
pub(super) const DRAIN_RATE: &str = include_str!("../../bench/ours/drain_rate.sql");
const CEILING_JOBS: &str = include_str!("../../bench/ours/ceiling_jobs.sql");

pub(super) const EMPTY: &str = include_str!("../../bench/ours/empty.sql");

pub(super) const CONNECTIONS: usize = 32;
const CHUNK: i64 = 200;

/// Returns the order of the sides in a round: 0 1 2, then 2 1 0, and so on.
pub(super) fn order(round: usize, sides: usize) -> Vec<usize> {
    let forward: Vec<usize> = (0..sides).collect();
    if round.is_multiple_of(2) { forward } else { forward.into_iter().rev().collect() }
}

/// Compares `record` with hand-written writes, and five relays with one. Every side has the same
/// background load: its events are fanned out to three subscriptions, by the hand-written fan-out
/// or by the relay. The write rate without fan-out is reported but has no target.
pub(crate) async fn write(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    subscribe_three(db).await?;
    let scripts = [
        db.script(WRITE_PLAIN, &[]),
        db.script(WRITE_PLAIN, &[]),
        db.script(WRITE_NOTIFY, &[]),
        db.script(WRITE_RECORD, &[]),
    ];
    let time = Duration::from_secs(settings.seconds);

    let mut rounds = Vec::new();
    for round in 0..settings.rounds {
        // The sides: plain without fan-out, plain, notify, ours with one relay, and ours with five.
        let mut rates = [0.0; 5];
        for side in order(round, 5) {
            db.script(EMPTY, &[]).run_once(&db.client).await?;
            let script = &scripts[side.min(3)];
            rates[side] = match side {
                0 => load::rate(&db.database, script, CONNECTIONS, time).await?,
                1 | 2 => with_ceiling_relay(db, script, time).await?,
                _ => with_relays(db, script, time, [1, 5][side - 3]).await?,
            };
        }

        let [alone, plain, notify, one, five] = rates;
        eprintln!(
            "round {}: plain {plain:.0} ({alone:.0} alone), notify {notify:.0}, record {one:.0}, \
             with five relays {five:.0} tx/s",
            round + 1
        );
        rounds.push(json!({
            "plain": plain, "plain_alone": alone, "notify": notify, "record": one,
            "record_five_relays": five
        }));
    }

    let ratio = |a: &str, b: &str| median(rounds.iter().map(|round| quotient(round, a, b)));
    let metrics = vec![
        Metric::at_least("record_vs_plain", ratio("record", "plain"), 0.85),
        Metric::at_least("record_vs_notify", ratio("record", "notify"), 1.5),
        Metric::at_least("five_relays_vs_one", ratio("record_five_relays", "record"), 0.9),
    ];
    Ok(Report { name: "write", metrics, rounds })
}

async fn with_ceiling_relay(
    db: &BenchDb,
    script: &Script,
    time: Duration,
) -> Result<f64, BenchError> {
    let stop = Arc::new(AtomicBool::new(false));
    let fanout = db.script(FANOUT, &[("b", CHUNK)]);
    let relay = load::relay(&db.database, &fanout, Arc::clone(&stop)).await?;

    let rate = load::rate(&db.database, script, CONNECTIONS, time).await;
    stop.store(true, Ordering::Relaxed);
    relay.await.map_err(|_| BenchError::new("the hand-written relay panicked"))??;
    rate
}

pub(super) async fn with_relays(
    db: &BenchDb,
    script: &Script,
    time: Duration,
    relays: usize,
) -> Result<f64, BenchError> {
    let mut engines = Vec::new();
    for _ in 0..relays {
        engines.push(db.engine()?.start().await?);
    }
    let rate = load::rate(&db.database, script, CONNECTIONS, time).await;
    for engine in engines {
        engine.shutdown().await;
    }
    rate
}

/// Compares the relay with the hand-written fan-out, using one and two instances of each.
pub(crate) async fn fanout(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let events = settings.events.unwrap_or(100_000);
    subscribe_three(db).await?;
    let script = db.script(FANOUT, &[("b", CHUNK)]);

    let mut rounds = Vec::new();
    for round in 0..settings.rounds {
        // The sides: the ceiling with one and two clients, and ours with one and two relays.
        let mut rates = [0.0; 4];
        for side in order(round, 4) {
            rates[side] = match side {
                0 | 1 => ceiling_fanout(db, &script, side as u32 + 1, events).await?,
                _ => our_fanout(db, side - 1, events).await?,
            };
        }

        let [ceiling, ceiling_two, relay, relay_two] = rates;
        eprintln!(
            "round {}: ceiling {ceiling:.0} and {ceiling_two:.0}, \
             relay {relay:.0} and {relay_two:.0} events/s",
            round + 1
        );
        rounds.push(json!({
            "ceiling": ceiling, "ceiling_two": ceiling_two, "relay": relay, "relay_two": relay_two
        }));
    }

    let metrics = vec![
        Metric::at_least(
            "relay_vs_ceiling",
            median(rounds.iter().map(|round| quotient(round, "relay", "ceiling"))),
            0.6,
        ),
        Metric::at_least(
            "two_relays_gain_vs_ceiling",
            median(rounds.iter().map(|round| {
                quotient(round, "relay_two", "relay") / quotient(round, "ceiling_two", "ceiling")
            })),
            0.85,
        ),
    ];
    Ok(Report { name: "fanout", metrics, rounds })
}

/// Creates the same three subscriptions as the baseline, leaving no handler running.
pub(super) async fn subscribe_three(db: &BenchDb) -> Result<(), BenchError> {
    let mut builder = db.engine()?.without_relay();
    for (name, glob) in [("search.index", "corpus.**"), ("webhooks", "**"), ("audit", "**")] {
        builder = builder.subscribe(Subscription::new(name, [glob])?, async |_: Delivery| ());
    }
    builder.start().await?.shutdown().await;
    Ok(())
}

async fn ceiling_fanout(
    db: &BenchDb,
    script: &Script,
    clients: u32,
    events: i64,
) -> Result<f64, BenchError> {
    let fill = "truncate ceiling.jobs, ceiling.owed; \
                insert into ceiling.owed select seq from ceiling.events";
    db.client.batch_execute(fill).await?;
    db.client.batch_execute("vacuum analyze ceiling.owed").await?;

    let times = u32::try_from(events / CHUNK).unwrap_or(u32::MAX);
    Ok(load::rate_of(&db.database, script, clients, times).await? * CHUNK as f64)
}

async fn our_fanout(db: &BenchDb, relays: usize, events: i64) -> Result<f64, BenchError> {
    db.script(FILL_OWED, &[("n", events)]).run_once(&db.client).await?;
    relay_owed(db, relays).await
}

/// Fans out all owed events and returns events per second.
pub(super) async fn relay_owed(db: &BenchDb, relays: usize) -> Result<f64, BenchError> {
    let mut engines = Vec::new();
    for _ in 0..relays {
        engines.push(db.engine()?.start().await?);
    }
    db.until_false("select exists (select from {schema}.owed)", Duration::from_secs(300)).await?;
    for engine in engines {
        engine.shutdown().await;
    }
    db.number(FANOUT_RATE).await
}

/// Compares no-op handlers in one process with the hand-written drain.
pub(crate) async fn drain(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let jobs = settings.events.unwrap_or(100_000);
    let subscription = || Subscription::new("drain", ["order.placed"]);
    let noop = async |_: Delivery| ();
    db.engine()?.subscribe(subscription()?, noop).start().await?.shutdown().await;

    let script = db.script(DRAIN, &[("b", 500)]);
    let mut rounds = Vec::new();
    for round in 0..settings.rounds {
        let mut rates = [0.0; 2];
        for side in order(round, 2) {
            rates[side] = match side {
                0 => {
                    db.script(CEILING_JOBS, &[("n", jobs)]).run_once(&db.client).await?;
                    let times = u32::try_from(jobs / 500).unwrap_or(u32::MAX);
                    load::rate_of(&db.database, &script, 1, times).await? * 500.0
                }
                _ => {
                    db.script(FILL_JOBS, &[("n", jobs)]).run_once(&db.client).await?;
                    let engine = db
                        .engine()?
                        .queue("default", settings.concurrency)
                        .subscribe(subscription()?, noop)
                        .start()
                        .await?;
                    let left = "select exists (select from {schema}.job)";
                    db.until_false(left, Duration::from_secs(300)).await?;
                    engine.shutdown().await;
                    db.number(DRAIN_RATE).await?
                }
            };
        }

        let [ceiling, ours] = rates;
        eprintln!("round {}: ceiling {ceiling:.0}, ours {ours:.0} jobs/s", round + 1);
        rounds.push(json!({"ceiling": ceiling, "ours": ours}));
    }

    let ratio = median(rounds.iter().map(|round| quotient(round, "ours", "ceiling")));
    Ok(Report {
        name: "drain",
        metrics: vec![Metric::at_least("drain_vs_ceiling", ratio, 0.8)],
        rounds,
    })
}

/// Divides one figure of a round by another.
pub(super) fn quotient(round: &serde_json::Value, above: &str, below: &str) -> f64 {
    let figure = |name: &str| round[name].as_f64().unwrap_or(0.0);
    figure(above) / figure(below).max(f64::MIN_POSITIVE)
}
