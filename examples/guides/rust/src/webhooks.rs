//! The examples of docs/application/webhooks.md.

use anyhow::{Result, bail};
// [start declare]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
// [end declare]
use sqlx::PgPool;

use crate::support::pool;

// [start declare]
#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
struct OrderPlaced {
    order: i64,
    amount: i32,
}
// [end declare]

// [start record]
async fn place_order(pool: &PgPool, tenant: &str, order: i64, amount: i32) -> Result<()> {
    let mut tx = pool.begin().await?;
    let insert = sqlx::query("insert into orders (id, amount) values ($1, $2)");
    insert.bind(order).bind(amount).execute(&mut *tx).await?;

    let event = OrderPlaced { order, amount }.event(format!("order:{order}"))?.tenant(tenant)?;
    Recorder::default().record(&mut tx, &event).await?;
    Ok(tx.commit().await?)
}
// [end record]

async fn declare(pool: &PgPool) -> Result<()> {
    // [start declare]
    let builder = Engine::with_pool(pool).strict(true);
    builder.event_with::<OrderPlaced>(EventType::external).declare_only().await?;
    // [end declare]
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => declare(pool).await,
        "record" => place_order(pool, "acme", 42, 12).await,
        _ => bail!("there is no scene {scene}"),
    }
}
