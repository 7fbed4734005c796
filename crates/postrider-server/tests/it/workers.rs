//! The example workers in Python and Node, against a real server.

use std::process::Stdio;

use nix::sys::signal::Signal;
use reqwest::StatusCode;
use serde_json::json;
use tokio::process::Command;

use crate::http::{Served, read_json};
use crate::program::{Running, end};

const EXAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples");

/// The commands that run an example.
struct Example {
    directory: &'static str,
    unchanged: &'static [&'static str],
    /// Runs one job at a time, with a handler that waits for SIGUSR2.
    gated: &'static [&'static str],
}

const PYTHON_GATED: &str = "
import asyncio, signal, worker
async def handle(job):
    gate = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR2, gate.set)
    print('started', job['id'], flush=True)
    await gate.wait()
asyncio.run(worker.run('mail.receipt', handle, 1))";

const NODE_GATED: &str = "
import { once } from 'node:events';
import { run } from './worker.mjs';
await run('mail.receipt', async (job, signal) => {
  const gate = once(process, 'SIGUSR2', { signal });
  console.log(`started ${job.id}`);
  await gate;
}, 1);";

const PYTHON: Example = Example {
    directory: "python",
    unchanged: &["python3", "worker.py"],
    gated: &["python3", "-B", "-c", PYTHON_GATED],
};

const NODE: Example = Example {
    directory: "node",
    unchanged: &["node", "worker.mjs"],
    gated: &["node", "--input-type=module", "--eval", NODE_GATED],
};

impl Example {
    fn command(&self, words: &[&str], served: &Served, token: &str) -> Command {
        let mut command = Command::new(words[0]);
        command.args(&words[1..]).current_dir(format!("{EXAMPLES}/{}", self.directory));
        command.env("POSTRIDER_URL", &served.url).env("POSTRIDER_TOKEN", token);
        command.env("no_proxy", "127.0.0.1");
        command.stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
        command
    }
}

async fn declare(served: &Served, flags: &[&str]) {
    let declare = ["jobs", "declare", "mail.receipt", "--sink", "pull"];
    served.program.ok(&[&declare[..], flags].concat()).await;
}

async fn enqueue(served: &Served, arguments: &str) {
    served.program.ok(&["jobs", "enqueue", "mail.receipt", "--arguments", arguments]).await;
}

async fn wait_for_end(served: &Served, condition: &str) {
    let sql = format!("select count(*) from postrider.job_history where {condition}");
    served.program.wait_for_count(condition, &sql, 1).await;
}

async fn reports_outcomes(example: Example) {
    let served = Served::start().await;
    let token = served.token("mailer", "consumer").await;
    served.program.ok(&["jobs", "declare", "mail.receipt"]).await;
    for arguments in [r#"{"order_id": 42}"#, "{}", "null"] {
        enqueue(&served, arguments).await;
    }
    end(example.command(example.unchanged, &served, &token)).await.code(1).complains("--sink pull");
    declare(&served, &["--max-attempts", "2", "--backoff", "10ms"]).await;
    let mut worker = Running::spawn(example.command(example.unchanged, &served, &token));
    worker.wait_for("sent the receipt for order 42").await;
    wait_for_end(&served, "id = 1 and state = 'completed'").await;
    wait_for_end(&served, "id = 2 and attempt = 1 and last_error ~ 'order_id is missing'").await;
    wait_for_end(&served, "id = 3 and attempt = 2 and last_error ~ 'TypeError'").await;
    served.running.signal(Signal::SIGKILL);
    worker.wait_for("pull failed").await;
    worker.signal(Signal::SIGINT);
    assert_eq!(worker.exit_code().await, 0);
}

async fn stops_when_asked(example: Example) {
    let served = Served::start().await;
    declare(&served, &["--max-attempts", "1", "--timeout-ms", "50"]).await;
    enqueue(&served, "{}").await;
    let mut worker = Running::spawn(example.command(example.gated, &served, ""));
    wait_for_end(&served, "id = 1 and last_error ~ 'Timeout'").await;

    declare(&served, &["--timeout-ms", "600000"]).await;
    for _ in 2..=4 {
        enqueue(&served, "{}").await;
    }
    worker.wait_for("started 2").await;
    served.program.ok(&["jobs", "cancel", "2"]).await;
    wait_for_end(&served, "id = 2 and state = 'cancelled'").await;

    worker.wait_for("started 3").await;
    worker.signal(Signal::SIGTERM);
    worker.wait_for("stopping").await;
    worker.signal(Signal::SIGUSR2);
    assert_eq!(worker.exit_code().await, 0);
    wait_for_end(&served, "id = 3 and state = 'completed' and attempt = 1").await;
    let untouched = "select count(*) from postrider.job where id = 4 and attempt = 0";
    assert_eq!(served.program.count(untouched).await, 1);
}

#[tokio::test]
async fn the_workers_complete_retry_and_discard_jobs_and_outlive_the_server() {
    tokio::join!(Box::pin(reports_outcomes(PYTHON)), Box::pin(reports_outcomes(NODE)));
}

#[tokio::test]
async fn the_workers_obey_timeouts_and_cancellation_and_finish_their_job_on_sigterm() {
    tokio::join!(Box::pin(stops_when_asked(PYTHON)), Box::pin(stops_when_asked(NODE)));
}

#[tokio::test]
async fn a_consumer_pulls_a_kind_only_after_an_operator_has_opened_it() {
    let served = Served::start().await;
    let operator = served.token("alice", "operator").await;
    let consumer = served.token("mailer", "consumer").await;
    let kind = json!({ "name": "mail.receipt", "sink": "pull" });
    assert_eq!(served.post("/v1/kinds", &consumer, &kind).await.status(), StatusCode::FORBIDDEN);
    assert_eq!(served.post("/v1/kinds", &operator, &kind).await.status(), StatusCode::OK);
    enqueue(&served, "[7]").await;
    let path = "/v1/kinds/mail.receipt/pull";
    for role in ["viewer", "producer"] {
        let token = served.token(role, role).await;
        assert_eq!(served.post(path, &token, &json!({})).await.status(), StatusCode::FORBIDDEN);
    }
    let (_, problem) =
        read_json(served.post(path, &consumer, &json!({ "jobs_max": 0 })).await).await;
    assert_eq!(problem["field"], "jobs_max");
    let (_, jobs) = read_json(served.post(path, &consumer, &json!({})).await).await;
    assert_eq!((&jobs[0]["arguments"], &jobs[0]["timeout_ms"]), (&json!([7]), &json!(60_000)));
}
