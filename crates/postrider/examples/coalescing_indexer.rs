//! Keep a search index in sync with a table, using a coalescing subscription.
//!
//! `DATABASE_URL=postgres://… cargo run -p postrider --features engine --example
//! coalescing_indexer` renames a product several times. When the relay finds several events for one
//! product in a batch, it creates one job, for the latest. The handler therefore reads the current
//! row instead of the payload, so that one job covers all of those events.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use postrider::job::Awaited;
use postrider::prelude::*;
use tokio_postgres::Client;

const TABLES: &str = "
    create table if not exists product (id bigint primary key, name text not null);
    create table if not exists search_index (product_id bigint primary key, words text not null)";

/// `for share` waits for concurrent changes to the product and blocks new ones until it is indexed,
/// so concurrent jobs cannot overwrite a newer state with an older one.
const INDEX: &str = "insert into search_index (product_id, words)
    select id, lower(name) from product where id = $1 for share
    on conflict (product_id) do update set words = excluded.words";

#[derive(serde::Serialize, serde::Deserialize, TypedEvent)]
#[event(type = "product.renamed")]
struct ProductRenamed {}

/// Handles every type of event about a product, so its `Delivery` has no type.
async fn index(delivery: Delivery, client: Arc<Client>) -> anyhow::Result<()> {
    let id = delivery.event.subject.strip_prefix("product:").unwrap_or_default();
    let id: i64 = id.parse().map_err(JobError::permanent)?;
    client.execute(INDEX, &[&id]).await?;
    Ok(())
}

/// Renames product 1 to each name, in separate transactions, and returns its index entry.
pub async fn run(url: &str, names: &[&str]) -> anyhow::Result<String> {
    let database = Database::new(url)?;
    let mut client = database.connect().await?;
    client.batch_execute(TABLES).await?;
    let for_handlers = Arc::new(database.connect().await?);
    let engine = Engine::builder(database)
        .strict(true)
        .state(for_handlers)
        .event::<ProductRenamed>()
        .subscription_to(Subscription::new("search.index", ["product.**"])?.coalesce(), index)
        .migrate_on_start()
        .start()
        .await?;

    let rename = "insert into product (id, name) values (1, $1)
        on conflict (id) do update set name = excluded.name";
    let mut last = None;
    for name in names {
        let mut transaction = client.transaction().await?;
        transaction.execute(rename, &[name]).await?;
        last = Some(ProductRenamed {}.record(&mut transaction, "product:1").await?);
        transaction.commit().await?;
    }

    let last = last.context("at least one name is needed")?;
    let handled = engine.await_handled(last, "search.index", Duration::from_secs(30)).await?;
    engine.shutdown().await;
    anyhow::ensure!(handled != Awaited::TimedOut, "the index was not updated within 30 seconds");

    let words = "select words from search_index where product_id = 1";
    Ok(client.query_one(words, &[]).await?.get(0))
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let words =
        run(&std::env::var("DATABASE_URL")?, &["Lamp", "Desk lamp", "Reading LAMP"]).await?;
    println!("the index has: {words}");
    Ok(())
}
