//! A ledger that contains each payment exactly once, even though its handlers fail halfway.
//!
//! `DATABASE_URL=postgres://… cargo run -p postrider --features engine --example
//! exactly_once_handler` records payments. The `billing.ledger` handler uses a transaction that the
//! engine opens and settles the delivery in. The `billing.mirror` handler opens its own and calls
//! `Delivery::complete`. Both fail after their insert on the first attempt. That insert is rolled
//! back, and the second attempt writes the entry once.

use std::error::Error;
use std::time::Duration;

use postrider::{Backoff, Database, Delivery, Engine, EventType, HandlerError, Invalid};
use postrider::{NewEvent, Policy, Recorder, Subscription};

const TABLE: &str = "create table if not exists ledger (event_id uuid, book text)";
const INSERT: &str = "insert into ledger (event_id, book) values ($1, $2)";

/// Fails the first attempt, to simulate a crash at the worst moment.
fn fail_first_attempt(delivery: &Delivery) -> Result<(), HandlerError> {
    (delivery.attempt > 1).then_some(()).ok_or("the first attempt fails after its insert".into())
}

/// Handles a delivery in its own transaction. A real service would use a pooled connection.
async fn mirror(database: Database, delivery: Delivery) -> Result<(), HandlerError> {
    let mut client = database.connect().await?;
    let mut transaction = client.transaction().await?;
    transaction.execute(INSERT, &[&delivery.event.id, &"mirror"]).await?;
    fail_first_attempt(&delivery)?;
    delivery.complete(&mut transaction).await?; // fails if this worker has lost the lease
    transaction.commit().await?; // commits the entry and the job's completion atomically
    Ok(())
}

/// Builds a subscription to payments that retries immediately, to keep the example quick.
fn payments(name: &str) -> Result<Subscription, Invalid> {
    let policy =
        Policy { backoff: Backoff::list([Duration::from_millis(1)])?, ..Policy::default() };
    Ok(Subscription::new(name, ["payment.received"])?.policy(policy))
}

/// Records `count` events and returns when both subscriptions have handled all of them.
pub async fn run(url: &str, count: usize) -> Result<(), Box<dyn Error + Send + Sync>> {
    let database = Database::new(url)?;
    let mut client = database.connect().await?;
    client.batch_execute(TABLE).await?;
    let for_mirror = database.clone();
    let engine = Engine::builder(database)
        .strict(true)
        .declare(EventType::new("payment.received")?)
        .subscribe_in_transaction(payments("billing.ledger")?, |delivery, transaction| {
            Box::pin(async move {
                transaction.execute(INSERT, &[&delivery.event.id, &"ledger"]).await?;
                fail_first_attempt(&delivery)?;
                Ok(None)
            })
        })
        .subscribe(payments("billing.mirror")?, move |delivery| {
            mirror(for_mirror.clone(), delivery)
        })
        .completes_in_transaction()
        .queue("default", 2) // each transactional handler holds a connection
        .migrate_on_start()
        .start()
        .await?;

    let event = NewEvent::new("payment.received", "customer:1")?;
    let batch = vec![event; count];
    for id in Recorder::default().record_many(&mut client, &batch).await? {
        for name in ["billing.ledger", "billing.mirror"] {
            engine.await_handled(id, name, Duration::from_secs(30)).await?;
        }
    }
    engine.shutdown().await;
    Ok(())
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error + Send + Sync>> {
    run(&std::env::var("DATABASE_URL")?, 10).await?;
    println!("handled 10 payments: see the ledger table, 10 entries in each book");
    Ok(())
}
