//! Workers of the Python and Node packages, connected to the test's engine.
//!
//! Their "program" is a script that joins its input and output to a socket of the test. A handler
//! connects to the same address for each run, and hangs up when it is interrupted.

use std::path::Path;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use postrider::{Pipe, Policy};
use serde_json::json;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Command;

use super::consumers::{Consumer, OUTPUT, Reply, Script};
use crate::consumers::{CLIENTS, PYTHON, install_node_client};
use crate::fixture::PATIENCE;

const WORKERS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/it/conformance");

/// Starts a worker that subscribes with `policy`. It is killed at the end of the test.
pub(super) async fn connect(
    consumer: Consumer,
    (policy, batch): (&Policy, Option<i32>),
    grace: Duration,
    script: Script,
) -> Arc<Pipe> {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port().to_string();
    let package = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("conformance-{port}"));
    let mut command = Command::new(if consumer == Consumer::Node { "node" } else { PYTHON });
    if consumer == Consumer::Node {
        install_node_client(&package);
        command.arg(format!("{WORKERS}/worker.mjs")).arg(package.join("dist/index.js"));
    } else {
        let style = if consumer == Consumer::Python { "thread" } else { "coroutine" };
        command.args(["-B", &format!("{WORKERS}/worker.py"), style]);
    }
    let settings = json!({
        "policy": policy,
        "batch": batch,
        "backoff_ms": policy.backoff.delay(1, 0.0).as_millis(),
        "grace_ms": grace.as_millis(),
    });
    command.arg(settings.to_string()).env("PORT", port).stdin(Stdio::null()).kill_on_drop(true);
    command.env("PYTHONPATH", format!("{CLIENTS}/python/src"));
    let worker = command.env("POSTRIDER_PROGRAM", format!("{WORKERS}/program")).spawn().unwrap();
    let accepted = tokio::time::timeout(PATIENCE, listener.accept()).await;
    let (input, output) = accepted.expect("the worker did not start").unwrap().0.into_split();
    let pipe = Arc::new(Pipe::open(input, output).await.unwrap());
    let _ = std::fs::remove_dir_all(package);
    let kept = (worker, Arc::clone(&pipe));
    tokio::spawn(async move {
        let _kept = kept;
        while let Ok((stream, _)) = listener.accept().await {
            tokio::spawn(answer(BufReader::new(stream), script.clone()));
        }
    });
    pipe
}

/// Reports the run of a handler, and tells it how to end.
async fn answer(mut stream: BufReader<TcpStream>, script: Script) {
    let mut subject = String::new();
    if stream.read_line(&mut subject).await.unwrap_or(0) == 0 {
        return;
    }
    let reply = tokio::select! {
        reply = script.ask(subject.trim_end()) => reply,
        _hung_up = stream.read_u8() => return,
    };
    let line = match reply {
        Reply::Done => format!("{{\"output\": {OUTPUT}}}\n"),
        Reply::Fail => "{}\n".to_owned(),
        Reply::Snooze(wait) => format!("{{\"snooze_ms\": {}}}\n", wait.as_millis()),
    };
    let _ = stream.write_all(line.as_bytes()).await;
}
