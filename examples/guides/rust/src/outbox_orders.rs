//! The order service of docs/start/outbox.md.

// [start declare]
use std::env::var;

use anyhow::Result;
use postrider::prelude::*;
use postrider::sink::SinkKind;
use serde::{Deserialize, Serialize};
use sqlx::{PgPool, PgTransaction};

#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
struct OrderPlaced {
    order: i64,
    state: String,
}

#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.changed")]
struct OrderChanged {
    order: i64,
    state: String,
}

async fn declare(pool: &PgPool) -> Result<()> {
    let url = format!("kafka://{}", var("KAFKA_SERVERS")?);
    let out = Subscription::new("orders.out", ["order.*"])?
        .sink(SinkKind::Kafka, [("url", url), ("topic", var("KAFKA_TOPIC")?)])
        .pipelined();

    let engine = Engine::with_pool(pool)
        .strict(true)
        .event_with::<OrderPlaced>(EventType::external)
        .event_with::<OrderChanged>(EventType::external)
        .sink(postrider_sinks::kafka())
        .forward(out);
    Ok(engine.declare_only().await?)
}
// [end declare]

// [start record]
async fn place_order(tx: &mut PgTransaction<'_>, order: i64, amount: i32) -> Result<()> {
    let insert = sqlx::query("insert into orders (id, amount) values ($1, $2)");
    insert.bind(order).bind(amount).execute(&mut **tx).await?;

    let placed = OrderPlaced { order, state: "placed".into() };
    placed.record(tx, format!("order:{order}")).await?;
    Ok(())
}

async fn change_order(tx: &mut PgTransaction<'_>, order: i64, state: &str) -> Result<()> {
    let update = sqlx::query("update orders set state = $1 where id = $2");
    update.bind(state).bind(order).execute(&mut **tx).await?;

    let changed = OrderChanged { order, state: state.into() };
    changed.record(tx, format!("order:{order}")).await?;
    Ok(())
}
// [end record]

// [start main]
#[tokio::main]
async fn main() -> Result<()> {
    let pool = PgPool::connect(&var("DATABASE_URL")?).await?;
    declare(&pool).await?;

    let create = "create table if not exists public.orders (
        id bigint primary key, amount int, state text default 'placed')";
    sqlx::query(create).execute(&pool).await?;

    let mut tx = pool.begin().await?;
    place_order(&mut tx, 1, 12).await?;
    tx.commit().await?;

    let mut tx = pool.begin().await?;
    place_order(&mut tx, 2, 99).await?;
    tx.rollback().await?; // The customer's card was declined.

    let mut tx = pool.begin().await?;
    place_order(&mut tx, 3, 30).await?;
    tx.commit().await?;

    for (order, state) in [(1, "paid"), (3, "cancelled"), (1, "shipped")] {
        let mut tx = pool.begin().await?;
        change_order(&mut tx, order, state).await?;
        tx.commit().await?;
    }
    Ok(())
}
// [end main]

pub(crate) async fn play(scene: &str) -> Result<()> {
    match scene {
        // The reader's `main` starts a runtime of its own.
        "main" => tokio::task::spawn_blocking(main).await?,
        _ => anyhow::bail!("there is no scene {scene}"),
    }
}
