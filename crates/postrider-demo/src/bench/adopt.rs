//! Compares an insert into an adopted outbox table with `record`, with no other load.

use std::time::Duration;

use postrider::admin::{Admin, Outbox};
use serde_json::json;

use super::db::BenchDb;
use super::report::{Metric, Report, median};
use super::rounds::{CONNECTIONS, EMPTY, WRITE_RECORD, order, quotient};
use super::{BenchError, Settings, load};

const TABLES: &str = include_str!("../../bench/ours/adopt_tables.sql");
const INSERT: &str = include_str!("../../bench/ours/adopt_insert.sql");
const BOTH: &str = include_str!("../../bench/ours/adopt_both.sql");
const EMPTY_TABLES: &str = include_str!("../../bench/ours/adopt_empty.sql");

/// The name, script and table of each side, in running order. The first and last have no target.
const SIDES: [(&str, &str, &str); 5] = [
    ("no_trigger", INSERT, "outbox"),
    ("record", WRITE_RECORD, ""),
    ("adopted", INSERT, "adopted"),
    ("insert_and_record", BOTH, "outbox"),
    ("finished", INSERT, "finished"),
];

/// Measures transactions that write an order and its event.
pub(crate) async fn adopt(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    // Starting an engine declares the event types.
    db.engine()?.start().await?.shutdown().await;

    db.script(TABLES, &[]).run_once(&db.client).await?;
    let admin = Admin::connect(&db.database, &db.schema).await?;
    admin.adopt(&Outbox::new("ceiling.adopted")).await?;
    admin.adopt(&Outbox::new("ceiling.finished")).await?;
    admin.finish_adoption("ceiling.finished").await?;

    let time = Duration::from_secs(settings.seconds);
    let mut rounds = Vec::new();
    for round in 0..settings.rounds {
        let mut rates = serde_json::Map::new();
        for side in order(round, SIDES.len()) {
            db.script(&[EMPTY, EMPTY_TABLES].concat(), &[]).run_once(&db.client).await?;
            let (name, script, table) = SIDES[side];
            let script = db.script(&script.replace("{table}", table), &[]);
            let rate = load::rate(&db.database, &script, CONNECTIONS, time).await?;
            eprintln!("round {}: {name} {rate:.0} tx/s", round + 1);
            rates.insert(name.to_owned(), json!(rate));
        }
        rounds.push(rates.into());
    }

    if admin.adoptions().await?.iter().any(|table| table.waiting + table.set_aside > 0) {
        return Err(BenchError::new("some inserts were not recorded, so the rates mean nothing"));
    }

    let ratio = |other: &str| median(rounds.iter().map(|round| quotient(round, "adopted", other)));
    let metrics = vec![
        Metric::at_least("adopted_vs_record", ratio("record"), 0.5),
        Metric::at_least("adopted_vs_insert_and_record", ratio("insert_and_record"), 0.7),
    ];
    Ok(Report { name: "adopt", metrics, rounds })
}
