//! The whole way of an event, from its transaction to a listener or a Kafka consumer.
//!
//! One process writes and receives, because Spring Modulith calls only the listeners of the
//! publishing process.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use tokio::time::{MissedTickBehavior, interval, sleep};

use super::{
    BATCH, LATENCY_PAUSE, LATENCY_SAMPLES, LATENCY_WARM_UP, MAX_LAG, POLL, Progress, Run, Size,
    WRITERS, follow, latencies,
};
use crate::metric::{Figure, Metric, Sample};
use crate::results::quantile;
use crate::systems::Receiver;

/// How long the receiver may take for the rest, after the last commit.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(120);
/// The longest `write` command, which the adapter must answer within a minute.
const WRITE_MAX: Duration = Duration::from_secs(30);

struct EndToEnd<'a> {
    run: Run<'a>,
    /// The events that were committed so far.
    sent: f64,
}

/// Runs the phases, after an unmeasured one in which the JVM compiles its code.
pub(super) async fn measure(run: Run<'_>, receiver: Receiver, size: Size) -> Result<Vec<Sample>> {
    let mut way = EndToEnd { run, sent: 0.0 };
    way.run.producer.ask("work").await?;
    way.single_events(size.time).await?;

    let single = way.single_events(size.time).await?;
    let batched = way.batches(size.time).await?;
    let latencies = way.latencies().await?;

    let sample = |figure, value| Metric::EndToEnd(receiver, figure).sample(value);
    Ok(vec![
        sample(Figure::SingleRate, single),
        sample(Figure::BatchRate, batched),
        sample(Figure::P50, quantile(&latencies, 0.5)),
        sample(Figure::P99, quantile(&latencies, 0.99)),
    ])
}

impl EndToEnd<'_> {
    /// Commits each event with a business row, and returns events per second.
    async fn single_events(&mut self, time: Duration) -> Result<f64> {
        let command = format!("write job {WRITERS} {}", time.min(WRITE_MAX).as_secs_f64());
        let before = self.orders().await?;

        let start = Instant::now();
        self.run.producer.ask(&command).await?;
        let events = self.orders().await? - before;
        self.catch_up(events).await?;

        Ok(events / start.elapsed().as_secs_f64())
    }

    /// Commits batches, pausing while the receiver is behind, and returns events per second.
    async fn batches(&mut self, time: Duration) -> Result<f64> {
        let start = Instant::now();
        let mut events = 0.0;
        let mut history = Progress::new();

        while start.elapsed() < time {
            self.run.producer.ask(&format!("batch {BATCH}")).await?;
            events += f64::from(BATCH);
            history.push((Instant::now(), self.sent + events));
            if let Some((_, due)) = history.iter().rfind(|(sent, _)| sent.elapsed() > MAX_LAG) {
                follow(&mut self.run.producer, *due, start + time).await?;
            }
        }
        self.catch_up(events).await?;

        Ok(events / start.elapsed().as_secs_f64())
    }

    /// Sends events at a fixed pace. The answers and the handlers' lines share one output.
    async fn latencies(&mut self) -> Result<Vec<f64>> {
        let adapter = &mut self.run.producer;
        adapter.ask("trace").await?;

        let mut pace = interval(LATENCY_PAUSE);
        pace.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let wanted = LATENCY_WARM_UP + LATENCY_SAMPLES;
        let mut asked = 0;
        let mut committed = Vec::new();
        let mut handled = Vec::new();

        while committed.len() < wanted || handled.len() < wanted {
            tokio::select! {
                _ = pace.tick(), if asked < wanted => {
                    adapter.tell("send").await?;
                    asked += 1;
                }
                line = adapter.line() => {
                    let times = if line? == "handled" { &mut handled } else { &mut committed };
                    times.push(Instant::now());
                }
            }
        }

        self.catch_up(wanted as f64).await?;
        Ok(latencies(&committed, &handled))
    }

    /// Waits until `events` more are received and completed, and checks that no others came.
    async fn catch_up(&mut self, events: f64) -> Result<()> {
        self.sent += events;
        let deadline = Instant::now() + CATCH_UP_TIMEOUT;
        follow(&mut self.run.producer, self.sent, deadline).await?;

        while self.run.has_unfinished().await? {
            ensure!(Instant::now() < deadline, "events are unfinished after {CATCH_UP_TIMEOUT:?}");
            sleep(POLL).await;
        }

        let handled = self.run.producer.ask("count").await?;
        ensure!(handled == self.sent, "{} events were committed, but {handled} came", self.sent);
        Ok(())
    }

    async fn orders(&mut self) -> Result<f64> {
        let count = sqlx::query_scalar("select count(*)::float8 from orders");
        Ok(count.fetch_one(&mut self.run.observer).await?)
    }
}
