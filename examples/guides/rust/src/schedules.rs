//! The examples of docs/application/schedules.md.

use anyhow::{Result, bail};
// [start declare]
use postrider::prelude::*;
use postrider::schedule::NewSchedule;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;
// [end declare]

use crate::support::pool;

// [start declare]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.repeat")]
struct Reorder {
    customer: i64,
}

async fn repeat_order(job: Job<Reorder>) {
    println!("placing the standing order of customer {}", job.arguments.customer);
}

fn worker(pool: &PgPool) -> EngineBuilder {
    Engine::with_pool(pool).strict(true).job(repeat_order)
}
// [end declare]

// [start set]
async fn choose_times(pool: &PgPool, customer: i64, cron: &str, zone: &str) -> Result<()> {
    let mut tx = pool.begin().await?;
    // Store the customer's choice in your own tables here.
    let key = format!("customer:{customer}");
    let schedule = NewSchedule::of(&Reorder { customer }, key, cron)?.time_zone(zone);
    Recorder::default().set_schedule(&mut tx, &schedule).await?;
    Ok(tx.commit().await?)
}
// [end set]

async fn choose(pool: &PgPool) -> Result<()> {
    worker(pool).declare_only().await?;
    choose_times(pool, 7, "0 8 * * MON", "Europe/Berlin").await
}

async fn stop(pool: &PgPool) -> Result<()> {
    let mut tx = pool.begin().await?;
    // [start delete]
    Recorder::default().delete_schedule(&mut tx, Reorder::KIND, "customer:7", "").await?;
    // [end delete]
    Ok(tx.commit().await?)
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "choose" => choose(pool).await,
        "work" => Ok(worker(pool).run_due().await.map(drop)?),
        "stop" => stop(pool).await,
        _ => bail!("there is no scene {scene}"),
    }
}
