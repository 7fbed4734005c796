//! The examples of docs/application/jobs.md.

use std::time::Duration;

use anyhow::{Result, bail};
// [start declare]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

// [end declare]
use crate::support::{advance, pool};

// [start declare]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "mail.send")]
struct Mail {
    to: String,
    subject: String,
}

async fn send_mail(job: Job<Mail>) {
    println!("to {}: {}", job.arguments.to, job.arguments.subject);
}

fn worker(pool: &PgPool) -> EngineBuilder {
    Engine::with_pool(pool).strict(true).job_with(|kind| kind.max_attempts(5), send_mail)
}
// [end declare]

// [start enqueue]
async fn place_order(pool: &PgPool, order: i64, amount: i32, to: String) -> Result<()> {
    let mut tx = pool.begin().await?;
    let insert = sqlx::query("insert into orders (id, amount) values ($1, $2)");
    insert.bind(order).bind(amount).execute(&mut *tx).await?;

    let mail = Mail { to, subject: format!("Your receipt for order {order}") };
    mail.enqueue(&mut tx).await?;
    Ok(tx.commit().await?)
}
// [end enqueue]

async fn receipt(pool: &PgPool) -> Result<()> {
    worker(pool).declare_only().await?;
    place_order(pool, 42, 12, "ada@example.com".into()).await?;
    worker(pool).run_due().await?;
    Ok(())
}

async fn review(pool: &PgPool) -> Result<()> {
    let mut tx = pool.begin().await?;
    // [start delay]
    let mail = Mail { to: "ada@example.com".into(), subject: "How was your order?".into() };
    let three_days = Duration::from_secs(3 * 86_400);
    mail.request().delay(three_days).priority(Priority::Low).enqueue(&mut tx).await?;
    // [end delay]
    Ok(tx.commit().await?)
}

async fn late_code(pool: &PgPool) -> Result<()> {
    let mut tx = pool.begin().await?;
    // [start expiry]
    let mail = Mail { to: "ada@example.com".into(), subject: "Your sign-in code".into() };
    let five_minutes = Duration::from_secs(5 * 60);
    mail.request().priority(Priority::High).expires_after(five_minutes).enqueue(&mut tx).await?;
    // [end expiry]
    tx.commit().await?;

    advance(Duration::from_secs(6 * 60)).await?;
    worker(pool).run_due().await?;
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "receipt" => receipt(pool).await?,
        "review" => review(pool).await?,
        "late-code" => late_code(pool).await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
