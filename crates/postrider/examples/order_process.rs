//! An order that is charged, waits for its payment, prints 50 tickets, and is shipped or refunded.
//!
//! `DATABASE_URL=postgres://… cargo run -p postrider --features engine --example order_process`
//! starts the worker. Try it with `postrider record order.placed order:1` and then `postrider
//! record payment.succeeded order:1`. Kill it at any time: `order_effect` gets each row once.

use std::error::Error;
use std::time::Duration;

use postrider::{Database, Delivery, Engine, EngineBuilder, EventType, HandlerError, Job, Kind};
use postrider::{NewJob, StepFailed, StepOptions, Steps, Subscription, Wait};

const DAY: Duration = Duration::from_secs(24 * 3600);

/// The outer error ends the run. The inner one is a failure that the workflow can compensate.
type Attempted = Result<Result<(), StepFailed>, HandlerError>;

/// Runs from the top after each wait, error or crash, and skips the finished steps.
async fn fulfil(database: Database, placed: Delivery) -> Result<(), HandlerError> {
    let steps = placed.steps();
    let order = &placed.event.subject;
    effect(&database, steps, "charge", order).await??;

    let answer = Wait::any_of(["payment.succeeded", "payment.declined"], order, DAY);
    let payment = steps.wait("payment", answer).await?;
    if payment.is_none_or(|event| event.event_type == "payment.declined") {
        return Err(HandlerError::permanent("the order was not paid"));
    }

    let ticket = |seat| NewJob::new("ticket.print")?.arguments(&format!("{order}/{seat}"));
    let tickets: Vec<NewJob> = (1..=50).map(ticket).collect::<Result<_, _>>()?;
    let printed = steps.map::<()>("tickets", tickets).await?;
    if printed.failed() > 0 || effect(&database, steps, "ship", order).await?.is_err() {
        effect(&database, steps, "refund", order).await??;
    }
    Ok(())
}

async fn print(database: Database, ticket: Job<String>) -> Result<(), HandlerError> {
    Ok(effect(&database, ticket.steps(), "print", &ticket.arguments).await??)
}

/// A step with three attempts that commits with its row. A real service would use a pool.
async fn effect(database: &Database, steps: &Steps, name: &str, subject: &str) -> Attempted {
    let mut client = database.connect().await?;
    let mut transaction = client.transaction().await?;

    let row = format!("{name} {subject}");
    let thrice = StepOptions::new().max_attempts(3);
    let step = steps.run_in_with(name, thrice, &mut transaction, |transaction| {
        Box::pin(async move {
            transaction.execute("insert into order_effect values ($1)", &[&row]).await?;
            Ok(())
        })
    });
    let result = step.await?;

    transaction.commit().await?;
    Ok(result)
}

/// Describes the worker.
pub async fn worker(database: Database) -> Result<EngineBuilder, Box<dyn Error + Send + Sync>> {
    let table = "create table if not exists order_effect (effect text)";
    database.connect().await?.batch_execute(table).await?;

    let orders = Subscription::new("order.fulfil", ["order.placed"])?;
    let for_orders = database.clone();
    let for_tickets = database.clone();
    Ok(Engine::builder(database)
        .strict(true)
        .declare(EventType::new("order.placed")?)
        .declare(EventType::new("payment.succeeded")?)
        .declare(EventType::new("payment.declined")?)
        .subscribe(orders, move |order| fulfil(for_orders.clone(), order))
        .handle(Kind::named("ticket.print")?, move |ticket| print(for_tickets.clone(), ticket))
        .queue("default", 5))
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error + Send + Sync>> {
    let worker = worker(Database::new(&std::env::var("DATABASE_URL")?)?).await?;
    let engine = worker.migrate_on_start().start().await?;
    Ok(engine.run_until(async { drop(tokio::signal::ctrl_c().await) }).await?)
}
