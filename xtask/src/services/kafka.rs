//! Starts Apache Kafka from its jars: one broker for all tests, with a listener for each login.
//!
//! Tests depend on its users and settings, so it replaces any broker that the environment names.

use std::process::Stdio;
use std::time::Duration;

use anyhow::Context as _;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, BufReader};

use super::{Process, Service, State};
use crate::process::command;
use crate::setup::{KAFKA, has_jars};

/// Where tests find the listener that needs no login.
const URL_VARIABLE: &str = "POSTRIDER_TEST_KAFKA_URL";
/// Where tests find the line that the broker's script printed, which has all its URLs.
const DESCRIPTION_VARIABLE: &str = "POSTRIDER_TEST_KAFKA";
/// The startup timeout, generous enough for a busy machine.
const STARTS_WITHIN: Duration = Duration::from_mins(10);

pub(super) async fn start() -> anyhow::Result<Service> {
    let service = |state| Service { name: "Apache Kafka", state };
    if !has_jars(KAFKA) {
        return Ok(service(State::Missing { how: "run `cargo xtask setup`".to_owned() }));
    }

    let script = format!("{KAFKA}/start");
    let child = command(&script, &[]).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
    let mut child = child.with_context(|| format!("cannot run {script}"))?;

    let output = child.stdout.take().context("Kafka's output is not piped")?;
    let line = tokio::time::timeout(STARTS_WITHIN, BufReader::new(output).lines().next_line())
        .await
        .context("Kafka did not start in time")??
        .context("Kafka did not start; see its output above")?;
    let description: Value = serde_json::from_str(&line).unwrap_or_default();
    let url = description["url"].as_str().with_context(|| format!("{script} printed {line:?}"))?;

    Ok(service(State::Started {
        version: format!("at {url}"),
        variables: vec![(URL_VARIABLE, url.to_owned()), (DESCRIPTION_VARIABLE, line)],
        process: Process::Kafka(Box::new(child)),
    }))
}
