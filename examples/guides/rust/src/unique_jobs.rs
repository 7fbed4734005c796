//! The examples of docs/application/unique-jobs.md.

use std::time::Duration;

use anyhow::{Result, bail};
// [start once]
use postrider::job::{Enqueued, JobState};
// [end once]
// [start declare]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;
// [end declare]

use crate::support::{advance, pool};

// [start declare]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "search.reindex")]
struct Reindex {
    product: i64,
}

async fn reindex(job: Job<Reindex>) {
    println!("indexing product {}", job.arguments.product);
}

fn worker(pool: &PgPool) -> EngineBuilder {
    Engine::with_pool(pool).strict(true).job(reindex)
}
// [end declare]

async fn unique(pool: &PgPool) -> Result<()> {
    worker(pool).declare_only().await?;
    let mut tx = pool.begin().await?;
    // [start unique]
    for product in [7, 7, 8, 7] {
        Reindex { product }.request().unique(Unique::by(["product"])).enqueue(&mut tx).await?;
    }
    // [end unique]
    tx.commit().await?;

    // One job at a time keeps the lines of the output in order.
    worker(pool).queue("default", 1).run_due().await?;
    Ok(())
}

async fn edit(pool: &PgPool, product: i64) -> Result<()> {
    let mut tx = pool.begin().await?;
    // [start debounce]
    let debounce = Duration::from_mins(5);
    let debounce_max = Duration::from_hours(1);
    let unique = Unique::by(["product"]).debounce(debounce, debounce_max);
    Reindex { product }.request().unique(unique).enqueue(&mut tx).await?;
    // [end debounce]
    Ok(tx.commit().await?)
}

async fn debounce(pool: &PgPool) -> Result<()> {
    edit(pool, 7).await?;
    advance(Duration::from_mins(3)).await?;
    edit(pool, 7).await?;
    advance(Duration::from_mins(3)).await?;
    assert_eq!(worker(pool).run_due().await?.completed, 0);
    advance(Duration::from_mins(2)).await?;
    worker(pool).run_due().await?;
    Ok(())
}

async fn once(pool: &PgPool) -> Result<()> {
    let mut tx = pool.begin().await?;
    // [start once]
    let unique = Unique::by(["product"])
        .in_states([JobState::Pending, JobState::Running, JobState::Completed])
        .within(Duration::from_hours(1));
    let job = Reindex { product: 8 }.request().unique(unique).enqueue(&mut tx).await?;
    if let Enqueued::Exists(_) = job.enqueued() {
        println!("exists");
    }
    // [end once]
    Ok(tx.commit().await?)
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "unique" => unique(pool).await,
        "debounce" => debounce(pool).await,
        "once" => once(pool).await,
        _ => bail!("there is no scene {scene}"),
    }
}
