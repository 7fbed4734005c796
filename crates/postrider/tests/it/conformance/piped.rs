//! A worker at the other end of the worker protocol, as the Python, Node and Java libraries are.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use postrider::{Pipe, Policy};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, DuplexStream};
use tokio::sync::oneshot;
use tokio::task::JoinSet;

use super::consumers::{OUTPUT, Reply, Script};

/// Starts a worker that subscribes with `policy`. It runs until the end of the test.
pub(super) async fn connect(
    (policy, batch): (&Policy, Option<i32>),
    grace: Duration,
    script: Script,
) -> Arc<Pipe> {
    let (mut ours, theirs) = tokio::io::duplex(1 << 20);
    let start = json!({
        "type": "start",
        "protocol": 1,
        "subscriptions": [{ "name": "s", "globs": ["a.b"], "policy": policy, "batch": batch }],
        "grace_ms": grace.as_millis(),
    });
    ours.write_all(format!("{start}\n").as_bytes()).await.unwrap();

    let (input, output) = tokio::io::split(theirs);
    let pipe = Arc::new(Pipe::open(input, output).await.unwrap());

    let kept = Arc::clone(&pipe);
    tokio::spawn(async move {
        work(ours, script).await;
        drop(kept);
    });
    pipe
}

/// Runs each delivery that the engine sends, and answers it.
async fn work(stream: DuplexStream, script: Script) {
    let (input, mut output) = tokio::io::split(stream);
    let mut lines = BufReader::new(input).lines();
    let mut interruptions = HashMap::new();
    let mut runs = JoinSet::new();

    loop {
        tokio::select! {
            line = lines.next_line() => {
                let Some(line) = line.unwrap() else { return };
                let line: Value = line.parse().unwrap();

                if line["type"] == "delivery" {
                    let (interrupt, interrupted) = oneshot::channel::<()>();
                    interruptions.insert(line["id"].clone(), interrupt);
                    runs.spawn(answer(line, script.clone(), interrupted));
                } else if line["type"] == "interrupt" {
                    interruptions.remove(&line["id"]);
                }
            }
            Some(answer) = runs.join_next() => {
                output.write_all(format!("{}\n", answer.unwrap()).as_bytes()).await.unwrap();
            }
        }
    }
}

/// Reports the run of a delivery, and returns the line that ends it.
async fn answer(delivery: Value, script: Script, interrupted: oneshot::Receiver<()>) -> Value {
    let id = &delivery["id"];
    let reply = tokio::select! {
        reply = script.ask(delivery["event"]["data"].as_str().unwrap()) => reply,
        _ = interrupted => Reply::Fail,
    };

    match reply {
        Reply::Done => json!({ "type": "done", "id": id, "output": OUTPUT.trim_matches('"') }),
        Reply::Fail => json!({ "type": "failed", "id": id, "error": "as told" }),
        Reply::Snooze(wait) => json!({ "type": "snoozed", "id": id, "delay_ms": wait.as_millis() }),
    }
}
