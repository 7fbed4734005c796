//! The workloads. All timing but that of `write` is done here, so it is the same for every system.

mod end_to_end;
mod everyday;
mod soak;

use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, ensure};
use postrider_compare::Connection as _;
use sqlx::{AssertSqlSafe, PgConnection};
use tokio::time::sleep;

use crate::adapter::Adapter;
use crate::case::Case;
use crate::cost::{Cost, Totals};
use crate::metric::{Metric, Sample};
use crate::results::quantile;
use crate::server::Server;
use crate::systems::{Database, Fanout, Receiver, Role, Settings, System};

const BATCH: u32 = 1000;
const WRITERS: u32 = 16;
const WRITE_SECONDS: f64 = 1.0;
const POLL: Duration = Duration::from_millis(10);
const LATENCY_WARM_UP: usize = 10;
const LATENCY_SAMPLES: usize = 100;
/// Long enough for a worker to become idle, and no multiple of a common poll interval.
const LATENCY_PAUSE: Duration = Duration::from_millis(47);
const STEPS: f64 = 3.0;
const CHILDREN: u32 = 10;
const PARENT_KIND: &str = "ship";
const CHILD_KIND: &str = "pack";
const MANY_SUBSCRIBERS: u32 = 10;
/// Lets a worker open its connections, which is no cost of an event.
const WORKER_START: Duration = Duration::from_millis(500);
/// How far the producer of a fan-out may run ahead, so that even a slow worker finishes all events.
const MAX_LAG: Duration = Duration::from_secs(1);
/// Parallel workers would count towards the server's processor time.
const OBSERVER_SETTINGS: &str =
    "set statement_timeout = '20s'; set max_parallel_workers_per_gather = 0; set jit = off";

#[derive(Debug, Clone, Copy, clap::ValueEnum)]
pub enum Workload {
    /// Transactions with a business row and one job
    Write,
    /// Fill a queue in batches, then drain it
    Drain,
    /// One producer of batches beside one worker
    Stream,
    /// A drain beside an old snapshot
    Snapshot,
    /// From commit to handler, with an idle worker
    Latency,
    /// The cost of a worker with default settings: idle, and with 20 and 200 single jobs a second
    Everyday,
    /// Events for one subscriber and for ten, with their WAL and processor time
    Fanout,
    /// A drain of jobs with three stored steps
    Steps,
    /// A drain of parents that each start ten children and read their outputs
    Children,
    /// Events from commit to a listener in the same Spring application
    Listener,
    /// Events from commit to a Kafka consumer
    Kafka,
    /// The same for a long time at half the top rate, part of it beside an old snapshot
    Soak,
}

/// Filling or draining ends after this many jobs or this much time.
#[derive(Debug, Clone, Copy)]
pub struct Size {
    pub jobs: u32,
    pub time: Duration,
}

/// How long the workloads take that have a fixed length.
#[derive(Debug, Clone, Copy)]
pub struct Lengths {
    /// Each phase of `everyday`.
    pub phase: Duration,
    pub soak: Duration,
}

/// One system on a fresh database.
struct Run<'a> {
    system: &'a System,
    database: Database,
    postmaster: u32,
    subscribers: u32,
    producer: Adapter,
    observer: PgConnection,
}

/// The result of a fan-out to some number of subscribers.
#[derive(Clone, Copy)]
struct Delivered {
    per_second: f64,
    is_cut: bool,
    /// For each event. Unknown if deliveries were left unfinished.
    cost: Option<Cost>,
}

/// How many jobs had been sent, or had reached their handler, by when.
type Progress = Vec<(Instant, f64)>;

impl Workload {
    /// Whether the system takes part. The peers with steps are not measured as plain queues.
    pub fn suits(self, case: Case, system: &System) -> bool {
        match self {
            Self::Steps => system.stored_steps().is_some(),
            Self::Children => system.completed_of_kind().is_some(),
            Self::Listener => system.receiver() == Some(Receiver::Listener),
            Self::Kafka => system.receiver() == Some(Receiver::Kafka) && case.suits(system),
            Self::Soak => system.name == "postrider-kafka-ordered",
            _ if system.receiver().is_some() => false,
            _ => system.stored_steps().is_none() || system.role == Role::Postrider,
        }
    }

