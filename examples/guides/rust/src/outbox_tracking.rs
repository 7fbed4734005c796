//! The tracking service of docs/start/outbox.md.

// [start apply]
use std::env::var;

use anyhow::{Context, Result};
use postrider::inbox::Inbox;
use rdkafka::ClientConfig;
use rdkafka::consumer::{CommitMode, Consumer, StreamConsumer};
use rdkafka::message::{Headers, Message};
use serde::Deserialize;
use sqlx::PgPool;

#[derive(Deserialize)]
struct OrderUpdate {
    order: i64,
    state: String,
}

async fn apply(pool: &PgPool, event_id: &str, value: &[u8]) -> Result<()> {
    let OrderUpdate { order, state } = serde_json::from_slice(value)?;

    let mut tx = pool.begin().await?;
    let is_new = Inbox::new("tracking")?.first_time(&mut tx, event_id).await?;
    if is_new {
        let insert = sqlx::query("insert into history (order_id, state) values ($1, $2)");
        insert.bind(order).bind(&state).execute(&mut *tx).await?;
    }
    tx.commit().await?;

    println!("order {order} {state}: {}", if is_new { "applied" } else { "skipped" });
    Ok(())
}
// [end apply]

// [start main]
#[tokio::main]
async fn main() -> Result<()> {
    let pool = PgPool::connect(&var("DATABASE_URL")?).await?;
    let create = "create table if not exists public.history (
        id bigserial, order_id bigint, state text)";
    sqlx::query(create).execute(&pool).await?;

    let consumer: StreamConsumer = ClientConfig::new()
        .set("bootstrap.servers", var("KAFKA_SERVERS")?)
        .set("group.id", var("KAFKA_GROUP")?)
        .set("auto.offset.reset", "earliest")
        .set("enable.auto.commit", "false")
        .create()?;
    consumer.subscribe(&[&var("KAFKA_TOPIC")?])?;

    loop {
        let record = consumer.recv().await?;
        let headers = record.headers().context("no headers")?;
        let id = headers.iter().find(|header| header.key == "ce_id");
        let id = str::from_utf8(id.and_then(|id| id.value).context("no event id")?)?;

        apply(&pool, id, record.payload().unwrap_or_default()).await?;
        consumer.commit_message(&record, CommitMode::Sync)?;
    }
}
// [end main]

pub(crate) async fn play(scene: &str) -> Result<()> {
    match scene {
        // The reader's `main` starts a runtime of its own.
        "main" => tokio::task::spawn_blocking(main).await?,
        _ => anyhow::bail!("there is no scene {scene}"),
    }
}
