//! The examples of docs/application/batches.md.

use anyhow::{Result, bail};
// [start handler]
use postrider::prelude::*;
use serde::Deserialize;
// [end handler]
use sqlx::PgPool;

use crate::support::pool;

// [start handler]
#[derive(Deserialize)]
struct Product {
    name: String,
}

async fn index(batch: Batch) -> Result<()> {
    let mut names = Vec::new();
    for (at, delivery) in batch.deliveries().iter().enumerate() {
        let Product { name } = delivery.event.data()?;
        if name.is_empty() {
            batch.fail(at, JobError::permanent("the product has no name").into());
        } else {
            names.push(name);
        }
    }
    add_to_index(&names).await
}
// [end handler]

// [start pipelined]
#[derive(Deserialize)]
struct Move {
    amount: i32,
}

async fn book(batch: Batch, mut tx: JobTransaction) -> Result<()> {
    let sql = "update stock set count = count + $2 where item = $1 and count + $2 >= 0";
    for (at, delivery) in batch.deliveries().iter().enumerate() {
        if batch.is_held_back(at) {
            continue;
        }
        let Move { amount } = delivery.event.data()?;
        let update = sqlx::query(sql).bind(&delivery.event.key).bind(amount);
        if update.execute(&mut *tx).await?.rows_affected() == 0 {
            batch.fail(at, "not enough in stock".into());
        }
    }
    Ok(())
}
// [end pipelined]

fn builder(pool: &PgPool) -> Result<EngineBuilder> {
    // [start handler]
    let builder = Engine::with_pool(pool)
        .strict(true)
        .declare(EventType::new("product.changed")?)
        .subscription_to(Subscription::new("search", ["product.changed"])?.batch(200), index);
    // [end handler]

    // [start pipelined]
    let builder = builder
        .declare(EventType::new("stock.moved")?)
        .subscription_to(Subscription::new("stock", ["stock.moved"])?.pipelined(), book);
    // [end pipelined]
    Ok(builder)
}

async fn add_to_index(names: &[String]) -> Result<()> {
    println!("one request indexes {}", names.join(", "));
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => builder(pool)?.declare_only().await?,
        "work" => _ = builder(pool)?.run_due().await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
