//! Measures throughput and restart time while vacuum is blocked, and throughput with a large
//! backlog.
//!
//! Rounds are slow, so the default is one. In `held`, vacuum is blocked from before a round's first
//! fan-out until after its last settle.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::{Duration, Instant};

use postrider::{Delivery, Subscription};
use serde_json::json;

use super::db::BenchDb;
use super::report::{Metric, Report, median};
use super::rounds::quotient;
use super::{BenchError, Holder, Settings, memory};

const FILL_OWED: &str = include_str!("../../bench/ours/fill_owed.sql");
const FANOUT_RATE: &str = include_str!("../../bench/ours/fanout_rate.sql");
const TENTHS_FANOUT: &str = include_str!("../../bench/ours/tenths_fanout.sql");
const TENTHS_SETTLE: &str = include_str!("../../bench/ours/tenths_settle.sql");
const SMALL: i64 = 50_000;
const LIMIT: Duration = Duration::from_secs(1800);
/// A restart counts as complete after this many further events or jobs.
const RESTARTED: f64 = 1_000.0;

/// Checks for remaining work. Scans from the end, where there are few dead rows.
const OWED: &str = "select (select seq from {schema}.owed order by seq desc limit 1) is not null";
const UNFINISHED: &str =
    "select (select id from {schema}.job order by id desc limit 1) is not null";
/// The newest event that was fanned out.
const FANNED_OUT: &str =
    "select coalesce((select seq from {schema}.fanout order by seq desc limit 1), 0)::float8";

/// The result of one round of [`held`]: the rates of the last tenth relative to the first, and the
/// duration of the slower of two restarts.
struct Round {
    fanout: f64,
    settle: f64,
    restart_s: f64,
}

/// Compares the last tenth of fan-outs and settles with the first while vacuum is blocked, with a
/// restart halfway through.
pub(crate) async fn held(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let noop = async |_: Delivery| ();
    db.engine()?.subscribe(everything()?, noop).start().await?.shutdown().await;

    let mut rounds = Vec::new();
    for round in 0..settings.rounds {
        let Round { fanout, settle, restart_s } = Box::pin(held_once(db, settings)).await?;
        eprintln!(
            "round {}: fan-out {fanout:.2}, settles {settle:.2} of the initial rate; restart \
             {restart_s:.1} s",
            round + 1
        );

        let slower = fanout.min(settle);
        rounds.push(json!({
            "fanout": fanout, "settle": settle, "slower": slower, "restart_s": restart_s,
        }));
    }

    let middle =
        |name: &str| median(rounds.iter().map(|round| round[name].as_f64().unwrap_or_default()));
    let mut metrics = match settings.holder {
        Holder::Reader => vec![
            Metric::at_least("fanout_last_vs_first", middle("fanout"), 0.8),
            Metric::at_least("settle_last_vs_first", middle("settle"), 0.8),
        ],
        Holder::Writer => vec![Metric::at_least("writer_last_vs_first", middle("slower"), 0.8)],
    };
    metrics.push(Metric::at_most("restart_s", middle("restart_s"), 5.0));
    Ok(Report { name: "held", metrics, rounds })
}

fn everything() -> Result<Subscription, BenchError> {
    Ok(Subscription::new("held", ["**"])?)
}

/// Runs one round of [`held`].
async fn held_once(db: &BenchDb, settings: &Settings) -> Result<Round, BenchError> {
    let events = settings.events.unwrap_or(1_000_000);
    db.script(FILL_OWED, &[("n", events)]).run_once(&db.client).await?;
    let newest = db.number("select max(seq)::float8 from {schema}.owed").await?;
    let half = events as f64 / 2.0;

    let holder = db.database.connect().await?;
    let hold = match settings.holder {
        Holder::Reader => "begin isolation level repeatable read; select 1",
        Holder::Writer => "begin; select pg_current_xact_id()",
    };
    holder.batch_execute(hold).await?;

    let (fanout, relay_restart_s) = fan_out_with_restart(db, newest - half).await?;
    let (settle, worker_restart_s) = settle_with_restart(db, settings, half).await?;

    holder.batch_execute("commit").await?;
    Ok(Round { fanout, settle, restart_s: worker_restart_s.max(relay_restart_s) })
}

