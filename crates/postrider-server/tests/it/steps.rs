//! A job's steps in the command line, the API and the panel, and retries from a step.

use std::process::Stdio;

use postrider_testkit::wait_until;
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt as _;
use tokio::process::ChildStdin;

use crate::http::{Served, read_json};
use crate::program::{PATIENCE, Program, Running};

const EMAIL: &str = "a@b.example";
const STEPS: &str = "select count(*) from postrider.job_step where name <> ''";

/// A worker for job 1, which the test steers line by line.
struct Worker {
    engine: Running,
    input: ChildStdin,
    calls: usize,
}

impl Worker {
    /// Starts a server that redacts `email`, and a worker that is running job 1.
    async fn start(arguments: Value) -> (Served, Self) {
        let served = Served::serve(Program::migrated().await, &["--redact", "$.email"]).await;
        let mut child = served.program.command(&["pipe"]).stdin(Stdio::piped()).spawn().unwrap();
        let input = child.stdin.take().unwrap();
        let mut worker = Self { engine: Running::spawned(child), input, calls: 0 };
        let kinds = json!([{ "name": "fulfil" }]);
        let types = json!([{ "name": "parcel.packed" }]);
        let start = json!({ "type": "start", "protocol": 1, "kinds": kinds, "types": types });
        worker.send(start).await;
        worker.line("ready", 1).await;
        let job = json!({ "kind": "fulfil", "arguments": arguments, "group": "orders" });
        served.post("/v1/jobs", "", &job).await.error_for_status().unwrap();
        worker.line("job", 1).await;
        (served, worker)
    }

    async fn send(&mut self, line: Value) {
        self.input.write_all(format!("{line}\n").as_bytes()).await.unwrap();
    }

    /// Waits for the engine's `nth` line of a type.
    async fn line(&self, kind: &str, nth: usize) -> Value {
        wait_until(&format!("{kind} {nth} arrives"), PATIENCE, async || {
            let out = self.engine.out();
            let lines = out.iter().map(|line| line.parse::<Value>().unwrap());
            lines.filter(|line| line["type"] == kind).nth(nth - 1).ok_or(format!("{out:?}"))
        })
        .await
    }

    async fn ask(&mut self, mut request: Value, expected: &str) {
        self.calls += 1;
        request["id"] = json!(1);
        request["call"] = json!(self.calls);
        self.send(request).await;
        let reply = self.line("reply", self.calls).await;
        assert_eq!(reply["result"], expected, "{reply}");
    }

    async fn step(&mut self, name: &str, output: Value) {
        self.ask(json!({ "type": "step", "name": name }), "run").await;
        self.ask(json!({ "type": "save", "name": name, "output": output }), "finished").await;
    }

    async fn wait_for_parcel(&mut self, program: &Program) {
        let wait = json!({ "type": "wait", "name": "packed", "event_type": "parcel.packed",
            "subject": "order:7", "delay_ms": 3_600_000 });
        self.ask(wait, "suspended").await;
        self.end(program, json!({ "type": "snoozed", "id": 1, "delay_ms": 0 })).await;
    }

    async fn end(&mut self, program: &Program, answer: Value) {
        self.send(answer).await;
        let running = "select count(*) from postrider.job where state = 'running'";
        program.wait_for_count("the job is settled", running, 0).await;
    }
}

pub(crate) async fn text(served: &Served, path: &str, token: &str) -> String {
    served.get(path, token).await.error_for_status().unwrap().text().await.unwrap()
}

