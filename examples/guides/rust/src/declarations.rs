//! The examples of docs/application/declarations.md.

// [start app]
use std::time::Duration;

// [end app]
use anyhow::{Result, bail};
// [start app]
use postrider::admin::{Include, Timer, Watch};
use postrider::prelude::*;
use postrider::sink::SinkKind;
use serde::{Deserialize, Serialize};
// [end app]
use sqlx::PgPool;

use crate::support::pool;

// [start app]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.expire")]
struct Expire {
    id: i64,
}

async fn expire(job: Job<Expire>) {
    println!("order {} is a day old", job.arguments.id);
}
// [end app]

fn builder(pool: &PgPool) -> Result<EngineBuilder> {
    // [start app]
    let watch = Watch::new("orders", "order.changed", "order:{id}");
    let day = Duration::from_secs(86_400);

    let builder = Engine::with_pool(pool)
        .app_name("shop")
        .strict(true)
        .declare(EventType::new("order.changed")?.external())
        .watch(watch.columns(["state"]).include(Include::New))
        .job(expire)
        .timer(Timer::new(Expire::KIND, "orders", "placed_at").after(day));
    // [end app]
    Ok(builder)
}

// [start forward]
fn forward(builder: EngineBuilder) -> Result<EngineBuilder> {
    let url = format!("kafka://{}", std::env::var("KAFKA_SERVERS")?);
    let settings = [("url", url.as_str()), ("topic", "shop.orders")];
    let orders = Subscription::new("orders.out", ["order.changed"])?;

    let builder = builder.sink(postrider_sinks::kafka());
    Ok(builder.forward(orders.sink(SinkKind::Kafka, settings)))
}
// [end forward]

async fn declare(builder: EngineBuilder) -> Result<()> {
    // [start store]
    builder.declare_only().await?;
    // [end store]
    Ok(())
}

fn without_timer(pool: &PgPool) -> Result<EngineBuilder> {
    let watch = Watch::new("orders", "order.changed", "order:{id}");
    Ok(Engine::with_pool(pool)
        .app_name("shop")
        .strict(true)
        .declare(EventType::new("order.changed")?.external())
        .watch(watch.columns(["state"]).include(Include::New))
        .job(expire))
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => declare(forward(builder(pool)?)?).await?,
        "work" => _ = forward(builder(pool)?)?.run_due().await?,
        "declare-without-timer" => declare(forward(without_timer(pool)?)?).await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
