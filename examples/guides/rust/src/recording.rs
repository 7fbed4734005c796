//! The examples of docs/application/recording.md.

use anyhow::{Result, bail};
use postrider::Uuid;
// [start declare]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;
// [end declare]

use crate::support::pool;

// [start declare]
#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
struct OrderPlaced {
    order: i64,
    amount: i32,
}

#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.paid")]
struct OrderPaid {
    order: i64,
    amount: i32,
}

fn shop(pool: &PgPool) -> EngineBuilder {
    Engine::with_pool(pool).strict(true).event::<OrderPlaced>().event::<OrderPaid>()
}
// [end declare]

// [start record]
async fn place_order(pool: &PgPool, order: i64, amount: i32) -> Result<()> {
    let mut tx = pool.begin().await?;
    let insert = sqlx::query("insert into orders (id, amount) values ($1, $2)");
    insert.bind(order).bind(amount).execute(&mut *tx).await?;

    OrderPlaced { order, amount }.record(&mut tx, format!("order:{order}")).await?;
    Ok(tx.commit().await?)
}
// [end record]

// [start options]
async fn on_payment(pool: &PgPool, payment: Uuid, paid: &OrderPaid) -> Result<()> {
    let mut tx = pool.begin().await?;
    let update = sqlx::query("update orders set state = 'paid' where id = $1");
    update.bind(paid.order).execute(&mut *tx).await?;

    let event = paid.event(format!("order:{}", paid.order))?;
    let event = event.id(payment).tenant("acme")?.header("channel", "web")?;
    Recorder::default().record(&mut tx, &event).await?;
    Ok(tx.commit().await?)
}
// [end options]

async fn place(pool: &PgPool) -> Result<()> {
    // [start store]
    shop(pool).declare_only().await?;
    // [end store]
    place_order(pool, 42, 12).await
}

async fn pay_twice(pool: &PgPool) -> Result<()> {
    let payment = "6fa459ea-ee8a-4ca4-894e-db77e160355e".parse()?;
    let paid = OrderPaid { order: 42, amount: 12 };
    on_payment(pool, payment, &paid).await?;
    on_payment(pool, payment, &paid).await
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "place" => place(pool).await,
        "pay-twice" => pay_twice(pool).await,
        _ => bail!("there is no scene {scene}"),
    }
}
