//! The examples of docs/application/failing-steps.md.

use std::time::Duration;

use anyhow::{Result, bail};
// [start undo]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

// [end undo]
use crate::support::{advance, pool};

// [start undo]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.fulfil")]
struct Fulfil(i64);

async fn fulfil(job: Job<Fulfil>) -> Result<()> {
    let Fulfil(order) = job.arguments;
    let steps = job.workflow();
    let attempts = |count| StepOptions::new().max_attempts(count);

    let payment = steps.run_with("charge", attempts(5), charge_card(order)).await??;
    if let Err(failure) = steps.run_with("ship", attempts(3), book_parcel(order)).await? {
        steps.run("refund", refund(&payment, failure.attempts)).await?;
    }
    Ok(())
}

fn worker(pool: &PgPool) -> EngineBuilder {
    Engine::with_pool(pool).strict(true).job(fulfil)
}
// [end undo]

async fn charge_card(order: i64) -> Result<String> {
    if order == 43 {
        return Err(JobError::permanent("the card has expired").into());
    }
    println!("charged order {order}");
    Ok("pay_81".into())
}

async fn book_parcel(order: i64) -> Result<()> {
    println!("asking the carrier to take order {order}");
    bail!("the carrier does not answer")
}

async fn refund(payment: &str, attempts: i32) -> Result<()> {
    println!("refunded {payment} after {attempts} attempts to ship");
    Ok(())
}

async fn work_thrice(pool: &PgPool) -> Result<()> {
    for _ in 0..2 {
        worker(pool).run_due().await?;
        advance(Duration::from_secs(60)).await?;
    }
    worker(pool).run_due().await?;
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => worker(pool).declare_only().await?,
        "work" => _ = worker(pool).run_due().await?,
        "work-thrice" => work_thrice(pool).await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
