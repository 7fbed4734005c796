//! Refresh a search index once for many changes to a document.
//!
//! `DATABASE_URL=postgres://… cargo run -p postrider --features engine --example unique_job` saves
//! a document several times. Each save enqueues a refresh that is unique per document. While that
//! job is pending, later saves reuse it, and it sees all of their changes.

use std::time::Duration;

use postrider::job::{Awaited, Enqueued};
use postrider::prelude::*;

const TABLES: &str = "create table if not exists document (id bigint primary key, words text);
    create table if not exists search_index (id bigint primary key, words text)";
const SAVE: &str = "insert into document values ($1, $2)
    on conflict (id) do update set words = excluded.words";
const REFRESH: &str = "insert into search_index select id, words from document where id = $1
    on conflict (id) do update set words = excluded.words";

#[derive(serde::Serialize, serde::Deserialize, TypedJob)]
#[job(kind = "search.refresh")]
struct Refresh {
    document: i64,
}

/// Indexes the current document, which may have changed since the job was enqueued.
async fn refresh(job: Job<Refresh>, database: Database) -> anyhow::Result<()> {
    let client = database.connect().await?;
    client.execute(REFRESH, &[&job.arguments.document]).await?;
    Ok(())
}

/// Saves each text as document 7 and returns the number of refreshes enqueued.
pub async fn run(url: &str, texts: &[&str]) -> anyhow::Result<usize> {
    let database = Database::new(url)?;
    let mut client = database.connect().await?;
    client.batch_execute(TABLES).await?;
    let engine = Engine::builder(database.clone())
        .strict(true)
        .state(database)
        .job(refresh)
        .migrate_on_start()
        .start()
        .await?;

    // A short delay lets several saves share one refresh.
    let request = Refresh { document: 7 }.request().delay(Duration::from_millis(100));
    let request = request.unique(Unique::by(["document"]));
    let mut refreshes = 0;
    let mut last = None;
    for text in texts {
        let mut transaction = client.transaction().await?;
        transaction.execute(SAVE, &[&7_i64, text]).await?;
        let job = request.clone().enqueue(&mut transaction).await?;
        transaction.commit().await?;
        refreshes += usize::from(matches!(job.enqueued(), Enqueued::Inserted(_)));
        last = Some(job.id());
    }
    if let Some(id) = last
        && let Awaited::TimedOut = engine.await_job(id, Duration::from_secs(30)).await?
    {
        anyhow::bail!("the index was not refreshed within 30 seconds");
    }
    engine.shutdown().await;
    Ok(refreshes)
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let texts = ["draft", "second draft", "third draft", "the text"];
    let refreshes = run(&std::env::var("DATABASE_URL")?, &texts).await?;
    println!("{} saves, {refreshes} refreshes: see the table search_index", texts.len());
    Ok(())
}
