//! Compares watched tables with a hand-written trigger and with no trigger, and a timer with
//! `enqueue`.
//!
//! Both sides of a ratio run the same writes on identical tables, with no other load.

use std::time::Duration;

use postrider::{Job, Kind};
use serde_json::{Value, json};

use super::db::BenchDb;
use super::report::{Metric, Report, median};
use super::rounds::{CONNECTIONS, EMPTY, order, quotient};
use super::{BenchError, Settings, load};

const TABLES: &str = include_str!("../../bench/ours/watch_tables.sql");
const WRITE: &str = include_str!("../../bench/ours/watch_write.sql");
const UNWATCHED: &str = include_str!("../../bench/ours/watch_unwatched.sql");
const TIMER_TABLES: &str = include_str!("../../bench/ours/timer_tables.sql");
const TIMER_MOVE: &str = include_str!("../../bench/ours/timer_move.sql");
const TIMER_ENQUEUE: &str = include_str!("../../bench/ours/timer_enqueue.sql");

/// The name, script and table of each side, in running order.
const SIDES: [(&str, &str, &str); 8] = [
    ("by_hand", WRITE, "by_hand"),
    ("watched", WRITE, "watched"),
    ("no_trigger", UNWATCHED, "bare"),
    ("unwatched", UNWATCHED, "watched"),
    ("unwatched_named_only", UNWATCHED, "named"),
    // The cost of a hand-written trigger condition. It has no target.
    ("unwatched_by_hand", UNWATCHED, "by_hand"),
    ("timer", TIMER_MOVE, "timed"),
    ("enqueue", TIMER_ENQUEUE, "untimed"),
];

/// Measures inserts and updates on a watched table, updates of an unwatched column, and updates
/// that move a timer's job.
pub(crate) async fn watch(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let time = Duration::from_secs(settings.seconds);
    let mut rounds = Vec::new();
    // Starting an engine declares the event types and the kind.
    let builder = db.engine()?.handle(Kind::named("remind")?, async |_: Job<Value>| ());
    builder.start().await?.shutdown().await;

    for round in 0..settings.rounds {
        db.script(EMPTY, &[]).run_once(&db.client).await?;
        db.script(TABLES, &[]).run_once(&db.client).await?;
        db.script(TIMER_TABLES, &[]).run_once(&db.client).await?;

        let mut rates = serde_json::Map::new();
        for side in order(round, SIDES.len()) {
            let (name, script, table) = SIDES[side];
            let script = db.script(&script.replace("{table}", table), &[]);
            let rate = load::rate(&db.database, &script, CONNECTIONS, time).await?;
            eprintln!("round {}: {name} {rate:.0} tx/s", round + 1);
            rates.insert(name.to_owned(), json!(rate));
        }
        rounds.push(rates.into());
    }

    let ratio = |a: &str, b: &str| median(rounds.iter().map(|round| quotient(round, a, b)));
    let metrics = vec![
        Metric::at_least("watch_vs_handwritten", ratio("watched", "by_hand"), 0.9),
        Metric::at_least("unwatched_vs_none", ratio("unwatched", "no_trigger"), 0.97),
        Metric::at_least(
            "unwatched_named_only_vs_none",
            ratio("unwatched_named_only", "no_trigger"),
            0.97,
        ),
        Metric::at_most("timer_time_vs_enqueue", ratio("enqueue", "timer"), 1.5),
    ];
    Ok(Report { name: "watch", metrics, rounds })
}
