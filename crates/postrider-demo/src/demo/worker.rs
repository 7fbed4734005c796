//! A worker process: an engine that runs the subscribers and sends webhooks.
//!
//! It exits when standard input, a pipe from the demo, closes. On failure it prints the error and
//! exits, and the demo restarts it. It shares only the database with the demo, just as a real
//! service would.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use postrider::Schema;
use postrider::prelude::*;
use postrider::sink::SinkKind;
use serde::Deserialize;
use tokio::io::AsyncReadExt as _;
use tokio_postgres::types::Type;
use tokio_postgres::{Client, Statement};

use super::db::ENGINE_SCHEMA;
use super::failure::Failure;
use super::handling::{AnyError, with_quick_retries};
use super::orders::{OrderPaid, ROW_CHANGED, declared_types};
use super::rng::{Rng, stream_of};
use super::{fulfilment, partners};

/// The line that a worker prints to standard output once it has started.
pub(super) const READY: &str = "ready";
/// The variable with the key that decrypts endpoint secrets.
pub(super) const MASTER_KEY: &str = "POSTRIDER_MASTER_KEY";
/// The variable that names a worker's connections. Here it overrides the URL.
pub(super) const APPLICATION_NAME: &str = "PGAPPNAME";
/// The workers' lease. Short, so that the user does not wait long for a rescue.
pub(super) const LEASE: Duration = Duration::from_secs(3);
/// The number of connections shared by the single-statement handlers.
const CONNECTIONS: usize = 3;
const BILLING_LIMIT: usize = 8;
const SEARCH_LIMIT: usize = 32;
/// The maximum number of changes that are indexed with one statement.
const SEARCH_BATCH: i32 = 100;
/// Audits mostly wait for the archive, so their concurrency limit is high.
const AUDIT_LIMIT: usize = 400;
/// Connections for the engine, plus one for each payment in progress.
const POOL: usize = 8 + BILLING_LIMIT;
/// The percentage of audits that fail because the archive is busy.
const BUSY_PERCENT: u64 = 5;
/// The default log filter. The demo shows a worker's last lines when it ends unexpectedly, and the
/// audits that fail on purpose would crowd out the reason.
const LOGGED: &str = "warn,postrider::attempt=off";

/// The payload of the watched table's events.
#[derive(Debug, Deserialize)]
struct RowChange {
    key: RowKey,
}

/// The primary key of an order.
#[derive(Debug, Deserialize)]
struct RowKey {
    id: i64,
}

/// A connection for handlers.
struct Connection {
    client: Client,
    search_put: Statement,
    audit_insert: Statement,
}

/// State shared by the handlers.
struct Shop {
    connections: Vec<Connection>,
    next: AtomicUsize,
    worker: String,
    seed: u64,
}

impl Shop {
    async fn open(database: &Database, worker: &str, seed: u64) -> Result<Self, Failure> {
        let mut connections = Vec::new();
        for _ in 0..CONNECTIONS {
            let client = database.connect().await?;
            // A handler need not wait for a flush: its job settles later in the WAL, so the row is
            // durable whenever the settle is.
            client.batch_execute("set synchronous_commit = off").await?;
            connections.push(Connection {
                search_put: client.prepare(include_str!("sql/search_put.sql")).await?,
                audit_insert: client.prepare(include_str!("sql/audit_insert.sql")).await?,
                client,
            });
        }
        Ok(Self { connections, next: AtomicUsize::new(0), worker: worker.to_owned(), seed })
    }

    fn connection(&self) -> &Connection {
        &self.connections[self.next.fetch_add(1, Ordering::Relaxed) % self.connections.len()]
    }

    fn is_closed(&self) -> bool {
        self.connections.iter().any(|connection| connection.client.is_closed())
    }
}

/// Runs the worker named `name` until standard input ends.
pub(super) async fn run(url: &str, name: &str, seed: u64) -> Result<bool, Failure> {
    let filter = tracing_subscriber::EnvFilter::try_from_default_env()
        .unwrap_or_else(|_| tracing_subscriber::EnvFilter::new(LOGGED));
    let _ = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(std::io::stderr)
        // Reporting a closed stream would panic.
        .log_internal_errors(false)
        .with_ansi(false)
        .try_init();

    let application = std::env::var(APPLICATION_NAME).unwrap_or_else(|_| name.to_owned());
    let database = Database::new(url)?.with_application_name(application).pool_size(POOL);
    let shop = Arc::new(Shop::open(&database, name, seed).await?);

    let mut builder = Engine::builder(database.clone())
        .schema(Schema::new(ENGINE_SCHEMA)?)
        .name(name)
        .lease(LEASE)
        .drain_limit(Duration::from_secs(5));
    // For `--sink`. The SQL sink is left out: it is unused and would keep a connection.
    let brokers = postrider_sinks::all().into_iter().filter(|sink| sink.kind != SinkKind::Sql);
    builder = brokers.fold(builder, EngineBuilder::sink);
    for declared in declared_types().map_err(postrider::Error::from)? {
        builder = builder.declare(declared);
    }

    if let Ok(key) = std::env::var(MASTER_KEY) {
        builder = builder.webhooks(partners::webhooks(&key)?);
    }
    builder = fulfilment::subscribe(builder, database);

    let engine = subscribe(builder, &shop)?.start().await?;
    println!("{READY}");
    let disconnected = wait_for_stop(&shop).await;

    engine.shutdown().await;
    if disconnected { Err(Failure::new("the connection to PostgreSQL was lost")) } else { Ok(true) }
}

