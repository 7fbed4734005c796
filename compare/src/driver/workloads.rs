//! The workloads. All timing but that of `write` is done here, so it is the same for every system.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use postrider_compare::Connection as _;
use sqlx::{AssertSqlSafe, PgConnection};
use tokio::time::sleep;

use crate::adapter::Adapter;
use crate::results::{Metric, Sample, quantile};
use crate::systems::System;

const BATCH: u32 = 1000;
const WRITERS: u32 = 16;
const WRITE_SECONDS: f64 = 1.0;
const POLL: Duration = Duration::from_millis(10);
const LATENCY_WARM_UP: usize = 10;
const LATENCY_SAMPLES: usize = 100;
/// Long enough for a worker to become idle, and no multiple of a common poll interval.
const LATENCY_PAUSE: Duration = Duration::from_millis(47);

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
}

/// A step ends after this many jobs or this much time.
#[derive(Debug, Clone, Copy)]
pub struct Size {
    pub jobs: u32,
    pub time: Duration,
}

/// One system on a fresh database.
struct Run<'a> {
    system: &'a System,
    url: &'a str,
    producer: Adapter,
    observer: PgConnection,
}

/// How many jobs had reached their handler by when.
type Progress = Vec<(Instant, f64)>;

impl Workload {
    pub async fn run(self, system: &System, url: &str, size: Size) -> Result<Vec<Sample>> {
        let producer = Adapter::start(system, url).await?;
        let mut observer = PgConnection::open(url).await?;
        observer.run("set statement_timeout = '20s'").await?;
        let run = Run { system, url, producer, observer };
        match self {
            Self::Write => run.write().await,
            Self::Drain => run.drain(size).await,
            Self::Stream => run.stream(size).await,
            Self::Snapshot => run.snapshot(Size { jobs: 2 * size.jobs, time: 2 * size.time }).await,
            Self::Latency => run.latency().await,
        }
    }
}

impl Run<'_> {
    async fn write(mut self) -> Result<Vec<Sample>> {
        let (mut bare, mut job) = (0.0, 0.0);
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
        let mut worker = Adapter::start(self.system, self.url).await?;
        let start = Instant::now();
        worker.ask("work").await?;
        let (finished, rate) = self.finish(&mut worker, jobs, start, size.time).await?;
        let wanted = f64::from(size.jobs);
        let batches = Metric::Batches.sample(batches).cut(jobs < wanted);
        Ok(vec![batches, Metric::Drain.sample(rate).cut(finished < wanted)])
    }

    async fn stream(mut self, size: Size) -> Result<Vec<Sample>> {
        let mut worker = self.worker().await?;
        let start = Instant::now();
        let jobs = self.produce(size).await?;
        let (finished, rate) = self.finish(&mut worker, jobs, start, size.time).await?;
        Ok(vec![Metric::Stream.sample(rate).cut(finished < f64::from(size.jobs))])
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
        let (mut committed, mut handled) = (Vec::new(), Vec::new());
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
        let samples: Vec<f64> = (committed.iter().zip(handled).skip(LATENCY_WARM_UP))
            .map(|(committed, handled)| (handled - *committed).as_secs_f64() * 1000.0)
            .collect();
        let sample = |metric: Metric, share| metric.sample(quantile(&samples, share));
        Ok(vec![sample(Metric::LatencyP50, 0.5), sample(Metric::LatencyP99, 0.99)])
    }

    async fn worker(&self) -> Result<Adapter> {
        let mut worker = Adapter::start(self.system, self.url).await?;
        worker.ask("work").await?;
        Ok(worker)
    }

    /// Sends batches, and returns the number of jobs.
    async fn produce(&mut self, size: Size) -> Result<f64> {
        let (start, mut jobs) = (Instant::now(), 0);
        while jobs < size.jobs && start.elapsed() < size.time {
            self.producer.ask(&format!("batch {BATCH}")).await?;
            jobs += BATCH;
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
        follow(worker, jobs, start + limit).await?;
        let mut elapsed = start.elapsed();
        while elapsed < limit && self.has_unfinished().await? {
            sleep(POLL).await;
            elapsed = start.elapsed();
        }
        let finished = match self.unfinished().await? {
            Some(unfinished) => jobs - unfinished,
            None => worker.ask("count").await?,
        };
        Ok((finished, finished / elapsed.as_secs_f64()))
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
