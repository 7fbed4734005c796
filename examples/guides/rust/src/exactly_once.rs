//! The examples of docs/application/exactly-once.md.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Result, bail};
// [start inbox]
use postrider::inbox::Inbox;
// [end inbox]
// [start complete]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
// [end complete]
use sqlx::PgPool;
use tokio::sync::Mutex;
use uuid::Uuid;

use crate::support::{advance, pool};

// [start complete]
#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
struct OrderPlaced {
    order: i64,
    amount: i32,
}

async fn book(placed: Delivery<OrderPlaced>, mut tx: JobTransaction) -> Result<()> {
    let insert = sqlx::query("insert into ledger values ($1, $2)");
    insert.bind(placed.data.order).bind(placed.data.amount).execute(&mut *tx).await?;
    Ok(())
}
// [end complete]

// [start key]
async fn take_payment(placed: Delivery<OrderPlaced>) -> Result<()> {
    charge(placed.data.amount, placed.idempotency_key()).await
}
// [end key]

fn builder(pool: &PgPool) -> Result<EngineBuilder> {
    // [start complete]
    let builder = Engine::with_pool(pool).strict(true);
    let builder = builder.event::<OrderPlaced>().subscription("ledger", book);
    // [end complete]

    // [start key]
    let backoff = Backoff::list([Duration::from_secs(60)])?;
    let builder = builder.subscription_with("payments", |it| it.backoff(backoff), take_payment);
    // [end key]
    Ok(builder)
}

// [start inbox]
async fn add_points(pool: &PgPool, event_id: &str, points: i32) -> Result<()> {
    let mut tx = pool.begin().await?;
    if Inbox::new("loyalty")?.first_time(&mut tx, event_id).await? {
        sqlx::query("insert into points values ($1)").bind(points).execute(&mut *tx).await?;
    }
    Ok(tx.commit().await?)
}
// [end inbox]

/// Plays a provider whose first answer is lost.
async fn charge(amount: i32, key: Uuid) -> Result<()> {
    static CHARGED: Mutex<BTreeSet<Uuid>> = Mutex::const_new(BTreeSet::new());

    if CHARGED.lock().await.insert(key) {
        println!("key {key}: charged {amount} EUR");
        bail!("the answer was lost");
    }
    println!("key {key}: already charged");
    Ok(())
}

async fn work(pool: &PgPool) -> Result<()> {
    builder(pool)?.run_due().await?;
    advance(Duration::from_secs(120)).await?;
    builder(pool)?.run_due().await?;
    Ok(())
}

async fn receive_twice(pool: &PgPool) -> Result<()> {
    let event_id = std::env::var("EVENT_ID")?;
    add_points(pool, &event_id, 12).await?;
    add_points(pool, &event_id, 12).await
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => builder(pool)?.declare_only().await?,
        "work" => work(pool).await?,
        "receive-twice" => receive_twice(pool).await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
