//! Measures the overhead of telemetry and the panel on a drain.
//!
//! Both sides drain the same jobs, starting only once everything is running. Every event carries a
//! trace, and 1% are sampled. The benchmark fails if no span reaches the collector.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use axum::routing::post;
use postrider::admin::Admin;
use postrider::{Delivery, Subscription};
use serde_json::{Value, json};
use tokio::net::TcpListener;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::{Layer as _, SubscriberExt as _};
use tracing_subscriber::util::SubscriberInitExt as _;
use tracing_subscriber::{Registry, reload};

use super::db::BenchDb;
use super::report::median;
use super::rounds::{DRAIN_RATE, FILL_JOBS, order, quotient};
use super::web::{fetch, serve};
use super::{BenchError, Program, Settings};

const TRACE_EVENTS: &str = include_str!("../../bench/ours/trace_events.sql");
/// The subscription for which `FILL_JOBS` creates jobs.
const NAME: &str = "drain";
/// The timeout for one side.
const LIMIT: Duration = Duration::from_secs(300);
/// Paths requested every second, simulating Prometheus and an open browser tab.
const WATCHED: [&str; 2] = ["/metrics", "/"];

/// Returns the relative drain rate while spans are exported, metrics are scraped and the panel is
/// open. Appends the raw figures to `rounds`.
pub(super) async fn relative_rate(
    db: &BenchDb,
    settings: &Settings,
    jobs: i64,
    rounds: &mut Vec<Value>,
) -> Result<f64, BenchError> {
    let subscription = Subscription::new(NAME, ["order.placed"])?;
    let noop = async |_: Delivery| ();
    db.engine()?.subscribe(subscription, noop).start().await?.shutdown().await;

    let (collector, received) = collector().await?;
    let spans = Switch::install(settings.program, collector).await?;

    let mut drains = Vec::new();
    for round in 0..settings.rounds {
        let mut rates = [0.0; 2];
        for side in order(round, 2) {
            spans.turn(side == 1)?;
            rates[side] = Box::pin(drain(db, settings, jobs, side == 1)).await?;
        }

        let [without, with] = rates;
        eprintln!("round {}: without {without:.0}, with telemetry {with:.0} jobs/s", round + 1);
        drains.push(json!({"drain_without": without, "drain_with_telemetry": with}));
    }

    // Flush the remaining spans.
    tokio::task::spawn_blocking(settings.program.flush_spans)
        .await
        .map_err(BenchError::from_display)?;
    if received.load(Ordering::Relaxed) == 0 {
        return Err(BenchError::new("no span reached the collector, so nothing was compared"));
    }

    let ratios =
        drains.iter().map(|round| quotient(round, "drain_with_telemetry", "drain_without"));
    let relative_rate = median(ratios);
    rounds.append(&mut drains);
    Ok(relative_rate)
}

/// Drains `jobs` jobs with no-op handlers and returns jobs per second.
async fn drain(
    db: &BenchDb,
    settings: &Settings,
    jobs: i64,
    is_watched: bool,
) -> Result<f64, BenchError> {
    db.script(FILL_JOBS, &[("n", jobs)]).run_once(&db.client).await?;
    db.script(TRACE_EVENTS, &[]).run_once(&db.client).await?;

    let admin = Admin::connect(&db.database, &db.schema).await?;
    admin.pause_subscription(NAME).await?;
    let subscription = Subscription::new(NAME, ["order.placed"])?;
    let engine = db.engine()?.queue("default", settings.concurrency);
    let engine = engine.subscribe(subscription, async |_: Delivery| ()).start().await?;

    let server =
        if is_watched { Some(serve(db, settings.program.pages, &engine).await?) } else { None };

    admin.resume_subscription(NAME).await?;
    let done = db.until_false("select exists (select from {schema}.job)", LIMIT);
    match server {
        None => done.await?,
        Some(server) => {
            tokio::select! {
                ended = done => ended?,
                error = watch(server.address) => return Err(error),
            }
            server.close().await;
        }
    }

    engine.shutdown().await;
    db.number(DRAIN_RATE).await
}

/// Requests the watched paths every second until a request fails.
async fn watch(address: SocketAddr) -> BenchError {
    let mut seconds = tokio::time::interval(Duration::from_secs(1));
    loop {
        seconds.tick().await;
        for path in WATCHED {
            if let Err(error) = fetch(address, path).await {
                return error;
            }
        }
    }
}

/// Starts a collector that discards all spans. Returns its URL and a request counter.
async fn collector() -> Result<(String, Arc<AtomicUsize>), BenchError> {
    let received: Arc<AtomicUsize> = Arc::default();
    let counter = Arc::clone(&received);
    let take = async move |_: Bytes| {
        counter.fetch_add(1, Ordering::Relaxed);
    };

    let listener = TcpListener::bind("127.0.0.1:0").await.map_err(BenchError::from_display)?;
    let address = listener.local_addr().map_err(BenchError::from_display)?;
    let router = Router::new().route("/v1/traces", post(take));
    tokio::spawn(async move { axum::serve(listener, router).await });
    Ok((format!("http://{address}"), received))
}

/// Enables or disables a span exporter like the one in `serve`.
struct Switch {
    filter: reload::Handle<Targets, Registry>,
    exported: Targets,
}

impl Switch {
    /// Installs the exporter for this process, initially disabled.
    async fn install(program: Program, collector: String) -> Result<Self, BenchError> {
        // The exporter's client starts its own runtime, which is not allowed on an async thread.
        let url = format!("{collector}/v1/traces");
        let spans = tokio::task::spawn_blocking(move || (program.export_spans)(&url)).await;
        let spans = spans.map_err(BenchError::from_display)?.map_err(BenchError::new)?;

        let (filter, switch) = reload::Layer::<Targets, Registry>::new(Targets::new());
        let subscriber = tracing_subscriber::registry().with(spans.with_filter(filter));
        subscriber.try_init().map_err(BenchError::from_display)?;
        Ok(Self { filter: switch, exported: (program.span_filter)() })
    }

    fn turn(&self, is_on: bool) -> Result<(), BenchError> {
        let sent = if is_on { self.exported.clone() } else { Targets::new() };
        self.filter.reload(sent).map_err(BenchError::from_display)
    }
}