    pub async fn run(
        self,
        case: Case,
        system: &System,
        server: &mut Server,
        size: Size,
        lengths: Lengths,
    ) -> Result<Vec<Sample>> {
        // Autovacuum would add its cost to some runs by chance, and change their plans.
        server.set_autovacuum(!matches!(self, Self::Fanout | Self::Everyday)).await?;
        let settings =
            if matches!(self, Self::Everyday) { Settings::Default } else { Settings::Tuned };
        let run = Run::start(system, server, 1, settings).await?;

        match self {
            Self::Write => run.write().await,
            Self::Drain => run.drain(size).await,
            Self::Stream => run.stream(size).await,
            Self::Snapshot => run.snapshot(Size { jobs: 2 * size.jobs, time: 2 * size.time }).await,
            Self::Latency => run.latency().await,
            Self::Everyday => everyday::measure(run, server.port(), lengths.phase).await,
            Self::Steps => run.steps(Size { jobs: size.jobs / 10, time: 10 * size.time }).await,
            Self::Children => {
                run.children(Size { jobs: size.jobs / 10 / CHILDREN, time: 10 * size.time }).await
            }
            Self::Listener => end_to_end::to_listener(run, size).await,
            Self::Kafka => {
                let relay_url = server.url_over(case.link, &run.database).await?;
                end_to_end::to_kafka(run, case, &relay_url, size).await
            }
            Self::Soak => soak::measure(run, size, lengths.soak).await,
            Self::Fanout => {
                let one = run.fan_out(size).await?;
                let many = Run::start(system, server, MANY_SUBSCRIBERS, settings).await?;
                Ok(fanout_samples(one, many.fan_out(size).await?))
            }
        }
    }
}

impl<'a> Run<'a> {
    async fn start(
        system: &'a System,
        server: &mut Server,
        subscribers: u32,
        settings: Settings,
    ) -> Result<Self> {
        let known = if system.fanout == Fanout::Jobs { 1 } else { subscribers };
        let database = server.fresh_database(system, known, settings).await?;
        let producer = Adapter::start(system, &database).await?;
        let mut observer = PgConnection::open(&database.url).await?;
        observer.run(OBSERVER_SETTINGS).await?;
        Ok(Self { system, database, postmaster: server.pid()?, subscribers, producer, observer })
    }

    async fn write(mut self) -> Result<Vec<Sample>> {
        let mut bare = 0.0;
        let mut job = 0.0;
        // This order cancels out a steady drift.
        for what in ["bare", "job", "job", "bare"] {
            let command = format!("write {what} {WRITERS} {WRITE_SECONDS}");
            let mean = if what == "job" { &mut job } else { &mut bare };
            *mean += self.producer.ask(&command).await? / 2.0;
        }
        if let Some(stored) = self.unfinished().await? {
            ensure!(stored >= 2.0 * job * WRITE_SECONDS, "only {stored} jobs were stored");
        }
        Ok(vec![Metric::WriteRatio.sample(job / bare), Metric::WriteRate.sample(job)])
    }

    async fn drain(mut self, size: Size) -> Result<Vec<Sample>> {
        let (jobs, batches) = self.fill(size).await?;
        let mut worker = Adapter::start(self.system, &self.database).await?;
        let start = Instant::now();
        worker.ask("work").await?;
        let (finished, rate) = self.finish(&mut worker, jobs, start, size.time).await?;
        let wanted = f64::from(size.jobs);
        let batches = Metric::Batches.sample(batches).cut(jobs < wanted);
        Ok(vec![batches, Metric::Drain.sample(rate).cut(finished < wanted)])
    }

