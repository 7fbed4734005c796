//! A running adapter: a process that answers each command with a number.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStderr, ChildStdin, ChildStdout};
use tokio::sync::{RwLock, RwLockReadGuard};

use crate::systems::{Database, System};

const ANSWER_TIMEOUT: Duration = Duration::from_secs(60);
const END_TIMEOUT: Duration = Duration::from_secs(60);

/// Has a reader for each adapter, until that and the processes which it started have ended.
static RUNNING: RwLock<()> = RwLock::const_new(());

/// Dropping it kills the process.
pub struct Adapter {
    process: Child,
    input: ChildStdin,
    output: Lines<BufReader<ChildStdout>>,
}

impl Adapter {
    /// Starts the adapter, and waits until it is connected.
    pub async fn start(system: &System, database: &Database) -> Result<Self> {
        let mut command = system.command(database)?;
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut process = command.spawn()?;

        let log = process.stderr.take().expect("it is piped");
        tokio::spawn(pass_on(log, RUNNING.read().await));

        let input = process.stdin.take().expect("it is piped");
        let output = BufReader::new(process.stdout.take().expect("it is piped")).lines();
        let mut adapter = Self { process, input, output };
        adapter.line().await?;
        Ok(adapter)
    }

    pub fn pid(&self) -> Option<u32> {
        self.process.id()
    }

    /// Sends a command and returns the answer.
    pub async fn ask(&mut self, command: &str) -> Result<f64> {
        self.tell(command).await?;
        let line = self.line().await.with_context(|| format!("no answer to `{command}`"))?;
        line.parse().with_context(|| format!("the answer to `{command}` is {line:?}"))
    }

    /// Sends a command, and leaves its answer to be read.
    pub async fn tell(&mut self, command: &str) -> Result<()> {
        Ok(self.input.write_all(format!("{command}\n").as_bytes()).await?)
    }

    /// Waits for the next line of output.
    pub async fn line(&mut self) -> Result<String> {
        let line = tokio::time::timeout(ANSWER_TIMEOUT, self.output.next_line()).await;
        line.context("the adapter was silent for a minute")??.context("the adapter exited")
    }
}

/// Waits for the end of all dropped adapters and their child processes.
///
/// Postrider's engine outlives its worker to give back the jobs. Without its database it would keep
/// trying, and take processor time from the next run.
pub async fn all_ended() -> Result<()> {
    let ended = tokio::time::timeout(END_TIMEOUT, RUNNING.write()).await;
    ended.map(drop).context("a process of an earlier run has not ended after a minute")
}

/// Prints an adapter's log. Child processes inherit the pipe, so it closes with the last of them.
async fn pass_on(log: ChildStderr, _running: RwLockReadGuard<'static, ()>) {
    let mut lines = BufReader::new(log).split(b'\n');
    while let Ok(Some(line)) = lines.next_segment().await {
        eprintln!("{}", String::from_utf8_lossy(&line));
    }
}
