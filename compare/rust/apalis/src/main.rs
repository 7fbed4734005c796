//! apalis-postgres with notifications and large fetches.

use anyhow::Result;
use apalis::prelude::*;
use apalis_postgres::queries::push_tasks;
use apalis_postgres::{Config, PgTask, PostgresStorage};
use postrider_compare::{FETCH, Order, POLL, System, handle, serve, spawn_worker, uses_defaults};
use sqlx::{PgConnection, PgPool};

const QUEUE: &str = "orders";

struct Apalis(PgPool);

fn task(order: &Order) -> Result<PgTask> {
    Ok(TaskBuilder::new(serde_json::to_vec(order)?).build())
}

async fn ship(order: Order) {
    handle(&order);
}

impl System for Apalis {
    type Connection = PgConnection;

    async fn install(url: &str) -> Result<()> {
        Ok(PostgresStorage::setup(&PgPool::connect(url).await?).await?)
    }

    async fn open(url: &str) -> Result<Self> {
        Ok(Self(PgPool::connect(url).await?))
    }

    async fn send(&self, connection: &mut PgConnection, order: Order) -> Result<()> {
        Ok(push_tasks(connection, QUEUE, vec![task(&order)?]).await?)
    }

    async fn send_batch(&self, connection: &mut PgConnection, orders: Vec<Order>) -> Result<()> {
        Ok(push_tasks(connection, QUEUE, orders.iter().map(task).collect::<Result<_>>()?).await?)
    }

    async fn work(&self) -> Result<()> {
        let config = Config::default().queue(QUEUE);
        if uses_defaults() {
            let backend = PostgresStorage::new(&self.0).with_config(config);
            let worker = WorkerBuilder::new("shipping").backend(backend).build(ship);
            spawn_worker(async { Ok(worker.run().await?) });
            return Ok(());
        }

        let config = config.batch_size(FETCH.into());
        let backend = PostgresStorage::new(&self.0)
            .with_config(config)
            .with_pubsub()
            .poll_with_interval(POLL);
        let worker = WorkerBuilder::new("shipping").backend(backend).build(ship);
        spawn_worker(async { Ok(worker.run().await?) });
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    serve::<Apalis>().await
}