    async fn steps(mut self, size: Size) -> Result<Vec<Sample>> {
        let count = self.system.stored_steps().context("the system has no steps")?;
        let (jobs, _) = self.fill(size).await?;
        let mut worker = Adapter::start(self.system, &self.database).await?;
        worker.ask("steps").await?;
        let start = Instant::now();
        worker.ask("work").await?;
        let (finished, rate) = self.finish(&mut worker, jobs, start, size.time).await?;
        let stored: f64 = sqlx::query_scalar(count).fetch_one(&mut self.observer).await?;
        ensure!(stored >= STEPS * finished, "{finished} jobs stored only {stored} steps");
        Ok(vec![Metric::Steps.sample(rate).cut(finished < f64::from(size.jobs))])
    }

    /// A parent counts as handled only if it has read the right outputs, in order.
    async fn children(mut self, size: Size) -> Result<Vec<Sample>> {
        let (sent, _) = self.fill(size).await?;
        let mut worker = Adapter::start(self.system, &self.database).await?;
        worker.ask(&format!("children {CHILDREN}")).await?;

        let start = Instant::now();
        worker.ask("work").await?;
        let elapsed = self.await_completions(&mut worker, sent, start, size.time).await?;

        let parents = self.completed_of_kind(PARENT_KIND).await?;
        let children = self.completed_of_kind(CHILD_KIND).await?;
        let handled = worker.ask("count").await?;
        ensure!(
            parents > 0.0 && parents <= handled && (parents == sent || elapsed >= size.time),
            "of {sent} parents, {handled} read the right outputs and {parents} completed"
        );
        ensure!(
            (parents..=sent).contains(&(children / f64::from(CHILDREN))),
            "{parents} parents completed, but {children} children"
        );

        let rate = parents / elapsed.as_secs_f64();
        Ok(vec![Metric::Children.sample(rate).cut(parents < f64::from(size.jobs))])
    }

    async fn stream(mut self, size: Size) -> Result<Vec<Sample>> {
        let mut worker = self.worker().await?;
        let start = Instant::now();
        let jobs = self.produce(size).await?;
        let (finished, rate) = self.finish(&mut worker, jobs, start, size.time).await?;
        Ok(vec![Metric::Stream.sample(rate).cut(finished < f64::from(size.jobs))])
    }

    /// Measures from the first write to the last completion, because some systems copy an event for
    /// its subscribers when it is written, and others later.
    async fn fan_out(mut self, size: Size) -> Result<Delivered> {
        let mut worker = self.worker().await?;
        sleep(WORKER_START).await;
        let wanted = f64::from(size.jobs * self.subscribers);
        let before = Totals::read(self.postmaster, &mut self.observer).await?;
        let start = Instant::now();
        let mut sent = 0.0;
        let mut history = Progress::new();
        while sent < wanted && start.elapsed() < size.time {
            self.producer.ask(&format!("batch {BATCH}")).await?;
            sent += f64::from(BATCH * self.database.subscribers);
            history.push((Instant::now(), sent));
            if let Some((_, due)) = history.iter().rfind(|(time, _)| time.elapsed() > MAX_LAG) {
                follow(&mut worker, *due, start + size.time).await?;
            }
        }
        let (finished, per_second) = self.finish(&mut worker, sent, start, 4 * size.time).await?;
        let after = Totals::read(self.postmaster, &mut self.observer).await?;
        let events = sent / f64::from(self.subscribers);
        let cost = (finished >= sent).then(|| after.since(&before).for_each(events));
        Ok(Delivered { per_second, is_cut: finished < wanted, cost })
    }

    async fn snapshot(mut self, size: Size) -> Result<Vec<Sample>> {
        let (jobs, _) = self.fill(size).await?;
        self.observer.run("begin isolation level repeatable read; select from orders").await?;
        let mut worker = self.worker().await?;
        let progress = follow(&mut worker, jobs, Instant::now() + size.time).await?;
        let is_cut = progress.last().is_none_or(|(_, handled)| *handled < f64::from(size.jobs));
        Ok(vec![Metric::Snapshot.sample(last_tenth(&progress)).cut(is_cut)])
    }

