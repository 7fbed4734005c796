//! The examples of docs/application/side-by-side.md.

use std::time::Duration;

// [start all]
use anyhow::Result;
// [end all]
use anyhow::{bail, ensure};
// [start all]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
// [end all]
use sqlx::PgPool;

use crate::support::pool;

// [start all]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.prepare")]
struct Prepare(i64);

async fn prepare(job: Job<Prepare>) -> Result<()> {
    let Prepare(order) = job.arguments;
    let steps = job.workflow();
    let (shelf, label) = tokio::join!(
        steps.run("reserve", reserve_stock(order)),
        steps.run("label", print_label(order)),
    );
    steps.run("pack", pack(shelf?, label?)).await?;
    Ok(())
}
// [end all]

// [start race]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "carrier.quote", output = i32)]
struct Quote(i32);

#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "parcel.price")]
struct PriceParcel(i32);

async fn quote(job: Job<Quote>) -> Result<i32> {
    ask_carrier(job.arguments.0).await
}

async fn price_parcel(job: Job<PriceParcel>) -> Result<()> {
    let PriceParcel(kilograms) = job.arguments;
    let steps = job.workflow();
    let quoted = async { anyhow::Ok(steps.call("quote", Quote(kilograms)).await??) };
    let listed = async {
        steps.sleep("patience", Duration::from_mins(10)).await?;
        anyhow::Ok(50)
    };

    let winner = steps.race("price").branch("quoted", quoted).branch("listed", listed).await?;
    steps.run("bill", send_bill(&winner.branch, winner.value)).await?;
    Ok(())
}
// [end race]

fn builder(pool: &PgPool) -> Result<EngineBuilder> {
    // [start all]
    let builder = Engine::with_pool(pool).strict(true).job(prepare);
    // [end all]
    // [start race]
    let hourly = Backoff::list([Duration::from_hours(1)])?;
    let builder = builder.job_with(|kind| kind.backoff(hourly), quote).job(price_parcel);
    // [end race]
    Ok(builder)
}

async fn reserve_stock(_order: i64) -> Result<String> {
    Ok("shelf B4".into())
}

async fn print_label(order: i64) -> Result<String> {
    Ok(format!("label {order}"))
}

async fn pack(shelf: String, label: String) -> Result<()> {
    println!("packed the goods from {shelf} with {label}");
    Ok(())
}

async fn ask_carrier(kilograms: i32) -> Result<i32> {
    ensure!(kilograms <= 30, "the carrier does not answer");
    Ok(2 * kilograms)
}

async fn send_bill(branch: &str, price: i32) -> Result<()> {
    println!("billed the {branch} price of {price} EUR");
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
