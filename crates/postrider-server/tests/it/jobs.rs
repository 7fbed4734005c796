//! `postrider jobs` for enqueued jobs, and `postrider periodic`.

use reqwest::StatusCode;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use crate::http::{Served, read_json};
use crate::program::Program;

/// Does what the handler of a job would.
async fn complete(program: &Program, id: i64) {
    let handle = format!(
        "update postrider.job set state = 'running', attempt = 1, lease_token = 1,
           started_at = now() where id = {id};
         select postrider.complete({id}, 1, '{{\"pages\": 7}}')"
    );
    program.client.batch_execute(&handle).await.unwrap();
}

#[tokio::test]
async fn kinds_are_declared_and_jobs_of_them_enqueued() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "kinds"]).await.says("no job kinds declared yet");
    let enqueue = ["jobs", "enqueue", "mail.receipt", "--arguments", "{\"order\": 1}"];
    let ended = program.run(&enqueue).await.code(1);
    ended.complains("kind: mail.receipt is not declared").complains("jobs declare");
    let declare = ["jobs", "declare", "mail.receipt", "--max-attempts", "5", "--version", "2"];
    program.ok(&declare).await.says("declared mail.receipt");
    program.ok(&declare).await.says("is unchanged");
    let older = program.run(&declare[..5]).await.code(1);
    older.complains("is already at version 2");
    program.ok(&enqueue).await.says("enqueued job 1");
    let unique = [&enqueue[..], &["--unique-by", "order", "--delay", "1h"]].concat();
    program.ok(&unique).await.says("enqueued job");
    program.ok(&unique).await.says("not enqueued: duplicate of job");
    program.ok(&["jobs", "kinds"]).await.says("mail.receipt  active  2");
    program.ok(&["jobs", "show", "1"]).await.says("{\"order\": 1}").says("0/5");
    program.ok(&["subscriptions", "list"]).await.says("a job kind (receives enqueued jobs");
    program
        .run(&[&enqueue[..4], &["{"]].concat())
        .await
        .code(2)
        .complains("--arguments: invalid JSON");
    program.ok(&["subscriptions", "pause", "mail.receipt"]).await.says("paused mail.receipt");
}

#[tokio::test]
async fn options_control_a_jobs_due_time_and_uniqueness() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "mail"]).await;
    let enqueue = ["jobs", "enqueue", "mail", "--arguments", "{\"doc\": 1}"];
    let with = |more: &[&'static str]| [&enqueue[..], more].concat();
    program.ok(&with(&["--run-at", "2050-01-31T06:00:00Z"])).await.says("enqueued job 1");
    program.ok(&["jobs", "show", "1"]).await.says("2050-01-31 06:00:00Z");
    program.run(&with(&["--run-at", "tomorrow"])).await.code(2).complains("not a time such as");
    let unique = with(&["--unique-by", "doc", "--unique-for", "1h", "--unique-state", "cancelled"]);
    program.ok(&unique).await.says("enqueued job 2");
    program.ok(&["jobs", "cancel", "2"]).await;
    program.ok(&unique).await.says("duplicate of job 2");
    program.run(&with(&["--unique-state", "running"])).await.code(2).complains("--unique-by");
    let odd = with(&["--unique-by", "doc", "--unique-state", "lost"]);
    program.run(&odd).await.code(2).complains("possible values: pending");
    let debounce = ["--unique-by", "*", "--debounce", "1h", "--debounce-max", "2h"];
    program.ok(&with(&debounce)).await.says("enqueued job");
    program.ok(&with(&debounce)).await.says("already waiting; replaced its arguments");
    program.run(&with(&debounce[..4])).await.code(2).complains("--debounce-max");
}

