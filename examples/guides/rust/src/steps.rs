//! The examples of docs/application/steps.md.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Result, bail};
use postrider::{EngineBuilder, Uuid};
// [start workflow]
use postrider::{Engine, HandlerError, Job, Kind};
use serde::Deserialize;
// [end workflow]

use crate::support::{advance, database};

// [start workflow]
#[derive(Deserialize)]
struct Order {
    id: i64,
}

async fn fulfil(job: Job<Order>) -> Result<(), HandlerError> {
    let order = job.arguments.id;
    let steps = job.steps();
    println!("attempt {}", job.attempt);

    let key = steps.idempotency_key("charge");
    let payment = steps.run("charge", charge_card(order, key)).await?;
    let parcel = steps.run("ship", book_parcel(order)).await?;
    steps.run("receipt", send_receipt(&payment, &parcel)).await
}
// [end workflow]

// [start transaction]
async fn reward(job: Job<Order>) -> Result<(), HandlerError> {
    let order = job.arguments.id;
    let mut db = database()?.connect().await?;
    let mut tx = db.transaction().await?;

    let step = job.steps().run_in("points", &mut tx, |tx| {
        Box::pin(async move {
            let sql = "insert into bonus (order_id, points) values ($1, 10)";
            Ok(tx.execute(sql, &[&order]).await?)
        })
    });
    step.await?;
    Ok(tx.commit().await?)
}
// [end transaction]

fn builder() -> Result<EngineBuilder> {
    // [start workflow]
    let builder = Engine::builder(database()?).strict(true);
    let builder = builder.handle(Kind::named("order.fulfil")?, fulfil);
    // [end workflow]
    // [start transaction]
    let builder = builder.handle(Kind::named("order.reward")?, reward);
    // [end transaction]
    Ok(builder)
}

static IS_CARRIER_DOWN: AtomicBool = AtomicBool::new(true);

async fn charge_card(order: i64, _key: Uuid) -> Result<String, HandlerError> {
    println!("charged order {order}");
    Ok("pay_81".into())
}

async fn book_parcel(order: i64) -> Result<String, HandlerError> {
    if IS_CARRIER_DOWN.swap(false, Ordering::Relaxed) {
        return Err(HandlerError::retry("the carrier does not answer"));
    }
    println!("booked a parcel for order {order}");
    Ok("parcel_5".into())
}

async fn send_receipt(payment: &str, parcel: &str) -> Result<(), HandlerError> {
    println!("sent a receipt for {payment} and {parcel}");
    Ok(())
}

async fn work() -> Result<()> {
    builder()?.run_due().await?;
    Ok(())
}

async fn work_twice() -> Result<()> {
    work().await?;
    advance(Duration::from_secs(60)).await?;
    work().await
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    match scene {
        "declare" => builder()?.declare_only().await?,
        "work" => work().await?,
        "work-twice" => work_twice().await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
