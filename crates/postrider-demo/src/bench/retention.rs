//! The `retention` benchmark: the cost of a year of partitions, and of expiring a large day.
//!
//! Rates with 365 past days are compared with those of the default retention, 7 days. The large
//! days are filled first, so that the kernel has written them out when they are dropped.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use postrider::admin::{Admin, EventFilter};
use postrider::{Delivery, Glob, Handle, Subscription};
use serde_json::json;
use tokio::task::JoinSet;

use super::db::BenchDb;
use super::report::{Metric, Report, median};
use super::rounds::{DRAIN_RATE, WRITE_RECORD, order, relay_owed, with_relays};
use super::{BenchError, Settings, load};

const DAYS: &str = include_str!("../../bench/ours/retention_days.sql");
const TODAY: &str = include_str!("../../bench/ours/retention_today.sql");
const FILL: &str = include_str!("../../bench/ours/retention_fill.sql");
const ATTACH: &str = include_str!("../../bench/ours/retention_attach.sql");

/// The used part of the server's lock table.
const LOCK_TABLE: &str = "select count(*) / current_setting('max_locks_per_transaction')::float8
    / current_setting('max_connections')::float8 from pg_locks where not fastpath";

/// The ages of the day that expires whole, and of the day whose orders are retained.
const WHOLE: i64 = 401;
const PARTLY: i64 = 400;
/// The most events per side and round for the fan-out and drain rates.
const RATE_EVENTS: i64 = 50_000;
const SEARCHES: usize = 40;
const WRITERS: usize = 4;

pub(crate) async fn retention(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let events = settings.events.unwrap_or(10_000_000);
    let mixed = (events / 20).max(1_000);

    eprintln!("filling a day with {events} events");
    for (age, rows) in [(WHOLE, events), (PARTLY, mixed)] {
        let other = db.database.connect().await?;
        let [of_events, of_fanouts] = [0, 1]
            .map(|fanout| db.script(FILL, &[("age", age), ("rows", rows), ("fanout", fanout)]));
        tokio::try_join!(of_events.run_once(&db.client), of_fanouts.run_once(&other))?;
    }

    worker(db, settings).await?.shutdown().await;

    let mut rounds = Vec::new();
    let mut ratios = Vec::new();
    for round in 0..settings.rounds {
        let mut sides = [[0.0; 3]; 2];
        for side in order(round, 2) {
            db.script(DAYS, &[("days", [7, 365][side])]).run_once(&db.client).await?;
            sides[side] = Box::pin(rates(db, settings, events.min(RATE_EVENTS))).await?;
        }

        let [week, year] = sides;
        eprintln!("round {}: record, fan-out, drain: week {week:.0?}, year {year:.0?}", round + 1);
        rounds.push(json!({
            "record_week": week[0], "fanout_week": week[1], "drain_week": week[2],
            "record_year": year[0], "fanout_year": year[1], "drain_year": year[2]
        }));
        ratios.push([0, 1, 2].map(|rate: usize| year[rate] / week[rate].max(1.0)));
    }

    db.script(DAYS, &[("days", 365)]).run_once(&db.client).await?;
    let engine = worker(db, settings).await?;
    let admin = Admin::connect(&db.database.clone().pool_size(SEARCHES), &db.schema).await?;
    // Runs the engine's first round of maintenance now, because it would compete with the measured
    // drop for its locks.
    engine.maintain().await?;

    let whole = expire(db, WHOLE, 100).await?;
    admin.set_retention(&Glob::parse("order.*")?, Duration::from_secs(510 * 86_400)).await?;
    // What stays are the orders, and the 90 pinned events of the other type.
    let by_type = expire(db, PARTLY, mixed / 10 + 90).await?;
    let (failed, lock_table) = search(db, &admin).await?;
    engine.shutdown().await;

    rounds.push(json!({
        "dropped_events": events, "files_deleted_ms": whole.freed_ms,
        "by_type_events": mixed, "by_type_ms": by_type.freed_ms
    }));

    let ratio = |rate: usize| median(ratios.iter().map(|round| round[rate]));
    let metrics = vec![
        Metric::at_most("drop_day_ms", whole.gone_ms, 1_000.0),
        Metric::at_most("drop_longest_write_ms", whole.write_ms, 100.0),
        Metric::at_most("by_type_longest_write_ms", by_type.write_ms, 100.0),
        Metric::at_least("record_year_vs_week", ratio(0), 0.9),
        Metric::at_least("fanout_year_vs_week", ratio(1), 0.9),
        Metric::at_least("drain_year_vs_week", ratio(2), 0.9),
        Metric::at_most("lock_table_peak", lock_table, 0.8),
        Metric::at_most("failed_searches", failed, 0.0),
    ];
    Ok(Report { name: "retention", metrics, rounds })
}

/// Starts an engine that handles every event.
async fn worker(db: &BenchDb, settings: &Settings) -> Result<Handle, BenchError> {
    let engine = db.engine()?.queue("default", settings.concurrency);
    let engine = engine.subscribe(Subscription::new("drain", ["**"])?, async |_: Delivery| ());
    Ok(engine.start().await?)
}