#[tokio::test]
async fn many_jobs_are_enqueued_from_ndjson_and_a_bad_line_is_named() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "mail"]).await;
    let line = |n| format!(r#"{{"kind":"mail","arguments":{{"n":{n}}},"unique_by":["n"]}}"#);
    let mut lines: Vec<String> = (1..=25).map(line).collect();
    // It stands for itself.
    lines.push(line(1));
    let enqueue = ["jobs", "enqueue", "--ndjson", "--batch", "10"];
    let ended = program.feed(&enqueue, &lines.join("\n")).await.code(0);
    ended.says("enqueued 25 jobs in 3 transactions");
    for (bad, words) in [
        (r#"{"kind":"mail","when":1}"#, "unknown field `when`"),
        (r#"{"kind":"mial"}"#, "kind: mial is not declared"),
        (r#"{"kind":"mail","arguments":{"t":"\u0000"}}"#, "the NUL character"),
    ] {
        let input = format!("{}\n{bad}\n", line(100));
        let ended = program.feed(&enqueue, &input).await.code(1);
        ended.complains("error: line 2: ").complains(words).complains("nothing was enqueued");
    }
    assert_eq!(program.count("select count(*) from postrider.job").await, 25);
    program.run(&["jobs", "enqueue", "mail", "--ndjson"]).await.code(2);
}

#[tokio::test]
async fn the_end_of_a_job_can_be_waited_for() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "report"]).await;
    let late = program.run(&["jobs", "enqueue", "report", "--wait", "0"]).await.code(1);
    late.complains("job 1 did not finish within 0 s").complains("postrider jobs show 1");
    let mut waits = program.start(&["jobs", "enqueue", "report", "--wait", "60"]);
    program.wait_for_count("it is there", "select count(*) from postrider.job", 2).await;
    complete(&program, 2).await;
    waits.wait_for("job 2 completed: {\"pages\": 7}").await;
    assert_eq!(waits.exit_code().await, 0);
}

#[tokio::test]
async fn a_job_that_is_cancelled_before_any_attempt_has_no_last_error() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "report"]).await;
    let mut waits = program.start(&["jobs", "enqueue", "report", "--wait", "60"]);
    program.wait_for_count("it is there", "select count(*) from postrider.job", 1).await;
    program.ok(&["jobs", "cancel", "1"]).await;

    let said = waits.wait_for("job 1 was cancelled").await;
    assert!(said.ends_with("job 1 was cancelled"), "{said}");
    assert_eq!(waits.exit_code().await, 1);
}

#[tokio::test]
async fn a_job_whose_end_cannot_be_waited_for_is_named_all_the_same() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "report"]).await;
    let mut waits = program.start(&["jobs", "enqueue", "report", "--wait", "60"]);
    program.wait_for_count("it is there", "select count(*) from postrider.job", 1).await;
    program.client.batch_execute("delete from postrider.job").await.unwrap();
    waits.wait_for("job 1 was enqueued, but its result is unknown: there is no job 1").await;
    assert_eq!(waits.exit_code().await, 1);
}

#[tokio::test]
async fn over_http_a_job_is_still_returned_when_the_waiter_limit_is_reached() {
    let served = Served::start().await;
    served.post("/v1/kinds", "", &json!({ "name": "report" })).await;
    // One more than may wait: whoever has no place is answered first.
    let mut calls = JoinSet::new();
    for _ in 0..65 {
        let call = served.client.post(format!("{}/v1/jobs?wait=30", served.url));
        let call = call.json(&json!({ "kind": "report" }));
        calls.spawn(async move { call.send().await.unwrap() });
    }
    let (status, made) = read_json(calls.join_next().await.unwrap().unwrap()).await;
    assert_eq!((status, &made["result"]), (StatusCode::CREATED, &json!("inserted")), "{made}");
    assert_eq!(made["ended"], Value::Null);
}

#[tokio::test]
async fn over_http_the_end_of_a_job_is_waited_for_and_a_batch_is_enqueued_whole_or_not() {
    let served = Served::start().await;
    served.post("/v1/kinds", "", &json!({ "name": "report" })).await;
    let job = json!({ "kind": "report", "unique_by": [], "unique_states": ["completed"] });
    let handled = async {
        let jobs = "select count(*) from postrider.job";
        served.program.wait_for_count("it is there", jobs, 1).await;
        complete(&served.program, 1).await;
    };
    let (answer, ()) = tokio::join!(served.post("/v1/jobs?wait=30", "", &job), handled);
    let made = json!({ "result": "inserted", "job_id": 1, "ended": "completed" });
    assert_eq!(read_json(answer).await, (StatusCode::CREATED, made));
    let again = read_json(served.post("/v1/jobs", "", &job).await).await.1;
    assert_eq!(again, json!({ "result": "exists", "job_id": 1 }), "a completed one stands for it");
    let good = json!({ "kind": "report" });
    let batch = json!([good, { "kind": "report", "debounce_ms": 5 }]);
    let (status, problem) = read_json(served.post("/v1/jobs/batch", "", &batch).await).await;
    assert_eq!((status, &problem["field"]), (StatusCode::BAD_REQUEST, &json!("unique_by")));
    let detail = problem["detail"].as_str().unwrap();
    assert!(detail.starts_with("job 2 of the batch: "), "{detail}");
    let (status, made) =
        read_json(served.post("/v1/jobs/batch", "", &json!([good, good])).await).await;
    assert_eq!((status, made.as_array().unwrap().len()), (StatusCode::CREATED, 2));
    let url = format!("{}/v1/jobs/batch", served.url);
    let keyed = served.client.post(url).header("idempotency-key", "k").json(&json!([good]));
    assert_eq!(keyed.send().await.unwrap().status(), StatusCode::BAD_REQUEST);
    assert_eq!(served.program.count("select count(*) from postrider.job").await, 2);
}

