//! The examples of docs/application/job-logs.md.

use std::time::Duration;

use anyhow::{Result, bail};
// [start follow]
use postrider::job::Awaited;
// [end follow]
// [start declare]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

// [end declare]
use crate::support::pool;

// [start declare]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "stock.import")]
struct Import {
    products: Vec<String>,
}

async fn import_stock(job: Job<Import>) {
    for product in &job.arguments.products {
        // Store the product here.
        job.log(format!("imported {product}"));
    }
}

fn worker(pool: &PgPool) -> EngineBuilder {
    Engine::with_pool(pool).strict(true).job(import_stock)
}
// [end declare]

// [start follow]
fn follower(pool: &PgPool) -> Result<Follower> {
    Ok(Follower::with_pool(pool)?)
}

async fn show_log(follower: &Follower, job_id: i64, mut after: i32) -> Result<()> {
    let job = JobHandle::<Import>::new(job_id);
    let timeout = Duration::from_secs(5 * 60);
    while let Awaited::Done(page) = follower.read_log(job.as_job(), after, timeout).await? {
        for entry in &page.entries {
            if entry.level.is_none() && entry.dropped == 0 {
                println!("{}: {}", entry.number, entry.text());
            }
            after = entry.number;
        }
        if page.is_last {
            return Ok(());
        }
    }
    bail!("the job has logged nothing for five minutes")
}
// [end follow]

async fn follow(pool: &PgPool) -> Result<()> {
    worker(pool).declare_only().await?;
    let import = Import { products: ["tea", "coffee", "cocoa"].map(String::from).into() };
    let job = import.enqueue(&mut pool.acquire().await?).await?;
    worker(pool).run_due().await?;
    show_log(&follower(pool)?, job.id(), 0).await
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "follow" => follow(pool).await?,
        "resume" => show_log(&follower(pool)?, 1, 2).await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
