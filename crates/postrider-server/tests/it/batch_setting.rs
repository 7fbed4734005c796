//! A subscription's `batch` in each interface. `settings` has its round trip through all of them.

use std::process::Stdio;

use serde_json::{Value, json};
use tokio::io::AsyncWriteExt as _;

use crate::http::{Served, read_json};
use crate::plan::Written;
use crate::program::{Ended, Program, Running};

async fn with_type() -> Program {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "order.placed"]).await;
    program
}

async fn create(program: &Program, flags: &str) -> Ended {
    let line = format!("subscriptions create index --type order.* {flags}");
    program.run(&Vec::from_iter(line.split(' '))).await
}

fn plan_file(program: &Program, more: &str) -> Written {
    Written::new(program, &format!("[subscriptions.index]\nglobs = ['order.*']\n{more}"))
}

async fn stored_batch(program: &Program) -> Option<Value> {
    program.ok(&["subscriptions", "show", "index", "--json"]).await.json().get("batch").cloned()
}

#[tokio::test]
async fn the_command_line_refuses_a_bad_batch_and_lists_a_good_one() {
    let program = with_type().await;
    for (flags, reason) in [
        ("--batch 1", "between 2 and 1000"),
        ("--batch 1001", "between 2 and 1000"),
        ("--batch many", "--batch"),
        ("--batch 50 --lanes tenant", "unordered lanes"),
        ("--batch 50 --rate 5/1s", "rate limit"),
    ] {
        create(&program, flags).await.code(2).complains(reason);
    }
    program.run(&["jobs", "declare", "mail", "--batch", "50"]).await.code(2).complains("--batch");
    create(&program, "--batch 50 --in-order park").await.code(0);
    let listed = program.ok(&["subscriptions", "list"]).await;
    listed.says("index: batches of up to 50 events").says("its key is parked");
}

#[tokio::test]
async fn tail_follows_a_batched_subscription_and_keeps_its_batch() {
    let program = with_type().await;
    create(&program, "--batch 50").await.code(0);
    let record = "select count(postrider.record('order.placed', 'o:' || n, '{}'))
        from generate_series(1, 3) n";
    program.count(record).await;
    let tail = program.start(&["tail", "--subscription", "index", "--type", "order.*"]);
    for subject in ["o:1", "o:2", "o:3"] {
        tail.wait_for(subject).await;
    }
    assert_eq!(stored_batch(&program).await, Some(json!(50)));
}

#[tokio::test]
async fn a_plan_file_adds_changes_and_removes_the_batch() {
    let program = with_type().await;
    program.ok(&["apply", plan_file(&program, "").path()]).await;
    for (line, difference, stored) in [
        ("batch = 50", "batch  null -> 50", Some(json!(50))),
        ("batch = 1000", "batch  50 -> 1000", Some(json!(1000))),
        ("", "batch  1000 -> null", None),
    ] {
        let file = plan_file(&program, line);
        program.ok(&["plan", file.path()]).await.says(difference);
        program.ok(&["apply", file.path()]).await;
        assert_eq!(stored_batch(&program).await, stored);
        program.ok(&["plan", "--check", file.path()]).await;
    }
    for (lines, reason) in [
        ("batch = 0", "between 2 and 1000"),
        ("[kinds.mail]\nbatch = 50", "a job kind cannot be batched"),
    ] {
        program.run(&["apply", plan_file(&program, lines).path()]).await.code(2).complains(reason);
    }
}

#[tokio::test]
async fn the_api_and_the_panel_refuse_a_bad_batch() {
    let served = Served::serve(with_type().await, &[]).await;
    let post = async |batch: Value, lanes: Value| {
        let policy = json!({ "lanes": lanes });
        let new = json!({ "name": "index", "globs": ["**"], "batch": batch, "policy": policy });
        read_json(served.post("/v1/subscriptions", "", &new).await).await
    };
    for (batch, lanes) in
        [(json!(1), json!(null)), (json!(true), json!(null)), (json!(50), json!({ "by": "key" }))]
    {
        let (status, problem) = post(batch, lanes).await;
        assert!(problem["detail"].as_str().unwrap().starts_with("batch: "), "{problem}");
        assert_eq!(status, 400);
    }
    let form = [("name", "index"), ("types", "**"), ("batch", "50"), ("policy.lanes.rate", "5/1s")];
    let request = served.client.post(format!("{}/sinks/handler", served.url)).form(&form);
    let response = request.header("x-csrf-token", served.form_proof().await).send().await.unwrap();
    assert_eq!(response.status(), 400);
    assert!(response.text().await.unwrap().contains("Batch: cannot be combined with a rate limit"));
    assert_eq!(post(json!(50), json!(null)).await.1["batch"], 50);
}

#[tokio::test]
async fn the_first_line_of_a_pipe_declares_the_batch() {
    let program = with_type().await;
    let start = async |batch: i32, answer: &str| {
        let index = json!({ "name": "index", "globs": ["order.*"], "batch": batch });
        let line = json!({ "type": "start", "protocol": 1, "subscriptions": [index] });
        let mut child = program.command(&["pipe"]).stdin(Stdio::piped()).spawn().unwrap();
        let mut input = child.stdin.take().unwrap();
        input.write_all(format!("{line}\n").as_bytes()).await.unwrap();
        Running::spawned(child).wait_for(answer).await;
    };
    start(1, "batch: must be between 2 and 1000").await;
    start(50, "ready").await;
    assert_eq!(stored_batch(&program).await, Some(json!(50)));
}

#[tokio::test]
async fn a_paused_key_stays_paused_when_batching_is_switched() {
    let program = &with_type().await;
    create(program, "--batch 50 --in-order park").await.code(0);
    let limit = program.run(&["keys", "limit", "index", "o:7", "--rate", "2/1h"]).await;
    assert_ne!(limit.complains("`index` is batched").code, 0);
    program.ok(&["keys", "pause", "index", "o:7"]).await;
    program.ok(&["keys", "list"]).await.says("o:7");
    let unbatched = plan_file(program, "policy.lanes.in_order = 'park'");
    program.ok(&["apply", unbatched.path()]).await;
    program.ok(&["keys", "list"]).await.says("o:7");
    program.ok(&["keys", "release", "index", "o:7"]).await;
    assert_eq!(program.ok(&["keys", "pause", "index", "o:7"]).await.out, "paused index o:7\n");
}

#[tokio::test]
async fn pipelining_is_one_setting_on_the_command_line_and_in_a_plan() {
    let program = &with_type().await;
    for (flags, reason) in [("--lanes tenant", "other lanes"), ("--rate 5/1s", "rate limit")] {
        create(program, &format!("--pipelined {flags}")).await.code(2).complains(reason);
    }

    create(program, "--pipelined").await.code(0);
    program.ok(&["subscriptions", "list"]).await.says("ordered per key and pipelined");
    let shown = program.ok(&["subscriptions", "show", "index", "--json"]).await.json();
    assert_eq!((&shown["pipelined"], &shown["batch"]), (&json!(true), &json!(500)));
    assert_eq!(shown["policy"]["lanes"]["in_order"], "block");

    let same = plan_file(program, "pipelined = true");
    program.ok(&["apply", same.path()]).await;
    program.ok(&["plan", "--check", same.path()]).await;
}
