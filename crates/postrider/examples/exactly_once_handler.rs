//! A ledger that contains each payment exactly once, even though its handlers fail halfway.
//!
//! `DATABASE_URL=postgres://… cargo run -p postrider --features engine --example
//! exactly_once_handler` records payments. The `billing.mirror` handler opens a transaction and
//! calls `Delivery::complete` in it. The `billing.ledger` handler uses a tokio-postgres transaction
//! that the engine opens and completes the delivery in; with sqlx, it would take a
//! `JobTransaction`. Both fail after their insert on the first attempt. That insert is rolled back,
//! and the second attempt writes the entry once.

use std::time::Duration;

use postrider::prelude::*;

const TABLE: &str = "create table if not exists ledger (event_id uuid, book text)";
const INSERT: &str = "insert into ledger (event_id, book) values ($1, $2)";

#[derive(serde::Serialize, serde::Deserialize, TypedEvent)]
#[event(type = "payment.received")]
struct PaymentReceived {}

/// Simulates a crash at the worst moment.
fn fail_if_first(attempt: i32) -> anyhow::Result<()> {
    anyhow::ensure!(attempt > 1, "the first attempt fails after its insert");
    Ok(())
}

/// Handles a delivery in its own transaction. A real service would use a pooled connection.
async fn mirror(delivery: Delivery<PaymentReceived>, database: Database) -> anyhow::Result<()> {
    let mut client = database.connect().await?;
    let mut transaction = client.transaction().await?;
    transaction.execute(INSERT, &[&delivery.event.id, &"mirror"]).await?;
    fail_if_first(delivery.attempt)?;
    delivery.complete(&mut transaction).await?; // fails if this worker has lost the lease
    transaction.commit().await?; // commits the entry and the job's completion atomically
    Ok(())
}

/// Records `count` events and returns when both subscriptions have handled all of them.
pub async fn run(url: &str, count: usize) -> anyhow::Result<()> {
    let database = Database::new(url)?;
    let mut client = database.connect().await?;
    client.batch_execute(TABLE).await?;

    // Immediate retries keep the example quick.
    let at_once = Backoff::list([Duration::from_millis(1)])?;
    let ledger = Subscription::new("billing.ledger", [PaymentReceived::TYPE])?;
    let engine = Engine::builder(database.clone())
        .strict(true)
        .state(database)
        .event::<PaymentReceived>()
        .subscription_with("billing.mirror", |it| it.backoff(at_once.clone()), mirror)
        .completes_in_transaction()
        .subscribe_in_transaction(ledger.backoff(at_once), |delivery, transaction| {
            Box::pin(async move {
                transaction.execute(INSERT, &[&delivery.event.id, &"ledger"]).await?;
                fail_if_first(delivery.attempt)?;
                Ok(None)
            })
        })
        .queue("default", 2) // each transactional handler holds a connection
        .migrate_on_start()
        .start()
        .await?;

    let batch = vec![PaymentReceived {}.event("customer:1")?; count];
    for id in Recorder::default().record_many(&mut client, &batch).await? {
        for name in ["billing.ledger", "billing.mirror"] {
            engine.await_handled(id, name, Duration::from_secs(30)).await?;
        }
    }
    engine.shutdown().await;
    Ok(())
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    run(&std::env::var("DATABASE_URL")?, 10).await?;
    println!("handled 10 payments: see the ledger table, 10 entries in each book");
    Ok(())
}
