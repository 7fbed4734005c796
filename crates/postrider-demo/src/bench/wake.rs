//! The `wake` benchmark: how soon a handler in `wait_until` goes on after a plain `update`.
//!
//! Samples alternate with those of an enqueued job's start, on an idle engine. All times count from
//! the return of the commit, and are taken in this process.

use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

use postrider::{EventType, Handle, HandlerError, Job, Kind, Wait};
use serde_json::{Value, json};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio_postgres::{Client, Statement};

use super::db::BenchDb;
use super::latency::{ARRIVAL_LIMIT, IDLE_PAUSE, millis};
use super::report::{Metric, Report, median, percentile};
use super::rounds::quotient;
use super::{BenchError, Settings};

const TABLE: &str = include_str!("../../bench/ours/wake_table.sql");
const ENQUEUE_WAITING: &str = "select {schema}.enqueue('await_payment', to_jsonb(:id))";
const ENQUEUE_PLAIN: &str = "select {schema}.enqueue('plain', '0')";
const PAY: &str = "update ceiling.invoice set is_paid = true where id = $1";
const IS_PAID: &str = "select from ceiling.invoice where id = $1 and is_paid";
const HAS_DUE_JOBS: &str = "select exists (select from {schema}.job where due_at <= now())";

const SAMPLES: i64 = 50;
/// The time that the engine gets to check new waits.
const WARM_UP: Duration = Duration::from_secs(1);
const WAIT_TIMEOUT: Duration = Duration::from_secs(3600);

/// When a woken handler started its run, began its check, ended it, and went on.
type Stages = [Instant; 4];

/// The times that the handlers report.
struct Arrivals {
    starts: UnboundedReceiver<Instant>,
    wakes: UnboundedReceiver<Stages>,
}

/// The handler that waits, with the application's own connection.
struct Waiter {
    client: Client,
    is_paid: Statement,
    wakes: UnboundedSender<Stages>,
}

impl Waiter {
    async fn handle(self: Arc<Self>, job: Job<i64>) -> Result<(), HandlerError> {
        let started = Instant::now();
        let id = job.arguments;

        let mut checking = started..started;
        let check = async {
            checking.start = Instant::now();
            let row = self.client.query_opt(&self.is_paid, &[&id]).await?;
            checking.end = Instant::now();
            Ok(row.map(|_| id))
        };

        let wait = Wait::new("invoice.changed", format!("invoice:{id}"), WAIT_TIMEOUT);
        job.steps().wait_until("paid", wait, check).await?;
        Ok(self.wakes.send([started, checking.start, checking.end, Instant::now()])?)
    }
}

/// Measures both sides. The ratio is the median of the per-round ratios.
pub(crate) async fn wake(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    // Watching a table needs its event type, which the start of an engine declares.
    db.engine()?.declare(EventType::new("invoice.changed")?).start().await?.shutdown().await;
    let round_count = settings.rounds as i64;
    db.script(TABLE, &[("n", round_count * SAMPLES)]).run_once(&db.client).await?;

    let (engine, mut arrivals) = start_engine(db).await?;
    let mut rounds = Vec::new();
    for number in 0..round_count {
        let invoices = number * SAMPLES..(number + 1) * SAMPLES;
        begin_waits(db, invoices.clone()).await?;

        let round = sample(db, invoices, &mut arrivals).await?;
        eprintln!("round {}: {round}", number + 1);
        rounds.push(round);
    }
    engine.shutdown().await;

    let ratios = rounds.iter().map(|round| quotient(round, "goes_on_p50_ms", "job_start_p50_ms"));
    let metrics = vec![Metric::at_most("wake_p50_vs_job_start", median(ratios), 3.0)];
    Ok(Report { name: "wake", metrics, rounds })
}

async fn start_engine(db: &BenchDb) -> Result<(Handle, Arrivals), BenchError> {
    let (start_sender, starts) = unbounded_channel();
    let plain = move |_: Job<i64>| {
        let _ = start_sender.send(Instant::now());
        std::future::ready(())
    };

    let (wake_sender, wakes) = unbounded_channel();
    let client = db.database.connect().await?;
    let is_paid = client.prepare(IS_PAID).await?;
    let waiter = Arc::new(Waiter { client, is_paid, wakes: wake_sender });
    let waiting = move |job: Job<i64>| Arc::clone(&waiter).handle(job);

    let builder = db.engine()?.handle(Kind::named("plain")?, plain);
    let engine = builder.handle(Kind::named("await_payment")?, waiting).start().await?;
    Ok((engine, Arrivals { starts, wakes }))
}

/// Enqueues a job for each invoice, and returns when all are suspended.
async fn begin_waits(db: &BenchDb, invoices: Range<i64>) -> Result<(), BenchError> {
    for id in invoices {
        db.script(ENQUEUE_WAITING, &[("id", id)]).run_once(&db.client).await?;
    }

    db.until_false(HAS_DUE_JOBS, ARRIVAL_LIMIT).await?;
    tokio::time::sleep(WARM_UP).await;
    Ok(())
}

/// Enqueues a plain job and pays an invoice in turn, and returns the round's figures.
async fn sample(
    db: &BenchDb,
    invoices: Range<i64>,
    arrivals: &mut Arrivals,
) -> Result<Value, BenchError> {
    let enqueue = ENQUEUE_PLAIN.replace("{schema}", &db.schema.quoted());
    let enqueue = db.client.prepare(&enqueue).await?;
    let pay = db.client.prepare(PAY).await?;

    let mut starts = Vec::new();
    let mut stages: [Vec<f64>; 4] = Default::default();
    for id in invoices {
        tokio::time::sleep(IDLE_PAUSE).await;
        db.client.execute(&enqueue, &[]).await?;
        let committed = Instant::now();
        let started = receive(&mut arrivals.starts).await?;
        starts.push(millis(started.saturating_duration_since(committed)));

        tokio::time::sleep(IDLE_PAUSE).await;
        db.client.execute(&pay, &[&id]).await?;
        let committed = Instant::now();
        for (reached, samples) in receive(&mut arrivals.wakes).await?.iter().zip(&mut stages) {
            samples.push(millis(reached.saturating_duration_since(committed)));
        }
    }

    let [run_start, check_start, check_end, goes_on] = &stages;
    Ok(json!({
        "job_start_p50_ms": percentile(&starts, 0.5),
        "run_start_p50_ms": percentile(run_start, 0.5),
        "check_start_p50_ms": percentile(check_start, 0.5),
        "check_end_p50_ms": percentile(check_end, 0.5),
        "goes_on_p50_ms": percentile(goes_on, 0.5),
        "goes_on_max_ms": percentile(goes_on, 1.0),
    }))
}

async fn receive<T>(times: &mut UnboundedReceiver<T>) -> Result<T, BenchError> {
    tokio::time::timeout(ARRIVAL_LIMIT, times.recv())
        .await
        .map_err(|_| BenchError::new("a handler did not start or go on within ten seconds"))?
        .ok_or_else(|| BenchError::new("the engine stopped"))
}
