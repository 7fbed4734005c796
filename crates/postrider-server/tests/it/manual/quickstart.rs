//! The README's program, compiled into this binary so that no dependency is built twice.

pub(super) fn run() {
    main().unwrap();
}

// From the README:
use postrider::{
    Database, Delivery, Engine, EventType, HandlerError, NewEvent, Recorder, Subscription,
};
use serde_json::{Value, json};
use std::time::Duration;

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let database = Database::new(&std::env::var("DATABASE_URL")?)?;
    let mut client = database.connect().await?;
    client.batch_execute("create table if not exists public.orders (id bigserial)").await?;

    // Start the engine first: it installs the schema, declares the type and subscribes.
    let engine = Engine::builder(database)
        .declare(EventType::new("order.placed")?)
        .subscribe(Subscription::new("mail.receipt", ["order.*"])?, send_receipt)
        .migrate_on_start()
        .start()
        .await?;

    // The order and its event commit together.
    let mut transaction = client.transaction().await?;
    let insert = "insert into public.orders default values returning id";
    let order: i64 = transaction.query_one(insert, &[]).await?.get(0);
    let subject = format!("order:{order}");
    let event = NewEvent::new("order.placed", subject)?.data(&json!({ "amount": 12 }))?;
    let id = Recorder::default().record(&mut transaction, &event).await?;
    transaction.commit().await?;

    // A service would keep running with `engine.run_until(shutdown_signal)`.
    engine.await_handled(id, "mail.receipt", Duration::from_secs(30)).await?;
    engine.shutdown().await;
    Ok(())
}

// If the handler returns an error, the delivery is retried.
async fn send_receipt(delivery: Delivery) -> Result<(), HandlerError> {
    let order: Value = delivery.event.data()?;
    println!("receipt for {}: {} EUR", delivery.event.subject, order["amount"]);
    Ok(())
}