#[tokio::test]
async fn a_suspended_job_shows_its_steps_and_no_longer_reads_as_failed() {
    let (served, mut worker) = Worker::start(json!({})).await;
    let program = &served.program;
    for run in 2..=4 {
        worker.send(json!({ "type": "failed", "id": 1, "error": "down", "delay_ms": 0 })).await;
        worker.line("job", run).await;
    }
    worker.step("charge", json!("payment-9")).await;
    worker.ask(json!({ "type": "progress", "output": "half-way" }), "finished").await;
    worker.wait_for_parcel(program).await;

    let sentence = "step packed waits for parcel.packed";
    for shown in [
        program.ok(&["jobs", "show", "1"]).await.out,
        program.ok(&["jobs", "show", "1", "--json"]).await.out,
        text(&served, "/jobs/1", "").await,
    ] {
        for words in ["waiting", "payment-9", "half-way", "order:7", "orders", sentence] {
            assert!(shown.contains(words), "no {words} in {shown}");
        }
    }
    let listed = program.ok(&["jobs", "list", "--state", "scheduled"]).await.says(sentence);
    assert!(!listed.out.contains("down"), "{listed:?}");
    program.ok(&["jobs", "counts"]).await.says("retryable  0");
    program.ok(&["jobs", "bulk", "cancel", "--state", "retryable"]).await.says("0 jobs");
    assert!(!text(&served, "/v1/attention", "").await.contains("failing_jobs"));

    // Failures on the way back to the wait count again.
    program.ok(&["jobs", "retry", "1"]).await;
    worker.line("job", 5).await;
    for run in 6..=7 {
        worker.send(json!({ "type": "failed", "id": 1, "error": "down", "delay_ms": 0 })).await;
        worker.line("job", run).await;
    }
    let failed = json!({ "type": "failed", "id": 1, "error": "down", "delay_ms": 1_200_000 });
    worker.end(program, failed).await;
    let around = "select count(*) from unnest('{5 min,1 day}'::interval[]) delay,
        generate_series(1, 20) n, postrider.enqueue('fulfil', to_jsonb(n), delay => delay)";
    assert_eq!(program.count(around).await, 40);
    program.ok(&["jobs", "show", "1"]).await.says("retryable").says("next retry");
    assert!(text(&served, "/v1/attention", "").await.contains("failing_jobs"));
    program.ok(&["jobs", "cancel", "1"]).await;
    assert!(text(&served, "/v1/jobs/1/steps", "").await.contains("interrupted"));
}

#[tokio::test]
async fn a_retry_from_a_step_repeats_it_and_the_later_ones_or_changes_nothing() {
    let (served, mut worker) = Worker::start(json!({})).await;
    let program = &served.program;
    let retry = async |step: &str| program.run(&["jobs", "retry", "1", "--from-step", step]).await;
    worker.ask(json!({ "type": "progress", "output": 1 }), "finished").await;
    for name in ["reserve", "charge", "bill"] {
        worker.step(name, json!(1)).await;
    }
    retry("charge").await.code(1).complains("is running");
    worker.wait_for_parcel(program).await;
    program.ok(&["jobs", "cancel", "1"]).await;
    for unknown in ["refund", ""] {
        retry(unknown).await.code(1).complains("has no step");
    }
    assert_eq!(program.count("select count(*) from postrider.job").await, 0);
    assert_eq!(program.count(STEPS).await, 4);

    retry("charge").await.code(0).says("pending again, and runs from step charge");
    assert_eq!(program.count(STEPS).await, 1);
    worker.line("job", 2).await;
    worker.ask(json!({ "type": "step", "name": "reserve" }), "finished").await;
    worker.step("charge", json!(2)).await;
    worker.wait_for_parcel(program).await;
    let retried = served.post("/v1/jobs/1/retry-from-step", "", &json!({ "step": "packed" })).await;
    assert_eq!(read_json(retried).await.1["result"], "due_now");
    assert_eq!(program.count(STEPS).await, 2);
    let audited = "select count(*) from postrider.audit
        where action = 'job.retry_from_step' and target = 'job/1'";
    assert_eq!(program.count(audited).await, 2);
}

#[tokio::test]
async fn an_awaited_event_results_and_progress_are_masked_and_withhold_what_could_quote_them() {
    let (served, mut worker) = Worker::start(json!({})).await;
    let viewer = served.token("eve", "viewer").await;
    let admin = served.token("al", "admin").await;
    let data = json!({ "email": EMAIL, "note": "harmless" });
    worker.ask(json!({ "type": "progress", "output": data }), "finished").await;
    let seen = text(&served, "/v1/jobs/1/steps", &viewer).await;
    assert!(!seen.contains(EMAIL) && seen.contains("harmless"), "{seen}");
    worker.ask(json!({ "type": "progress", "output": 1 }), "finished").await;
    worker.step("find", json!("harmless")).await;
    assert!(text(&served, "/v1/jobs/1/steps", &viewer).await.contains("harmless"));

    worker.wait_for_parcel(&served.program).await;
    let event = json!({ "type": "parcel.packed", "subject": "order:7", "data": data });
    served.post("/v1/events", &admin, &event).await;
    worker.line("job", 2).await;
    worker.step("mail", json!(EMAIL)).await;
    let failed = json!({ "type": "failed", "id": 1, "error": EMAIL, "permanent": true });
    worker.end(&served.program, failed).await;
    for path in ["/v1/jobs/1/steps", "/v1/jobs/1", "/v1/jobs", "/v1/attention", "/jobs/1"] {
        let all = text(&served, path, &admin).await;
        let some = text(&served, path, &viewer).await;
        assert!(all.contains(EMAIL), "{path}: {all}");
        assert!(!some.contains(EMAIL) && !some.contains("Retry from"), "{path}: {some}");
    }
    let seen = read_json(served.get("/v1/jobs/1/steps", &viewer).await).await.1;
    assert_eq!(seen["steps"][1]["event"]["data"], json!({ "email": "•••", "note": "harmless" }));
}

