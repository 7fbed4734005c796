//! Takes the snapshot of a large table beside a relay, while a writer aims at its locked rows.

use std::time::{Duration, Instant};

use postrider::admin::Admin;
use serde_json::json;

use super::db::BenchDb;
use super::report::{Metric, Report, percentile};
use super::{BenchError, Settings, memory};

const TABLE: &str = include_str!("../../bench/ours/snapshot_table.sql");
const WRITE: &str = include_str!("../../bench/ours/snapshot_write.sql");
const WRITER_PAUSE: Duration = Duration::from_millis(10);

pub(crate) async fn snapshot(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let rows = settings.events.unwrap_or(1_000_000);
    let engine = db.engine()?.start().await?;
    db.script(TABLE, &[("n", rows)]).run_once(&db.client).await?;
    let admin = Admin::connect(&db.database, &db.schema).await?;

    let started = Instant::now();
    let mut delays = Vec::new();
    let mut early_mb = None;
    let snapshot = admin.snapshot("ceiling.item", "order.placed", |now| {
        if now.rows >= rows / 10 && early_mb.is_none() {
            early_mb = memory::peak_mb().ok();
        }
    });

    let write = async {
        loop {
            match db.number(WRITE).await {
                Ok(delay) => delays.push(delay),
                Err(error) => break error,
            }
            tokio::time::sleep(WRITER_PAUSE).await;
        }
    };

    let recorded = tokio::select! {
        snapshot = snapshot => snapshot?.rows,
        error = write => return Err(error),
    };

    let seconds = started.elapsed().as_secs_f64();
    let peak_mb = memory::peak_mb()?;
    engine.shutdown().await;

    let rounds = vec![json!({
        "rows": recorded, "seconds": seconds, "writes": delays.len(), "peak_rss_mb": peak_mb,
        "writer_p99_ms": percentile(&delays, 0.99),
    })];

    let metrics = vec![
        Metric::at_most("writer_max_ms", percentile(&delays, 1.0), 100.0),
        Metric::at_most("rss_growth_mb", peak_mb - early_mb.unwrap_or(peak_mb), 5.0),
    ];
    Ok(Report { name: "snapshot", metrics, rounds })
}