/// Waits until standard input closes (false) or a database connection is lost (true).
async fn wait_for_stop(shop: &Shop) -> bool {
    let mut input = tokio::io::stdin();
    let mut bytes = [0_u8; 64];
    loop {
        tokio::select! {
            read = input.read(&mut bytes) => if !matches!(read, Ok(1..)) { return false },
            () = tokio::time::sleep(Duration::from_secs(1)) => if shop.is_closed() { return true },
        }
    }
}

/// Adds the three subscribers with their queues.
fn subscribe(builder: EngineBuilder, shop: &Arc<Shop>) -> Result<EngineBuilder, postrider::Error> {
    let subscription = |name: &str, types: &str, queue: &str| {
        Subscription::new(name, [types]).map(|it| with_quick_retries(it).queue(queue))
    };
    let search = subscription("search.index", ROW_CHANGED, "search")?;
    let billing = subscription("billing.ledger", OrderPaid::TYPE, "billing")?;
    // Audits fail often. Retry quickly, because the user is watching.
    let waits = Backoff::list([100, 300, 1000].map(Duration::from_millis))?;
    let audit = subscription("audit", "order.*", "audit")?.backoff(waits);
    let for_billing = Arc::clone(shop);

    Ok(builder
        .state(Arc::clone(shop))
        .queue("search", SEARCH_LIMIT)
        .queue("billing", BILLING_LIMIT)
        .queue("audit", AUDIT_LIMIT)
        .subscription_to(search.coalesce().batch(SEARCH_BATCH), index)
        .subscribe_in_transaction(billing, move |delivery, transaction| {
            let shop = Arc::clone(&for_billing);
            Box::pin(async move {
                book(&shop, &delivery, transaction).await?;
                Ok(None)
            })
        })
        .subscription_to(audit, audit_event))
}

/// Writes a payment into the ledger, in the transaction that completes its job.
async fn book(
    shop: &Shop,
    delivery: &Delivery,
    transaction: &tokio_postgres::Transaction<'_>,
) -> Result<(), AnyError> {
    let paid: OrderPaid = delivery.event.data()?;
    let values: [(&(dyn tokio_postgres::types::ToSql + Sync), Type); 4] = [
        (&paid.order_id, Type::INT8),
        (&delivery.event.id, Type::UUID),
        (&paid.amount_cents, Type::INT8),
        (&shop.worker, Type::TEXT),
    ];

    transaction.execute_typed(include_str!("sql/ledger_insert.sql"), &values).await?;
    Ok(())
}

/// Indexes the current state of a batch's orders. The subscription coalesces, so an event only
/// signals a change.
async fn index(batch: Batch, shop: Arc<Shop>) -> Result<(), tokio_postgres::Error> {
    let mut orders = Vec::new();
    for (at, delivery) in batch.deliveries().iter().enumerate() {
        match delivery.event.data::<RowChange>() {
            Ok(change) => orders.push(change.key.id),
            Err(error) => batch.fail(at, error.into()),
        }
    }

    let connection = shop.connection();
    connection.client.execute(&connection.search_put, &[&orders]).await?;
    Ok(())
}

/// Simulates a slow archive that is sometimes busy, and logs every attempt.
async fn audit_event(delivery: Delivery, shop: Arc<Shop>) -> Result<(), AnyError> {
    let what =
        format!("{} {} {}", delivery.event.subject, delivery.event.event_type, delivery.attempt);
    let mut rng = Rng::new(shop.seed, stream_of(&what));
    tokio::time::sleep(Duration::from_millis(50 + rng.below(100))).await;

    let succeeded = !rng.percent(BUSY_PERCENT);

    let connection = shop.connection();
    let row: [&(dyn tokio_postgres::types::ToSql + Sync); 4] =
        [&delivery.event.id, &delivery.attempt, &succeeded, &shop.worker];
    connection.client.execute(&connection.audit_insert, &row).await?;

    if succeeded { Ok(()) } else { Err("the archive is busy".into()) }
}
