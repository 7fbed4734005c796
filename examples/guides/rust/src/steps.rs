//! The examples of docs/application/steps.md.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

// [start workflow]
use anyhow::Result;
// [end workflow]
use anyhow::{bail, ensure};
use postrider::Uuid;
// [start workflow]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
// [end workflow]
// [start transaction]
use sqlx::{PgConnection, PgPool};
// [end transaction]

use crate::support::{advance, pool};

// [start workflow]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.fulfil")]
struct Fulfil {
    id: i64,
}

async fn fulfil(job: Job<Fulfil>) -> Result<()> {
    let order = job.arguments.id;
    let steps = job.workflow();
    println!("attempt {}", job.attempt);

    let key = steps.idempotency_key("charge");
    let payment = steps.run("charge", charge_card(order, key)).await?;
    let parcel = steps.run("ship", book_parcel(order)).await?;
    steps.run("receipt", send_receipt(&payment, &parcel)).await?;
    Ok(())
}
// [end workflow]

// [start transaction]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.reward")]
struct Reward {
    id: i64,
}

async fn reward(job: Job<Reward>, pool: PgPool) -> Result<()> {
    let order = job.arguments.id;
    let steps = job.workflow();

    let mut tx = pool.begin().await?;
    steps.run_in("points", &mut tx, async |tx| add_points(tx, order).await).await?;
    Ok(tx.commit().await?)
}

async fn add_points(db: &mut PgConnection, order: i64) -> Result<()> {
    let insert = sqlx::query("insert into bonus (order_id, points) values ($1, 10)");
    insert.bind(order).execute(db).await?;
    Ok(())
}
// [end transaction]

fn builder(pool: &PgPool) -> EngineBuilder {
    // [start workflow]
    let builder = Engine::with_pool(pool).strict(true).job(fulfil);
    // [end workflow]
    // [start transaction]
    builder.job(reward)
    // [end transaction]
}

static IS_CARRIER_DOWN: AtomicBool = AtomicBool::new(true);

async fn charge_card(order: i64, _key: Uuid) -> Result<String> {
    println!("charged order {order}");
    Ok("pay_81".into())
}

async fn book_parcel(order: i64) -> Result<String> {
    ensure!(!IS_CARRIER_DOWN.swap(false, Ordering::Relaxed), "the carrier does not answer");
    println!("booked a parcel for order {order}");
    Ok("parcel_5".into())
}

async fn send_receipt(payment: &str, parcel: &str) -> Result<()> {
    println!("sent a receipt for {payment} and {parcel}");
    Ok(())
}

async fn work(pool: &PgPool) -> Result<()> {
    builder(pool).run_due().await?;
    Ok(())
}

async fn work_twice(pool: &PgPool) -> Result<()> {
    work(pool).await?;
    advance(Duration::from_mins(1)).await?;
    work(pool).await
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => Ok(builder(pool).declare_only().await?),
        "work" => work(pool).await,
        "work-twice" => work_twice(pool).await,
        _ => bail!("there is no scene {scene}"),
    }
}
