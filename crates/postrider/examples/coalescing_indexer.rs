//! Keep a search index in sync with a table, using a coalescing subscription.
//!
//! `DATABASE_URL=postgres://… cargo run -p postrider --features engine --example
//! coalescing_indexer` renames a product several times. When the relay finds several events for one
//! product in a batch, it creates one job, for the latest. The handler therefore reads the current
//! row instead of the payload, so that one job covers all of those events.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use postrider::{Awaited, Database, Delivery, Engine, EventType, HandlerError};
use postrider::{NewEvent, Recorder, Subscription};
use tokio_postgres::Client;

const TABLES: &str = "
    create table if not exists product (id bigint primary key, name text not null);
    create table if not exists search_index (product_id bigint primary key, words text not null)";

/// `for share` waits for concurrent changes to the product and blocks new ones until it is indexed,
/// so concurrent jobs cannot overwrite a newer state with an older one.
const INDEX: &str = "insert into search_index (product_id, words)
    select id, lower(name) from product where id = $1 for share
    on conflict (product_id) do update set words = excluded.words";

async fn index(client: Arc<Client>, delivery: Delivery) -> Result<(), HandlerError> {
    let id = delivery.event.subject.strip_prefix("product:").unwrap_or_default();
    let id: i64 = id.parse().map_err(HandlerError::permanent)?;
    client.execute(INDEX, &[&id]).await?;
    Ok(())
}

/// Renames product 1 to each name, in separate transactions, and returns its index entry.
pub async fn run(url: &str, names: &[&str]) -> Result<String, Box<dyn Error + Send + Sync>> {
    let database = Database::new(url)?;
    let mut client = database.connect().await?;
    client.batch_execute(TABLES).await?;
    let for_handlers = Arc::new(database.connect().await?);
    let engine = Engine::builder(database)
        .strict(true)
        .declare(EventType::new("product.renamed")?)
        .subscribe(Subscription::new("search.index", ["product.**"])?.coalesce(), move |delivery| {
            index(Arc::clone(&for_handlers), delivery)
        })
        .migrate_on_start()
        .start()
        .await?;

    let recorder = Recorder::default();
    let renamed = NewEvent::new("product.renamed", "product:1")?;
    let rename = "insert into product (id, name) values (1, $1)
        on conflict (id) do update set name = excluded.name";
    let mut last = None;
    for name in names {
        let mut transaction = client.transaction().await?;
        transaction.execute(rename, &[name]).await?;
        last = Some(recorder.record(&mut transaction, &renamed).await?);
        transaction.commit().await?;
    }

    let last = last.ok_or("at least one name is needed")?;
    let handled = engine.await_handled(last, "search.index", Duration::from_secs(30)).await?;
    engine.shutdown().await;
    if handled == Awaited::TimedOut {
        return Err("the index was not updated within 30 seconds".into());
    }
    let words = "select words from search_index where product_id = 1";
    Ok(client.query_one(words, &[]).await?.get(0))
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error + Send + Sync>> {
    let words =
        run(&std::env::var("DATABASE_URL")?, &["Lamp", "Desk lamp", "Reading LAMP"]).await?;
    println!("the index has: {words}");
    Ok(())
}
