//! Measures the cost of ordering, and how a hot key or a noisy tenant affects other jobs.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::{Duration, Instant};

use postrider::{Delivery, LaneBy, Lanes, OnFailure, Subscription};
use serde_json::json;

use super::db::BenchDb;
use super::report::{Metric, Report, median};
use super::rounds::{FILL_OWED, order, quotient, relay_owed, subscribe_three};
use super::{BenchError, Settings};

const FILL_LANES: &str = include_str!("../../bench/ours/fill_lanes.sql");
const FILL_TENANT: &str = include_str!("../../bench/ours/fill_tenant.sql");
const OTHERS_RATE: &str = include_str!("../../bench/ours/others_rate.sql");
const SMALL_DELAY: &str = include_str!("../../bench/ours/small_delay.sql");
/// The timeout for one side.
const LIMIT: Duration = Duration::from_secs(600);
/// How long a handler works in `tenants`.
const WORK: Duration = Duration::from_millis(20);
/// How many single jobs a small tenant has in each round of `tenants`.
const SMALL_JOBS: usize = 20;

fn in_order() -> Result<Subscription, BenchError> {
    Ok(Subscription::new("lanes", ["order.placed"])?.in_order(OnFailure::Skip))
}

/// The jobs of a drain.
struct Backlog {
    jobs: i64,
    /// The number of keys over which `jobs` are spread.
    keys: i64,
    /// The number of further jobs, all on one key.
    hot: i64,
}

