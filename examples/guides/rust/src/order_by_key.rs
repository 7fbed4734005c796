//! The examples of docs/application/order-and-limits.md.

use anyhow::{Result, bail};
// [start subscribe]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

// [end subscribe]
use crate::support::pool;

// [start subscribe]
#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.changed")]
struct OrderChanged {
    state: String,
}

async fn track(changed: Delivery<OrderChanged>) -> Result<()> {
    let state = changed.data.state.as_str();
    if !["paid", "packed", "shipped"].contains(&state) {
        return Err(JobError::permanent("unknown state").into());
    }
    println!("{} is {state}", changed.event.key);
    Ok(())
}

fn shop(pool: &PgPool) -> EngineBuilder {
    let builder = Engine::with_pool(pool).strict(true).event::<OrderChanged>();
    builder.subscription_with("tracking", |it| it.in_order(OnFailure::Park), track)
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
