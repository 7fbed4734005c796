//! The `steps` benchmark: what waiting jobs cost other work, and what a group costs its jobs.
//!
//! A million waiting jobs take too long to create for each round. So the side without them is a
//! second installation, in the baseline's schema.

use std::sync::Arc;
use std::time::{Duration, Instant};

use postrider::{Delivery, EngineBuilder, EventType, Job, Kind, Subscription};
use serde_json::{Value, json};
use tokio::sync::Semaphore;

use super::db::BenchDb;
use super::report::{Metric, Report, median};
use super::rounds::{DRAIN_RATE, FANOUT_RATE, order, quotient};
use super::{BenchError, Settings};

const WAITING: &str = include_str!("../../bench/ours/steps_waiting.sql");
const RESET: &str = include_str!("../../bench/ours/steps_reset.sql");
const EVENTS: &str = include_str!("../../bench/ours/steps_events.sql");
const GROUP: &str = include_str!("../../bench/ours/steps_group.sql");
const GROUP_DELAY: &str = include_str!("../../bench/ours/steps_group_delay.sql");

/// Each event goes to all of these.
const SUBSCRIPTIONS: [&str; 3] = ["search.index", "webhooks", "audit"];
/// The timeout for one side.
const LIMIT: Duration = Duration::from_secs(600);
/// The time after which a new engine tracks its fan-outs for the waiting jobs.
const WARM_UP: Duration = Duration::from_millis(700);

/// Compares fan-out and drain with and without waiting jobs, and a drain with and without a group.
pub(crate) async fn steps(db: &mut BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let jobs = settings.events.unwrap_or(100_000);
    let events = jobs / SUBSCRIPTIONS.len() as i64;
    let plain = Box::pin(db.install_as_baseline()).await?;
    let crowded = db.schema.clone();
    for schema in [&plain, &crowded] {
        db.schema = schema.clone();
        worker(db, settings, &Arc::new(Semaphore::new(0)))?.start().await?.shutdown().await;
    }

    eprintln!("creating {} waiting jobs", 10 * jobs);
    db.script(WAITING, &[("n", 10 * jobs)]).run_once(&db.client).await?;

    let mut rounds = Vec::new();
    for number in 0..settings.rounds {
        let mut round = json!({});
        for side in order(number, 3) {
            let (name, schema) =
                [("waiting", &crowded), ("plain", &plain), ("awaited", &crowded)][side];
            db.schema = schema.clone();
            Box::pin(fan_out(db, events, name, &mut round)).await?;
            if name != "awaited" {
                let rate =
                    Box::pin(drain(db, settings, events * SUBSCRIPTIONS.len() as i64)).await?;
                round[format!("drain_{name}")] = rate.into();
            }
            db.script(RESET, &[]).run_once(&db.client).await?;
        }

        db.schema = plain.clone();
        for side in order(number, 2) {
            db.script(GROUP, &[("n", jobs), ("grouped", side as i64)]).run_once(&db.client).await?;
            round[["ungrouped", "grouped"][side]] =
                Box::pin(drain(db, settings, jobs)).await?.into();
            if side == 1 {
                round["group_event_seconds"] = db.number(GROUP_DELAY).await?.into();
            }
            db.script(RESET, &[]).run_once(&db.client).await?;
        }

        eprintln!("round {}: {round}", number + 1);
        rounds.push(round);
    }

    let ratio = |name, above: &str, below: &str| {
        Metric::at_least(
            name,
            median(rounds.iter().map(|round| quotient(round, above, below))),
            0.9,
        )
    };
    let delay = median(rounds.iter().filter_map(|round| round["group_event_seconds"].as_f64()));
    let metrics = vec![
        ratio("fanout_beside_waits_vs_none", "fanout_waiting", "fanout_plain"),
        ratio("awaited_fanout_vs_none", "fanout_awaited", "fanout_plain"),
        ratio("drain_beside_waits_vs_none", "drain_waiting", "drain_plain"),
        ratio("group_vs_ungrouped", "grouped", "ungrouped"),
        Metric::at_most("group_event_seconds", delay, 2.0),
    ];
    Ok(Report { name: "steps", metrics, rounds })
}

/// Describes an engine whose handlers only add a permit to `handled`. All share one queue.
fn worker(
    db: &BenchDb,
    settings: &Settings,
    handled: &Arc<Semaphore>,
) -> Result<EngineBuilder, BenchError> {
    let handled = Arc::clone(handled);
    let count = move || {
        handled.add_permits(1);
        std::future::ready(())
    };

    let mut builder = db.engine()?.declare(EventType::new("group.finished")?);
    for name in SUBSCRIPTIONS {
        let subscription = Subscription::new(name, ["order.*", "corpus.**"])?;
        let count = count.clone();
        builder = builder.subscribe(subscription, move |_: Delivery| count());
    }

    let builder = builder.queue("default", settings.concurrency);
    Ok(builder.handle(Kind::named("process")?, move |_: Job<i64>| count()))
}

/// Notes the events fanned out per second, and how far the wake-ups were behind at the end.
async fn fan_out(
    db: &BenchDb,
    events: i64,
    side: &str,
    round: &mut Value,
) -> Result<(), BenchError> {
    let engine = db.engine()?.start().await?;
    tokio::time::sleep(WARM_UP).await;

    let values = [("n", events), ("awaited", i64::from(side == "awaited"))];
    db.script(EVENTS, &values).run_once(&db.client).await?;
    db.until_false("select exists (select from {schema}.owed)", LIMIT).await?;

    let fanned_out = Instant::now();
    db.until_false("select exists (select from {schema}.wait_feed)", LIMIT).await?;
    round[format!("wake_lag_ms_{side}")] = (fanned_out.elapsed().as_millis() as u64).into();
    engine.shutdown().await;
    round[format!("fanout_{side}")] = db.number(FANOUT_RATE).await?.round().into();
    Ok(())
}

/// Runs the due jobs, lets their group finish, and returns jobs per second.
async fn drain(db: &BenchDb, settings: &Settings, jobs: i64) -> Result<f64, BenchError> {
    db.script("vacuum analyze {schema}.job", &[]).run_once(&db.client).await?;

    // Counts in the handlers, because asking the table would cost more on the side with the waiting
    // jobs.
    let handled = Arc::new(Semaphore::new(0));
    let engine = worker(db, settings, &handled)?.start().await?;
    if tokio::time::timeout(LIMIT, handled.acquire_many(jobs as u32)).await.is_err() {
        return Err(BenchError::new("timed out waiting for the work to finish"));
    }

    let is_unfinished = "select exists (select from {schema}.job_group where finished_at is null)";
    db.until_false(is_unfinished, LIMIT).await?;
    engine.shutdown().await;
    Ok(db.number(DRAIN_RATE).await?.round())
}
