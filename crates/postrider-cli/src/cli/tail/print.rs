//! Prints events and jobs as NDJSON. Each counts as handled only once its line is flushed.
//!
//! Lines never interleave. If a write fails, the first error is stored, the job is snoozed without
//! using an attempt, and [`Printer::failed`] completes.

use std::io;
use std::sync::Mutex;
use std::time::Duration;

use postrider::text::json_for_terminal;
use postrider::{Delivery, Event, Job, Outcome};
use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio::io::{AsyncWriteExt as _, Stdout};
use tokio::sync::Notify;

/// How long to snooze an event that could not be printed. This process is shutting down by then.
const SNOOZE: Duration = Duration::from_secs(1);

/// An event as `tail` prints it. The extra fields appear only in a replay or a fleet.
#[derive(Serialize)]
pub(super) struct Line<'a> {
    #[serde(flatten)]
    event: &'a Event,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    is_replay: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    replay_id: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    database: Option<&'a str>,
}

impl<'a> Line<'a> {
    pub(super) fn of(delivery: &'a Delivery, database: Option<&'a str>) -> Self {
        Self {
            event: &delivery.event,
            is_replay: delivery.is_replay,
            replay_id: delivery.replay_id(),
            database,
        }
    }
}

/// A job as `tail` prints it or the command reads it. Pull clients get the same fields.
#[derive(Serialize)]
pub(super) struct JobLine<'a> {
    id: i64,
    kind: &'a str,
    arguments: &'a RawValue,
    attempt: i32,
    tenant: &'a str,
    key: Option<&'a str>,
    #[serde(with = "time::serde::rfc3339::option")]
    tick_at: Option<OffsetDateTime>,
    headers: &'a postrider::Headers,
    idempotency_key: postrider::Uuid,
    #[serde(skip_serializing_if = "Option::is_none")]
    database: Option<&'a str>,
}

impl<'a> JobLine<'a> {
    pub(super) fn of(job: &'a Job<Box<RawValue>>, database: Option<&'a str>) -> Self {
        Self {
            id: job.id(),
            kind: &job.kind,
            arguments: &job.arguments,
            attempt: job.attempt,
            tenant: &job.tenant,
            key: job.key.as_deref(),
            tick_at: job.tick_at,
            headers: job.headers(),
            idempotency_key: job.idempotency_key(),
            database,
        }
    }
}

/// Standard output and its first error.
#[derive(Debug)]
pub(super) struct Printer {
    out: tokio::sync::Mutex<Stdout>,
    error: Mutex<Option<io::Error>>,
    failed: Notify,
}

impl Printer {
    pub(super) fn new() -> Self {
        Self {
            out: tokio::sync::Mutex::new(tokio::io::stdout()),
            error: Mutex::new(None),
            failed: Notify::new(),
        }
    }

    /// Prints one event or job.
    pub(super) async fn print(&self, line: &(impl Serialize + Sync)) -> Outcome {
        let mut line = match serde_json::to_string(line) {
            Ok(line) => json_for_terminal(&line),
            Err(error) => return Outcome::Discard(format!("cannot be written as JSON: {error}")),
        };
        line.push('\n');

        let mut out = self.out.lock().await;
        let written = async {
            out.write_all(line.as_bytes()).await?;
            out.flush().await
        };
        match written.await {
            Ok(()) => Outcome::Done(None),
            Err(error) => {
                self.first_error().get_or_insert(error);
                self.failed.notify_one();
                Outcome::Snooze(SNOOZE)
            }
        }
    }

    /// Waits until printing has failed.
    pub(super) async fn failed(&self) {
        self.failed.notified().await;
    }

    /// Takes the first write error, if any.
    pub(super) fn failure(&self) -> Option<io::Error> {
        self.first_error().take()
    }

    fn first_error(&self) -> std::sync::MutexGuard<'_, Option<io::Error>> {
        self.error.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }
}
