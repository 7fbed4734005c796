//! The examples of docs/application/changing-code.md.

// [start first]
use std::time::Duration;

// [end first]
use anyhow::{Result, bail};
// [start first]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;

// [end first]
use crate::support::pool;

// [start first]
const DAY: Duration = Duration::from_secs(86_400);

#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.fulfil")]
struct Fulfil(i64);

fn first_version(pool: &PgPool) -> EngineBuilder {
    async fn fulfil(job: Job<Fulfil>) -> Result<()> {
        let Fulfil(order) = job.arguments;
        let steps = job.workflow();
        steps.run("charge", charge_card(order)).await?;
        steps.run("send sms", send_sms(order)).await?;
        steps.sleep("cool off", 3 * DAY).await?;
        steps.run("ship", ship(order)).await?;
        Ok(())
    }

    Engine::with_pool(pool).strict(true).job(fulfil)
}
// [end first]

// [start second]
fn second_version(pool: &PgPool) -> EngineBuilder {
    async fn fulfil(job: Job<Fulfil>) -> Result<()> {
        let Fulfil(order) = job.arguments;
        let steps = job.workflow();
        if steps.first_version() < 2 {
            steps.rename_step("charge", "charge card");
            steps.drop_step("send sms");
        } else {
            steps.run("check fraud", check_fraud(order)).await?;
        }

        steps.run("charge card", charge_card(order)).await?;
        steps.sleep("cool off", 3 * DAY).await?;
        steps.run("ship", ship(order)).await?;
        Ok(())
    }

    Engine::with_pool(pool).strict(true).job_with(|kind| kind.version(2), fulfil)
}
// [end second]

fn careless_version(pool: &PgPool) -> EngineBuilder {
    async fn fulfil(job: Job<Fulfil>) -> Result<()> {
        Ok(job.workflow().run("charge card", charge_card(job.arguments.0)).await?)
    }

    Engine::with_pool(pool).strict(true).job_with(|kind| kind.version(2), fulfil)
}

async fn check_fraud(order: i64) -> Result<()> {
    println!("checked order {order} for fraud");
    Ok(())
}

async fn charge_card(order: i64) -> Result<()> {
    println!("charged order {order}");
    Ok(())
}

async fn send_sms(order: i64) -> Result<()> {
    println!("sent an SMS about order {order}");
    Ok(())
}

async fn ship(order: i64) -> Result<()> {
    println!("shipped order {order}");
    Ok(())
}

async fn rehearse(pool: &PgPool) -> Result<()> {
    // [start rehearse]
    let report = second_version(pool).rehearse().await?;
    println!("{report}");
    assert!(report.is_safe());
    // [end rehearse]
    Ok(())
}

async fn deploy_carelessly(pool: &PgPool) -> Result<()> {
    println!("{}", careless_version(pool).rehearse().await?);
    careless_version(pool).run_due().await?;
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => first_version(pool).declare_only().await?,
        "begin" => _ = first_version(pool).run_due().await?,
        "rehearse" => rehearse(pool).await?,
        "deploy" => _ = second_version(pool).run_due().await?,
        "deploy-carelessly" => deploy_carelessly(pool).await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
