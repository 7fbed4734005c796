//! The examples of docs/application/watch.md.

use anyhow::{Result, bail};
// [start declare]
use postrider::admin::{Include, Watch};
use postrider::prelude::*;
// [end declare]
use sqlx::PgPool;

use crate::support::pool;

async fn declare(pool: &PgPool) -> Result<()> {
    // [start declare]
    let watch = Watch::new("orders", "order.changed", "order:{id}");

    Engine::with_pool(pool)
        .strict(true)
        .declare(EventType::new("order.changed")?)
        .watch(watch.columns(["state"]).include(Include::New))
        .declare_only()
        .await?;
    // [end declare]
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    match scene {
        "declare" => declare(&pool().await?).await,
        _ => bail!("there is no scene {scene}"),
    }
}