/// Fans out all events, and restarts the relay once it has passed the event `restart_after`.
/// Returns the rate of the last tenth relative to the first, and the seconds of the restart.
async fn fan_out_with_restart(db: &BenchDb, restart_after: f64) -> Result<(f64, f64), BenchError> {
    let relay = db.engine()?.start().await?;
    let fanned_out = async || db.number(FANNED_OUT).await;
    until_over(&fanned_out, restart_after).await?;

    // Simulate a kill by skipping the shutdown.
    drop(relay);
    let reached = fanned_out().await?;
    let began = Instant::now();
    let relay = db.engine()?.start().await?;
    until_over(&fanned_out, reached + RESTARTED).await?;
    let restart_s = began.elapsed().as_secs_f64();

    db.until_false(OWED, LIMIT).await?;
    relay.shutdown().await;
    Ok((db.number(TENTHS_FANOUT).await?, restart_s))
}

/// Runs all jobs, and restarts the worker after `restart_after` of them. Returns the rate of the
/// last tenth relative to the first, and the seconds of the restart.
async fn settle_with_restart(
    db: &BenchDb,
    settings: &Settings,
    restart_after: f64,
) -> Result<(f64, f64), BenchError> {
    let count = Arc::new(AtomicU32::new(0));
    let start = async || {
        let seen = Arc::clone(&count);
        let handler = move |_: Delivery| {
            seen.fetch_add(1, Ordering::Relaxed);
            std::future::ready(())
        };
        let builder = db.engine()?.without_relay().queue("default", settings.concurrency);
        Ok::<_, BenchError>(builder.subscribe(everything()?, handler).start().await?)
    };
    let handled = async || Ok(f64::from(count.load(Ordering::Relaxed)));

    let worker = start().await?;
    until_over(&handled, restart_after).await?;
    worker.shutdown().await;

    let reached = handled().await?;
    let began = Instant::now();
    let worker = start().await?;
    until_over(&handled, reached + RESTARTED).await?;
    let restart_s = began.elapsed().as_secs_f64();

    db.until_false(UNFINISHED, LIMIT).await?;
    worker.shutdown().await;
    Ok((db.number(TENTHS_SETTLE).await?, restart_s))
}

/// Waits until `number` exceeds `bound`.
async fn until_over(
    number: impl AsyncFn() -> Result<f64, BenchError>,
    bound: f64,
) -> Result<(), BenchError> {
    let deadline = Instant::now() + LIMIT;
    while number().await? <= bound {
        if Instant::now() > deadline {
            return Err(BenchError::new("timed out waiting for the work to finish"));
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    Ok(())
}

/// Compares the fan-out rates with a large and a small backlog, and measures memory use.
pub(crate) async fn backlog(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let events = settings.events.unwrap_or(5_000_000);
    let mut rounds = Vec::new();
    for round in 0..settings.rounds {
        // Small runs surround the large one, so that drift in machine speed favours neither.
        let before = [rate(db, SMALL).await?, rate(db, SMALL).await?];
        let large = rate(db, events).await?;
        let after = [rate(db, SMALL).await?, rate(db, SMALL).await?];
        let small = median(before.into_iter().chain(after));

        let rss = memory::peak_mb()?;
        eprintln!(
            "round {}: {SMALL} owed: {small:.0} events/s; {events} owed: {large:.0} events/s; \
             {rss:.0} MB",
            round + 1
        );
        rounds.push(json!({"small": small, "large": large, "events": events, "rss_mb": rss}));
    }

    let ratio = median(rounds.iter().map(|round| quotient(round, "large", "small")));
    let metrics = vec![
        Metric::at_least("rate_vs_small", ratio, 0.9),
        Metric::at_most("relay_rss_mb", memory::peak_mb()?, 100.0),
    ];
    Ok(Report { name: "backlog", metrics, rounds })
}

async fn rate(db: &BenchDb, events: i64) -> Result<f64, BenchError> {
    db.script(FILL_OWED, &[("n", events)]).run_once(&db.client).await?;
    let relay = db.engine()?.start().await?;
    db.until_false(OWED, LIMIT).await?;
    relay.shutdown().await;
    db.number(FANOUT_RATE).await
}
