//! What a worker with default settings costs the server, when idle and with single jobs.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use tokio::time::{sleep, sleep_until};

use super::Run;
use crate::adapter::Adapter;
use crate::cost::Totals;
use crate::metric::{Load, Metric, Sample, Usage};
use crate::proxy::Proxy;

const JOBS_PER_SECOND: [u32; 2] = [20, 200];
/// Lets a worker open its connections and plan its statements before a phase.
const WARM_UP: Duration = Duration::from_secs(2);
/// The pause between the last job and the idle phase, as a multiple of a phase. By default it
/// outlasts the 20 seconds within which pools close their spare connections. Those would count as
/// idle connections, and the end of their processes would blur the processor time.
const REST: f64 = 1.25;
const FIRST_JOB_TIMEOUT: Duration = Duration::from_secs(60);
/// How long a worker may take after the last job was sent. PgQ's ticks alone can take four seconds.
const MAX_LAG: Duration = Duration::from_secs(5);
/// How much longer than planned the producer may take to send a phase's jobs.
const MAX_STRETCH: f64 = 1.1;
/// Each adapter has a connection for sending jobs, which it does not use as a worker.
const ADAPTER_CONNECTIONS: u32 = 1;

const PRODUCER_BACKENDS: &str = "
    select pid from pg_stat_activity
    where datname = current_database() and backend_type = 'client backend'
      and pid <> pg_backend_pid() and client_port <> all($1)";

struct Everyday<'a> {
    run: Run<'a>,
    worker: Adapter,
    proxy: Proxy,
    phase: Duration,
    sent: f64,
}

/// The sums of one phase.
struct Spent {
    /// The whole server's time, which includes the producer's.
    microseconds: Option<f64>,
    producer_microseconds: Option<f64>,
    statements: u32,
    connections: u32,
}

/// Runs the phases. The idle one comes first, since a slow worker never finishes the others' jobs.
pub(super) async fn measure(
    run: Run<'_>,
    server_port: u16,
    phase: Duration,
) -> Result<Vec<Sample>> {
    let proxy = Proxy::start(server_port).await?;
    let mut database = run.database.clone();
    database.url = database.url.replace(&format!(":{server_port}/"), &format!(":{}/", proxy.port));
    let mut worker = Adapter::start(run.system, &database).await?;
    worker.ask("work").await?;

    let mut everyday = Everyday { run, worker, proxy, phase, sent: 0.0 };
    everyday.warm_up().await?;
    let mut samples = everyday.idle().await?;
    for rate in JOBS_PER_SECOND {
        samples.extend(everyday.single_jobs(rate).await?);
    }
    Ok(samples)
}

