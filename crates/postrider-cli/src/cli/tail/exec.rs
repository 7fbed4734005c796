//! Runs a command for an event or a job.
//!
//! The job is retried if the command cannot start, fails or is killed, and discarded on exit
//! code 65. The end of standard error becomes the reason. On timeout or cancellation, or if `tail`
//! is killed, the command's whole process group is killed.

use std::os::unix::process::ExitStatusExt as _;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use postrider::{Delivery, Job, Outcome};
use serde_json::value::RawValue;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{Child, ChildStderr, Command};

use super::guard;
use super::print::{JobLine, Line};
use crate::database_url::DatabaseUrl;

/// The exit code for permanently invalid input: EX_DATAERR in sysexits.h.
const DATA_ERROR: i32 = 65;
/// Waits for a line before running the command, so that it never starts if this process dies first.
const WAIT: &str = r#"read -r go && exec sh -c "$1""#;
/// How much of the end of standard error is kept as the reason.
const REASON_BYTES: usize = 2 * 1024;
/// How long to keep reading standard error after the command exits. A background process could hold
/// it open forever.
const STDERR_GRACE: Duration = Duration::from_millis(200);

/// The command of `--exec`.
pub(super) struct Script {
    pub(super) text: String,
    /// The development server's URL, which the command would not find in its environment.
    pub(super) database: Option<DatabaseUrl>,
}

/// The command's standard input and additional environment variables.
struct Input {
    line: serde_json::Result<Vec<u8>>,
    variables: Vec<(&'static str, String)>,
}

/// Runs the command for one delivery.
pub(super) async fn for_event(
    script: &Script,
    delivery: &Delivery,
    database: Option<&str>,
) -> Outcome {
    let event = &delivery.event;
    let mut variables = vec![
        ("POSTRIDER_EVENT_ID", event.id.to_string()),
        ("POSTRIDER_EVENT_TYPE", event.event_type.clone()),
        ("POSTRIDER_EVENT_SUBJECT", event.subject.clone()),
        ("POSTRIDER_EVENT_ATTEMPT", delivery.attempt.to_string()),
        ("POSTRIDER_EVENT_IDEMPOTENCY_KEY", delivery.idempotency_key().to_string()),
    ];
    variables.extend(delivery.replay_id().map(|id| ("POSTRIDER_EVENT_REPLAY_ID", id.to_string())));
    variables.extend(database.map(|name| ("POSTRIDER_EVENT_DATABASE", name.to_owned())));

    let line = serde_json::to_vec(&Line::of(delivery, database));
    run(script, Input { line, variables }).await
}

/// Runs the command for one enqueued job.
pub(super) async fn for_job(
    script: &Script,
    job: &Job<Box<RawValue>>,
    database: Option<&str>,
) -> Outcome {
    let line = serde_json::to_vec(&JobLine::of(job, database));
    let mut variables = vec![
        ("POSTRIDER_JOB_ID", job.id().to_string()),
        ("POSTRIDER_JOB_KIND", job.kind.to_string()),
        ("POSTRIDER_JOB_ATTEMPT", job.attempt.to_string()),
        ("POSTRIDER_JOB_IDEMPOTENCY_KEY", job.idempotency_key().to_string()),
    ];
    variables.extend(database.map(|name| ("POSTRIDER_JOB_DATABASE", name.to_owned())));

    run(script, Input { line, variables }).await
}

async fn run(script: &Script, input: Input) -> Outcome {
    match attempt(script, input).await {
        Ok((status, _)) if status.success() => Outcome::Done(None),
        Ok((status, stderr)) => failure(status, &stderr),
        Err(error) => Outcome::Retry(format!("cannot run the command: {error}")),
    }
}

/// Returns the outcome of a command that has failed, with the end of its standard error.
fn failure(status: ExitStatus, stderr: &str) -> Outcome {
    let ended = match (status.code(), status.signal()) {
        (Some(code), _) => format!("exit code {code}"),
        (None, signal) => format!("killed by signal {}", signal.unwrap_or_default()),
    };
    let reason = match stderr.trim() {
        "" => ended,
        stderr => format!("{ended}: {stderr}"),
    };

    match status.code() {
        Some(DATA_ERROR) => Outcome::Discard(reason),
        _ => Outcome::Retry(reason),
    }
}

async fn attempt(script: &Script, input: Input) -> std::io::Result<(ExitStatus, String)> {
    let line = input.line?;
    let mut child = spawn(script, input.variables)?;

    let mut group = Group::of(&child);
    if let Some(group) = group.0 {
        guard::register(group)?;
    }

    let stdin = child.stdin.take();
    let stderr = child.stderr.take();
    let writing = async {
        if let Some(mut stdin) = stdin {
            let _ = stdin.write_all(b"go\n").await;
            // The command may close the pipe without reading its input.
            let _ = stdin.write_all(&line).await;
            let _ = stdin.write_all(b"\n").await;
        }
    };

    let mut reason = Vec::new();
    let status = {
        let waiting = async {
            let ((), status) = tokio::join!(writing, child.wait());
            status
        };

        let mut reading = std::pin::pin!(read_tail(stderr, &mut reason));
        let mut waiting = std::pin::pin!(waiting);
        tokio::select! {
            status = &mut waiting => {
                let _ = tokio::time::timeout(STDERR_GRACE, &mut reading).await;
                status?
            }
            () = &mut reading => waiting.await?,
        }
    };

    group.ended();
    // PostgreSQL text cannot contain NUL.
    Ok((status, String::from_utf8_lossy(&reason).replace('\0', "\u{fffd}")))
}

/// Starts a shell that runs the script once it has read a line.
fn spawn(script: &Script, variables: Vec<(&'static str, String)>) -> std::io::Result<Child> {
    let mut command = Command::new("/bin/sh");
    if let Some(database) = &script.database {
        command.env("DATABASE_URL", &**database);
    }

    command
        .args(["-c", WAIT, "sh", &script.text])
        .envs(variables)
        .stdin(Stdio::piped())
        .stderr(Stdio::piped())
        // A separate process group keeps Ctrl-C from the command, so that it can finish.
        .process_group(0)
        .spawn()
}

/// Forwards the command's standard error and keeps its last bytes.
async fn read_tail(stderr: Option<ChildStderr>, kept: &mut Vec<u8>) {
    let Some(mut stderr) = stderr else { return };
    let mut buffer = vec![0; 8 * 1024];
    while let Ok(length) = stderr.read(&mut buffer).await {
        if length == 0 {
            return;
        }

        // Keep the output even if our own standard error is closed.
        let _ = tokio::io::stderr().write_all(&buffer[..length]).await;
        kept.extend_from_slice(&buffer[..length]);
        let excess = kept.len().saturating_sub(REASON_BYTES);
        kept.drain(..excess);
    }
}

/// A command's process group, which is killed if dropped before the command exits.
struct Group(Option<Pid>);

impl Group {
    fn of(child: &Child) -> Self {
        Self(child.id().and_then(|id| i32::try_from(id).ok()).map(Pid::from_raw))
    }

    /// Releases the group after the command exits, leaving any background processes running.
    fn ended(&mut self) {
        if let Some(group) = self.0.take() {
            guard::unregister(group);
        }
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        if let Some(group) = self.0 {
            let _ = killpg(group, Signal::SIGKILL);
            guard::unregister(group);
        }
    }
}
