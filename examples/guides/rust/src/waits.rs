//! The examples of docs/application/waits.md.

// [start wait]
use std::time::Duration;

use anyhow::Result;
// [end wait]
use anyhow::bail;
// [start condition]
use postrider::admin::Watch;
// [end condition]
// [start wait]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
// [end wait]
use sqlx::PgPool;

use crate::support::pool;

// [start wait]
const DAY: Duration = Duration::from_hours(24);

#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "payment.received")]
struct Payment {
    amount: i32,
}

#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.collect")]
struct Collect(i64);

async fn collect(job: Job<Collect>) -> Result<()> {
    let Collect(order) = job.arguments;
    let steps = job.workflow();
    let paid = Wait::of::<Payment>(format!("order:{order}"), 7 * DAY);
    let Some(payment) = steps.wait("payment", paid).await? else {
        steps.run("cancel", cancel_order(order)).await?;
        return Ok(());
    };

    steps.run("ship", ship(order, payment.data.amount)).await?;
    steps.sleep("delivery", 3 * DAY).await?;
    steps.run("review", ask_for_review(order)).await?;
    Ok(())
}
// [end wait]

// [start condition]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.dispatch")]
struct Dispatch(i64);

async fn find_packed(pool: &PgPool, order: i64) -> sqlx::Result<Option<i64>> {
    let query = sqlx::query_scalar("select id from orders where id = $1 and state = 'packed'");
    query.bind(order).fetch_optional(pool).await
}

async fn dispatch(job: Job<Dispatch>, pool: PgPool) -> Result<()> {
    let Dispatch(order) = job.arguments;
    let steps = job.workflow();
    let changes = Wait::new("order.changed", format!("order:{order}"), 2 * DAY);
    if steps.wait_until("packed", changes, find_packed(&pool, order)).await?.is_some() {
        steps.run("courier", call_courier(order)).await?;
    }
    Ok(())
}
// [end condition]

fn builder(pool: &PgPool) -> Result<EngineBuilder> {
    // [start wait]
    let builder = Engine::with_pool(pool).strict(true).event::<Payment>().job(collect);
    // [end wait]
    // [start condition]
    let builder = builder
        .declare(EventType::new("order.changed")?)
        .watch(Watch::new("orders", "order.changed", "order:{id}"))
        .job(dispatch);
    // [end condition]
    Ok(builder.job(remind))
}

#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.remind")]
struct Remind(i64);

async fn remind(job: Job<Remind>) -> Result<()> {
    let steps = job.workflow();
    Ok(steps.run("remind", steps.sleep("pause", DAY)).await?)
}

async fn cancel_order(order: i64) -> Result<()> {
    println!("cancelled order {order}");
    Ok(())
}

async fn ship(order: i64, amount: i32) -> Result<()> {
    println!("shipped order {order}, paid with {amount} EUR");
    Ok(())
}

async fn ask_for_review(order: i64) -> Result<()> {
    println!("asked for a review of order {order}");
    Ok(())
}

async fn call_courier(order: i64) -> Result<()> {
    println!("called the courier for order {order}");
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let builder = builder(&pool().await?)?;
    match scene {
        "declare" => builder.declare_only().await?,
        "work" => _ = builder.run_due().await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