    /// Jobs are sent at a fixed pace. Waiting for each one would put the producer in step with a
    /// worker that polls.
    async fn latency(mut self) -> Result<Vec<Sample>> {
        let mut worker = self.worker().await?;
        worker.ask("trace").await?;
        let mut committed = Vec::new();
        let mut handled = Vec::new();
        let send = async {
            while committed.len() < LATENCY_WARM_UP + LATENCY_SAMPLES {
                sleep(LATENCY_PAUSE).await;
                self.producer.ask("send").await?;
                committed.push(Instant::now());
            }
            anyhow::Ok(())
        };
        let receive = async {
            while handled.len() < LATENCY_WARM_UP + LATENCY_SAMPLES {
                worker.line().await?;
                handled.push(Instant::now());
            }
            Ok(())
        };
        tokio::try_join!(send, receive)?;
        let samples = latencies(&committed, &handled);
        let sample = |metric: Metric, share| metric.sample(quantile(&samples, share));
        Ok(vec![sample(Metric::LatencyP50, 0.5), sample(Metric::LatencyP99, 0.99)])
    }

    async fn worker(&self) -> Result<Adapter> {
        let mut worker = Adapter::start(self.system, &self.database).await?;
        worker.ask("work").await?;
        Ok(worker)
    }

    /// Sends batches, and returns the number of jobs.
    async fn produce(&mut self, size: Size) -> Result<f64> {
        let start = Instant::now();
        let mut jobs = 0;
        while jobs < size.jobs && start.elapsed() < size.time {
            let batch = BATCH.min(size.jobs - jobs);
            self.producer.ask(&format!("batch {batch}")).await?;
            jobs += batch;
        }
        Ok(jobs.into())
    }

    /// Fills the queue and updates the statistics. Returns the number of jobs, and jobs per second.
    async fn fill(&mut self, size: Size) -> Result<(f64, f64)> {
        let start = Instant::now();
        let jobs = self.produce(size).await?;
        let rate = jobs / start.elapsed().as_secs_f64();
        let stored = self.unfinished().await?.unwrap_or(jobs);
        ensure!(stored == jobs, "{jobs} jobs were sent, but {stored} were stored");
        self.observer.run("analyze").await?;
        Ok((jobs, rate))
    }

    /// Waits until the completions are committed. Returns the finished jobs, and jobs per second.
    async fn finish(
        &mut self,
        worker: &mut Adapter,
        jobs: f64,
        start: Instant,
        limit: Duration,
    ) -> Result<(f64, f64)> {
        let elapsed = self.await_completions(worker, jobs, start, limit).await?;
        let finished = if let Some(completed) = self.system.completed() {
            sqlx::query_scalar(completed).fetch_one(&mut self.observer).await?
        } else if let Some(unfinished) = self.unfinished().await? {
            jobs - unfinished
        } else {
            worker.ask("count").await?.min(jobs)
        };
        let handled = worker.ask("count").await?;
        ensure!(
            finished <= handled && (finished == jobs || elapsed >= limit),
            "of {jobs} jobs, {handled} were handled and {finished} completed"
        );
        Ok((finished, finished / elapsed.as_secs_f64()))
    }

    /// Waits until no job is unfinished, or until the limit. Returns the time since `start`.
    async fn await_completions(
        &mut self,
        worker: &mut Adapter,
        jobs: f64,
        start: Instant,
        limit: Duration,
    ) -> Result<Duration> {
        follow(worker, jobs, start + limit).await?;

        let mut elapsed = start.elapsed();
        while elapsed < limit && self.has_unfinished().await? {
            sleep(POLL).await;
            elapsed = start.elapsed();
        }
        Ok(elapsed)
    }

    async fn completed_of_kind(&mut self, kind: &str) -> Result<f64> {
        let count = self.system.completed_of_kind().context("the system has no children")?;
        Ok(sqlx::query_scalar(count).bind(kind).fetch_one(&mut self.observer).await?)
    }

    async fn has_unfinished(&mut self) -> Result<bool> {
        let Some(rows) = self.system.unfinished else { return Ok(false) };
        let query = sqlx::query_scalar(AssertSqlSafe(format!("select exists ({rows})")));
        Ok(query.fetch_one(&mut self.observer).await?)
    }

