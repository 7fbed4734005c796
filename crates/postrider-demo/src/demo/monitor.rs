//! Polls the database, updates the live view and detects the end of the run.
//!
//! Polling takes at most a tenth of the time, so that it does not slow the run. The monitor fails
//! on a database error, after too many worker exits, or at the deadline.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::Instant;
use tokio_postgres::{Client, Row};

use super::deadline::Deadline;
use super::failure::Failure;
use super::numbers::thousands;
use super::progress::Progress;
use super::stats::{CHART_MAX, Stats};
use super::supervisor::Supervisor;
use super::tally::Tally;
use super::view::View;

/// The minimum polling interval.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The window over which rates are computed.
const RATE_WINDOW: Duration = Duration::from_millis(900);

/// The task that monitors the run.
pub(super) struct Monitor {
    pub(super) client: Client,
    pub(super) progress: Arc<Progress>,
    pub(super) supervisor: Arc<Mutex<Supervisor>>,
    pub(super) tally: Arc<Tally>,
    pub(super) view: View,
    pub(super) stats: Stats,
    pub(super) deadline: Deadline,
}

/// The counts at the start of a rate window.
struct Mark {
    at: Instant,
    recorded: i64,
    handled: i64,
}

impl Monitor {
    /// Updates the statistics until all events are recorded and handled.
    pub(super) async fn run(&mut self) -> Result<(), Failure> {
        let statement = self.client.prepare(include_str!("sql/sample.sql")).await?;
        let mut mark = Mark { at: Instant::now(), recorded: 0, handled: 0 };

        loop {
            let started = Instant::now();
            // Read this first: if recording is complete, the query then sees every event.
            let complete = self.progress.is_complete();
            let row = self.client.query_one(&statement, &[]).await?;
            let open_fanouts = self.take(&row).await?;

            self.rates(&mut mark);
            self.view.draw(&self.stats);

            let unfinished = open_fanouts + self.stats.pending + self.stats.running;
            if complete && unfinished == 0 {
                return Ok(());
            }
            if self.deadline.has_passed(self.stats.recorded + self.stats.handled, Instant::now()) {
                return Err(Failure::new(self.missing(open_fanouts - self.stats.owed)));
            }

            if let Ok(mut supervisor) = self.supervisor.try_lock() {
                supervisor.check().await?;
            }
            tokio::time::sleep(POLL_INTERVAL.max(started.elapsed() * 9)).await;
        }
    }

    /// Updates the statistics and returns how many events await fan-out, including failed ones.
    async fn take(&mut self, row: &Row) -> Result<i64, Failure> {
        let owed: i64 = row.try_get("owed")?;
        let failed: i64 = row.try_get("failed_fanouts")?;
        let jobs: i64 = row.try_get("jobs")?;
        let names: Vec<String> = row.try_get("sessions")?;
        let running: Vec<i64> = row.try_get("running")?;

        let roster = match self.supervisor.try_lock() {
            Ok(supervisor) => supervisor.roster(),
            // A worker is being replaced.
            Err(_) => Vec::new(),
        };

        let stats = &mut self.stats;
        stats.seconds = self.progress.elapsed().as_secs_f64();
        stats.recorded = self.progress.recorded();
        stats.owed = owed;
        // Each order change produces two events: the shop's and the watched table's.
        stats.fanned_out = (stats.recorded - (owed + failed) / 2).max(0);
        stats.running = running.iter().sum();
        stats.pending = (jobs - stats.running).max(0);
        stats.handled = row.try_get("handled")?;
        stats.retries = row.try_get("retries")?;
        stats.waiting = row.try_get("waiting")?;
        stats.processes = row.try_get("processes")?;

        stats.webhooks = self.tally.webhooks.load(Ordering::Acquire);
        stats.refused_webhooks = self.tally.refused_webhooks.load(Ordering::Acquire);
        stats.kills = self.tally.kills.load(Ordering::Acquire);
        stats.running_at_kill = self.tally.running_at_kill.load(Ordering::Acquire);
        stats.rescued = self.tally.rescued.load(Ordering::Acquire);

        let running_in = |name: &String| {
            names
                .iter()
                .position(|found| found == name)
                .and_then(|index| running.get(index))
                .copied()
        };
        if !roster.is_empty() {
            stats.workers = roster
                .iter()
                .map(|(number, name, pid)| (*number, *pid, running_in(name)))
                .collect();
        }
        Ok(owed + failed)
    }

    fn rates(&mut self, mark: &mut Mark) {
        let passed = mark.at.elapsed();
        if passed < RATE_WINDOW {
            return;
        }

        let per_second = |now: i64, then: i64| (now - then).max(0) as f64 / passed.as_secs_f64();
        let stats = &mut self.stats;
        stats.rate = per_second(stats.recorded, mark.recorded);
        stats.handled_rates.push(per_second(stats.handled, mark.handled));
        if stats.handled_rates.len() > CHART_MAX {
            stats.handled_rates.remove(0);
        }

        *mark = Mark { at: Instant::now(), recorded: stats.recorded, handled: stats.handled };
    }

    /// Describes the work that is unfinished at the deadline.
    fn missing(&self, failed: i64) -> String {
        let stats = &self.stats;
        format!(
            "timed out after {:.0} s: {} of {} events are recorded, {} await fan-out, {} failed \
             fan-out; {} jobs are pending and {} running",
            stats.seconds,
            thousands(stats.recorded),
            thousands(stats.target),
            thousands(stats.owed),
            thousands(failed),
            thousands(stats.pending),
            thousands(stats.running)
        )
    }
}
