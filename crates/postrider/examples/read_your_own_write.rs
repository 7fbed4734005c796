//! Read a handler's result in the same request that recorded the event.
//!
//! `DATABASE_URL=postgres://… cargo run -p postrider --features engine --example
//! read_your_own_write` adds up deposits in a handler. The request records a deposit, commits,
//! waits until the event is handled, and then reads a balance that includes it. If the wait times
//! out, the request continues and reports that the balance may be stale.

use std::time::Duration;

use postrider::Handle;
use postrider::job::Awaited;
use postrider::prelude::*;
use tokio_postgres::Client;

const TABLE: &str = "create table if not exists balance (
    account text primary key, cents bigint not null)";
const ADD: &str = "insert into balance (account, cents) values ($1, $2)
    on conflict (account) do update set cents = balance.cents + excluded.cents";

#[derive(serde::Serialize, serde::Deserialize, TypedEvent)]
#[event(type = "account.deposited")]
struct Deposited {
    cents: i64,
}

/// Adds a deposit to the balance exactly once. A real service would use a pooled connection.
async fn add(deposited: Delivery<Deposited>, database: Database) -> anyhow::Result<()> {
    let mut client = database.connect().await?;
    let mut transaction = client.transaction().await?;
    transaction.execute(ADD, &[&deposited.event.subject, &deposited.data.cents]).await?;
    deposited.complete(&mut transaction).await?;
    Ok(transaction.commit().await?)
}

/// Records a deposit. Returns the balance and whether it is known to include the deposit.
async fn deposit(engine: &Handle, client: &mut Client, cents: i64) -> anyhow::Result<(i64, bool)> {
    let mut transaction = client.transaction().await?;
    let id = Deposited { cents }.record(&mut transaction, "account:1").await?;
    transaction.commit().await?; // the relay sees the event only after the commit

    let waited = engine.await_handled(id, "balance", Duration::from_secs(10)).await?;
    let read = "select cents from balance where account = 'account:1'";
    let cents = client.query_opt(read, &[]).await?.map_or(0, |row| row.get(0));
    Ok((cents, waited != Awaited::TimedOut))
}

/// Makes each deposit and returns the balance that was read right after it.
pub async fn run(url: &str, deposits: &[i64]) -> anyhow::Result<Vec<i64>> {
    let database = Database::new(url)?;
    let mut client = database.connect().await?;
    client.batch_execute(TABLE).await?;
    let engine = Engine::builder(database.clone())
        .strict(true)
        .state(database)
        .event::<Deposited>()
        .subscription("balance", add)
        .completes_in_transaction()
        .queue("default", 2) // each handler holds a connection
        .migrate_on_start()
        .start()
        .await?;

    let mut balances = Vec::new();
    for cents in deposits {
        let (balance, is_current) = deposit(&engine, &mut client, *cents).await?;
        anyhow::ensure!(is_current, "the balance is stale: the handler took over 10 seconds");
        balances.push(balance);
    }
    engine.shutdown().await;
    Ok(balances)
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let balances = run(&std::env::var("DATABASE_URL")?, &[500, 250, -100]).await?;
    println!("the balance after each deposit, in cents: {balances:?}");
    Ok(())
}
