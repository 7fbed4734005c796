//! The whole way of an event, from its transaction to a listener or a Kafka consumer.
//!
//! One process writes and receives, because Spring Modulith calls only the listeners of the
//! publishing process.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use postrider_compare::Connection as _;
use tokio::time::{MissedTickBehavior, interval, sleep};

use super::{
    BATCH, LATENCY_PAUSE, LATENCY_SAMPLES, LATENCY_WARM_UP, MAX_LAG, POLL, Progress, Run, Size,
    WRITERS, follow, latencies,
};
use crate::case::{Case, name_of};
use crate::cost::Totals;
use crate::metric::{Figure, Metric, Sample};
use crate::results::quantile;

/// How long the receiver may take for the rest, after the last commit.
const CATCH_UP_TIMEOUT: Duration = Duration::from_secs(120);
/// The longest `write` or `steady` command, which the adapter must answer within a minute.
const WRITE_MAX: Duration = Duration::from_secs(30);
const STEADY_EVENTS_PER_SECOND: u32 = 500;
/// Lets a relay find its pace, and plan the statements for it.
const STEADY_WARM_UP: Duration = Duration::from_secs(2);

type Figures = Vec<(Figure, f64)>;

pub(super) struct EndToEnd<'a> {
    pub(super) run: Run<'a>,
    /// The events that were committed so far.
    sent: f64,
}

pub(super) async fn to_listener(run: Run<'_>, size: Size) -> Result<Vec<Sample>> {
    let mut way = EndToEnd::start(run, size).await?;

    let mut figures = way.rates(size.time).await?;
    figures.extend(way.idle_latency().await?);
    Ok(figures.into_iter().map(|(figure, value)| Metric::Listener(figure).sample(value)).collect())
}

pub(super) async fn to_kafka(
    run: Run<'_>,
    case: Case,
    relay_url: &str,
    size: Size,
) -> Result<Vec<Sample>> {
    let mut way = EndToEnd::start_relay(run, case, relay_url, size).await?;

    let mut figures = way.rates(size.time).await?;
    figures.push((Figure::BacklogRate, way.backlog(size.jobs).await?));
    figures.extend(way.steady(size.time).await?);
    figures.extend(way.idle_latency().await?);

    let sample = |(figure, value)| Metric::Kafka(case, figure).sample(value);
    Ok(figures.into_iter().map(sample).collect())
}

impl<'a> EndToEnd<'a> {
    /// Starts the receiver, and runs an unmeasured phase in which the JVM compiles its code.
    async fn start(run: Run<'a>, size: Size) -> Result<Self> {
        let mut way = Self { run, sent: 0.0 };
        way.run.producer.ask("work").await?;
        way.single_events(size.time).await?;
        Ok(way)
    }

    /// Starts a relay to Kafka, which alone reaches the database at `url`.
    pub(super) async fn start_relay(
        mut run: Run<'a>,
        case: Case,
        url: &str,
        size: Size,
    ) -> Result<Self> {
        run.producer.ask(&format!("keys {}", name_of(&case.keys))).await?;
        run.producer.ask(&format!("link {} {url}", name_of(&case.link))).await?;
        run.producer.ask(&format!("sinks {}", case.sinks)).await?;
        run.producer.ask(&format!("engines {}", case.engines)).await?;
        Self::start(run, size).await
    }

    async fn rates(&mut self, time: Duration) -> Result<Figures> {
        let single = self.single_events(time).await?;
        let batched = self.batches(time).await?;
        Ok(vec![(Figure::SingleRate, single), (Figure::BatchRate, batched)])
    }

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
    pub(super) async fn batches(&mut self, time: Duration) -> Result<f64> {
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

    /// Commits all events at once, and returns events per second from then on.
    async fn backlog(&mut self, events: u32) -> Result<f64> {
        self.run.producer.ask(&format!("backlog {events}")).await?;

        let start = Instant::now();
        self.catch_up(events.into()).await?;
        Ok(f64::from(events) / start.elapsed().as_secs_f64())
    }

    /// Measures the server's time and the latency of single events at a fixed rate.
    async fn steady(&mut self, time: Duration) -> Result<Figures> {
        // Otherwise autovacuum would add the cost of the earlier phases by chance.
        self.run.observer.run("vacuum analyze").await?;
        self.send_steadily(STEADY_WARM_UP).await?;

        let before = Totals::read(self.run.postmaster, &mut self.run.observer).await?;
        let events = self.send_steadily(time.min(WRITE_MAX)).await?;
        let after = Totals::read(self.run.postmaster, &mut self.run.observer).await?;
        let cost = after.since(&before).for_each(events);

        let mut figures =
            Vec::from_iter(cost.microseconds.map(|us| (Figure::SteadyServerTime, us)));
        for (figure, share) in [(Figure::SteadyP50, 0.5), (Figure::SteadyP99, 0.99)] {
            figures.push((figure, self.run.producer.ask(&format!("latency {share}")).await?));
        }
        Ok(figures)
    }

    /// Returns the number of events, once they have all arrived.
    async fn send_steadily(&mut self, time: Duration) -> Result<f64> {
        let events = (f64::from(STEADY_EVENTS_PER_SECOND) * time.as_secs_f64()).round();
        self.run.producer.ask(&format!("steady {events} {STEADY_EVENTS_PER_SECOND} 1")).await?;
        self.catch_up(events).await?;
        Ok(events)
    }

    /// Sends events with pauses. The answers and the handlers' lines share one output.
    async fn idle_latency(&mut self) -> Result<Figures> {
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
        let waits = latencies(&committed, &handled);
        Ok(vec![(Figure::P50, quantile(&waits, 0.5)), (Figure::P99, quantile(&waits, 0.99))])
    }

    /// Waits until `events` more are received and completed, and checks that no others came.
    pub(super) async fn catch_up(&mut self, events: f64) -> Result<()> {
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
