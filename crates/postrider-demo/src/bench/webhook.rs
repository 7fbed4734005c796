//! Compares signed deliveries with the same HTTP client in a bare loop. Also measures how a dead
//! endpoint affects the others, and memory use with 10,000 endpoints.
//!
//! Both sides use a minimal receiver in this process. Deliveries are created before timing starts.

use std::collections::HashMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use postrider::admin::Admin;
use postrider::webhook::{
    Client, DELIVERY, EndpointSettings, Endpoints, Guard, MasterKeys, QUEUE, Signing, Webhooks,
};
use postrider::{EventType, Handle, NewEvent, Recorder};
use postrider_http_client::{Bytes, HeaderMap, Method, Target};
use serde_json::json;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use super::db::BenchDb;
use super::report::{Metric, Report, median, percentile};
use super::{BenchError, Settings, memory};

const ENDPOINTS: usize = 10_000;
/// How many endpoints are created concurrently.
const CREATE_CONCURRENCY: usize = 16;
/// The number of loops in the concurrent baseline.
const BARE_LOOPS: usize = 64;
/// Events per second while measuring the effect of a dead endpoint.
const PACE: u64 = 200;
const DONE: &str = "select exists (select from {schema}.owed) or exists (select from {schema}.job)";
const LIMIT: Duration = Duration::from_secs(120);

/// Runs the webhook benchmark.
pub(crate) async fn webhook(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let deliveries = usize::try_from(settings.events.unwrap_or(20_000)).unwrap_or(20_000);
    let receiver = Receiver::start().await?;
    let keys = MasterKeys::parse(&MasterKeys::generate())?;
    let client = || -> Result<Client, BenchError> {
        Ok(Client::new(Guard::default().allow("127.0.0.1").map_err(BenchError::new)?))
    };

    let webhooks = Webhooks::new(Some(keys), client()?);
    db.engine()?.declare(external()?).start().await?.shutdown().await;
    let admin = Admin::connect(&db.database, &db.schema).await?;
    fill(&admin.endpoints(&webhooks), &receiver).await?;

    let mut rounds = Vec::new();
    for round in 0..settings.rounds {
        // One bare loop, concurrent bare loops, and the engine.
        let mut rates = [0.0; 3];
        for side in if round.is_multiple_of(2) { [0, 1, 2] } else { [2, 1, 0] } {
            rates[side] = match side {
                0 => bare(&client()?, &receiver, deliveries, 1).await?,
                1 => bare(&client()?, &receiver, deliveries, BARE_LOOPS).await?,
                _ => ours(db, &admin, &webhooks, &receiver, deliveries).await?,
            };
        }

        let [bare, many, ours] = rates;
        eprintln!(
            "round {}: bare loop {bare:.0}, {BARE_LOOPS} loops {many:.0}, ours {ours:.0} \
             deliveries/s",
            round + 1
        );
        rounds.push(json!({ "bare": bare, "bare_at_once": many, "ours": ours }));
    }

    let rss_mb = memory::resident_mb(std::process::id())?;
    let (all_healthy, one_dead) =
        dead_endpoint_p99(db, settings, &admin.endpoints(&webhooks), &webhooks, &receiver).await?;
    rounds.push(json!({ "p99_ms": all_healthy, "p99_ms_beside_a_dead_endpoint": one_dead }));

    let figure = |name: &str| {
        let rounds = &rounds;
        let name = name.to_owned();
        rounds.iter().filter_map(move |round| round[&name].as_f64())
    };
    let ratios = figure("ours").zip(figure("bare")).map(|(ours, bare)| ours / bare.max(1.0));

    let metrics = vec![
        Metric::at_least("deliveries_per_s", median(figure("ours")), 3_000.0),
        Metric::at_least("vs_bare_client", median(ratios), 0.5),
        Metric::at_most("dead_endpoint_p99_ratio", one_dead / all_healthy.max(0.001), 2.0),
        Metric::at_most("rss_mb", rss_mb, 150.0),
    ];
    Ok(Report { name: "webhook", metrics, rounds })
}

fn external() -> Result<EventType, BenchError> {
    Ok(EventType::new("webhook.bench")?.external())
}

fn tenant(number: usize) -> String {
    format!("t{number}")
}

