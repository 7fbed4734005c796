//! PgQ, with COPY for batches. It has no Rust worker, so each subscriber is a loop that reads and
//! finishes the events between two ticks. In place of `pgqd`, the producer's process ticks every
//! 50 ms. By default, a single event would wait up to three seconds for its tick.
//! With default settings the worker's process ticks and polls, once a second.

use std::fmt::Write as _;
use std::time::Duration;

use anyhow::Result;
use postrider_compare::{
    Connection, Order, POLL, System, handle, serve, spawn_worker, subscribers, uses_defaults,
};
use sqlx::{PgConnection, Row as _};
use tokio::time::sleep;

const SCHEMA: &str = "
    create extension pgq;
    select pgq.create_queue('orders')";
const TICK_AT_ONCE: &str = "
    select pgq.set_queue_config('orders', 'ticker_max_lag', '0');
    select pgq.set_queue_config('orders', 'ticker_idle_period', '0')";

struct Pgq(String);

fn pause() -> Duration {
    if uses_defaults() { Duration::from_secs(1) } else { POLL }
}

async fn tick(mut connection: PgConnection) -> Result<()> {
    loop {
        connection.run("select pgq.ticker('orders')").await?;
        sleep(pause()).await;
    }
}

async fn consume(mut connection: PgConnection, subscriber: String) -> Result<()> {
    loop {
        let next = sqlx::query_scalar("select pgq.next_batch('orders', $1)").bind(&subscriber);
        let Some(batch): Option<i64> = next.fetch_one(&mut connection).await? else {
            sleep(pause()).await;
            continue;
        };
        let read = sqlx::query("select ev_id, ev_data from pgq.get_batch_events($1)").bind(batch);
        for event in read.fetch_all(&mut connection).await? {
            handle(&serde_json::from_str(event.try_get(1)?)?);
        }
        sqlx::query("select pgq.finish_batch($1)").bind(batch).execute(&mut connection).await?;
    }
}

impl System for Pgq {
    type Connection = PgConnection;

    async fn install(url: &str) -> Result<()> {
        let mut connection = PgConnection::open(url).await?;
        connection.run(SCHEMA).await?;
        if !uses_defaults() {
            connection.run(TICK_AT_ONCE).await?;
        }

        for subscriber in subscribers()? {
            connection.insert("select pgq.register_consumer('orders', $1)", &subscriber).await?;
        }
        Ok(())
    }

    async fn open(url: &str) -> Result<Self> {
        if uses_defaults() {
            return Ok(Self(url.to_owned()));
        }

        // A queue must have only one ticker. The producer starts first, and so gets the lock.
        let mut connection = PgConnection::open(url).await?;
        if sqlx::query_scalar("select pg_try_advisory_lock(1)").fetch_one(&mut connection).await? {
            spawn_worker(tick(connection));
        }
        Ok(Self(url.to_owned()))
    }

    async fn send(&self, connection: &mut PgConnection, order: Order) -> Result<()> {
        let send = "select pgq.insert_event('orders', 'order.placed', $1)";
        connection.insert(send, &serde_json::to_string(&order)?).await
    }

    async fn send_batch(&self, connection: &mut PgConnection, orders: Vec<Order>) -> Result<()> {
        let mut rows = String::new();
        for order in &orders {
            let data = serde_json::to_string(order)?.replace('\\', r"\\");
            writeln!(rows, "now\torder.placed\t{data}")?;
        }
        connection.run("begin").await?;
        let table = sqlx::query_scalar("select pgq.current_event_table('orders')");
        let table: String = table.fetch_one(&mut *connection).await?;
        let statement = format!("copy {table} (ev_time, ev_type, ev_data) from stdin");
        let mut copy = connection.copy_in_raw(&statement).await?;
        copy.send(rows.as_bytes()).await?;
        copy.finish().await?;
        connection.run("commit").await
    }

    async fn work(&self) -> Result<()> {
        if uses_defaults() {
            spawn_worker(tick(PgConnection::open(&self.0).await?));
        }

        for subscriber in subscribers()? {
            spawn_worker(consume(PgConnection::open(&self.0).await?, subscriber));
        }
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    serve::<Pgq>().await
}
