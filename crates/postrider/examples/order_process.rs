//! An order that is charged, waits for its payment, prints 50 tickets, and is shipped or refunded.
//!
//! `DATABASE_URL=postgres://… cargo run -p postrider --features engine --example order_process`
//! starts the worker. Try it with `postrider record order.placed order:1` and then `postrider
//! record payment.succeeded order:1`. Kill it at any time: `order_effect` gets each row once.

use std::time::Duration;

use postrider::prelude::*;
use postrider::workflow::StepFailed;
use serde::{Deserialize, Serialize};

const DAY: Duration = Duration::from_secs(24 * 3600);

#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
struct OrderPlaced;

#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "payment.succeeded")]
struct PaymentSucceeded;

#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "payment.declined")]
struct PaymentDeclined;

#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "ticket.print")]
struct Ticket {
    order: String,
    seat: u32,
}

/// The outer error ends the run. The inner one is a failure that the workflow can compensate.
type Attempted = anyhow::Result<Result<(), StepFailed>>;

/// Runs from the top after each wait, error or crash, and skips the finished steps.
async fn fulfil(placed: Delivery<OrderPlaced>, database: Database) -> anyhow::Result<()> {
    let steps = placed.workflow();
    let order = &placed.event.subject;
    effect(&database, steps, "charge", order).await??;

    let answer = Wait::any_of([PaymentSucceeded::TYPE, PaymentDeclined::TYPE], order, DAY);
    let payment = steps.wait("payment", answer).await?;
    if payment.is_none_or(|event| event.event_type == PaymentDeclined::TYPE) {
        return Err(JobError::permanent("the order was not paid").into());
    }

    let tickets = (1..=50).map(|seat| Ticket { order: order.clone(), seat });
    let printed = steps.map("tickets", tickets).await?;
    if printed.failed() > 0 || effect(&database, steps, "ship", order).await?.is_err() {
        effect(&database, steps, "refund", order).await??;
    }
    Ok(())
}

async fn print(job: Job<Ticket>, database: Database) -> anyhow::Result<()> {
    let Ticket { order, seat } = &job.arguments;
    Ok(effect(&database, job.workflow(), "print", &format!("{order}/{seat}")).await??)
}

/// A step with three attempts that commits with its row. A real service would use a pool.
async fn effect(database: &Database, steps: &Workflow, name: &str, subject: &str) -> Attempted {
    let mut client = database.connect().await?;
    let mut transaction = client.transaction().await?;

    let row = format!("{name} {subject}");
    let thrice = StepOptions::new().max_attempts(3);
    let step = steps.run_in_with(name, thrice, &mut transaction, async |transaction| {
        transaction.execute("insert into order_effect values ($1)", &[&row]).await?;
        anyhow::Ok(())
    });
    let result = step.await?;

    transaction.commit().await?;
    Ok(result)
}

/// Describes the worker.
pub async fn worker(database: Database) -> anyhow::Result<EngineBuilder> {
    let table = "create table if not exists order_effect (effect text)";
    database.connect().await?.batch_execute(table).await?;

    Ok(Engine::builder(database.clone())
        .strict(true)
        .state(database)
        .event::<OrderPlaced>()
        .event::<PaymentSucceeded>()
        .event::<PaymentDeclined>()
        .subscription("order.fulfil", fulfil)
        .job(print)
        .queue("default", 5))
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let worker = worker(Database::new(&std::env::var("DATABASE_URL")?)?).await?;
    let engine = worker.migrate_on_start().start().await?;
    Ok(engine.run_until(stop_signal()).await?)
}
