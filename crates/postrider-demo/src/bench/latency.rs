//! Measures latency from commit to handler: when idle, against a bare loop, and under load.
//!
//! A sample runs from the commit's return to the handler's first line. Both happen in this process,
//! so they share a clock. The wait for an idle sample times out after ten seconds.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use postrider::{Delivery, Handle, NewEvent, Recorder, Subscription};
use serde_json::json;
use tokio::sync::mpsc;

use super::db::BenchDb;
use super::report::{Metric, Report, median, percentile};
use super::rounds::{order, quotient};
use super::{BenchError, Settings};

const IDLE_SAMPLES: usize = 100;
/// A relay goes to sleep within 40 ms of its last event; the pause must be longer than that.
pub(super) const IDLE_PAUSE: Duration = Duration::from_millis(100);
const WRITERS: usize = 32;
pub(super) const ARRIVAL_LIMIT: Duration = Duration::from_secs(10);
const HAS_WORK: &str =
    "select exists (select from {schema}.owed) or exists (select from {schema}.job)";

/// An event's subject and the time its handler started.
type Start = (String, Instant);

/// Measures the three latencies. Percentiles cover the samples of all rounds; the ratio is the
/// median of the per-round ratios.
pub(crate) async fn latency(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let (sender, mut starts) = mpsc::unbounded_channel();
    let engine = start_engine(db, sender).await?;
    let mut rounds = Vec::new();
    // The samples of all rounds: when idle, of the bare loop, and under load.
    let mut all: [Vec<f64>; 3] = Default::default();
    for round in 0..settings.rounds {
        let mut samples: [Vec<f64>; 3] = Default::default();
        for side in order(round, 3) {
            samples[side] = match side {
                0 => idle_samples(db, &mut starts).await?,
                1 => bare_samples(db).await?,
                _ => busy_samples(db, settings, &mut starts).await?,
            };
        }

        let figures = figures(&samples);
        eprintln!("round {}: {figures}", round + 1);
        rounds.push(figures);
        for (all, samples) in all.iter_mut().zip(samples) {
            all.extend(samples);
        }
    }

    engine.shutdown().await;
    let [idle, _, busy] = &all;
    let ratio = median(rounds.iter().map(|round| quotient(round, "idle_p50_ms", "loop_p50_ms")));

    let metrics = vec![
        Metric::at_most("idle_p50_ms", percentile(idle, 0.5), 2.0),
        Metric::at_most("idle_p99_ms", percentile(idle, 0.99), 10.0),
        Metric::at_most("busy_p99_ms", percentile(busy, 0.99), 100.0),
        Metric::at_most("idle_p50_vs_loop", ratio, 3.0),
    ];
    Ok(Report { name: "latency", metrics, rounds })
}

/// Starts an engine whose handler reports its start times.
async fn start_engine(
    db: &BenchDb,
    sender: mpsc::UnboundedSender<Start>,
) -> Result<Handle, BenchError> {
    let handler = move |delivery: Delivery| {
        // The clock is read before anything else.
        let start = (delivery.event.subject, Instant::now());
        let sender = sender.clone();
        async move {
            let _ = sender.send(start);
        }
    };
    let subscription = Subscription::new("latency", ["order.placed"])?;
    let engine = db.engine()?.queue("default", 500).subscribe(subscription, handler);
    Ok(engine.start().await?)
}

/// Summarizes one round.
fn figures([idle, bare, busy]: &[Vec<f64>; 3]) -> serde_json::Value {
    json!({
        "idle_samples": idle.len(), "idle_p50_ms": percentile(idle, 0.5),
        "idle_p99_ms": percentile(idle, 0.99),
        "loop_p50_ms": percentile(bare, 0.5), "loop_p99_ms": percentile(bare, 0.99),
        "busy_samples": busy.len(), "busy_p50_ms": percentile(busy, 0.5),
        "busy_p99_ms": percentile(busy, 0.99),
    })
}

pub(super) fn millis(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1000.0
}

/// Samples one event at a time, pausing long enough for the engine to go idle.
async fn idle_samples(
    db: &BenchDb,
    starts: &mut mpsc::UnboundedReceiver<Start>,
) -> Result<Vec<f64>, BenchError> {
    let recorder = Recorder::new(&db.schema);
    let mut client = db.database.connect().await?;

    let mut samples = Vec::new();
    for number in 0..IDLE_SAMPLES {
        tokio::time::sleep(IDLE_PAUSE).await;
        let event = NewEvent::new("order.placed", format!("idle:{number}"))?;
        let mut transaction = client.transaction().await?;
        recorder.record(&mut transaction, &event).await?;
        transaction.commit().await?;
        let committed = Instant::now();

        let (_, started) = tokio::time::timeout(ARRIVAL_LIMIT, starts.recv())
            .await
            .map_err(|_| BenchError::new("an event did not arrive within ten seconds"))?
            .ok_or_else(|| BenchError::new("the engine stopped"))?;
        samples.push(millis(started.saturating_duration_since(committed)));
    }
    Ok(samples)
}

