//! Pays for an order and adds it to the ledger, each exactly once. See `examples/README.md`.

use std::error::Error;

use postrider::inbox::{Consumed, Inbox, Received};
use tokio_postgres::{NoTls, Transaction};

type AnyError = Box<dyn Error + Send + Sync>;

/// The event fields that this consumer uses.
#[derive(serde::Deserialize)]
struct OrderPlaced {
    id: String,
    occurred_at: String,
    data: Order,
}

#[derive(serde::Deserialize, serde::Serialize)]
struct Order {
    amount: i64,
}

/// Requests the payment. The idempotency key makes the call safe to repeat.
async fn pay(url: String, event_id: String, order: &Order) -> Result<(), AnyError> {
    let body = serde_json::to_string(order)?;
    let asking = tokio::task::spawn_blocking(move || {
        let request = ureq::post(&url).header("Idempotency-Key", &event_id);
        request.content_type("application/json").send(body)
    });
    asking.await??;
    Ok(())
}

/// Consumes one event in the output format of `postrider tail`.
pub async fn consume(event: &str) -> Result<Consumed, AnyError> {
    let event: OrderPlaced = serde_json::from_str(event)?;
    // Make the external call first, outside the transaction.
    pay(std::env::var("PAYMENTS_URL")?, event.id.clone(), &event.data).await?;

    // The inbox row and the ledger row commit together.
    let (mut client, connection) =
        tokio_postgres::connect(&std::env::var("DATABASE_URL")?, NoTls).await?;
    tokio::spawn(connection);
    let enter = async |transaction: &mut Transaction<'_>| {
        let insert = "insert into ledger (event_id, amount) values ($1::text::uuid, $2::bigint)";
        transaction.execute(insert, &[&event.id, &event.data.amount]).await?;
        Ok::<(), AnyError>(())
    };
    // With a broker, acknowledge the message here. With `tail`, exit code 0 acknowledges it.
    let acknowledge = async || Ok(());
    let received = Received::from(event.id.as_str()).occurred_at(&event.occurred_at);
    Inbox::new("ledger")?.consume(&mut client, received, enter, acknowledge).await
}

#[tokio::main]
async fn main() -> Result<(), AnyError> {
    let mut event = String::new();
    std::io::stdin().read_line(&mut event)?;
    consume(&event).await?;
    Ok(())
}