/// Drains a backlog. Returns jobs per second, without those of the hot key.
async fn drain(
    db: &BenchDb,
    settings: &Settings,
    backlog: Backlog,
    ordered: bool,
) -> Result<f64, BenchError> {
    let Backlog { jobs, keys, hot } = backlog;
    let values = [("n", jobs), ("keys", keys), ("hot", hot), ("ordered", ordered.into())];
    db.script(FILL_LANES, &values).run_once(&db.client).await?;

    let left = Arc::new(AtomicI64::new(jobs));
    let counter = Arc::clone(&left);
    let handler = move |delivery: Delivery| {
        if delivery.event.tenant.is_empty() {
            counter.fetch_sub(1, Ordering::Relaxed);
        }
        std::future::ready(())
    };

    let subscription =
        if ordered { in_order()? } else { Subscription::new("loose", ["order.placed"])? };
    let engine = db.engine()?.queue("default", settings.concurrency);
    let engine = engine.subscribe(subscription, handler).start().await?;

    let started = Instant::now();
    while left.load(Ordering::Relaxed) > 0 {
        if started.elapsed() > LIMIT {
            return Err(BenchError::new("timed out waiting for the work to finish"));
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }

    engine.shutdown().await;
    db.number(OTHERS_RATE).await
}

/// Declares both subscriptions of [`drain`].
async fn declare(db: &BenchDb) -> Result<(), BenchError> {
    let noop = async |_: Delivery| ();
    let engine = db.engine()?.subscribe(in_order()?, noop);
    let loose = Subscription::new("loose", ["order.placed"])?;
    engine.subscribe(loose, noop).start().await?.shutdown().await;
    Ok(())
}

/// Compares the throughput of other keys with and without 200,000 jobs waiting on one key.
pub(crate) async fn hotkey(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let jobs = settings.events.unwrap_or(20_000);
    declare(db).await?;

    let mut rounds = Vec::new();
    for round in 0..settings.rounds {
        let mut rates = [0.0; 2];
        for side in order(round, 2) {
            let hot = [0, 200_000][side];
            rates[side] = drain(db, settings, Backlog { jobs, keys: 10_000, hot }, true).await?;
        }

        let [without, with] = rates;
        eprintln!("round {}: without {without:.0}, with {with:.0} jobs/s", round + 1);
        rounds.push(json!({"without": without, "with": with}));
    }

    let slower = median(rounds.iter().map(|round| quotient(round, "without", "with")));
    let metrics = vec![Metric::at_most("other_keys_vs_without", slower, 2.0)];
    Ok(Report { name: "hotkey", metrics, rounds })
}

/// Compares an ordered drain over 10,000 keys with an unordered one, and the fan-out of keyed
/// events with and without an ordered subscription.
pub(crate) async fn ordered(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let jobs = settings.events.unwrap_or(50_000);
    declare(db).await?;

    let mut rounds = Vec::new();
    for round in 0..settings.rounds {
        let mut rates = [0.0; 2];
        for side in order(round, 2) {
            rates[side] =
                drain(db, settings, Backlog { jobs, keys: 10_000, hot: 0 }, side == 1).await?;
        }

        let [unordered, ordered] = rates;
        eprintln!("round {}: unordered {unordered:.0}, ordered {ordered:.0} jobs/s", round + 1);
        rounds.push(json!({"unordered": unordered, "ordered": ordered}));
    }

    let drained = median(rounds.iter().map(|round| quotient(round, "ordered", "unordered")));
    let relative_rate = keyed_fanout(db, settings, &mut rounds).await?;
    let metrics = vec![
        Metric::at_least("ordered_vs_unordered", drained, 0.5),
        Metric::at_least("keyed_fanout_vs_unkeyed", relative_rate, 0.9),
    ];
    Ok(Report { name: "ordered", metrics, rounds })
}

/// Returns the relative fan-out rate when another event type has an ordered subscription.
async fn keyed_fanout(
    db: &BenchDb,
    settings: &Settings,
    rounds: &mut [serde_json::Value],
) -> Result<f64, BenchError> {
    let delete =
        "update {schema}.subscription set deleted_at = now() where name in ('lanes', 'loose');
        delete from {schema}.route";
    db.script(delete, &[]).run_once(&db.client).await?;

    subscribe_three(db).await?;
    let events = settings.events.unwrap_or(100_000);

    for (number, round) in rounds.iter_mut().enumerate() {
        let mut rates = [0.0; 2];
        for side in order(number, 2) {
            let route = match side {
                0 => "delete from {schema}.route where type = 'ledger.entry'",
                _ => {
                    "insert into {schema}.route select 'ledger.entry', id
                      from {schema}.subscription where name = 'ledger' on conflict do nothing"
                }
            };

            declare_ledger(db).await?;
            db.script(route, &[]).run_once(&db.client).await?;
            // Gives the first event the ordered type, so that the relay expects more of them from
            // then on.
            db.script(FILL_OWED, &[("n", events)]).run_once(&db.client).await?;
            let first = "update {schema}.event set type = 'ledger.entry'
                where seq = (select min(seq) from {schema}.owed)";
            db.script(first, &[]).run_once(&db.client).await?;
            rates[side] = relay_owed(db, 1).await?;
        }

        let [plain, keyed] = rates;
        eprintln!("round {}: fan-out {plain:.0}, with ordering {keyed:.0} events/s", number + 1);
        round["fanout"] = json!(plain);
        round["fanout_beside_order"] = json!(keyed);
    }
    Ok(median(rounds.iter().map(|round| quotient(round, "fanout_beside_order", "fanout"))))
}

async fn declare_ledger(db: &BenchDb) -> Result<(), BenchError> {
    let ledger = Subscription::new("ledger", ["ledger.entry"])?.in_order(OnFailure::Park);
    let engine = db.engine()?.without_relay().declare(postrider::EventType::new("ledger.entry")?);
    engine.subscribe(ledger, async |_: Delivery| ()).start().await?.shutdown().await;
    Ok(())
}

/// Measures how long a small tenant's job waits behind 100,000 others, in job durations.
pub(crate) async fn tenants(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let jobs = settings.events.unwrap_or(100_000);
    let fair = || -> Result<Subscription, BenchError> {
        let lanes = Lanes::by(LaneBy::Tenant, 1_000);
        Ok(Subscription::new("fair", ["order.placed"])?.lanes(lanes))
    };
    let work = async |_: Delivery| tokio::time::sleep(WORK).await;
    db.engine()?.subscribe(fair()?, work).start().await?.shutdown().await;

    let record = "select {schema}.record('order.placed', 'order:small', tenant => 'small')";

    let mut rounds = Vec::new();
    for round in 0..settings.rounds {
        db.script(FILL_TENANT, &[("n", jobs)]).run_once(&db.client).await?;
        let engine = db.engine()?.queue("default", 50).subscribe(fair()?, work).start().await?;
        for _ in 0..SMALL_JOBS {
            tokio::time::sleep(WORK * 5).await;
            db.script(record, &[]).run_once(&db.client).await?;
        }

        let left = "select exists (select from {schema}.owed)
            or exists (select from {schema}.job where tenant = 'small')";
        db.until_false(left, LIMIT).await?;
        engine.shutdown().await;

        let delay_ms = db.number(SMALL_DELAY).await?;
        eprintln!("round {}: a single job waits {delay_ms:.1} ms", round + 1);
        rounds.push(json!({"delay_ms": delay_ms, "work_ms": WORK.as_millis() as u64}));
    }

    let delay = median(rounds.iter().map(|round| quotient(round, "delay_ms", "work_ms")));
    let metrics = vec![Metric::at_most("small_tenant_delay_jobs", delay, 5.0)];
    Ok(Report { name: "tenants", metrics, rounds })
}
