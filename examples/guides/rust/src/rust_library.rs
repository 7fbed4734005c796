//! The examples of docs/libraries/rust.md.

// [start output]
use std::time::Duration;

// [end output]
// [start handler]
use anyhow::{Context, Result};
// [end handler]
// [start serve]
use axum::{Router, http::StatusCode, routing::get};
// [end serve]
// [start endpoint]
use postrider::admin::Admin;
// [end endpoint]
// [start webhooks]
use postrider::webhook::{Client, Guard, MasterKeys, Webhooks};
// [end webhooks]
// [start endpoint]
use postrider::webhook::{EndpointSettings, Endpoints, Signing};
// [end endpoint]
use postrider::{ErrorKind, prelude::*};
use serde::{Deserialize, Serialize};
// [start handler]
use sqlx::PgPool;
// [end handler]

use crate::support::pool;

mod first {
    // [start first]
    use postrider::prelude::*;
    use serde::{Deserialize, Serialize};

    #[derive(Serialize, Deserialize, TypedJob)]
    #[job(kind = "mail.welcome")]
    struct Welcome {
        to: String,
    }

    async fn welcome(job: Job<Welcome>) {
        println!("Welcome, {}", job.arguments.to);
    }

    #[tokio::main]
    async fn main() -> anyhow::Result<()> {
        let pool = sqlx::PgPool::connect(&std::env::var("DATABASE_URL")?).await?;
        let builder = Engine::with_pool(&pool).strict(true).job(welcome);
        let engine = builder.migrate_on_start().start().await?;

        let mut tx = pool.begin().await?;
        let to = "ada@example.com".into();
        Welcome { to }.enqueue(&mut tx).await?;
        tx.commit().await?;
        Ok(engine.run_until(stop_signal()).await?)
    }
    // [end first]

    pub(super) fn run() -> anyhow::Result<()> {
        main()
    }
}

// [start payloads]
#[derive(Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
struct OrderPlaced {
    amount: i32,
}

#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "invoice.write", output = String)]
struct Invoice {
    order: i64,
}
// [end payloads]

