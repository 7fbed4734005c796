//! A private Apache Kafka broker, which the script of the sinks' tests starts.

use std::process::Stdio;
use std::time::Duration;

use anyhow::{Context as _, Result};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};
use tokio::time::timeout;

const SCRIPT: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/postrider-sinks/tests/kafka/start");
const START_TIMEOUT: Duration = Duration::from_secs(180);

/// Dropping it closes the script's input, upon which the broker stops and deletes its data.
pub struct Kafka {
    pub url: String,
    _process: Child,
}

impl Kafka {
    pub async fn start() -> Result<Self> {
        let mut command = Command::new(SCRIPT);
        // The script's own options favour a quick start over speed.
        command.env("KAFKA_JAVA_OPTIONS", "-Xmx1g").stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = command.spawn()?;

        let mut lines = BufReader::new(process.stdout.as_mut().expect("it is piped")).lines();
        let line = timeout(START_TIMEOUT, lines.next_line()).await??.context("it exited")?;
        let ready: serde_json::Value = serde_json::from_str(&line)?;
        let url = ready["url"].as_str().context("it printed no URL")?.to_owned();

        Ok(Self { url, _process: process })
    }
}
