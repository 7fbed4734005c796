//! Kills workers with SIGKILL while they run jobs, and waits for the jobs to be rescued.
//!
//! The interrupted jobs are counted before the worker's lease expires, but after its process and
//! connections are gone, so that none can still settle. A database error or a worker that fails to
//! restart ends the demo.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::Instant;
use tokio_postgres::{Client, Statement};
use uuid::Uuid;

use super::db::DemoDb;
use super::failure::Failure;
use super::numbers;
use super::progress::Progress;
use super::supervisor::Supervisor;
use super::tally::Tally;
use super::view::View;
use super::worker::LEASE;

/// The polling interval for conditions that have no notification.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// How many running jobs a kill waits for, and for how long before it accepts fewer.
const KILL_THRESHOLDS: [(usize, Duration); 3] =
    [(10, Duration::from_secs(1)), (4, Duration::from_secs(3)), (1, Duration::MAX)];
/// How long to wait for a killed process's connections to close.
const DISCONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// How long to wait for a rescue: the lease, the rescue interval and a margin for busy machines.
const RESCUE_TIMEOUT: Duration = Duration::from_secs(20);
/// The maximum number of extra kills per run, each repeating a kill that interrupted no job.
const MISSES_MAX: u32 = 5;

/// The task that kills workers.
pub(super) struct Chaos {
    pub(super) db: Arc<DemoDb>,
    pub(super) progress: Arc<Progress>,
    pub(super) supervisor: Arc<Mutex<Supervisor>>,
    pub(super) tally: Arc<Tally>,
    pub(super) view: View,
    /// When to kill a worker, in percent of the events recorded.
    pub(super) at_percent: &'static [i64],
}

/// The jobs that are leased to a worker.
struct LeasedJobs {
    /// The approximate time of the kill, taken just before the jobs were queried.
    at: Instant,
    session: Uuid,
    jobs: Vec<i64>,
}

impl Chaos {
    /// Performs the planned kills, stopping early if all work is done.
    pub(super) async fn run(self) -> Result<(), Failure> {
        let client = self.db.database("chaos").connect().await?;
        // Alternate, starting with worker 2, so that each is both victim and rescuer.
        let mut victim = 1;
        let mut misses = 0;

        for percent in self.at_percent {
            let threshold = self.progress.target * percent / 100;
            while self.progress.recorded() < threshold {
                tokio::time::sleep(POLL_INTERVAL).await;
            }

            while let Some(leased) = self.kill_when_busy(&client, victim).await? {
                if leased.jobs.is_empty() && misses < MISSES_MAX {
                    misses += 1;
                    continue;
                }
                self.watch_rescue(&client, victim + 1, &leased).await?;
                break;
            }

            victim = 1 - victim;
        }
        Ok(())
    }

    /// Kills the worker at `index` once it is running jobs. Returns `None` if the work ends first.
    async fn kill_when_busy(
        &self,
        client: &Client,
        index: usize,
    ) -> Result<Option<LeasedJobs>, Failure> {
        let statement = client.prepare(include_str!("sql/held_jobs.sql")).await?;
        let started = Instant::now();
        while !self.progress.is_idle() {
            // Hold the lock throughout, so that the monitor cannot replace the worker meanwhile.
            let mut supervisor = self.supervisor.lock().await;
            let (number, name, pid) = supervisor.roster().swap_remove(index);
            let running = leased_jobs(client, &statement, &name).await?.jobs.len();

            if running >= kill_threshold(started.elapsed()) {
                supervisor.kill(index).await;
                self.await_gone(client, &name).await?;
                let leased = leased_jobs(client, &statement, &name).await?;
                self.log_kill(client, number, pid, &leased).await?;
                supervisor.replace(index).await?;
                return Ok(Some(leased));
            }
            drop(supervisor);
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(None)
    }

    /// Waits until the server has closed a process's connections: a statement that was already sent
    /// still runs after the process dies.
    async fn await_gone(&self, client: &Client, name: &str) -> Result<(), Failure> {
        let deadline = Instant::now() + DISCONNECT_TIMEOUT;
        let application = self.db.application(name);
        while Instant::now() < deadline {
            let row = client.query_one(include_str!("sql/backends.sql"), &[&application]).await?;
            if row.try_get::<_, i64>(0)? == 0 {
                break;
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    async fn log_kill(
        &self,
        client: &Client,
        number: usize,
        pid: u32,
        leased: &LeasedJobs,
    ) -> Result<(), Failure> {
        let jobs = leased.jobs.len();

        let statement = include_str!("sql/kill_insert.sql");
        client.execute(statement, &[&number.to_string(), &leased.session, &leased.jobs]).await?;
        self.tally.kills.fetch_add(1, Ordering::AcqRel);
        self.tally.running_at_kill.fetch_add(jobs as u64, Ordering::AcqRel);

        self.view.print(&match jobs {
            0 => format!("Worker {number} (pid {pid}) was killed between two jobs."),
            _ => format!(
                "Worker {number} (pid {pid}) was killed with {} running. The rescue \
                 starts once its {} s lease has expired and another worker notices.",
                numbers::counted(jobs, "job"),
                LEASE.as_secs()
            ),
        });
        Ok(())
    }

    /// Waits until a dead worker's jobs have been rescued, and reports how long that took.
    async fn watch_rescue(
        &self,
        client: &Client,
        number: usize,
        leased: &LeasedJobs,
    ) -> Result<(), Failure> {
        if leased.jobs.is_empty() {
            return Ok(());
        }

        let statement = client.prepare(include_str!("sql/rescued.sql")).await?;
        let mut rescued = 0;
        while leased.at.elapsed() < RESCUE_TIMEOUT {
            let row = client.query_one(&statement, &[&leased.jobs, &leased.session]).await?;
            let found = usize::try_from(row.try_get::<_, i64>(0)?).unwrap_or(0);
            self.tally.rescued.fetch_add((found - rescued) as u64, Ordering::AcqRel);
            rescued = found;
            if rescued == leased.jobs.len() {
                break;
            }
            tokio::time::sleep(POLL_INTERVAL * 5).await;
        }

        let seconds = leased.at.elapsed().as_secs_f64();
        let all = leased.jobs.len();
        let sentence = if rescued == all {
            format!(
                "{seconds:.1} s after the kill, {} from worker {number} can run again.",
                match all {
                    1 => "the job".into(),
                    _ => format!("all {all} jobs"),
                }
            )
        } else {
            format!(
                "{seconds:.1} s after the kill, only {rescued} of {all} jobs from worker {number} \
                 can run again."
            )
        };
        self.view.print(&sentence);
        Ok(())
    }
}

/// Returns how many running jobs a kill requires after waiting for `waited`.
fn kill_threshold(waited: Duration) -> usize {
    KILL_THRESHOLDS.iter().find(|(_, within)| waited < *within).map_or(1, |(jobs, _)| *jobs)
}

async fn leased_jobs(
    client: &Client,
    statement: &Statement,
    name: &str,
) -> Result<LeasedJobs, Failure> {
    let at = Instant::now();
    let row = client.query_opt(statement, &[&name]).await?;
    match row {
        Some(row) => Ok(LeasedJobs { at, session: row.try_get(0)?, jobs: row.try_get(1)? }),
        None => Err(Failure::new(format!("the session of {name} was not found"))),
    }
}