#[tokio::test]
async fn the_largest_results_are_omitted_and_masked_arguments_withhold_the_rest() {
    let (served, mut worker) = Worker::start(json!({ "email": EMAIL })).await;
    for part in 0..5 {
        worker.step(&format!("part:{part}"), json!("x".repeat(250_000 - part))).await;
    }
    worker.step("mail", json!(EMAIL)).await;
    let steps = &read_json(served.get("/v1/jobs/1/steps", "").await).await.1["steps"];
    assert!(steps[0]["omitted_bytes"] == 250_002 && steps[0]["result"].is_null());
    assert!(steps[1]["result"].is_string() && steps[5]["result"] == EMAIL);
    assert!(text(&served, "/jobs/1", "").await.len() < 20_000);
    let viewer = served.token("eve", "viewer").await;
    assert!(!text(&served, "/v1/jobs/1/steps", &viewer).await.contains(EMAIL));

    // Each can be fetched alone.
    let program = &served.program;
    let whole = "x".repeat(250_000);
    program.ok(&["jobs", "show", "1"]).await.says("postrider jobs show ID --step NAME");
    let admin = served.token("al", "admin").await;
    assert!(text(&served, "/jobs/1", &admin).await.contains("/jobs/1/result?step=part%3A0"));
    for path in ["/v1/jobs/1/step?step=part:0", "/jobs/1/result?step=part:0"] {
        assert!(text(&served, path, &admin).await.contains(&whole), "{path}");
        assert!(!text(&served, path, &viewer).await.contains("xxx"), "{path}");
    }
    assert!(program.ok(&["jobs", "show", "1", "--step", "part:0"]).await.out.contains(&whole));
    let json = program.ok(&["jobs", "show", "1", "--step", "part:0", "--json"]).await.out;
    assert_eq!(json.parse::<Value>().unwrap()["result"], whole);

    program.run(&["jobs", "show", "1", "--step", ""]).await.code(1).complains("has no step");
    program.run(&["jobs", "show", "2", "--step", "mail"]).await.code(1).complains("not exist");
    for path in ["/v1/jobs/1/step?step=other", "/v1/jobs/2/step?step=mail"] {
        assert_eq!(served.get(path, &admin).await.status(), 404, "{path}");
    }
}

#[tokio::test]
async fn the_command_the_api_and_the_panel_pass_over_the_event_of_a_wait() {
    let (served, mut worker) = Worker::start(json!({})).await;
    let program = &served.program;
    worker.step("charge", json!(1)).await;
    worker.wait_for_parcel(program).await;
    for number in 1..=4 {
        let event = json!({ "type": "parcel.packed", "subject": "order:7", "data": number });
        served.post("/v1/events", "", &event).await.error_for_status().unwrap();
    }
    let listed = "select count(*) from postrider.listed_event";
    program.wait_for_count("the events are listed", listed, 4).await;

    let mut takes = async |run: usize| {
        worker.line("job", run).await;
        worker.ask(json!({ "type": "step", "name": "charge" }), "finished").await;
        let wait = json!({ "type": "wait", "name": "packed", "event_type": "parcel.packed",
            "subject": "order:7", "delay_ms": 3_600_000 });
        worker.ask(wait, "finished").await;
        let failed = json!({ "type": "failed", "id": 1, "error": "no", "permanent": true });
        worker.end(program, failed).await;
        read_json(served.get("/v1/jobs/1/step?step=packed", "").await).await.1["event"]["data"]
            .take()
    };
    assert_eq!(takes(2).await, 1);

    let retry = ["jobs", "retry", "1", "--from-step"];
    let of_work = [&retry[..], &["charge", "--pass-over-event"]].concat();
    program.run(&of_work).await.complains("has no event to pass over");
    program.ok(&[&retry[..], &["packed"]].concat()).await.complains("add --pass-over-event");
    assert_eq!(takes(3).await, 1);

    let passing = [&retry[..], &["packed", "--pass-over-event"]].concat();
    program.ok(&passing).await.complains("step packed passes over its event");
    assert_eq!(takes(4).await, 2);

    let preview = "/v1/jobs/1/retry-preview?step=packed&pass_over_event=true";
    assert!(text(&served, preview, "").await.contains("event_passed_over"));
    let passing = json!({ "step": "packed", "pass_over_event": true });
    served.post("/v1/jobs/1/retry-from-step", "", &passing).await.error_for_status().unwrap();
    assert_eq!(takes(5).await, 3);

    let action = "/jobs/1/retry?step=packed&confirmed=true&pass_over_event=true";
    let page = text(&served, "/jobs/1/retry?step=packed", "").await;
    assert!(page.contains(&action.replace('&', "&amp;")), "{page}");
    crate::timeline::submit(&served, action, "").await;
    assert_eq!(takes(6).await, 4);

    let audited = "select count(*) from postrider.audit where action = 'job.retry_past_event'";
    assert_eq!(program.count(audited).await, 3);
}

