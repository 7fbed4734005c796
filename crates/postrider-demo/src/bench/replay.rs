//! The `replay` benchmark: a replay against the fan-out of the same events.
//!
//! Both sides create one job per event for the same subscription, and no worker runs them.

use std::time::Duration;

use postrider::admin::{Admin, NewReplay, Since};
use postrider::{Delivery, Subscription};
use serde_json::json;

use super::db::BenchDb;
use super::report::{Metric, Report, median};
use super::rounds::{FILL_OWED, quotient, relay_owed};
use super::{BenchError, Settings};

const RESET: &str = include_str!("../../bench/ours/replay_reset.sql");
const RATE: &str = include_str!("../../bench/ours/replay_rate.sql");

/// The most jobs that a replay may leave unfinished.
const BACKLOG_MAX: i32 = 100_000;
/// The most events per round: a replay creates no jobs while its backlog is over nine tenths full.
const EVENTS_MAX: i64 = 90_000;

/// Compares the rates at which a replay and a relay create jobs.
pub(crate) async fn replay(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let events = settings.events.unwrap_or(EVENTS_MAX);
    if events > EVENTS_MAX {
        return Err(BenchError::new(format!("this benchmark takes up to {EVENTS_MAX} events")));
    }

    let subscription = Subscription::new("audit", ["**"])?;
    db.engine()?.subscribe(subscription, async |_: Delivery| ()).start().await?.shutdown().await;
    let admin = Admin::connect(&db.database, &db.schema).await?;

    let mut rounds = Vec::new();
    for round in 1..=settings.rounds {
        // The sides cannot alternate, because only events that were fanned out can be replayed.
        db.script(FILL_OWED, &[("n", events)]).run_once(&db.client).await?;
        let fanout = relay_owed(db, 1).await?;
        let replay = replay_all(db, &admin).await?;
        eprintln!("round {round}: fan-out {fanout:.0}, replay {replay:.0} events/s");
        rounds.push(json!({"fanout": fanout, "replay": replay}));
    }

    let ratio = median(rounds.iter().map(|round| quotient(round, "replay", "fanout")));
    let metrics = vec![Metric::at_least("replay_vs_fanout", ratio, 0.8)];
    Ok(Report { name: "replay", metrics, rounds })
}

/// Replays all events and returns events per second.
async fn replay_all(db: &BenchDb, admin: &Admin) -> Result<f64, BenchError> {
    db.script(RESET, &[]).run_once(&db.client).await?;
    let mut new = NewReplay::new("audit", Since::Beginning);
    new.backlog_max = BACKLOG_MAX;

    let engine = db.engine()?.start().await?;
    // An engine that has just connected assumes live traffic, to which the replay would yield.
    tokio::time::sleep(Duration::from_secs(1)).await;
    admin.start_replay(&new).await?;
    let sends = "select phase in ('counting', 'sending') from {schema}.replay";
    db.until_false(sends, Duration::from_secs(300)).await?;
    engine.shutdown().await;

    let rate = db.number(RATE).await?;
    db.script(RESET, &[]).run_once(&db.client).await?;
    Ok(rate)
}