/// Creates the endpoints, one for each tenant.
async fn fill(endpoints: &Endpoints, receiver: &Receiver) -> Result<(), BenchError> {
    let mut tasks = tokio::task::JoinSet::new();
    for part in 0..CREATE_CONCURRENCY {
        let endpoints = endpoints.clone();
        let url = receiver.url();
        tasks.spawn(async move {
            for number in (part..ENDPOINTS).step_by(CREATE_CONCURRENCY) {
                let settings = EndpointSettings::new(format!("{url}{number}"), ["**"])?;
                endpoints.create(&tenant(number), &settings, Signing::Hmac, None).await?;
            }
            Ok::<(), BenchError>(())
        });
    }

    while let Some(ended) = tasks.join_next().await {
        ended.map_err(BenchError::from_display)??;
    }
    Ok(())
}

/// Measures the bare client with `loops` concurrent loops of sequential requests.
async fn bare(
    client: &Client,
    receiver: &Receiver,
    requests: usize,
    loops: usize,
) -> Result<f64, BenchError> {
    let target =
        Target::parse(&receiver.url(), client.guard()).map_err(BenchError::from_display)?;
    let body = Bytes::from_static(
        br#"{"type":"webhook.bench","timestamp":"2026-01-01T00:00:00Z","data":{}}"#,
    );

    let started = Instant::now();
    let mut tasks = tokio::task::JoinSet::new();
    for _ in 0..loops {
        let client = client.clone();
        let target = target.clone();
        let body = body.clone();
        tasks.spawn(async move {
            for _ in 0..requests / loops {
                let limit = Duration::from_secs(10);
                client.send(&target, Method::POST, HeaderMap::new(), body.clone(), limit).await?;
            }
            Ok::<(), postrider_http_client::Failure>(())
        });
    }

    while let Some(ended) = tasks.join_next().await {
        ended.map_err(BenchError::from_display)?.map_err(BenchError::from_display)?;
    }
    Ok(requests as f64 / started.elapsed().as_secs_f64())
}

/// Measures the engine on deliveries that are already queued when timing starts.
async fn ours(
    db: &BenchDb,
    admin: &Admin,
    webhooks: &Webhooks,
    receiver: &Receiver,
    deliveries: usize,
) -> Result<f64, BenchError> {
    admin.pause_subscription(DELIVERY).await?;
    let engine = engine(db, webhooks).await?;

    let mut client = db.database.connect().await?;
    let recorder = Recorder::new(&db.schema);
    for first in (0..deliveries).step_by(5_000) {
        let events = (first..deliveries.min(first + 5_000))
            .map(|number| NewEvent::new("webhook.bench", "x")?.tenant(tenant(number % ENDPOINTS)));
        let events = events.collect::<Result<Vec<_>, _>>()?;
        recorder.record_many(&mut client, &events).await?;
    }

    let expanded = format!(
        "select (select count(*) from {{schema}}.job where key is not null) < {deliveries}"
    );
    db.until_false(&expanded, LIMIT).await?;
    db.analyze().await?;

    let started = Instant::now();
    let received = receiver.received.load(Ordering::Relaxed) + deliveries;
    admin.resume_subscription(DELIVERY).await?;
    // Polling the database throughout would distort the measurement.
    while receiver.received.load(Ordering::Relaxed) < received && started.elapsed() < LIMIT {
        tokio::time::sleep(Duration::from_millis(2)).await;
    }

    db.until_false(DONE, LIMIT).await?;
    let took = started.elapsed();
    engine.shutdown().await;
    Ok(deliveries as f64 / took.as_secs_f64())
}

async fn engine(db: &BenchDb, webhooks: &Webhooks) -> Result<Handle, BenchError> {
    let builder = db.engine()?.declare(external()?).webhooks(webhooks.clone());
    Ok(builder.queue(QUEUE, 200).start().await?)
}

