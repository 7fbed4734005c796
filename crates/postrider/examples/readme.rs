//! The code from the project's README as a complete program: records one event and handles it.
//!
//! `DATABASE_URL=postgres://… cargo run -p postrider --features engine --example readme`

use postrider::{Database, Delivery, Engine, EventType, NewEvent, Recorder, Subscription};
use tokio::sync::Notify;

static RECEIPT_SENT: Notify = Notify::const_new();

async fn send_receipt(delivery: Delivery) {
    println!("sending a receipt for {}", delivery.event.subject);
    RECEIPT_SENT.notify_one();
}

/// Waits for the first receipt. A real service would wait for SIGTERM.
async fn shutdown_signal() {
    RECEIPT_SENT.notified().await;
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let url = std::env::var("DATABASE_URL")?;
    let order = serde_json::json!({ "amount": 12 });
    let mut client = Database::new(&url)?.connect().await?;
    let mut transaction = client.transaction().await?;

    // Start of the README's code.
    let engine = Engine::builder(Database::new(&url)?)
        .declare(EventType::new("order.placed")?)
        .subscribe(Subscription::new("mail.receipt", ["order.placed"])?, send_receipt)
        .migrate_on_start()
        .start()
        .await?;

    let event = NewEvent::new("order.placed", "order:42")?.data(&order)?;
    Recorder::default().record(&mut transaction, &event).await?;
    transaction.commit().await?;

    engine.run_until(shutdown_signal()).await?;
    // End of the README's code.
    Ok(())
}
