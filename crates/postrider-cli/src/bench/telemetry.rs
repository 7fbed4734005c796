//! What telemetry and the panel cost a drain.
//!
//! How it fails: with the first error of either side, and when no span arrived at the collector.
//! Invariants: both sides drain the same jobs, whose events carry a trace, one in a hundred of them
//! sampled; nothing starts before all of a side runs.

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

use super::panel::{fetch, serve};
use super::place::Place;
use super::report::median;
use super::rounds::{DRAIN_RATE, FILL_JOBS, order, quotient};
use super::{BenchError, Settings};
use crate::telemetry::{self, Spans};

const TRACE_EVENTS: &str = include_str!("../../bench/ours/trace_events.sql");
/// The subscription whose jobs `FILL_JOBS` makes.
const NAME: &str = "drain";
/// How long a side may take.
const LIMIT: Duration = Duration::from_secs(300);
/// What is asked for each second: what Prometheus scrapes, and the page that stays open.
const WATCHED: [&str; 2] = ["/metrics", "/"];

/// How much of its rate a drain keeps while spans are exported, metrics scraped and the panel
/// looked at. Adds its figures to `rounds`.
pub(super) async fn kept(
    place: &Place,
    settings: &Settings,
    jobs: i64,
    rounds: &mut Vec<Value>,
) -> Result<f64, BenchError> {
    let subscription = Subscription::new(NAME, ["order.placed"])?;
    let noop = async |_: Delivery| ();
    place.engine()?.subscribe(subscription, noop).start().await?.shutdown().await;
    let (collector, taken) = collector().await?;
    let spans = Switch::install(collector).await?;
    let mut drains = Vec::new();
    for round in 0..settings.rounds {
        let mut rates = [0.0; 2];
        for side in order(round, 2) {
            spans.turn(side == 1)?;
            rates[side] = Box::pin(drain(place, settings, jobs, side == 1)).await?;
        }
        let [without, with] = rates;
        eprintln!("round {}: without {without:.0}, with telemetry {with:.0} jobs/s", round + 1);
        drains.push(json!({"drain_without": without, "drain_with_telemetry": with}));
    }
    // The last spans are waited for.
    tokio::task::spawn_blocking(telemetry::flush).await.map_err(BenchError::from_display)?;
    if taken.load(Ordering::Relaxed) == 0 {
        return Err(BenchError::new("no span reached the collector, so nothing was compared"));
    }
    let ratios =
        drains.iter().map(|round| quotient(round, "drain_with_telemetry", "drain_without"));
    let kept = median(ratios);
    rounds.append(&mut drains);
    Ok(kept)
}

/// Drains `jobs` jobs with handlers that do nothing; returns how many each second.
async fn drain(
    place: &Place,
    settings: &Settings,
    jobs: i64,
    is_watched: bool,
) -> Result<f64, BenchError> {
    place.script(FILL_JOBS, &[("n", jobs)]).run_once(&place.client).await?;
    place.script(TRACE_EVENTS, &[]).run_once(&place.client).await?;
    let admin = Admin::connect(&place.database, &place.schema).await?;
    admin.pause_subscription(NAME).await?;
    let subscription = Subscription::new(NAME, ["order.placed"])?;
    let engine = place.engine()?.queue("default", settings.concurrency);
    let engine = engine.subscribe(subscription, async |_: Delivery| ()).start().await?;
    let server = if is_watched { Some(serve(place, settings.pages, &engine).await?) } else { None };
    admin.resume_subscription(NAME).await?;
    let done = place.until_zero("select exists (select from {schema}.job)", LIMIT);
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
    place.number(DRAIN_RATE).await
}

/// Looks each second, until that fails.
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

/// A collector that takes everything and keeps nothing, and how many requests it took.
async fn collector() -> Result<(String, Arc<AtomicUsize>), BenchError> {
    let taken: Arc<AtomicUsize> = Arc::default();
    let counter = Arc::clone(&taken);
    let take = async move |_: Bytes| {
        counter.fetch_add(1, Ordering::Relaxed);
    };
    let listener = TcpListener::bind("127.0.0.1:0").await.map_err(BenchError::from_display)?;
    let address = listener.local_addr().map_err(BenchError::from_display)?;
    let router = Router::new().route("/v1/traces", post(take));
    tokio::spawn(async move { axum::serve(listener, router).await });
    Ok((format!("http://{address}"), taken))
}

/// Exports spans as `serve` does, while it is on.
struct Switch(reload::Handle<Targets, Registry>);

impl Switch {
    /// Installs the export for this process, switched off.
    async fn install(collector: String) -> Result<Self, BenchError> {
        // Its client has a runtime of its own, which must not start on a thread of this one.
        let url = format!("{collector}/v1/traces");
        let spans = tokio::task::spawn_blocking(move || Spans::to(&url)).await;
        let spans = spans.map_err(BenchError::from_display)?.map_err(BenchError::new)?;
        let (filter, switch) = reload::Layer::<Targets, Registry>::new(Targets::new());
        let subscriber = tracing_subscriber::registry().with(spans.with_filter(filter));
        subscriber.try_init().map_err(BenchError::from_display)?;
        Ok(Self(switch))
    }

    fn turn(&self, is_on: bool) -> Result<(), BenchError> {
        let sent = if is_on { Spans::sent() } else { Targets::new() };
        self.0.reload(sent).map_err(BenchError::from_display)
    }
}