impl Everyday<'_> {
    /// Sends each job once the last is done, so that even the slowest worker is left with none.
    async fn warm_up(&mut self) -> Result<()> {
        let start = Instant::now();
        while start.elapsed() < WARM_UP {
            self.send().await?;
            ensure!(self.catches_up(FIRST_JOB_TIMEOUT).await?, "the worker did not finish a job");
        }
        Ok(())
    }

    async fn idle(&mut self) -> Result<Vec<Sample>> {
        sleep(self.phase.mul_f64(REST)).await;

        let before = self.begin_phase().await?;
        let start = Instant::now();
        sleep(self.phase).await;
        let spent = self.end_phase(&before).await?;
        Ok(spent.samples(Load::Idle, start.elapsed().as_secs_f64()))
    }

    async fn single_jobs(&mut self, rate: u32) -> Result<Vec<Sample>> {
        self.offer(rate, WARM_UP).await?;

        let sent_before = self.sent;
        let handled_before = self.worker.ask("count").await?;
        let before = self.begin_phase().await?;
        let has_kept_up = self.offer(rate, self.phase).await?;
        let spent = self.end_phase(&before).await?;
        let handled = self.worker.ask("count").await? - handled_before;

        let load = Load::JobsPerSecond(rate);
        let mut samples = spent.samples(load, handled);
        samples.extend(spent.producer_sample(load, self.sent - sent_before));
        Ok(samples.into_iter().map(|sample| sample.behind(!has_kept_up)).collect())
    }

    /// Sends jobs at a fixed pace, and waits for them. Returns whether producer and worker kept up.
    async fn offer(&mut self, rate: u32, time: Duration) -> Result<bool> {
        let start = Instant::now();
        let mut due = Duration::ZERO;
        while due < time && start.elapsed() < time.mul_f64(MAX_STRETCH) {
            sleep_until((start + due).into()).await;
            self.send().await?;
            due += Duration::from_secs(1) / rate;
        }

        let has_sent_all = due >= time;
        if !has_sent_all {
            eprintln!("the producer did not reach {rate} jobs a second; is the machine busy?");
        }
        Ok(self.catches_up(MAX_LAG).await? && has_sent_all)
    }

    async fn send(&mut self) -> Result<()> {
        self.run.producer.ask("send").await?;
        self.sent += 1.0;
        Ok(())
    }

    /// Returns whether all jobs are completed within `limit`.
    async fn catches_up(&mut self, limit: Duration) -> Result<bool> {
        let start = Instant::now();
        Ok(self.run.await_completions(&mut self.worker, self.sent, start, limit).await? < limit)
    }

    async fn begin_phase(&mut self) -> Result<Totals> {
        let totals = Totals::read(self.run.postmaster, &mut self.run.observer).await?;
        self.proxy.reset();
        Ok(totals)
    }

    async fn end_phase(&mut self, before: &Totals) -> Result<Spent> {
        let after = Totals::read(self.run.postmaster, &mut self.run.observer).await?;
        let traffic = self.proxy.traffic();

        let query = sqlx::query_scalar(PRODUCER_BACKENDS).bind(&traffic.client_ports);
        let producers: Vec<i32> = query.fetch_all(&mut self.run.observer).await?;
        let producers = producers.into_iter().map(i32::unsigned_abs).collect();

        Ok(Spent {
            microseconds: after.since(before).microseconds,
            producer_microseconds: after.microseconds_of(producers, before),
            statements: traffic.statements,
            connections: traffic.most_connections.saturating_sub(ADAPTER_CONNECTIONS),
        })
    }
}

impl Spent {
    /// Divides the worker's side among `units`, which are idle seconds or handled jobs.
    fn samples(&self, load: Load, units: f64) -> Vec<Sample> {
        let sample = |usage, value| Metric::Everyday(load, usage).sample(value);
        let mut samples = Vec::new();
        if units > 0.0 {
            if let Some((all, producer)) = self.microseconds.zip(self.producer_microseconds) {
                samples.push(sample(Usage::ServerTime, (all - producer) / units));
            }
            samples.push(sample(Usage::Statements, f64::from(self.statements) / units));
        }
        samples.push(sample(Usage::Connections, self.connections.into()));
        samples
    }

    fn producer_sample(&self, load: Load, sent: f64) -> Option<Sample> {
        Some(Metric::Everyday(load, Usage::ProducerTime).sample(self.producer_microseconds? / sent))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOAD: Load = Load::JobsPerSecond(20);
    const SPENT: Spent = Spent {
        microseconds: Some(9000.0),
        producer_microseconds: Some(2000.0),
        statements: 25,
        connections: 3,
    };

    fn texts(samples: impl IntoIterator<Item = Sample>) -> Vec<String> {
        samples.into_iter().map(|sample| sample.to_string()).collect()
    }

    #[test]
    fn handled_jobs_share_the_time_without_the_producers_and_sent_jobs_share_that() {
        assert_eq!(
            texts(SPENT.samples(LOAD, 10.0)),
            ["20/s, server µs/job 700", "20/s, statements/job 2.5", "20/s, connections 3.0"]
        );
        assert_eq!(texts(SPENT.producer_sample(LOAD, 20.0)), ["20/s, producer's µs/job 100"]);
    }

    #[test]
    fn a_worker_that_handles_nothing_has_no_cost_for_a_job() {
        assert_eq!(texts(SPENT.samples(LOAD, 0.0)), ["20/s, connections 3.0"]);
    }
}