#[tokio::test]
async fn many_jobs_are_acted_on_after_a_preview() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "mail"]).await;
    let fill = "select postrider.enqueue('mail', delay => '1 h') from generate_series(1, 30)";
    program.client.batch_execute(fill).await.unwrap();
    let all = program.run(&["jobs", "bulk", "cancel"]).await.code(2);
    all.complains("no filter was given");
    let cancel = ["jobs", "bulk", "cancel", "--kind", "mail"];
    let preview = [&cancel[..], &["--dry-run"]].concat();
    program.ok(&preview).await.says("cancel would change 30 jobs");
    let moved = ["jobs", "bulk", "move", "--in", "2d", "--state", "scheduled", "--json"];
    assert_eq!(program.ok(&moved).await.json()["jobs"], 30);
    program.ok(&cancel).await.says("cancel: 30 jobs");
    program.ok(&["jobs", "bulk", "retry", "--all"]).await.says("retry: 30 jobs");
    let odd = ["jobs", "bulk", "purge", "--state", "running"];
    program.run(&odd).await.code(2).complains("it applies to: completed");
}

#[tokio::test]
async fn periodic_jobs_are_declared_shown_paused_run_and_deleted() {
    let program = Program::migrated().await;
    program.ok(&["periodic", "list"]).await.says("no periodic jobs yet");
    let declare = ["periodic", "declare", "nightly", "report", "30 2 * * *"];
    program.run(&declare).await.code(1).complains("kind: report is not declared");
    program.ok(&["jobs", "declare", "report"]).await;
    program.ok(&declare).await.says("declared nightly");
    program.ok(&declare).await.says("is unchanged");
    for (option, value) in [("--time-zone", "Mars"), ("--catch-up", "twice")] {
        program.run(&[&declare[..], &[option, value]].concat()).await.code(2).complains(value);
    }
    let odd = ["periodic", "declare", "x", "report", "61 * * * *"];
    program.run(&odd).await.code(2).complains("is not a cron expression");
    program.ok(&["periodic", "list"]).await.says("30 2 * * *").says("02:30:00Z");
    program.ok(&["periodic", "pause", "nightly"]).await.says("paused nightly");
    program.ok(&["periodic", "run", "nightly"]).await.says("enqueued job 1");
    let shown = program.ok(&["periodic", "show", "nightly", "--json"]).await.json();
    assert_eq!((&shown["last_job_id"], &shown["last_state"]), (&1.into(), &"pending".into()));
    program.ok(&["periodic", "resume", "nightly"]).await.says("resumed nightly");
    program.ok(&["periodic", "delete", "nightly"]).await.says("deleted nightly");
    for verb in ["show", "pause", "resume", "run", "delete"] {
        let ended = program.run(&["periodic", verb, "nightly"]).await.code(1);
        ended.complains("periodic job `nightly` does not exist");
    }
}

#[tokio::test]
async fn reserved_names_cannot_be_enqueued_declared_or_tailed() {
    let served = Served::start().await;
    let new = json!({ "url": "https://example.com/", "types": ["**"] });
    assert_eq!(served.post("/v1/endpoints", "", &new).await.status(), StatusCode::CREATED);
    let token = served.token("shop", "producer").await;
    for kind in ["webhook.delivery", "webhook.alert", "webhook.fanout"] {
        let job = json!({ "kind": kind, "key": "1" });
        for (path, body) in [("/v1/jobs", job.clone()), ("/v1/jobs/batch", json!([job]))] {
            let (status, problem) = read_json(served.post(path, &token, &body).await).await;
            assert_eq!(status, StatusCode::BAD_REQUEST, "{path}: {problem}");
            assert!(problem["detail"].as_str().unwrap().contains("Postrider's own"), "{problem}");
        }
        for command in [
            &["jobs", "enqueue", kind][..],
            &["jobs", "declare", kind],
            &["periodic", "declare", "nightly", kind, "0 0 1 1 *"],
            &["subscriptions", "create", kind, "--type", "**"],
        ] {
            served.program.run(command).await.code(2).complains("Postrider's own");
        }
    }
    let tail = served.program.run(&["tail", "--subscription", "webhook.delivery"]).await;
    tail.code(2).complains("Postrider's own");
    assert_eq!(served.program.count("select count(*) from postrider.job").await, 0);
}
