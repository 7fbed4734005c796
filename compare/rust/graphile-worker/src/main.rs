//! graphile_worker with the local queue and batched completion that its guide advises for
//! throughput.

use std::time::Duration;

use anyhow::Result;
use graphile_worker::{
    IntoTaskHandlerResult, JobSpec, LocalQueueConfig, TaskHandler, WorkerContext, WorkerOptions,
    WorkerUtils,
};
use postrider_compare::{
    FETCH, FETCHES, Order, System, handle, serve, spawn_worker, uses_defaults,
};
use serde::{Deserialize, Serialize};
use sqlx::{PgConnection, PgPool};

const SCHEMA: &str = "graphile_worker";

#[derive(Clone, Serialize, Deserialize)]
struct Ship(Order);

impl TaskHandler for Ship {
    const IDENTIFIER: &'static str = "ship";

    async fn run(self, _: WorkerContext) -> impl IntoTaskHandlerResult {
        handle(&self.0);
    }
}

struct Graphile {
    pool: PgPool,
    utils: WorkerUtils,
}

impl System for Graphile {
    type Connection = PgConnection;

    async fn install(url: &str) -> Result<()> {
        Ok(Self::open(url).await?.utils.migrate().await?)
    }

    async fn open(url: &str) -> Result<Self> {
        let pool = PgPool::connect(url).await?;
        Ok(Self { utils: WorkerUtils::new(pool.clone(), SCHEMA), pool })
    }

    async fn send(&self, connection: &mut PgConnection, order: Order) -> Result<()> {
        let mut utils = self.utils.clone().with_executor(connection);
        utils.add_job(Ship(order), JobSpec::default()).await?;
        Ok(())
    }

    async fn send_batch(&self, _: &mut PgConnection, orders: Vec<Order>) -> Result<()> {
        let spec = JobSpec::default();
        let jobs: Vec<_> = orders.into_iter().map(|order| (Ship(order), &spec)).collect();
        self.utils.add_jobs(&jobs).await?;
        Ok(())
    }

    async fn work(&self) -> Result<()> {
        let mut options =
            WorkerOptions::default().pg_pool(self.pool.clone()).schema(SCHEMA).define_job::<Ship>();
        if !uses_defaults() {
            options = options
                .concurrency(24)
                .local_queue(
                    LocalQueueConfig::default()
                        .with_size(FETCH.into())
                        .with_queue_count(FETCHES.into()),
                )
                .complete_job_batch_delay(Duration::from_millis(5));
        }

        let worker = options.init().await?;
        spawn_worker(async move { Ok(worker.run().await?) });
        Ok(())
    }
}

#[tokio::main]
async fn main() -> Result<()> {
    serve::<Graphile>().await
}
