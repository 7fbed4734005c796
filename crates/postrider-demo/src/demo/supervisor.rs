//! Starts, restarts and stops the worker processes.
//!
//! A worker that exits unexpectedly is reported with its last output and replaced, up to a limit.
//! Workers never outlive the demo, because they exit when the pipe on their standard input closes.
//! Terminal signals reach only the demo, which then stops the workers.

use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use postrider_harness::{Pipes, Process};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{ChildStdin, Command};

use super::db::DemoDb;
use super::failure::Failure;
use super::view::View;
use super::worker::{APPLICATION_NAME, MASTER_KEY, READY};

/// How long a worker may take to start on a busy machine.
const START_MAX: Duration = Duration::from_secs(60);
/// How long a worker may take to stop: its drain limit plus a margin.
const STOP_MAX: Duration = Duration::from_secs(15);
/// How many unexpected worker exits the demo tolerates.
const DEATHS_MAX: u32 = 3;

/// The worker processes.
pub(super) struct Supervisor {
    db: Arc<DemoDb>,
    view: View,
    seed: u64,
    workers: Vec<Worker>,
    deaths: u32,
}

/// A worker process.
struct Worker {
    number: usize,
    /// Starts at 1 and increases with each restart.
    generation: u32,
    process: Process,
    /// The worker stops when this is closed.
    input: ChildStdin,
}

impl Worker {
    /// Returns the name of the worker's session and connections.
    fn name(&self) -> String {
        format!("worker-{}.{}", self.number, self.generation)
    }

    fn pid(&self) -> u32 {
        self.process.pid()
    }
}

impl Supervisor {
    /// Starts `count` workers and waits until all of them are ready.
    pub(super) async fn start(
        db: Arc<DemoDb>,
        view: View,
        seed: u64,
        count: usize,
    ) -> Result<Self, Failure> {
        let mut supervisor = Self { db, view, seed, workers: Vec::new(), deaths: 0 };
        for number in 1..=count {
            let worker = supervisor.spawn(number, 1).await?;
            supervisor.view.print(&format!("Worker {number} is ready (pid {}).", worker.pid()));
            supervisor.workers.push(worker);
        }
        Ok(supervisor)
    }

    /// Starts a process and waits until its engine runs.
    async fn spawn(&self, number: usize, generation: u32) -> Result<Worker, Failure> {
        let name = format!("worker-{number}.{generation}");
        let mut command = Command::new(std::env::current_exe()?);
        self.db.pass_to(&mut command);
        command
            .args(["demo", "--worker", &name, "--seed", &self.seed.to_string()])
            .env(APPLICATION_NAME, self.db.application(&name))
            .env(MASTER_KEY, self.db.master_key());
        postrider_system::shield_from_ctrl_c(command.as_std_mut());

        let (process, Pipes { input, output, .. }) = Process::start(command.as_std_mut())?;
        let worker = Worker { number, generation, process, input };

        let ready = async {
            let mut lines = BufReader::new(output).lines();
            lines.next_line().await.ok().flatten().filter(|line| line == READY)
        };

        match tokio::time::timeout(START_MAX, ready).await {
            Ok(Some(_)) => Ok(worker),
            Ok(None) => {
                worker.process.ends_within(STOP_MAX).await;
                let tail = worker.process.exit().await.last_lines;
                Err(Failure::new(format!("worker {number} did not start: {tail}")))
            }
            Err(_) => {
                let limit = START_MAX.as_secs();
                Err(Failure::new(format!("worker {number} was not ready within {limit} s")))
            }
        }
    }

    /// Returns the number, session name and process id of each worker.
    pub(super) fn roster(&self) -> Vec<(usize, String, u32)> {
        self.workers.iter().map(|worker| (worker.number, worker.name(), worker.pid())).collect()
    }

    /// Kills a worker with SIGKILL and waits for it to exit.
    pub(super) async fn kill(&self, index: usize) {
        self.workers[index].process.kill().await;
    }

    /// Starts a new process to replace a worker that has exited.
    pub(super) async fn replace(&mut self, index: usize) -> Result<(), Failure> {
        let number = self.workers[index].number;
        let generation = self.workers[index].generation + 1;
        let worker = self.spawn(number, generation).await?;
        self.view.print(&format!("Worker {number} is back (pid {}).", worker.pid()));
        self.workers[index] = worker;
        Ok(())
    }

    /// Replaces workers that exited unexpectedly.
    pub(super) async fn check(&mut self) -> Result<(), Failure> {
        for index in 0..self.workers.len() {
            let worker = &self.workers[index];
            if worker.process.is_running() {
                continue;
            }

            let number = worker.number;
            let pid = worker.pid();
            let exit = worker.process.exit().await;
            let tail = exit.last_lines;
            let report = format!(
                "Worker {number} (pid {pid}) ended unexpectedly ({}). Last output:\n{}",
                describe_exit(exit.status),
                if tail.is_empty() { "(none)" } else { &tail }
            );

            self.deaths += 1;
            if self.deaths > DEATHS_MAX {
                return Err(Failure::new(report).while_doing("too many workers died"));
            }

            self.view.print(&report);
            self.replace(index).await?;
        }
        Ok(())
    }

    /// Stops all workers gracefully by closing their standard input.
    pub(super) async fn stop(self) {
        let close = |Worker { number, process, input, .. }| {
            drop(input);
            (number, process)
        };
        for (number, process) in Vec::from_iter(self.workers.into_iter().map(close)) {
            if !process.ends_within(STOP_MAX).await {
                self.view.print(&format!("Worker {number} did not stop; it was killed."));
            }
        }
    }
}

/// Describes an exit status.
fn describe_exit(status: ExitStatus) -> String {
    match (status.code(), postrider_system::exit_signal(status)) {
        (Some(code), _) => format!("exit code {code}"),
        (None, Some(signal)) => format!("signal {signal}"),
        (None, None) => "unknown".into(),
    }
}
