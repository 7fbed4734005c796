//! Version 0.1.1 beside children, and beside the stored failures of steps.

use std::process::Stdio;

use postrider_testkit::{TestDatabase, wait_until};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio_postgres::Client;

use super::RELEASE;
use crate::programs::{Program, TIMEOUT};

/// Job 1 waits for its children 3 and 4. Job 2 has a step that has used up its attempts.
const WORK: &str = r#"set search_path = postrider;
    select enqueue('parent', delay => '365 days'), enqueue('child', '"step"');
    update job set state = 'running', lease_token = 1, started_at = now(), attempt = 1;
    select fail_step(2, 1, 'charge', 'declined', 1, '0'), start_children(1, 1, 'all',
      '[{"kind": "child", "arguments": "succeed"}, {"kind": "child", "arguments": "fail once"}]',
      0, false, '0');
    update job set state = 'pending', lease_token = null, started_at = null"#;

/// Makes the children's group a year old, beside an ordinary one that shows when retention has run.
const A_YEAR_LATER: &str = "insert into job_group (tenant, name) values ('', 'ordinary');
    update job_group set finished_at = now() - interval '1 year'";

/// Runs the due jobs of `child` through a program's pipe. Returns its replies to step requests.
async fn run_children(program: &Program) -> Vec<Value> {
    let mut command = program.command(&["pipe", "--until-idle"]);
    let mut engine = command.stdin(Stdio::piped()).stderr(Stdio::inherit()).spawn().unwrap();
    let mut input = engine.stdin.take().unwrap();
    let mut output = BufReader::new(engine.stdout.take().unwrap()).lines();
    let mut send = async |line: Value| input.write_all(format!("{line}\n").as_bytes()).await;
    send(json!({"type": "start", "protocol": 1, "kinds": [{"name": "child"}]})).await.unwrap();

    let failure =
        |id: &Value| json!({"type": "failed", "id": id, "error": "no", "permanent": true});
    let mut replies = Vec::new();
    while let Some(text) = output.next_line().await.unwrap() {
        let line: Value = text.parse().unwrap();
        let id = &line["id"];
        let answer = match (line["type"].as_str().unwrap(), line["arguments"].as_str()) {
            ("job", Some("step")) => {
                json!({"type": "step", "id": id, "call": id, "name": "charge"})
            }
            ("job", Some("fail once")) if line["attempt"] == 1 => failure(id),
            ("job", _) => json!({"type": "done", "id": id, "output": [id]}),
            ("reply", _) => {
                replies.push(line.clone());
                failure(&line["call"])
            }
            ("error", _) => panic!("{line}"),
            _ => continue,
        };
        send(answer).await.unwrap();
    }

    assert!(engine.wait().await.unwrap().success());
    replies
}

async fn texts(client: &Client, query: &str) -> Vec<String> {
    client.query(query, &[]).await.unwrap().iter().map(|row| row.get(0)).collect()
}

#[tokio::test]
async fn it_runs_children_keeps_their_results_and_refuses_a_stored_failure() {
    let db = TestDatabase::create().await;
    let Some(released) = Program::released(RELEASE, &db.url()) else { return };
    Program::current(&db.url()).ok(&["migrate"]).await;
    for kind in ["parent", "child"] {
        released.ok(&["jobs", "declare", kind]).await;
    }
    let client = db.client().await;
    client.batch_execute(WORK).await.unwrap();

    let replies = run_children(&released).await;
    assert!(replies[0].to_string().contains("need a newer worker"), "{replies:?}");

    let serve = released.serve().await;
    let wait_for = async |query: &str, expected: &str| {
        wait_until(query, TIMEOUT, async || {
            let found = texts(&client, query).await;
            (found == [expected]).then_some(()).ok_or(format!("{found:?}"))
        })
        .await;
    };
    wait_for("select id::text from job where due_at < now()", "1").await;
    serve.stop().await;

    let results = "select children_results(1, 'all', 0)";
    let expected = [r#"{"job_id": 3, "output": [3]}"#, r#"{"error": "no", "job_id": 4}"#];
    assert_eq!(texts(&client, results).await, expected);

    released.ok(&["jobs", "retry", "4"]).await;
    run_children(&released).await;

    client.batch_execute(A_YEAR_LATER).await.unwrap();
    let serve = released.serve().await;
    wait_for("select concat(type) from job_group", "postrider.children").await;
    serve.stop().await;

    let outputs = "select output::text from group_member order by place";
    assert_eq!(texts(&client, outputs).await, ["[3]", "[4]"]);
}
