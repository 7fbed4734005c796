//! `postrider serve --once`.

use std::process::Stdio;

use serde_json::json;
use tokio::io::AsyncWriteExt as _;

use crate::program::{Program, Running, end};
use crate::webhooks::KEY;

#[tokio::test]
async fn a_single_run_sends_webhooks_and_leaves_the_jobs_of_workers() {
    let program = Program::migrated().await;
    let run = async |arguments: &[&str]| {
        let mut command = program.command(arguments);
        command.env("POSTRIDER_MASTER_KEY", KEY).env("POSTRIDER_WEBHOOK_ALLOW", "127.0.0.1");
        end(command).await.code(0)
    };

    let receiver = Running::spawn(program.command(&["listen", "--address", "127.0.0.1:0"]));
    let line = receiver.wait_for("listening on http://").await;
    let url = line.split_whitespace().nth(2).unwrap().trim_end_matches(';');
    run(&["types", "declare", "order.placed", "--external"]).await;
    run(&["endpoints", "create", url, "--type", "**"]).await;
    run(&["subscriptions", "create", "mail", "--type", "**"]).await;
    run(&["record", "order.placed", "order:1"]).await;

    let report = run(&["serve", "--once", "--json"]).await.json();
    let expected = json!({
        "is_finished": true, "next_due_at": null, "fanned_out": 1, "completed": 1, "failed": 0,
        "has_untaken_work": true,
    });
    assert_eq!(report, expected);
    receiver.wait_for("order.placed").await;
    assert_eq!(program.count("select count(*) from postrider.job").await, 1);

    program.run(&["serve", "--deadline", "1m"]).await.code(2).complains("--once");
}

#[tokio::test]
async fn a_single_run_names_the_due_work_that_it_cannot_take() {
    let program = Program::migrated().await;
    let endpoint = ["endpoints", "create", "http://127.0.0.1:8787/", "--type", "**"];
    let settings = ["--master-key", KEY, "--webhook-allow", "127.0.0.1"];
    program.ok(&["types", "declare", "order.placed", "--external"]).await;
    program.ok(&[&endpoint[..], &settings].concat()).await;
    for kind in ["mail", "later", "paused"] {
        program.ok(&["jobs", "declare", kind]).await;
    }
    program.ok(&["jobs", "enqueue", "later", "--delay", "1h"]).await;
    program.ok(&["subscriptions", "pause", "paused"]).await;
    program.ok(&["jobs", "enqueue", "paused"]).await;
    program.ok(&["serve", "--once"]).await.says("no work is scheduled");

    program.ok(&["jobs", "enqueue", "mail"]).await;
    program.ok(&["record", "order.placed", "order:1"]).await;
    let run = program.ok(&["serve", "--once"]).await.says("work is due that this run cannot take");
    assert!(!run.out.contains("no work is scheduled"), "{}", run.out);
    run.complains("due work: mail (handler), webhook.");
}

#[tokio::test]
async fn a_single_run_warns_of_the_jobs_that_it_cuts_off() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "long"]).await;
    program.ok(&["jobs", "enqueue", "long"]).await;
    let mut child = program.command(&["pipe", "--once"]).stdin(Stdio::piped()).spawn().unwrap();
    let mut input = child.stdin.take().unwrap();
    let engine = Running::spawned(child);
    let kinds = json!([{ "name": "long" }]);
    let start = json!({ "type": "start", "protocol": 1, "kinds": kinds, "grace_ms": 0 });
    input.write_all(format!("{start}\n").as_bytes()).await.unwrap();
    engine.wait_for(r#""type":"job""#).await;

    input.write_all(b"{\"type\":\"stop\"}\n").await.unwrap();
    engine.wait_for("raise the deadline").await;
}
