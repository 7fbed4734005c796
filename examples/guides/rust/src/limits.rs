//! The examples of docs/application/limits.md.

// [start subscribe]
use std::time::Duration;

// [end subscribe]
use anyhow::{Result, bail};
// [start subscribe]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

// [end subscribe]
use crate::support::pool;

// [start subscribe]
#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
struct OrderPlaced {}

async fn send_receipt(placed: Delivery<OrderPlaced>) {
    println!("receipt sent for {}", placed.event.tenant);
}

fn shop(pool: &PgPool) -> EngineBuilder {
    let running_max = 5;
    let lanes = Lanes::by(LaneBy::Tenant, running_max).rate(2, Duration::from_secs(3600));

    let builder = Engine::with_pool(pool).strict(true).event::<OrderPlaced>();
    builder.subscription_with("mail", |it| it.lanes(lanes), send_receipt)
}
// [end subscribe]

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => shop(pool).declare_only().await?,
        "work" => _ = shop(pool).run_due().await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
