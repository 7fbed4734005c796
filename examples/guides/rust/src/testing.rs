//! The examples of docs/application/testing.md.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
// [start shop]
use std::time::Duration;

use anyhow::Result;
// [end shop]
use anyhow::ensure;
// [start shop]
use postrider::prelude::*;
// [end shop]
// [start setup]
use postrider::testing::Testing;
// [end setup]
use postrider_testkit::TestDatabase;
// [start shop]
use serde::{Deserialize, Serialize};
use sqlx::PgPool;
// [end shop]

/// Leaves a function with `#[sqlx::test]` as it is, so that a scene can call it. The real attribute
/// removes the function from every build but that of `cargo test`.
mod sqlx {
    pub(super) use ::sqlx::PgPool;
    pub(super) use ::tracing::instrument as test;
}

// [start shop]
#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
struct OrderPlaced {
    order: i64,
}

#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.remind")]
struct Remind {
    order: i64,
}

async fn place_order(pool: &PgPool, order: i64) -> Result<()> {
    let mut tx = pool.begin().await?;
    OrderPlaced { order }.record(&mut tx, format!("order:{order}")).await?;
    Remind { order }.request().delay(Duration::from_hours(24)).enqueue(&mut tx).await?;
    Ok(tx.commit().await?)
}

async fn send_receipt(placed: Delivery<OrderPlaced>, mailer: Mailer) -> Result<()> {
    mailer.send(format!("receipt {}", placed.data.order)).await
}

async fn remind(job: Job<Remind>, mailer: Mailer) -> Result<()> {
    mailer.send(format!("reminder {}", job.arguments.order)).await
}

fn shop(pool: &PgPool, mailer: &Mailer) -> Result<EngineBuilder> {
    let backoff = Backoff::list([Duration::from_mins(1)])?;
    Ok(Engine::with_pool(pool)
        .strict(true)
        .state(mailer.clone())
        .event::<OrderPlaced>()
        .subscription_with("receipts", |it| it.backoff(backoff), send_receipt)
        .job(remind))
}
// [end shop]

#[derive(Clone)]
struct Mailer(Arc<Mutex<FakeServer>>);

#[derive(Default)]
struct FakeServer {
    sent: Vec<String>,
    is_down: bool,
}

impl Mailer {
    fn fake() -> Self {
        Self(Arc::default())
    }

    fn server(&self) -> MutexGuard<'_, FakeServer> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn send(&self, text: String) -> Result<()> {
        ensure!(!self.server().is_down, "the mail server is down");
        self.server().sent.push(text);
        Ok(())
    }
}

// [start setup]
async fn set_up(pool: &PgPool) -> Result<(Testing, Mailer)> {
    let testing = Testing::with_pool(pool).await?;
    let mailer = Mailer::fake();
    shop(pool, &mailer)?.declare_only().await?;
    Ok((testing, mailer))
}
// [end setup]

// [start time]
#[sqlx::test]
async fn a_reminder_follows_a_day_after(pool: PgPool) -> Result<()> {
    let (testing, mailer) = set_up(&pool).await?;
    place_order(&pool, 42).await?;
    let events = testing.recorded(&mut pool.acquire().await?).await?;
    assert_eq!(events[0].subject, "order:42");

    shop(&pool, &mailer)?.run_due().await?;
    assert_eq!(mailer.server().sent, ["receipt 42"]);

    testing.advance_time(Duration::from_hours(24)).await?;
    shop(&pool, &mailer)?.run_due().await?;
    assert_eq!(mailer.server().sent, ["receipt 42", "reminder 42"]);
    Ok(())
}
// [end time]

// [start retry]
#[sqlx::test]
async fn a_receipt_outlasts_an_outage(pool: PgPool) -> Result<()> {
    let (testing, mailer) = set_up(&pool).await?;
    place_order(&pool, 42).await?;
    mailer.server().is_down = true;
    assert_eq!(shop(&pool, &mailer)?.run_due().await?.failed, 1);

    mailer.server().is_down = false;
    testing.advance_time(Duration::from_mins(2)).await?;
    shop(&pool, &mailer)?.run_due().await?;
    assert_eq!(mailer.server().sent, ["receipt 42"]);
    Ok(())
}
// [end retry]

/// Gives a test the pool of an empty database, as `#[sqlx::test]` does.
async fn run(test: impl AsyncFnOnce(PgPool) -> Result<()>) -> Result<()> {
    let database = TestDatabase::create().await;
    let pool = PgPool::connect(&database.url()).await?;
    Box::pin(test(pool.clone())).await?;

    pool.close().await;
    database.drop().await;
    Ok(())
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    ensure!(scene == "run-tests", "there is no scene {scene}");
    run(a_reminder_follows_a_day_after).await?;
    run(a_receipt_outlasts_an_outage).await
}