#[tokio::test]
async fn a_masked_result_withholds_the_errors_that_may_quote_it() {
    let (served, mut worker) = Worker::start(json!({})).await;
    worker.step("find", json!({ "email": EMAIL })).await;
    let failed = json!({ "type": "failed", "id": 1, "error": EMAIL, "permanent": true });
    worker.end(&served.program, failed).await;
    let viewer = served.token("eve", "viewer").await;
    let admin = served.token("al", "admin").await;
    for path in ["/v1/jobs/1", "/v1/jobs"] {
        assert!(text(&served, path, &admin).await.contains(EMAIL), "{path}");
        assert!(!text(&served, path, &viewer).await.contains(EMAIL), "{path}");
    }
}

#[tokio::test]
async fn lists_show_the_first_line_of_an_error_and_the_job_shows_its_stack_once() {
    let (served, mut worker) = Worker::start(json!({})).await;
    let program = &served.program;
    let error = "KeyError: email\n  in address\n  in mail";
    worker.send(json!({ "type": "failed", "id": 1, "error": error, "delay_ms": 0 })).await;
    worker.line("job", 2).await;
    worker
        .end(program, json!({ "type": "failed", "id": 1, "error": error, "permanent": true }))
        .await;

    for list in [program.ok(&["jobs", "list"]).await.out, text(&served, "/jobs", "").await] {
        assert!(list.contains("KeyError: email") && !list.contains("in address"), "{list}");
    }
    for shown in [program.ok(&["jobs", "show", "1"]).await.out, text(&served, "/jobs/1", "").await]
    {
        let frames = shown.lines().filter(|line| line.trim() == "in address");
        assert_eq!((frames.count(), shown.matches("in address").count()), (1, 1), "{shown}");
    }
}

#[tokio::test]
async fn a_worker_without_probes_hears_of_a_cancellation_in_a_reply_that_it_knows() {
    let (served, mut worker) = Worker::start(json!({})).await;
    let program = &served.program;
    worker.ask(json!({ "type": "step", "name": "first" }), "run").await;
    program.ok(&["jobs", "cancel", "1"]).await;
    worker.ask(json!({ "type": "save", "name": "first", "output": 1 }), "finished").await;

    for name in ["second", "third"] {
        worker.ask(json!({ "type": "step", "name": name }), "failed").await;
    }
    assert_eq!(worker.line("interrupt", 1).await["reason"], "cancelled");

    worker.end(program, json!({ "type": "done", "id": 1 })).await;
    program.ok(&["jobs", "show", "1"]).await.says("cancelled");
}

