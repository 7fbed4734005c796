//! The examples of docs/application/children.md.

use anyhow::{Result, bail};
// [start child]
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
// [end child]
use sqlx::PgPool;

use crate::support::pool;

// [start child]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "invoice.send", output = i32)]
struct Invoice {
    customer: String,
}

async fn send_invoice(job: Job<Invoice>) -> Result<i32> {
    bill_customer(&job.arguments.customer).await
}
// [end child]

// [start parent]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "billing.run")]
struct Billing(String);

async fn run_billing(job: Job<Billing>) -> Result<()> {
    let Billing(month) = &job.arguments;
    let steps = job.workflow();
    let customers = steps.run("list", unbilled_customers(month)).await?;
    let invoices = customers.into_iter().map(|customer| Invoice { customer });
    let mut results = steps.map("invoices", invoices).await?;

    let mut total = 0;
    while let Some(result) = results.next().await? {
        total += result.unwrap_or(0);
    }
    steps.run("report", send_report(total, results.failed())).await?;
    Ok(())
}

fn worker(pool: &PgPool) -> EngineBuilder {
    Engine::with_pool(pool).strict(true).job(send_invoice).job(run_billing)
}
// [end parent]

async fn unbilled_customers(_month: &str) -> Result<Vec<String>> {
    Ok(["ada", "bob", "cleo"].map(String::from).into())
}

async fn bill_customer(customer: &str) -> Result<i32> {
    match customer {
        "ada" => Ok(30),
        "bob" => Err(JobError::permanent("bob has no address").into()),
        _ => Ok(12),
    }
}

async fn send_report(total: i32, failed: usize) -> Result<()> {
    println!("billed {total} EUR, failed invoices: {failed}");
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => worker(pool).declare_only().await?,
        "work" => _ = worker(pool).run_due().await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
