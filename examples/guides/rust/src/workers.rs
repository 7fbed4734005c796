//! The examples of docs/application/workers.md.

// [start main]
use std::time::Duration;

use anyhow::Result;
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
struct OrderPlaced {
    amount: i32,
}

async fn send_receipt(placed: Delivery<OrderPlaced>) {
    println!("receipt for {}: {} EUR", placed.event.subject, placed.data.amount);
}

#[tokio::main]
async fn main() -> Result<()> {
    let pool = PgPool::connect(&std::env::var("DATABASE_URL")?).await?;
    let engine = Engine::with_pool(&pool)
        .strict(true)
        .event::<OrderPlaced>()
        .subscription("receipts", send_receipt)
        .queue("default", 20)
        .drain_limit(Duration::from_secs(25))
        .migrate_on_start()
        .start()
        .await?;
    Ok(engine.run_until(stop_signal()).await?)
}
// [end main]

pub(crate) async fn play(scene: &str) -> Result<()> {
    anyhow::ensure!(scene == "work", "there is no scene {scene}");
    std::fs::write("worker.pid", std::process::id().to_string())?;
    tokio::task::spawn_blocking(main).await?
}
