//! Runs a command for an event or a job.
//!
//! The job is retried if the command cannot start, fails or is killed, and discarded on exit
//! code 65. The end of standard error becomes the reason. On timeout or cancellation, or if `tail`
//! is killed, the command is killed with all that it has started.

use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use postrider::{Delivery, FleetDatabase, Job, Outcome};
use postrider_system::{ProcessTree, exit_signal};
use serde_json::value::RawValue;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::process::{Child, ChildStderr};

use super::print::{JobLine, Line};
use crate::database_url::DatabaseUrl;

/// The exit code for permanently invalid input: EX_DATAERR in sysexits.h.
const DATA_ERROR: i32 = 65;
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
    pub(super) main_url: DatabaseUrl,
}

impl Script {
    /// Returns the connection string of a fleet's database: a listed one, or else the main one.
    fn url_of(&self, listed: Option<&FleetDatabase>) -> String {
        let Some(listed) = listed else { return (*self.main_url).to_owned() };
        listed.url().map_or_else(|| at_address(&self.main_url, listed.address()), str::to_owned)
    }
}

/// Returns the connection string `main` with another host, port and database.
fn at_address(main: &str, (host, port, dbname): (&str, u16, &str)) -> String {
    let Some((scheme, rest)) = main.split_once("://") else {
        // Of two values for a keyword, the last one counts.
        let quoted = |text: &str| text.replace('\\', "\\\\").replace('\'', "\\'");
        let no_address = if main.contains("hostaddr") { " hostaddr=''" } else { "" };
        let host = quoted(host);
        let dbname = quoted(dbname);
        return format!("{main} host='{host}' port={port} dbname='{dbname}'{no_address}");
    };

    let authority = rest.split('/').next().unwrap_or_default();
    let (login, place) = rest.split_at(authority.rfind('@').map_or(0, |at| at + 1));
    let is_ipv6 = host.parse::<std::net::Ipv6Addr>().is_ok();
    let host = if is_ipv6 { format!("[{host}]") } else { percent_encoded(host) };
    let mut url = format!("{scheme}://{login}{host}:{port}/{}", percent_encoded(dbname));

    let is_kept = |pair: &&str| {
        !matches!(pair.split('=').next(), Some("host" | "hostaddr" | "port" | "dbname"))
    };
    let pairs = place.split_once('?').into_iter().flat_map(|(_, query)| query.split('&'));
    for (index, pair) in pairs.filter(is_kept).enumerate() {
        url.push(if index == 0 { '?' } else { '&' });
        url.push_str(pair);
    }
    url
}

fn percent_encoded(text: &str) -> String {
    let encode = |byte: u8| {
        let is_plain = byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
        if is_plain { char::from(byte).to_string() } else { format!("%{byte:02X}") }
    };
    text.bytes().map(encode).collect()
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
    if let Some(name) = database {
        let url = script.url_of(delivery.database().as_ref());
        variables.push(("POSTRIDER_EVENT_DATABASE", name.to_owned()));
        variables.push(("POSTRIDER_EVENT_DATABASE_URL", url));
    }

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
    if let Some(name) = database {
        let url = script.url_of(job.database().as_ref());
        variables.push(("POSTRIDER_JOB_DATABASE", name.to_owned()));
        variables.push(("POSTRIDER_JOB_DATABASE_URL", url));
    }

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
    let ended = match (status.code(), exit_signal(status)) {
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
    let (mut child, tree) = spawn(script, input.variables).await?;

    let stdin = child.stdin.take();
    let stderr = child.stderr.take();
    let writing = async {
        if let Some(mut stdin) = stdin {
            // The command may close the pipe without reading its input.
            let _ = stdin.write_all(&line).await;
            let _ = stdin.write_all(b"\n").await;
            let _ = stdin.flush().await;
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

    tree.release();
    // PostgreSQL text cannot contain NUL.
    Ok((status, String::from_utf8_lossy(&reason).replace('\0', "\u{fffd}")))
}

/// Starts the script out of the reach of Ctrl-C, so that it can finish.
async fn spawn(
    script: &Script,
    variables: Vec<(&'static str, String)>,
) -> std::io::Result<(Child, ProcessTree)> {
    let spawned = ProcessTree::spawn_guarded(&script.text, |command| {
        if let Some(database) = &script.database {
            command.env("DATABASE_URL", &**database);
        }
        command.envs(variables).stderr(Stdio::piped());
    });
    spawned.await
}

/// Forwards the command's standard error and keeps its last bytes.
async fn read_tail(stderr: Option<ChildStderr>, kept: &mut Vec<u8>) {
    let Some(mut stderr) = stderr else { return };
    let mut buffer = vec![0; 8 * 1024];
    while let Ok(length) = stderr.read(&mut buffer).await {
        if length == 0 {
            return;
        }

        // Keep the output first: our own standard error may be closed, or slower than the grace.
        kept.extend_from_slice(&buffer[..length]);
        let excess = kept.len().saturating_sub(REASON_BYTES);
        kept.drain(..excess);
        let _ = tokio::io::stderr().write_all(&buffer[..length]).await;
    }
}

#[cfg(test)]
mod tests {
    use super::at_address;

    #[test]
    fn a_database_that_is_listed_by_its_address_gets_the_login_and_the_options_of_main() {
        for (main, host, expected) in [
            ("postgres://u:p@a,b:1/main", "h", "postgres://u:p@h:6/it%27s"),
            (
                "postgresql://a?port=1&sslmode=require",
                "::1",
                "postgresql://[::1]:6/it%27s?sslmode=require",
            ),
            ("postgres:///main?host=/x&user=a@b", "/run", "postgres://%2Frun:6/it%27s?user=a@b"),
            ("user=u dbname=main", "h", r"user=u dbname=main host='h' port=6 dbname='it\'s'"),
        ] {
            assert_eq!(at_address(main, (host, 6, "it's")), expected);
        }
    }
}
