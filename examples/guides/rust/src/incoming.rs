//! The examples of docs/application/incoming.md.

use anyhow::{Result, bail};
// [start handler]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

// [end handler]
use crate::support::pool;

// [start handler]
#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "incoming.stripe.invoice.paid")]
struct InvoicePaid {
    data: Data,
}

#[derive(Serialize, Deserialize)]
struct Data {
    object: Invoice,
}

#[derive(Serialize, Deserialize)]
struct Invoice {
    amount_paid: i64,
}

async fn book_payment(paid: Delivery<InvoicePaid>) {
    let InvoicePaid { data } = &paid.data;
    println!("invoice {} is paid: {} cents", paid.event.subject, data.object.amount_paid);
}

fn worker(pool: &PgPool) -> EngineBuilder {
    Engine::with_pool(pool).strict(true).subscription("billing", book_payment)
}
// [end handler]

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => worker(pool).declare_only().await?,
        "work" => _ = worker(pool).run_due().await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
