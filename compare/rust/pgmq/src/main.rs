//! pgmq, installed as plain SQL. It has no worker, so two loops for each queue read and delete in
//! batches, with a long poll. With the argument `archive` they archive instead. Each subscriber has
//! a queue, and several are reached through a topic. Its notifications stay off, which is its
//! default and helps its writes.

use anyhow::Result;
use pgmq::PGMQueueExt;
use postrider_compare::{
    FETCH, Order, POLL, System, fetch_loops, handle, has_argument, serve, spawn_worker,
    subscribers, uses_defaults,
};
use sqlx08::PgConnection;

const TOPIC: &str = "order.placed";
const LEASE_SECONDS: i32 = 30;

struct Pgmq {
    client: PGMQueueExt,
    queues: Vec<String>,
}

async fn consume(client: PGMQueueExt, queue: String) -> Result<()> {
    let size = FETCH.into();
    let archives = has_argument("archive");
    let poll = (!uses_defaults()).then_some(POLL);
    loop {
        let read = client.read_batch_with_poll::<Order>(&queue, LEASE_SECONDS, size, None, poll);
        let messages = read.await?.unwrap_or_default();
        messages.iter().for_each(|message| handle(&message.message));
        let ids: Vec<i64> = messages.iter().map(|message| message.msg_id).collect();
        match archives {
            true => client.archive_batch(&queue, &ids).await?,
            false => client.delete_batch(&queue, &ids).await?,
        };
    }
}

impl System for Pgmq {
    type Connection = PgConnection;

    async fn install(url: &str) -> Result<()> {
        let Self { client, queues } = Self::open(url).await?;
        client.install_sql_from_embedded().await?;
        let mut messages = Vec::new();
        for queue in &queues {
            client.create(queue).await?;
            client.bind_topic(TOPIC, queue).await?;
            messages.push(format!("select msg_id from pgmq.q_{queue}"));
        }
        // For the driver, which does not know the queues.
        let view = format!("create view unfinished as {}", messages.join(" union all "));
        sqlx08::query(&view).execute(&client.connection).await?;
        Ok(())
    }

    async fn open(url: &str) -> Result<Self> {
        let queues = subscribers()?;
        // A long poll holds its connection, so the pool has more than the loops can use.
        let connections = 10 * u32::try_from(queues.len())?;
        Ok(Self { client: PGMQueueExt::new(url.to_owned(), connections).await?, queues })
    }

    async fn send(&self, connection: &mut PgConnection, order: Order) -> Result<()> {
        let [queue] = &self.queues[..] else {
            return self.send_batch(connection, vec![order]).await;
        };
        self.client.send_with_cxn(queue, &order, connection).await?;
        Ok(())
    }

    async fn send_batch(&self, connection: &mut PgConnection, orders: Vec<Order>) -> Result<()> {
        if let [queue] = &self.queues[..] {
            self.client.send_batch_with_cxn(queue, &orders, connection).await?;
        } else {
            let headers = None::<&[()]>;
            self.client.send_batch_topic_with_cxn(TOPIC, &orders, headers, 0, connection).await?;
        }
        Ok(())
    }

    async fn work(&self) -> Result<()> {
        for queue in &self.queues {
            for _ in 0..fetch_loops() {
                spawn_worker(consume(self.client.clone(), queue.clone()));
            }
        }
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    serve::<Pgmq>().await
}
