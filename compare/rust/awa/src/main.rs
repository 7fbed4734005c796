//! awa on its queue storage, with COPY for batches and the poll interval of its own benchmark.

use anyhow::Result;
use awa::{Client, InsertOpts, JobArgs, JobResult, QueueConfig, QueueStorage, QueueStorageConfig};
use postrider_compare::{
    FETCH, FETCHES, Order, POLL, System, handle, serve, spawn_worker, uses_defaults,
};
use serde::{Deserialize, Serialize};
use sqlx08::{PgConnection, PgPool};

#[derive(Serialize, Deserialize)]
struct Ship(Order);

impl JobArgs for Ship {
    fn kind() -> &'static str {
        "ship"
    }
}

struct Awa {
    pool: PgPool,
    storage: QueueStorage,
}

impl System for Awa {
    type Connection = PgConnection;

    async fn install(url: &str) -> Result<()> {
        let Self { pool, storage } = Self::open(url).await?;
        awa::migrations::run(&pool).await?;
        Ok(storage.install(&pool).await?)
    }

    async fn open(url: &str) -> Result<Self> {
        let mut options = sqlx08::postgres::PgPoolOptions::new();
        if !uses_defaults() {
            options = options.max_connections(20);
        }

        let pool = options.connect(url).await?;
        Ok(Self { pool, storage: QueueStorage::new(QueueStorageConfig::default())? })
    }

    async fn send(&self, connection: &mut PgConnection, order: Order) -> Result<()> {
        awa::insert(connection, &Ship(order)).await?;
        Ok(())
    }

    async fn send_batch(&self, _: &mut PgConnection, orders: Vec<Order>) -> Result<()> {
        let params = |order| awa::model::insert::params_with(&Ship(order), InsertOpts::default());
        let jobs = orders.into_iter().map(params).collect::<Result<Vec<_>, _>>()?;
        self.storage.enqueue_params_copy(&self.pool, &jobs).await?;
        Ok(())
    }

    async fn work(&self) -> Result<()> {
        let tuned = QueueConfig {
            max_workers: (FETCHES * FETCH).into(),
            claimers: FETCHES,
            poll_interval: POLL,
            ..QueueConfig::default()
        };
        let client = Client::builder(self.pool.clone())
            .queue("default", if uses_defaults() { QueueConfig::default() } else { tuned })
            .register::<Ship, _, _>(|ship, _| async move {
                handle(&ship.0);
                Ok(JobResult::Completed)
            })
            .build()?;
        client.start().await?;
        spawn_worker(async move {
            let _running = client;
            std::future::pending().await
        });
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    serve::<Awa>().await
}
