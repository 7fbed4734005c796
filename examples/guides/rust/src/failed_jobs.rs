//! The examples of docs/application/failed-jobs.md.

use anyhow::{Result, bail};
// [start cancel]
use postrider::job::Cancellation;
// [end cancel]
// [start declare]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

// [end declare]
use crate::support::pool;

/// Stands for a carrier that refuses the parcel of order 42.
async fn book_parcel(order: i64) -> Result<bool> {
    Ok(order != 42)
}

// [start declare]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.ship")]
struct Shipment {
    order: i64,
}

async fn ship(job: Job<Shipment>) -> Result<()> {
    if !book_parcel(job.arguments.order).await? {
        return Err(JobError::permanent("the carrier refuses the address").into());
    }
    Ok(())
}

fn shipping(pool: &PgPool) -> EngineBuilder {
    Engine::with_pool(pool).strict(true).job_with(
        |kind| kind.discard_event("shipment.failed").cancel_event("shipment.cancelled"),
        ship,
    )
}
// [end declare]

// [start refund]
async fn refund(delivery: Delivery) -> Result<()> {
    let Shipment { order } = delivery.event.data()?;
    println!("refunding order {order} after {}", delivery.event.event_type);
    Ok(())
}

fn worker(pool: &PgPool) -> Result<EngineBuilder> {
    let refunds = Subscription::new("refunds", ["shipment.failed", "shipment.cancelled"])?;
    Ok(shipping(pool).subscription_to(refunds, refund))
}
// [end refund]

// [start cancel]
async fn cancel_order(pool: &PgPool, order: i64, job_id: i64) -> Result<()> {
    let mut tx = pool.begin().await?;
    let job = JobHandle::<Shipment>::new(job_id);
    if Recorder::default().cancel_job(&mut tx, job.as_job()).await? == Cancellation::Cancelled {
        println!("order {order} will not be shipped");
    }
    Ok(tx.commit().await?)
}
// [end cancel]

async fn enqueue(pool: &PgPool, order: i64) -> Result<i64> {
    let request = Shipment { order }.request().key(format!("order:{order}"));
    Ok(request.enqueue(&mut pool.acquire().await?).await?.id())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "discard" => {
            worker(pool)?.declare_only().await?;
            enqueue(pool, 42).await?;
        }
        "cancel" => {
            let job_id = enqueue(pool, 43).await?;
            cancel_order(pool, 43, job_id).await?;
        }
        _ => bail!("there is no scene {scene}"),
    }
    worker(pool)?.run_due().await?;
    Ok(())
}
