//! Starts, restarts and stops the worker processes.
//!
//! A worker that exits unexpectedly is reported with its last output and replaced, up to a limit.
//! Workers never outlive the demo, because they exit when the pipe on their standard input closes.
//! Terminal signals reach only the demo, which then stops the workers.

use std::collections::VecDeque;
use std::process::{ExitStatus, Stdio};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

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
/// How many trailing lines of a worker's standard error are kept.
const OUTPUT_LINES_MAX: usize = 8;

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
    child: Child,
    last_output: Arc<Mutex<VecDeque<String>>>,
}

impl Worker {
    /// Returns the name of the worker's session and connections.
    fn name(&self) -> String {
        format!("worker-{}.{}", self.number, self.generation)
    }

    fn pid(&self) -> u32 {
        self.child.id().unwrap_or_default()
    }

    fn last_output(&self) -> String {
        let tail = self.last_output.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        tail.iter().cloned().collect::<Vec<_>>().join("\n")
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
        let mut child = command
            .args(["demo", "--worker", &name, "--seed", &self.seed.to_string()])
            .env(APPLICATION_NAME, self.db.application(&name))
            .env(MASTER_KEY, self.db.master_key())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .process_group(0)
            .kill_on_drop(true)
            .spawn()?;
        let last_output = Arc::new(Mutex::new(VecDeque::new()));
        if let Some(errors) = child.stderr.take() {
            tokio::spawn(capture_stderr(errors, Arc::clone(&last_output)));
        }
        let output = child.stdout.take();
        let mut worker = Worker { number, generation, child, last_output };
        let ready = async {
            let mut lines = BufReader::new(output?).lines();
            lines.next_line().await.ok().flatten().filter(|line| line == READY)
        };
        match tokio::time::timeout(START_MAX, ready).await {
            Ok(Some(_)) => Ok(worker),
            Ok(None) => {
                let _ = tokio::time::timeout(STOP_MAX, worker.child.wait()).await;
                let tail = worker.last_output();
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
    pub(super) async fn kill(&mut self, index: usize) -> Result<(), Failure> {
        Ok(self.workers[index].child.kill().await?)
    }

    /// Starts a new process to replace a worker that has exited.
    pub(super) async fn replace(&mut self, index: usize) -> Result<(), Failure> {
        let (number, generation) = (self.workers[index].number, self.workers[index].generation + 1);
        let worker = self.spawn(number, generation).await?;
        self.view.print(&format!("Worker {number} is back (pid {}).", worker.pid()));
        self.workers[index] = worker;
        Ok(())
    }

    /// Replaces workers that exited unexpectedly.
    pub(super) async fn check(&mut self) -> Result<(), Failure> {
        for index in 0..self.workers.len() {
            let worker = &mut self.workers[index];
            let pid = worker.pid();
            let Some(status) = worker.child.try_wait()? else { continue };
            let number = worker.number;
            let tail = worker.last_output();
            let report = format!(
                "Worker {number} (pid {pid}) ended unexpectedly ({}). Last output:\n{}",
                describe_exit(status),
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
    pub(super) async fn stop(mut self) {
        for worker in &mut self.workers {
            drop(worker.child.stdin.take());
        }
        for worker in &mut self.workers {
            if tokio::time::timeout(STOP_MAX, worker.child.wait()).await.is_err() {
                self.view.print(&format!("Worker {} did not stop; killing it.", worker.number));
                let _ = worker.child.kill().await;
            }
        }
    }
}

/// Describes an exit status.
fn describe_exit(status: ExitStatus) -> String {
    use std::os::unix::process::ExitStatusExt as _;
    match (status.code(), status.signal()) {
        (Some(code), _) => format!("exit code {code}"),
        (None, Some(signal)) => format!("signal {signal}"),
        (None, None) => "unknown".into(),
    }
}

/// Keeps the last lines that a worker writes.
async fn capture_stderr(errors: tokio::process::ChildStderr, tail: Arc<Mutex<VecDeque<String>>>) {
    let mut lines = BufReader::new(errors).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        let mut tail = tail.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        if tail.len() == OUTPUT_LINES_MAX {
            tail.pop_front();
        }
        tail.push_back(line);
    }
}
