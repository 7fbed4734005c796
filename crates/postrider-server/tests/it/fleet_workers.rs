//! `postrider pipe` on a fleet, with the test as the worker. The packages have tests of their own.

use std::process::Stdio;

use postrider_testkit::wait_until;
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt as _;

use crate::program::{PATIENCE, Program, Running};

/// Waits for the engine's line of a type about a job.
async fn line(engine: &Running, kind: &str, id: &str) -> Value {
    wait_until(&format!("the {kind} {id} arrives"), PATIENCE, async || {
        let out = engine.out();
        let mut lines = out.iter().map(|line| line.parse::<Value>().unwrap());
        lines.find(|line| line["type"] == kind && line["id"] == id).ok_or(format!("{out:?}"))
    })
    .await
}

#[tokio::test]
async fn one_pipe_keeps_jobs_with_the_same_id_apart() {
    let (main, acme) = tokio::join!(Program::migrated(), Program::migrated());
    let query = format!("select 'acme' as name, '{}' as url", acme.db.url());
    let start = json!({ "type": "start", "protocol": 1, "fleet": true, "kinds": [{"name": "k"}] });
    let declare = ["pipe", "--fleet-query", &query, "--declare-only"];
    main.feed(&declare, &format!("{start}\n")).await.code(0);
    for program in [&main, &acme] {
        program.client.batch_execute("select postrider.enqueue('k')").await.unwrap();
    }
    let mut child = main.command(&declare[..3]).stdin(Stdio::piped()).spawn().unwrap();
    let mut input = child.stdin.take().unwrap();
    let mut engine = Running::spawned(child);
    let mut send = async |line: Value| input.write_all(format!("{line}\n").as_bytes()).await;
    send(start).await.unwrap();
    assert_eq!(line(&engine, "job", "main:1").await["database"], json!({ "name": "main" }));
    let job = line(&engine, "job", "acme:1").await;
    assert_eq!((&job["job_id"], &job["database"]["url"]), (&json!(1), &json!(acme.db.url())));

    for (call, kind) in [(1, "step"), (2, "save")] {
        send(json!({ "type": kind, "id": "acme:1", "call": call, "name": "s" })).await.unwrap();
    }
    assert_eq!(line(&engine, "reply", "acme:1").await["result"], "run");
    engine.wait_for(r#""result":"finished""#).await;
    let steps = "select count(*) from postrider.job_step where name = 's'";
    assert_eq!((main.count(steps).await, acme.count(steps).await), (0, 1));

    acme.ok(&["jobs", "cancel", "1"]).await;
    line(&engine, "interrupt", "acme:1").await;
    send(json!({ "type": "failed", "id": "acme:1" })).await.unwrap();
    let finished = "select count(*) from postrider.job_history";
    acme.wait_for_count("the job is cancelled", finished, 1).await;

    // An id without its database completes nothing.
    send(json!({ "type": "done", "id": 1 })).await.unwrap();
    engine.wait_for("job 1 is not running").await;
    assert_ne!(engine.exit_code().await, 0);
    assert_eq!(main.count(finished).await, 0);
}

#[tokio::test]
async fn a_worker_that_does_not_ask_for_the_fleet_never_reaches_it() {
    let main = Program::migrated().await;
    let start = "{\"type\": \"start\", \"protocol\": 1}\n";
    let declare = ["pipe", "--fleet-query", "select 1 / 0", "--declare-only"];
    main.feed(&declare[..3], start).await.says("does not say that it serves one");
    main.feed(&declare, start).await.code(0);
}
