//! The examples of docs/application/subscriptions.md.

use anyhow::{Result, bail};
// [start backfill]
use postrider::admin::Since;
// [end backfill]
// [start glob]
use postrider::prelude::*;
// [end glob]
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

use crate::support::pool;

// [start glob]
async fn audit(delivery: Delivery) {
    println!("audit: {} {}", delivery.event.subject, delivery.event.event_type);
}
// [end glob]

// [start filter]
#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
struct OrderPlaced {
    amount: i32,
}

async fn review(placed: Delivery<OrderPlaced>) {
    println!("review: {} for {} EUR", placed.event.subject, placed.data.amount);
}
// [end filter]

// [start backfill]
#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.paid")]
struct OrderPaid {
    amount: i32,
}

async fn count_revenue(paid: Delivery<OrderPaid>) {
    println!("revenue: {} EUR", paid.data.amount);
}
// [end backfill]

fn builder(pool: &PgPool) -> Result<EngineBuilder> {
    // [start glob]
    let orders = Subscription::new("audit", ["order.*"])?;
    let builder = Engine::with_pool(pool).strict(true).subscription_to(orders, audit);
    // [end glob]

    // [start filter]
    let large = "$.data.amount > 100";
    let builder = builder.subscription_with("review", |it| it.filter(large), review);
    // [end filter]
    Ok(builder)
}

async fn backfill(builder: EngineBuilder) -> Result<()> {
    // [start backfill]
    let builder = builder.subscription("revenue", count_revenue).backfill(Since::Beginning);
    // [end backfill]
    builder.run_due().await?;
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let builder = builder(&pool().await?)?;
    match scene {
        "declare" => builder.declare_only().await?,
        "work" => _ = builder.run_due().await?,
        "backfill" => backfill(builder).await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
