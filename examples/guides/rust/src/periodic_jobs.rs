//! The examples of docs/application/periodic-jobs.md.

use anyhow::{Result, bail};
// [start declare]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

// [end declare]
use crate::support::pool;

// [start declare]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "carts.purge")]
struct Purge {
    days: i32,
}

async fn purge_carts(job: Job<Purge>) {
    println!("deleting the carts that are older than {} days", job.arguments.days);
}

fn worker(pool: &PgPool) -> Result<EngineBuilder> {
    let nightly = Periodic::of(&Purge { days: 30 }, "carts.purge", "30 2 * * *")?;
    let nightly = nightly.time_zone("Europe/Berlin")?;

    Ok(Engine::with_pool(pool).app_name("shop").strict(true).job(purge_carts).periodic(nightly))
}
// [end declare]

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => worker(pool)?.declare_only().await?,
        "work" => _ = worker(pool)?.run_due().await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
