//! The commands for logs, deadlines and schedules, and `pipe --follow`.

use std::process::Stdio;

use postrider::{Database, Engine, Job, Kind};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};

use crate::program::{PATIENCE, Program, Running};

#[tokio::test(flavor = "multi_thread")]
async fn a_log_is_printed_and_followed_until_its_job_ends() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "k"]).await;
    program.ok(&["jobs", "enqueue", "k", "--expires-at", "2090-06-01T00:00:00Z"]).await;
    program.ok(&["jobs", "show", "1"]).await.says("2090-06-01");
    program.ok(&["jobs", "log", "1"]).await.complains("has logged nothing");
    program.run(&["jobs", "log", "2"]).await.code(1);

    let mut following = Running::spawn(program.command(&["jobs", "log", "1", "--follow"]));
    let handler = async |job: Job<Value>| {
        job.log("counting");
        job.log(json!({ "pages": 3 }));
    };
    let engine = Engine::builder(Database::new(&program.db.url()).unwrap());
    let engine = engine.handle(Kind::named("k").unwrap(), handler).start().await.unwrap();
    assert_eq!(following.exit_code().await, 0);
    engine.shutdown().await;

    program.ok(&["jobs", "show", "1"]).await.says("postrider jobs log 1");
    program.ok(&["jobs", "log", "1"]).await.says("counting");
    let rest = program.ok(&["jobs", "log", "1", "--after", "1", "--json"]).await.json();
    assert_eq!((&rest["number"], &rest["value"]), (&json!(2), &json!({ "pages": 3 })));
}

#[tokio::test]
async fn an_operator_lists_and_deletes_schedules() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "k"]).await;
    let set = "select postrider.set_schedule('k', 'user:' || n, '@daily', tenant => 't' || n % 2)
        from generate_series(1, 3) n";
    program.client.batch_execute(set).await.unwrap();
    let ids = async |filter: &str| {
        let line = format!("schedules list --json {filter}");
        let page = program.ok(&Vec::from_iter(line.split_whitespace())).await.json();
        Vec::from_iter(page["items"].as_array().unwrap().iter().map(|it| it["id"].clone()))
    };

    assert_eq!(ids("--tenant t1").await, [3, 1]);
    assert_eq!(ids("--kind k --before 3 --limit 1").await, [2]);
    assert_eq!(ids("--key user:1").await, [1]);
    assert!(ids("--problems").await.is_empty() && ids("--kind other").await.is_empty());

    program.ok(&["schedules", "delete", "3"]).await.says("deleted schedule 3");
    program.run(&["schedules", "delete", "3"]).await.code(1);
    assert_eq!(ids("").await, [2, 1]);
}

#[tokio::test]
async fn a_follower_answers_each_request_that_is_not_withdrawn_and_ends_with_its_input() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "k"]).await;
    program.ok(&["jobs", "enqueue", "k"]).await;
    let mut command = program.command(&["pipe", "--follow"]);
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut input = child.stdin.take().unwrap();
    let mut output = BufReader::new(child.stdout.take().unwrap()).lines();
    let mut ask = async |lines: &[Value]| {
        for line in lines {
            input.write_all(format!("{line}\n").as_bytes()).await.unwrap();
        }
        let line = tokio::time::timeout(PATIENCE, output.next_line()).await.unwrap().unwrap();
        serde_json::from_str::<Value>(&line.unwrap()).unwrap()
    };
    let wait = |call: u8, job_id: u8, timeout_ms: u32| -> Value {
        json!({ "type": "await", "call": call, "job_id": job_id, "timeout_ms": timeout_ms })
    };

    assert_eq!(ask(&[json!({ "type": "start", "protocol": 1 })]).await["type"], "ready");
    assert_eq!(ask(&[wait(1, 2, 0)]).await["code"], "not_found");
    let unreadable = json!({ "type": "read_log", "call": 9, "job_id": 1, "after": 1e20 });
    assert_eq!(ask(&[unreadable]).await["code"], "invalid");
    let withdrawn = [wait(2, 1, 600_000), json!({ "type": "forget", "call": 2 }), wait(3, 1, 0)];
    assert_eq!(ask(&withdrawn).await, json!({ "type": "reply", "call": 3, "result": "timed_out" }));

    program.ok(&["jobs", "cancel", "1"]).await;
    let mut elsewhere = wait(4, 1, 600_000);
    elsewhere["database"] = program.db.url().into();
    let reply = ask(&[elsewhere]).await;
    assert_eq!((&reply["call"], &reply["state"]), (&json!(4), &json!("cancelled")));

    drop(input);
    assert!(child.wait().await.unwrap().success());
}
