//! The examples of docs/application/timers.md.

// [start declare]
use std::time::Duration;

use anyhow::Result;
// [end declare]
use anyhow::bail;
// [start declare]
use postrider::admin::Timer;
use postrider::prelude::*;
use serde::{Deserialize, Serialize};
use sqlx::PgPool;
// [end declare]

use crate::support::pool;

async fn find_customer(pool: &PgPool, appointment: i64) -> Result<Option<String>> {
    let query = sqlx::query_scalar("select customer from appointments where id = $1");
    Ok(query.bind(appointment).fetch_optional(pool).await?)
}

// [start declare]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "appointment.remind")]
struct Remind {
    id: i64,
}

async fn remind(job: Job<Remind>, pool: PgPool) -> Result<()> {
    if let Some(customer) = find_customer(&pool, job.arguments.id).await? {
        println!("reminding {customer}");
    }
    Ok(())
}

fn worker(pool: &PgPool) -> EngineBuilder {
    let timer = Timer::new(Remind::KIND, "appointments", "starts_at")
        .before(Duration::from_hours(24))
        .key("appointment:{id}");
    Engine::with_pool(pool).strict(true).job(remind).timer(timer)
}
// [end declare]

pub(crate) async fn play(scene: &str) -> Result<()> {
    let builder = worker(&pool().await?);
    match scene {
        "declare" => builder.declare_only().await?,
        "work" => _ = builder.run_due().await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