    async fn unfinished(&mut self) -> Result<Option<f64>> {
        let Some(rows) = self.system.unfinished else { return Ok(None) };
        let count = format!("select count(*)::float8 from ({rows}) jobs");
        Ok(Some(sqlx::query_scalar(AssertSqlSafe(count)).fetch_one(&mut self.observer).await?))
    }
}

fn fanout_samples(one: Delivered, many: Delivered) -> Vec<Sample> {
    let mut samples = Vec::new();
    for (subscribers, run) in [(1, one), (MANY_SUBSCRIBERS, many)] {
        samples.push(Metric::Deliveries(subscribers).sample(run.per_second).cut(run.is_cut));
        if let Some(cost) = run.cost {
            samples
                .extend(cost.microseconds.map(|time| Metric::ServerTime(subscribers).sample(time)));
            samples.push(Metric::Wal(subscribers).sample(cost.wal_bytes));
        }
    }
    if let Some((one, many)) = one.cost.zip(many.cost) {
        let further = (many.wal_bytes - one.wal_bytes) / f64::from(MANY_SUBSCRIBERS - 1);
        samples.push(Metric::FurtherWal.sample(further.max(0.0)));
    }
    samples
}

/// Returns the milliseconds from each commit to its handler, without those of the warm-up.
fn latencies(committed: &[Instant], handled: &[Instant]) -> Vec<f64> {
    let pairs = committed.iter().zip(handled).skip(LATENCY_WARM_UP);
    pairs.map(|(committed, handled)| (*handled - *committed).as_secs_f64() * 1000.0).collect()
}

/// Follows a worker until it has handled `jobs`, or until the deadline.
async fn follow(worker: &mut Adapter, jobs: f64, deadline: Instant) -> Result<Progress> {
    let mut progress = Vec::new();
    loop {
        let handled = worker.ask("count").await?;
        progress.push((Instant::now(), handled));
        if handled >= jobs || Instant::now() >= deadline {
            return Ok(progress);
        }
        sleep(POLL).await;
    }
}

/// Returns the rate at which the last tenth of the jobs was handled.
fn last_tenth(progress: &Progress) -> f64 {
    let Some((end, total)) = progress.last() else { return 0.0 };
    // Of the polls that saw the same count, the first is nearest to when it was reached.
    let before = progress.iter().map(|(_, handled)| *handled).rfind(|count| *count <= 0.9 * total);
    match progress.iter().find(|(_, handled)| Some(*handled) == before) {
        Some((start, handled)) if start < end => (total - handled) / (*end - *start).as_secs_f64(),
        _ => 0.0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn each_second(counts: &[f64]) -> Progress {
        let start = Instant::now();
        (0..).map(|second| start + Duration::from_secs(second)).zip(counts.to_vec()).collect()
    }

    fn further_wal(one: Option<f64>, ten: Option<f64>) -> Option<String> {
        let run = |wal: Option<f64>| {
            let cost = wal.map(|wal_bytes| Cost { wal_bytes, microseconds: None });
            Delivered { per_second: 1.0, is_cut: false, cost }
        };
        let samples = fanout_samples(run(one), run(ten));
        samples.iter().map(ToString::to_string).find(|text| text.contains("further"))
    }

    #[test]
    fn nine_further_subscribers_share_the_added_wal_of_two_finished_runs() {
        let further = further_wal(Some(300.0), Some(750.0));
        assert_eq!(further.as_deref(), Some("further subscriber, WAL bytes/event 50"));
        assert_eq!(further_wal(Some(300.0), None), None);
    }

    #[test]
    fn a_fast_start_does_not_count_towards_the_last_tenth() {
        assert_eq!(last_tenth(&each_second(&[0.0, 900.0, 950.0, 1000.0])), 50.0);
    }

    #[test]
    fn a_pause_between_batches_counts_towards_the_last_tenth() {
        assert_eq!(last_tenth(&each_second(&[0.0, 900.0, 900.0, 1000.0])), 50.0);
    }

    #[test]
    fn a_worker_that_handles_nothing_has_a_rate_of_zero() {
        assert_eq!(last_tenth(&each_second(&[0.0, 0.0])), 0.0);
    }
}