// [start handler]
#[derive(Clone)]
struct Currency(&'static str);

async fn write_invoice(job: Job<Invoice>, pool: PgPool, currency: Currency) -> Result<String> {
    let order = job.arguments.order;
    let query = sqlx::query_scalar("select amount from orders where id = $1").bind(order);
    let amount: Option<i32> = query.fetch_optional(&pool).await.context("read the order")?;
    let amount = amount.ok_or_else(|| JobError::permanent("there is no such order"))?;

    tracing::info!("the invoice is written");
    Ok(format!("order {order}: {amount} {}", currency.0))
}

fn shop(pool: &PgPool) -> EngineBuilder {
    Engine::with_pool(pool)
        .strict(true)
        .state(Currency("EUR"))
        .event::<OrderPlaced>()
        .job_with(|kind| kind.max_attempts(5), write_invoice)
}
// [end handler]

// [start record]
async fn place_order(pool: &PgPool, order: i64, amount: i32) -> Result<JobHandle<Invoice>> {
    let mut tx = pool.begin().await?;
    let insert = sqlx::query("insert into orders (id, amount) values ($1, $2)");
    insert.bind(order).bind(amount).execute(&mut *tx).await?;

    OrderPlaced { amount }.record(&mut tx, format!("order:{order}")).await?;
    let invoice = Invoice { order }.enqueue(&mut tx).await?;
    tx.commit().await?;
    Ok(invoice)
}
// [end record]

async fn await_invoice(pool: PgPool) -> Result<()> {
    let engine = shop(&pool).start().await?;
    // [start output]
    let follower = Follower::with_pool(&pool)?;
    let invoice = place_order(&pool, 42, 12).await?;
    let text: String = follower.output(&invoice, Duration::from_secs(60)).await?;
    println!("{text}");
    // [end output]
    engine.shutdown().await;
    Ok(())
}

// [start exactly-once]
async fn confirm(placed: Delivery<OrderPlaced>, mut tx: JobTransaction) -> Result<()> {
    let update = sqlx::query("update orders set state = 'confirmed' where 'order:' || id = $1");
    update.bind(&placed.event.subject).execute(&mut *tx).await?;
    Ok(())
}
// [end exactly-once]

// [start complete]
async fn add_fee(placed: Delivery<OrderPlaced>, pool: PgPool) -> Result<()> {
    let mut tx = pool.begin().await?;
    let update = sqlx::query("update orders set amount = amount + 2 where 'order:' || id = $1");
    update.bind(&placed.event.subject).execute(&mut *tx).await?;

    placed.complete(&mut tx).await?;
    Ok(tx.commit().await?)
}
// [end complete]

async fn confirm_order(pool: PgPool) -> Result<()> {
    let builder =
        || shop(&pool).subscription("order.confirm", confirm).subscription("order.fee", add_fee);
    builder().declare_only().await?;
    place_order(&pool, 43, 30).await?;
    builder().run_due().await?;

    let state = sqlx::query_scalar::<_, String>("select state || amount from orders where id = 43");
    assert_eq!(state.fetch_one(&pool).await?, "confirmed32");
    Ok(())
}

async fn record_misspelled(pool: PgPool) -> Result<()> {
    let mut tx = pool.begin().await?;
    // [start error]
    let event = NewEvent::new("order.plaecd", "order:42")?;
    if let Err(error) = Recorder::default().record(&mut tx, &event).await {
        assert_eq!(error.kind(), ErrorKind::UndeclaredType);
        println!("{:#}", anyhow::Error::from(error));
    }
    // [end error]
    Ok(())
}

/// Runs the invoice of each order with a log, one after the other.
async fn log_invoices(pool: PgPool) -> Result<()> {
    let log = tracing_subscriber::fmt().with_ansi(false).with_target(false).without_time();
    log.init();

    for order in [42, 7] {
        Invoice { order }.enqueue(&mut pool.acquire().await?).await?;
        shop(&pool).run_due().await?;
    }
    Ok(())
}

async fn measure(pool: PgPool) -> Result<()> {
    Invoice { order: 42 }.enqueue(&mut pool.acquire().await?).await?;

    // [start around]
    let builder = shop(&pool).around(async |call: HandlerCall| {
        let kind = call.kind().to_owned();
        let began = std::time::Instant::now();
        let end = call.run().await;
        println!("{kind} took {:?}", began.elapsed());
        end
    });
    // [end around]
    builder.run_due().await?;
    Ok(())
}

// [start endpoint]
async fn register(endpoints: &Endpoints, tenant: &str, url: &str) -> Result<String> {
    let settings = EndpointSettings::new(url, ["order.*"])?;
    let created = endpoints.create(tenant, &settings, Signing::default(), None).await?;
    Ok(created.secret)
}
// [end endpoint]

async fn send_webhook(pool: PgPool) -> Result<()> {
    // [start webhooks]
    let keys = MasterKeys::parse(&std::env::var("POSTRIDER_MASTER_KEY")?)?;
    // Allow this address only for trying it on your machine.
    let guard = Guard::default().allow("127.0.0.1").map_err(anyhow::Error::msg)?;
    let webhooks = Webhooks::new(Some(keys), Client::new(guard));

    let builder = Engine::with_pool(&pool)
        .strict(true)
        .declare(EventType::new("order.shipped")?.external())
        .webhooks(webhooks.clone());
    // [end webhooks]

    // [start endpoint]
    let admin = Admin::with_pool(&pool).await?;
    let endpoints = admin.endpoints(&webhooks);
    // [end endpoint]

    admin.declare_types(&[EventType::new("order.shipped")?.external()]).await?;
    let url = format!("http://{}/hooks", std::env::var("RECEIVER_ADDRESS")?);
    assert!(register(&endpoints, "acme", &url).await?.starts_with("whsec_"));

    let mut tx = pool.begin().await?;
    // [start shipped]
    let event = NewEvent::new("order.shipped", "order:42")?.tenant("acme")?;
    Recorder::default().record(&mut tx, &event).await?;
    tx.commit().await?;
    // [end shipped]

    // Unlike `run_due`, this sends webhooks.
    builder.run_once(Duration::from_secs(120), std::future::pending()).await?;
    Ok(())
}

// [start serve]
async fn serve(pool: &PgPool, address: &str) -> Result<()> {
    let listener = tokio::net::TcpListener::bind(address).await?;
    let engine = shop(pool).start().await?;

    let observer = engine.observer();
    let ready = async move || match observer.health().is_well() {
        true => (StatusCode::OK, "ready\n"),
        false => (StatusCode::SERVICE_UNAVAILABLE, "in trouble\n"),
    };
    let routes = Router::new().route("/ready", get(ready));

    let server = axum::serve(listener, routes).with_graceful_shutdown(stop_signal());
    Ok(engine.run_while(server).await??)
}
// [end serve]

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = pool().await?;
    match scene {
        "first" => tokio::task::spawn_blocking(first::run).await?,
        "invoice" => await_invoice(pool).await,
        "confirm" => confirm_order(pool).await,
        "misspelled" => record_misspelled(pool).await,
        "log" => log_invoices(pool).await,
        "around" => measure(pool).await,
        "webhook" => send_webhook(pool).await,
        "serve" => serve(&pool, &std::env::var("POSTRIDER_LISTEN")?).await,
        _ => anyhow::bail!("there is no scene {scene}"),
    }
}
