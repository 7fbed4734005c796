//! A running adapter: a process that answers each command with a number.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout};

use crate::systems::{Database, System};

const ANSWER_TIMEOUT: Duration = Duration::from_secs(60);

/// Dropping it kills the process.
pub struct Adapter {
    _process: Child,
    input: ChildStdin,
    output: Lines<BufReader<ChildStdout>>,
}

impl Adapter {
    /// Starts the adapter, and waits until it is connected.
    pub async fn start(system: &System, database: &Database) -> Result<Self> {
        let mut command = system.command(database)?;
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let input = process.stdin.take().expect("it is piped");
        let output = BufReader::new(process.stdout.take().expect("it is piped")).lines();
        let mut adapter = Self { _process: process, input, output };
        adapter.line().await?;
        Ok(adapter)
    }

    /// Sends a command and returns the answer.
    pub async fn ask(&mut self, command: &str) -> Result<f64> {
        self.input.write_all(format!("{command}\n").as_bytes()).await?;
        let line = self.line().await.with_context(|| format!("no answer to `{command}`"))?;
        line.parse().with_context(|| format!("the answer to `{command}` is {line:?}"))
    }

    /// Waits for the next line of output.
    pub async fn line(&mut self) -> Result<String> {
        let line = tokio::time::timeout(ANSWER_TIMEOUT, self.output.next_line()).await;
        line.context("the adapter was silent for a minute")??.context("the adapter exited")
    }
}