#[tokio::test]
async fn a_held_job_shows_its_difference_everywhere_until_it_is_allowed() {
    let (served, mut worker) = Worker::start(json!({})).await;
    let program = &served.program;
    worker.step("charge", json!(1)).await;
    program.run(&["jobs", "allow", "1"]).await.code(1).complains("job 1 is not held");
    assert_eq!(served.post("/v1/jobs/1/allow", "", &json!({})).await.status(), 409);

    // As after a rollback.
    let newer = "with raised as (update postrider.job_step set highest_version = 2 where name = ''
        returning 1) select count(*) from raised";
    assert_eq!(program.count(newer).await, 1);
    worker.send(json!({ "type": "snoozed", "id": 1 })).await;
    let held = "select count(*) from postrider.job j, postrider.job_step s
        where j.state = 'pending' and s.hold is not null";
    program.wait_for_count("the job is held", held, 1).await;

    let why = "held, because version 1 would go on after version 2";
    worker.engine.wait_for("POSTRIDER_CONTINUE_AFTER_ROLLBACK=1").await;
    program.ok(&["jobs", "show", "1"]).await.says(why).says("began with 1, needs 2");
    program.run(&["doctor"]).await.says("no worker has version 2 any more");
    program
        .run(&["jobs", "versions", "fulfil", "--ended", "1"])
        .await
        .code(1)
        .complains("1 unfinished job");
    let page = text(&served, "/jobs/1", "").await;
    assert!(page.contains(why) && page.contains("/jobs/1/allow"), "{page}");

    assert_eq!(served.post("/v1/jobs/1/allow", "", &json!({})).await.status(), 200);
    worker.line("job", 2).await;
    worker.send(json!({ "type": "done", "id": 1 })).await;
    let warning = worker.line("warning", 1).await["message"].to_string();
    assert!(warning.contains("job 1 of `fulfil` differs from its record"), "{warning}");

    program.wait_for_count("it ends", "select count(*) from postrider.job", 0).await;
    program.ok(&["jobs", "show", "1"]).await.says("version 1 skipped `charge` and completed");
    assert!(text(&served, "/jobs/1", "").await.contains("Allowed: "));
    program.ok(&["jobs", "versions", "fulfil", "--ended", "1"]).await;
    assert_eq!(
        program.count("select count(*) from postrider.audit where action = 'job.allow'").await,
        1
    );
}

#[tokio::test]
async fn what_a_job_has_completed_without_is_shown_wherever_the_job_is() {
    let (served, mut worker) = Worker::start(json!({})).await;
    let program = &served.program;
    worker.ask(json!({ "type": "step", "name": "charge" }), "run").await;
    worker.ask(json!({ "type": "unawaited", "name": "charge" }), "finished").await;
    let warning = worker.line("warning", 1).await.to_string();
    assert!(warning.contains("set `strict` on the app"), "{warning}");

    let complete = "select postrider.complete(id, lease_token) from postrider.job";
    program.client.batch_execute(complete).await.unwrap();
    worker.send(json!({ "type": "done", "id": 1, "in_transaction": true, "output": 7 })).await;
    worker.engine.wait_for("returned after `complete` is dropped").await;

    program.ok(&["jobs", "show", "1"]).await.says("without its step `charge`").says("pass it to");
    program.run(&["doctor"]).await.says("a step failed and nothing awaited it: job 1");

    let (_, steps) = read_json(served.get("/v1/jobs/1/steps", "").await).await;
    assert_eq!(steps["unseen_failures"], json!(["charge"]));
    assert_eq!(steps["has_dropped_output"], true);

    let page = served.get("/jobs/1", "").await.text().await.unwrap();
    assert!(page.contains("completed without its step") && page.contains("pass it to"), "{page}");
}

#[tokio::test]
async fn a_version_that_has_ended_warns_of_its_discarded_jobs_until_they_are_purged() {
    let (served, mut worker) = Worker::start(json!({})).await;
    let program = &served.program;
    worker.step("charge", json!(1)).await;
    worker
        .end(program, json!({ "type": "failed", "id": 1, "error": "no", "permanent": true }))
        .await;

    let ended = ["jobs", "versions", "fulfil", "--ended", "1"];
    program.ok(&ended).await.complains("version 1 or a lower one began 1 discarded job");
    program.ok(&["jobs", "bulk", "purge", "--id", "1"]).await;
    assert_eq!(program.ok(&ended).await.err, "");
}

#[tokio::test]
async fn branches_of_a_race_are_warned_if_they_share_a_transaction() {
    let (_served, mut worker) = Worker::start(json!({})).await;
    worker.ask(json!({ "type": "race", "name": "r", "branches": ["a", "b", "c"] }), "run").await;

    for (name, transaction) in [("a", "7"), ("b", "8"), ("c", "7")] {
        worker
            .ask(json!({ "type": "step", "name": name, "race": "r", "branch": name }), "run")
            .await;
        worker
            .ask(json!({ "type": "write", "name": name, "transaction": transaction }), "run")
            .await;
    }

    let warnings =
        Vec::from_iter(worker.engine.out().into_iter().filter(|it| it.contains("shares")));
    let expected = "step `c`: shares a transaction with `a`";
    assert!(warnings.len() == 1 && warnings[0].contains(expected), "{warnings:?}");
}