/// Samples the baseline: a bare LISTEN and claim.
async fn bare_samples(db: &BenchDb) -> Result<Vec<f64>, BenchError> {
    db.script(include_str!("../../bench/ours/bare_loop.sql"), &[]).run_once(&db.client).await?;
    let (woken, mut wakes) = mpsc::unbounded_channel();
    let listener = db.database.connect_with_listener(move |_| _ = woken.send(())).await?;
    listener.batch_execute("listen ceiling_bare").await?;

    let worker = db.database.connect().await?;
    let claim = "with c as materialized ( \
                   select id from ceiling.bare order by id limit 1 for no key update skip locked) \
                 delete from ceiling.bare b using c where b.id = c.id returning b.id";
    let claim = worker.prepare(claim).await?;

    let mut client = db.database.connect().await?;
    let insert = client.prepare("insert into ceiling.bare (id) values ($1)").await?;

    let mut samples = Vec::new();
    for number in 0..IDLE_SAMPLES {
        tokio::time::sleep(IDLE_PAUSE).await;
        let id = i64::try_from(number).unwrap_or(0);
        let transaction = client.transaction().await?;
        transaction.execute(&insert, &[&id]).await?;
        transaction.batch_execute("notify ceiling_bare").await?;
        transaction.commit().await?;

        let committed = Instant::now();
        wakes.recv().await;
        worker.query(&claim, &[]).await?;
        samples.push(millis(committed.elapsed()));
    }
    Ok(samples)
}

/// Samples with 32 writers running at half their maximum rate.
async fn busy_samples(
    db: &BenchDb,
    settings: &Settings,
    starts: &mut mpsc::UnboundedReceiver<Start>,
) -> Result<Vec<f64>, BenchError> {
    let time = Duration::from_secs(settings.seconds);
    let full = write_for(db, time, Duration::ZERO, "full").await?.len();
    let rate = full as f64 / time.as_secs_f64();
    let pause = Duration::from_secs_f64(WRITERS as f64 / (rate / 2.0).max(1.0));

    db.until_false(HAS_WORK, Duration::from_secs(120)).await?;

    while starts.try_recv().is_ok() {}
    let committed = write_for(db, time, pause, "busy").await?;
    db.until_false(HAS_WORK, Duration::from_secs(120)).await?;

    let mut samples = Vec::new();
    while let Ok((subject, started)) = starts.try_recv() {
        if let Some(committed) = committed.get(&subject) {
            samples.push(millis(started.saturating_duration_since(*committed)));
        }
    }

    if samples.len() < committed.len() {
        return Err(BenchError::new("not every event of the busy run was handled"));
    }
    Ok(samples)
}

/// Records events for `time`, one per `pause` and writer. Returns the commit times by subject.
async fn write_for(
    db: &BenchDb,
    time: Duration,
    pause: Duration,
    name: &'static str,
) -> Result<HashMap<String, Instant>, BenchError> {
    let committed: Arc<Mutex<HashMap<String, Instant>>> = Arc::default();
    let started = Instant::now();
    let mut writers = Vec::new();

    for writer in 0..WRITERS {
        let mut client = db.database.connect().await?;
        let recorder = Recorder::new(&db.schema);
        let committed = Arc::clone(&committed);
        writers.push(tokio::spawn(async move {
            let mut number = 0;
            while started.elapsed() < time {
                let begun = Instant::now();
                let subject = format!("{name}:{writer}:{number}");
                number += 1;
                let event = NewEvent::new("order.placed", subject.clone())?;

                let mut transaction = client.transaction().await?;
                recorder.record(&mut transaction, &event).await?;
                transaction.commit().await?;
                let now = Instant::now();
                committed.lock().expect("not poisoned").insert(subject, now);
                tokio::time::sleep(pause.saturating_sub(begun.elapsed())).await;
            }
            Ok::<(), BenchError>(())
        }));
    }

    for writer in writers {
        writer.await.map_err(|_| BenchError::new("a writer panicked"))??;
    }

    let committed = std::mem::take(&mut *committed.lock().expect("not poisoned"));
    Ok(committed)
}
