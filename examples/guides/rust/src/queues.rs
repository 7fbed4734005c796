//! The examples of docs/application/queues.md.

// [start policy]
use std::time::Duration;

// [end policy]
use anyhow::{Result, bail};
// [start policy]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
// [end policy]
use sqlx::PgPool;

use crate::support::pool;

// [start policy]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "report.build")]
struct Report {
    month: String,
}

#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "mail.receipt")]
struct Receipt {
    order: i64,
}

fn with_reports(builder: EngineBuilder) -> EngineBuilder {
    let timeout = Duration::from_mins(15);
    builder.job_with(
        |kind| kind.queue("reports").timeout(timeout).max_attempts(3).version(2),
        async |job: Job<Report>| println!("report for {}", job.arguments.month),
    )
}

fn with_receipts(builder: EngineBuilder) -> EngineBuilder {
    builder.job(async |job: Job<Receipt>| println!("receipt for order {}", job.arguments.order))
}
// [end policy]

async fn declare(pool: &PgPool) -> Result<()> {
    // [start declare]
    let builder = Engine::with_pool(pool).strict(true);
    with_receipts(with_reports(builder)).declare_only().await?;
    // [end declare]
    Ok(())
}

async fn work(pool: &PgPool) -> Result<()> {
    // [start run]
    let builder = Engine::with_pool(pool).strict(true).queue("reports", 2);
    with_reports(builder).start().await?.run_until(stop_signal()).await?;
    // [end run]
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => declare(pool).await,
        "work" => work(pool).await,
        _ => bail!("there is no scene {scene}"),
    }
}
