//! pgmq, installed as plain SQL. It has no worker, so two loops read and delete in batches, with a
//! long poll. Its notifications stay off, which is its default and helps its writes.

use std::time::Duration;

use anyhow::Result;
use pgmq::PGMQueueExt;
use postrider_compare::{FETCH, FETCHES, Order, System, handle, serve, spawn_worker};
use sqlx08::PgConnection;

const QUEUE: &str = "orders";
const POLL: Duration = Duration::from_millis(50);
const LEASE_SECONDS: i32 = 30;

struct Pgmq(PGMQueueExt);

async fn consume(queue: PGMQueueExt) -> Result<()> {
    let size = FETCH.into();
    loop {
        let read =
            queue.read_batch_with_poll::<Order>(QUEUE, LEASE_SECONDS, size, None, Some(POLL));
        let messages = read.await?.unwrap_or_default();
        messages.iter().for_each(|message| handle(&message.message));
        let ids: Vec<i64> = messages.iter().map(|message| message.msg_id).collect();
        queue.delete_batch(QUEUE, &ids).await?;
    }
}

impl System for Pgmq {
    type Connection = PgConnection;

    async fn install(url: &str) -> Result<()> {
        let Self(queue) = Self::open(url).await?;
        queue.install_sql_from_embedded().await?;
        queue.create(QUEUE).await?;
        Ok(())
    }

    async fn open(url: &str) -> Result<Self> {
        Ok(Self(PGMQueueExt::new(url.to_owned(), 10).await?))
    }

    async fn send(&self, connection: &mut PgConnection, order: Order) -> Result<()> {
        self.0.send_with_cxn(QUEUE, &order, connection).await?;
        Ok(())
    }

    async fn send_batch(&self, connection: &mut PgConnection, orders: Vec<Order>) -> Result<()> {
        self.0.send_batch_with_cxn(QUEUE, &orders, connection).await?;
        Ok(())
    }

    async fn work(&self) -> Result<()> {
        for _ in 0..FETCHES {
            spawn_worker(consume(self.0.clone()));
        }
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    serve::<Pgmq>().await
}
