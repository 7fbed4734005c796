//! The examples of docs/application/handlers.md.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Result, bail, ensure};
// [start handler]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
// [end handler]
use sqlx::PgPool;

use crate::support::pool;

// [start handler]
#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
struct OrderPlaced {
    order: i64,
    amount: i32,
}

async fn send_receipt(placed: Delivery<OrderPlaced>) -> Result<()> {
    let OrderPlaced { order, amount } = placed.data;
    send_mail(&format!("receipt for order {order}: {amount} EUR")).await?;
    println!("sent in attempt {}", placed.attempt);
    Ok(())
}
// [end handler]

// [start outcomes]
#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.paid")]
struct OrderPaid {
    order: i64,
}

async fn ship(paid: Delivery<OrderPaid>) -> Result<()> {
    match book_parcel(paid.data.order).await {
        200 => Ok(()),
        429 => Err(JobError::snooze(Duration::from_secs(600)).into()),
        422 => Err(JobError::permanent("the address does not exist").into()),
        status => bail!("the carrier answered {status}"),
    }
}
// [end outcomes]

// [start timeout]
async fn render_invoice(placed: Delivery<OrderPlaced>) -> Result<()> {
    for page in pages_of(&placed.data) {
        render(&page).await?;
    }
    Ok(())
}
// [end timeout]

fn builder(pool: &PgPool) -> Result<EngineBuilder> {
    // [start handler]
    let backoff = Backoff::exponential(Duration::from_secs(300), Duration::from_secs(3600))?;
    let builder = Engine::with_pool(pool).strict(true).event::<OrderPlaced>().subscription_with(
        "receipts",
        |it| it.max_attempts(5).backoff(backoff),
        send_receipt,
    );
    // [end handler]

    // [start outcomes]
    let builder = builder.event::<OrderPaid>().subscription("shipping", ship);
    // [end outcomes]

    // [start timeout]
    let timeout = Duration::from_secs(300);
    let builder = builder.subscription_with("invoices", |it| it.timeout(timeout), render_invoice);
    // [end timeout]
    Ok(builder)
}

static IS_MAIL_DOWN: AtomicBool = AtomicBool::new(false);

async fn send_mail(text: &str) -> Result<()> {
    ensure!(!IS_MAIL_DOWN.load(Ordering::Relaxed), "the mail server is down");
    println!("{text}");
    Ok(())
}

async fn book_parcel(order: i64) -> u16 {
    match order {
        43 => 429,
        44 => 422,
        _ => 200,
    }
}

fn pages_of(placed: &OrderPlaced) -> Vec<String> {
    vec![format!("invoice {}", placed.order)]
}

async fn render(page: &str) -> Result<()> {
    ensure!(page == "invoice 42");
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    IS_MAIL_DOWN.store(scene == "fail", Ordering::Relaxed);
    let pool = &pool().await?;
    match scene {
        "declare" => builder(pool)?.declare_only().await?,
        "fail" | "work" => _ = builder(pool)?.run_due().await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
