//! An order that is charged, waits for the warehouse, and is then shipped or refunded.
//!
//! `DATABASE_URL=postgres://… cargo run -p postrider --features engine --example order_process`
//! starts the worker. Try it with `postrider record order.placed order:1` and then `postrider
//! record parcel.packed order:1`. Kill it at any time: `order_effect` gets each row once.

use std::error::Error;
use std::time::Duration;

use postrider::{Database, Delivery, Engine, EngineBuilder, EventType, HandlerError};
use postrider::{Subscription, Wait};

/// Runs from the top after each wait, error or crash, and skips the finished steps.
async fn fulfil(database: Database, order: Delivery) -> Result<(), HandlerError> {
    effect(&database, &order, "charge").await?;
    let packed = Wait::new("parcel.packed", &order.event.subject, Duration::from_secs(3600));
    match order.steps().wait("packed", packed).await? {
        Some(_) => effect(&database, &order, "ship").await,
        None => Err(HandlerError::permanent("the warehouse did not answer")),
    }
}

/// A step that commits with its row. A real service would use a pooled connection.
async fn effect(database: &Database, order: &Delivery, name: &str) -> Result<(), HandlerError> {
    let mut client = database.connect().await?;
    let row = format!("{name} {}", order.event.subject);
    let mut transaction = client.transaction().await?;
    let step = order.steps().run_in(name, &mut transaction, |tx| {
        Box::pin(
            async move { Ok(tx.execute("insert into order_effect values ($1)", &[&row]).await?) },
        )
    });
    step.await?;
    Ok(transaction.commit().await?)
}

/// Describes the worker. An order that fails for good, in whatever way, is refunded.
pub async fn worker(database: Database) -> Result<EngineBuilder, Box<dyn Error + Send + Sync>> {
    let table = "create table if not exists order_effect (effect text)";
    database.connect().await?.batch_execute(table).await?;
    let orders = Subscription::new("order.fulfil", ["order.placed"])?.discard_event("order.failed");
    let for_orders = database.clone();
    let for_refunds = database.clone();
    Ok(Engine::builder(database)
        .declare(EventType::new("order.placed")?)
        .declare(EventType::new("order.failed")?)
        .declare(EventType::new("parcel.packed")?)
        .subscribe(orders, move |order| fulfil(for_orders.clone(), order))
        .subscribe(Subscription::new("order.refund", ["order.failed"])?, move |order| {
            let database = for_refunds.clone();
            async move { effect(&database, &order, "refund").await }
        }))
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error + Send + Sync>> {
    let worker = worker(Database::new(&std::env::var("DATABASE_URL")?)?).await?;
    let engine = worker.migrate_on_start().start().await?;
    Ok(engine.run_until(async { drop(tokio::signal::ctrl_c().await) }).await?)
}
