//! The examples of docs/application/groups.md.

use anyhow::{Result, bail};
// [start handlers]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

// [end handlers]
use crate::support::pool;

// [start handlers]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "import.file")]
struct ImportFile(String);

#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "import.finished")]
struct ImportFinished {
    total: i64,
    completed: i64,
}

async fn import_file(job: Job<ImportFile>) -> Result<()> {
    load_prices(&job.arguments.0).await
}

async fn report(finished: Delivery<ImportFinished>) {
    let ImportFinished { total, completed } = finished.data;
    println!("{}: imported {completed} of {total} files", finished.event.subject);
}

fn worker(pool: &PgPool) -> EngineBuilder {
    Engine::with_pool(pool)
        .strict(true)
        .event::<ImportFinished>()
        .job(import_file)
        .subscription("import.report", report)
}
// [end handlers]

// [start enqueue]
async fn start_import(pool: &PgPool, files: &[&str]) -> Result<()> {
    let mut tx = pool.begin().await?;
    for &file in files {
        ImportFile(file.into()).request().group("import:42").enqueue(&mut tx).await?;
    }
    Recorder::default().close_group(&mut tx, "import:42", ImportFinished::TYPE, "").await?;
    Ok(tx.commit().await?)
}
// [end enqueue]

async fn load_prices(file: &str) -> Result<()> {
    if !file.ends_with(".csv") {
        return Err(JobError::permanent(format!("{file} is not a price list")).into());
    }
    Ok(())
}

async fn enqueue(pool: &PgPool) -> Result<()> {
    worker(pool).declare_only().await?;
    start_import(pool, &["tea.csv", "coffee.csv", "logo.png"]).await
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "enqueue" => enqueue(pool).await?,
        "work" => _ = worker(pool).run_due().await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