/// Returns the p99 latency from commit to receiver in milliseconds: first with 1,000 healthy
/// endpoints, then with one of them dead.
async fn dead_endpoint_p99(
    db: &BenchDb,
    settings: &Settings,
    endpoints: &Endpoints,
    webhooks: &Webhooks,
    receiver: &Receiver,
) -> Result<(f64, f64), BenchError> {
    let engine = engine(db, webhooks).await?;

    let mut sides = [Vec::new(), Vec::new()];
    // Accepts connections but never responds.
    let dead = TcpListener::bind("127.0.0.1:0").await.map_err(BenchError::from_display)?;
    let dead_url = format!("http://{}/", dead.local_addr().map_err(BenchError::from_display)?);
    let page = endpoints.of_tenant(tenant(0)).list(None, 1).await?;
    let id = page.items.first().map(|endpoint| endpoint.id).unwrap_or_default();

    for side in [0, 1, 1, 0] {
        let url = if side == 1 { dead_url.clone() } else { receiver.url() };
        endpoints.update(id, |settings| settings.url = url).await?;
        sides[side].extend(paced(db, settings, receiver).await?);
    }

    engine.shutdown().await;
    Ok((percentile(&sides[0], 0.99), percentile(&sides[1], 0.99)))
}

/// Records events for 1,000 tenants at a fixed rate and returns the delivery latencies.
async fn paced(
    db: &BenchDb,
    settings: &Settings,
    receiver: &Receiver,
) -> Result<Vec<f64>, BenchError> {
    let mut client = db.database.connect().await?;
    let recorder = Recorder::new(&db.schema);
    *receiver.arrived.lock().expect("not poisoned") = Some(HashMap::new());

    let mut committed = HashMap::new();
    let mut ticks =
        tokio::time::interval(Duration::from_secs(1) / u32::try_from(PACE).unwrap_or(1));
    for number in 0..usize::try_from(PACE * settings.seconds).unwrap_or(0) {
        ticks.tick().await;
        let event = NewEvent::new("webhook.bench", "x")?.tenant(tenant(number % 1_000))?;
        let id = recorder.record(&mut client, &event).await?;
        if number % 1_000 != 0 {
            committed.insert(id.to_string(), Instant::now());
        }
    }

    let mut samples = Vec::new();
    let deadline = Instant::now() + Duration::from_secs(5);
    while samples.len() < committed.len() && Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(50)).await;
        let arrived = receiver.arrived.lock().expect("not poisoned");
        let took = committed.iter().filter_map(|(id, at)| {
            Some(arrived.as_ref()?.get(id)?.saturating_duration_since(*at).as_secs_f64() * 1000.0)
        });
        samples = took.collect();
    }

    if samples.len() == committed.len() {
        Ok(samples)
    } else {
        Err(BenchError::new("not every webhook arrived within five seconds"))
    }
}

/// A minimal HTTP receiver.
#[derive(Clone)]
struct Receiver {
    port: u16,
    /// The number of requests served.
    received: Arc<AtomicUsize>,
    /// The first arrival time of each `webhook-id`, or `None` if not tracked.
    arrived: Arc<Mutex<Option<HashMap<String, Instant>>>>,
}

impl Receiver {
    async fn start() -> Result<Self, BenchError> {
        let listener = TcpListener::bind("127.0.0.1:0").await.map_err(BenchError::from_display)?;
        let port = listener.local_addr().map_err(BenchError::from_display)?.port();
        let this = Self { port, received: Arc::default(), arrived: Arc::default() };
        let receiver = this.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(receiver.clone().serve(stream));
            }
        });
        Ok(this)
    }

    fn url(&self) -> String {
        format!("http://127.0.0.1:{}/", self.port)
    }

    async fn serve(self, stream: TcpStream) -> std::io::Result<()> {
        let _ = stream.set_nodelay(true);
        let mut stream = BufReader::new(stream);
        let mut line = String::new();
        loop {
            let mut length = 0;
            loop {
                line.clear();
                if stream.read_line(&mut line).await? == 0 {
                    return Ok(());
                }
                if line == "\r\n" {
                    break;
                }
                if let Some(value) = line.strip_prefix("content-length: ") {
                    length = value.trim_end().parse().unwrap_or(0);
                } else if let Some(id) = line.strip_prefix("webhook-id: ") {
                    let mut arrived = self.arrived.lock().expect("not poisoned");
                    if let Some(arrived) = arrived.as_mut() {
                        arrived.entry(id.trim_end().to_owned()).or_insert_with(Instant::now);
                    }
                }
            }

            let mut body = vec![0; length];
            stream.read_exact(&mut body).await?;
            stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").await?;
            self.received.fetch_add(1, Ordering::Relaxed);
        }
    }
}