/// Measures the rates of recording, of fan-out, and of claiming, reading and settling.
async fn rates(db: &BenchDb, settings: &Settings, events: i64) -> Result<[f64; 3], BenchError> {
    db.script(TODAY, &[("rows", 0)]).run_once(&db.client).await?;
    let time = Duration::from_secs(settings.seconds);
    let record = with_relays(db, &db.script(WRITE_RECORD, &[]), time, 1).await?;

    db.script(TODAY, &[("rows", events)]).run_once(&db.client).await?;
    let fanout = relay_owed(db, 1).await?;

    let engine = worker(db, settings).await?;
    db.until_false("select exists (select from {schema}.job)", Duration::from_secs(300)).await?;
    engine.shutdown().await;
    Ok([record, fanout, db.number(DRAIN_RATE).await?])
}

/// How long the expiry of a day took, including retries.
struct Expired {
    /// Until other sessions saw that the partition was gone.
    gone_ms: f64,
    /// Until its files were deleted too. PostgreSQL does that after the commit, without locks, at
    /// the speed of the file system.
    freed_ms: f64,
    /// The longest write in all that time.
    write_ms: f64,
}

/// Expires a filled day beside writers, and checks that `left` events remain.
async fn expire(db: &BenchDb, age: i64, left: i64) -> Result<Expired, BenchError> {
    db.script(ATTACH, &[("age", age)]).run_once(&db.client).await?;
    let stop = Arc::new(AtomicBool::new(false));
    let writers = start_writers(db, &stop).await?;

    // By this clock, the day is just past the benchmark's default retention of 500 days.
    let step = format!(
        "select result from {}.expire_event_day(current_date - {age}, 2000, now() + '102 days')",
        db.schema.quoted()
    );
    let partition = format!("{{schema}}.partition_of('event', current_date - {age})");
    let oid = db.number(&format!("select {partition}::regclass::oid::bigint::float8")).await?;
    let exists = format!("select exists (select from pg_class where oid = {oid})");

    let maintenance = db.database.connect().await?;
    maintenance.batch_execute("set timezone = 'UTC'; set jit = off").await?;
    let started = Instant::now();
    let elapsed_ms = || started.elapsed().as_secs_f64() * 1e3;

    let freed = async {
        loop {
            match maintenance.query_one(&step, &[]).await?.try_get::<_, &str>(0)? {
                "more" => {}
                "busy" => tokio::time::sleep(Duration::from_millis(100)).await,
                "dropped" => return Ok(elapsed_ms()),
                other => return Err(BenchError::new(format!("the day was not dropped: {other}"))),
            }
        }
    };
    let gone =
        async { db.until_false(&exists, Duration::from_secs(300)).await.map(|()| elapsed_ms()) };
    let (freed_ms, gone_ms) = tokio::try_join!(freed, gone)?;

    // Lets the writers continue briefly, because they must plan their statements again after the
    // drop.
    tokio::time::sleep(Duration::from_millis(500)).await;
    stop.store(true, Ordering::Relaxed);
    let longest = load::all(writers).await?.into_iter().max().unwrap_or_default();

    let count = format!(
        "select count(*)::float8 from {{schema}}.event where occurred_at = current_date - {age}"
    );
    let found = db.number(&count).await? as i64;
    if found != left {
        return Err(BenchError::new(format!("the expired day has {found} events, not {left}")));
    }
    Ok(Expired { gone_ms, freed_ms, write_ms: longest.as_secs_f64() * 1e3 })
}

/// Starts writers that record until `stop` is set, and then return their longest transaction.
async fn start_writers(
    db: &BenchDb,
    stop: &Arc<AtomicBool>,
) -> Result<JoinSet<Result<Duration, BenchError>>, BenchError> {
    let mut writers = JoinSet::new();
    for _ in 0..WRITERS {
        let script = db.script(WRITE_RECORD, &[]).prepare(db.database.connect().await?).await?;
        // The first call compiles the functions.
        script.run().await?;

        let stop = Arc::clone(stop);
        writers.spawn(async move {
            let mut longest = Duration::ZERO;
            while !stop.load(Ordering::Relaxed) {
                let started = Instant::now();
                script.run().await?;
                longest = longest.max(started.elapsed());
                tokio::time::sleep(Duration::from_millis(2)).await;
            }
            Ok(longest)
        });
    }
    Ok(writers)
}

/// Lists events on many new connections at once, beside writers. Returns the number of failed
/// lists and the peak use of the lock table.
async fn search(db: &BenchDb, admin: &Admin) -> Result<(f64, f64), BenchError> {
    let stop = Arc::new(AtomicBool::new(false));
    let writers = start_writers(db, &stop).await?;

    let mut searches = JoinSet::new();
    for _ in 0..SEARCHES {
        let admin = admin.clone();
        searches.spawn(async move { admin.events(&EventFilter::default()).await.is_ok() });
    }

    let mut failed = 0.0;
    let mut peak = 0.0_f64;
    while !searches.is_empty() {
        peak = peak.max(db.number(LOCK_TABLE).await?);
        while let Some(outcome) = searches.try_join_next() {
            failed += f64::from(!matches!(outcome, Ok(true)));
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }

    stop.store(true, Ordering::Relaxed);
    load::all(writers).await?;
    Ok((failed, peak))
}
