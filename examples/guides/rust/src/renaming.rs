//! The examples of docs/application/renaming.md.

use anyhow::{Result, bail};
// [start rename]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
// [end rename]
use sqlx::PgPool;

use crate::support::pool;

// [start rename]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "mail.receipt")]
struct Receipt(i64);

async fn send_receipt(job: Job<Receipt>) {
    println!("{}: sent the receipt of order {}", job.kind, job.arguments.0);
}
// [end rename]

/// The same job before its rename.
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "mail")]
struct Mail(i64);

async fn declare_former(pool: &PgPool) -> Result<()> {
    let builder = Engine::with_pool(pool).strict(true).job(async |_: Job<Mail>| ());
    Ok(builder.declare_only().await?)
}

async fn work(pool: &PgPool) -> Result<()> {
    // [start rename]
    let builder = Engine::with_pool(pool).strict(true);
    let builder = builder.rename("mail", "mail.receipt").job(send_receipt);
    // [end rename]
    builder.run_due().await?;
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare-former" => declare_former(pool).await,
        "work" => work(pool).await,
        _ => bail!("there is no scene {scene}"),
    }
}
