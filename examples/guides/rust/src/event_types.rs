//! The examples of docs/application/event-types.md.

use anyhow::{Result, bail};
// [start declare]
use postrider::event::{Check, TypeSchema};
use postrider::prelude::*;
// [end declare]
use sqlx::PgPool;

use crate::support::pool;

async fn declare(pool: &PgPool) -> Result<()> {
    // [start declare]
    let schema = serde_json::from_slice(&std::fs::read("order.json")?)?;
    let placed = EventType::new("order.placed")?
        .description("A customer has placed an order.")
        .schema(TypeSchema::new(schema)?, Check::Enforce)
        .version(2);

    Engine::with_pool(pool).strict(true).declare(placed).declare_only().await?;
    // [end declare]
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => declare(pool).await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
