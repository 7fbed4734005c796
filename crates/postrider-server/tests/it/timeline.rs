//! Where a workflow stands and why: failed steps, children, near misses and previews of retries.

use std::time::Duration;

use postrider::{
    Backoff, Database, Engine, EventType, HandlerError, Job, Kind, NewJob, Outcome, Policy,
    StepOptions, Wait,
};
use serde_json::{Value, json};
use time::OffsetDateTime;

use crate::http::{Served, read_json};
use crate::program::{Ended, Program};
use crate::steps::text;

const HOUR: Duration = Duration::from_secs(3600);

/// Submits a form of the panel, and returns where it leads.
pub(crate) async fn submit(served: &Served, path: &str, token: &str) -> String {
    let mut request = served.client.post(format!("{}{path}", served.url));
    if !token.is_empty() {
        request = request.bearer_auth(token);
    }

    let response = request.form(&[("csrf", served.form_proof().await)]).send().await.unwrap();
    assert_eq!(response.status(), 303, "{path}");
    response.headers()["location"].to_str().unwrap().to_owned()
}

async fn run(program: &Program, line: &str) -> Ended {
    program.run(&Vec::from_iter(line.split(' '))).await
}

async fn get(served: &Served, path: &str) -> Value {
    read_json(served.get(path, "").await).await.1
}

/// Lists some fields of each item, as in `charge completed, ship failed`.
fn columns(items: &Value, fields: &[&str]) -> String {
    let line =
        |item: &Value| Vec::from_iter(fields.iter().map(|name| item[name].to_string())).join(" ");
    Vec::from_iter(items.as_array().unwrap().iter().map(line)).join(", ").replace('"', "")
}

fn assert_contains(shown: &str, parts: &[&str]) {
    for part in parts {
        assert!(shown.contains(part), "no {part} in {shown}");
    }
}

/// Goes on after a failed step and a failed child, and then fails in a step without options.
async fn order(job: Job<Value>) -> Result<(), HandlerError> {
    let steps = job.steps();
    let fail = async |error: &str| Err::<(), _>(HandlerError::retry(error.to_owned()));

    steps.run("charge", async { Ok(json!({ "text": "x".repeat(900) + "its end" })) }).await?;
    let twice = StepOptions::new().max_attempts(2);
    steps.run_with("insure", twice, fail("no cover")).await?.unwrap_err();

    let ticket = |is_good: bool| NewJob::new("ticket").unwrap().arguments(&is_good).unwrap();
    steps.map::<Value>("tickets", [true, false].map(ticket)).await?;
    steps.run("ship", fail("502 Bad Gateway\n  in book")).await
}

async fn ticket(job: Job<bool>) -> Outcome {
    if job.arguments { Outcome::Done(None) } else { Outcome::Discard("no seat".to_owned()) }
}

/// Waits in the way that its arguments name.
async fn wait(job: Job<String>) -> Result<(), HandlerError> {
    let steps = job.steps();
    match job.arguments.as_str() {
        "event" => {
            let wait = Wait::any_of(["pay.*", "order.failed"], "pi_1", HOUR);
            let wait = wait.filter("$.data.amount > 100").since(OffsetDateTime::now_utc());
            steps.wait("paid", wait).await?;
        }
        "condition" => {
            let wait = Wait::new("pay.made", "pi_2", HOUR);
            steps.wait_until("funded", wait, async { Ok(None::<bool>) }).await?;
        }
        "children" => {
            let later = NewJob::new("ticket").unwrap().arguments(&true).unwrap().delay(HOUR);
            steps.call::<Value>("ticket", later).await??;
        }
        "timeout" => drop(steps.wait("paid", Wait::new("pay.made", "pi_3", Duration::ZERO)).await?),
        _ => {
            let work = async { Err::<(), _>(HandlerError::retry("down")) };
            steps.run_with("book", StepOptions::new().max_attempts(2), work).await??;
        }
    }
    Ok(())
}

/// Runs `sql`, and then the handlers until `is_done` counts 1. Nothing handles jobs afterwards.
async fn served_after(sql: &str, is_done: &str) -> Served {
    let served = Served::start().await;
    let program = &served.program;
    let policy = |delay_ms| {
        let backoff = Backoff::List { delays_ms: vec![delay_ms] };
        Policy { max_attempts: 2, backoff, ..Policy::default() }
    };

    let builder = Engine::builder(Database::new(&program.db.url()).unwrap());
    let builder = ["pay.made", "refund.made", "order.failed"]
        .into_iter()
        .fold(builder, |builder, name| builder.declare(EventType::new(name).unwrap()))
        .handle(
            Kind::named("order").unwrap().policy(policy(1)).discard_event("order.failed"),
            order,
        )
        .handle(Kind::named("ticket").unwrap(), ticket)
        .handle(Kind::named("wait").unwrap().policy(policy(3_600_000)), wait);
    let engine = builder.start().await.unwrap();

    program.client.batch_execute(sql).await.unwrap();
    program.wait_for_count("the handlers have run", is_done, 1).await;
    engine.shutdown().await;
    served
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_workflow_shows_where_it_failed_and_a_retry_says_what_it_repeats() {
    let discarded = "select count(*) from postrider.job_discarded where id = 1";
    let served = served_after("select postrider.enqueue('order', '{}')", discarded).await;
    let program = &served.program;

    let job = get(&served, "/v1/jobs/1/steps").await;
    let steps = "charge work completed 0, insure work failed 2, tickets children failed 0, \
                 ship work failed 2";
    assert_eq!(columns(&job["steps"], &["name", "kind", "state", "failures"]), steps);
    assert_eq!(columns(&job["steps"][1]["failed_attempts"], &["error"]), "no cover, no cover");
    assert!(job["progress_at"].is_null() && job["steps"][1]["deadline"].is_null(), "{job}");
    assert!(!columns(&get(&served, "/v1/jobs/1").await["attempts"], &["report"]).contains("ship"));

    let event = job["discard_event_id"].as_str().unwrap();
    let shown = run(program, "jobs show 1").await.out;
    assert_contains(&shown, &["step ship", "1 failed (job 3)", "suspended", event]);
    let links =
        ["Failed in step ship", "/jobs/3", &format!("/events/{event}"), "result?step=charge"];
    assert_contains(&text(&served, "/jobs/1", "").await, &links);
    assert_contains(&text(&served, "/jobs/1/result?step=charge", "").await, &["its end"]);

    for page in ["/jobs/3", "/groups/1", &format!("/events/{event}")] {
        assert_contains(&text(&served, page, "").await, &[r#"href="/jobs/1""#]);
    }
    run(program, "groups list").await.says("no groups");
    run(program, "groups list --children").await.says("job 1, step tickets");

    assert_previews(&served).await;
    assert_every_retry_warns(&served).await;
}

async fn assert_previews(served: &Served) {
    for (query, effects) in [
        ("", "kept, kept, kept, retried"),
        ("step=ship", "kept, kept, kept, retried"),
        ("step=tickets", "kept, kept, failed_children_retried, retried"),
        ("step=charge", "repeated, retried, new_children, retried"),
    ] {
        let preview = get(served, &format!("/v1/jobs/1/retry-preview?{query}")).await;
        assert_eq!(columns(&preview["steps"], &["effect"]), effects, "{query}");
    }
    for (job, status) in [(1, 404), (2, 409), (9, 404)] {
        let response = served.get(&format!("/v1/jobs/{job}/retry-preview?step=x"), "").await;
        assert_eq!(response.status(), status);
    }
}

async fn assert_every_retry_warns(served: &Served) {
    let program = &served.program;
    let warning = "discard event has gone out";

    assert_eq!(submit(served, "/jobs/1/retry", "").await, "/jobs/1/retry");
    for page in ["/jobs/1/retry", "/jobs/all?action=retry&state=discarded"] {
        assert_contains(&text(served, page, "").await, &[warning]);
    }
    run(program, "jobs bulk retry --all --dry-run").await.complains("gone out for 1 job,");
    let others = json!({ "action": "retry", "error": "no seat" });
    let counted = read_json(served.post("/v1/jobs/bulk/preview", "", &others).await).await.1;
    assert!(counted["jobs"] == 1 && !counted.to_string().contains(warning), "{counted}");
    assert_contains(&counted.to_string(), &["the parent of 1 job has moved on"]);
    run(program, "jobs retry 1 --from-step charge --dry-run").await.says("charge runs again");
    assert_eq!(program.count("select count(*) from postrider.job").await, 0);

    // A step that has failed is not stored, but can be named.
    run(program, "jobs retry 1 --from-step ship").await.code(0).complains(warning);
    let retried = read_json(served.post("/v1/jobs/1/retry", "", &json!({})).await).await.1;
    assert_contains(&retried.to_string(), &["was_due", warning]);
    let steps = &get(served, "/v1/jobs/1/steps").await["steps"];
    assert_eq!(columns(steps, &["state"]), "completed, failed, failed, retrying");
}

#[tokio::test(flavor = "multi_thread")]
async fn waiting_jobs_are_found_and_name_the_events_that_nearly_woke_them() {
    let start = "select postrider.record('pay.made', s, '{\"amount\": 500}', tenant => 'acme')
          from unnest('{pi_1,pi_2}'::text[]) s;
        select postrider.enqueue('wait', to_jsonb(way), tenant => 'acme')
          from unnest('{event,condition,children,failure,timeout}'::text[]) way";
    let settled = "select (count(*) = 5 and every(due_at > now() and id <> 5))::int::bigint
        from postrider.job";
    let served = served_after(start, settled).await;
    let program = &served.program;

    let waiting = run(program, "jobs list --state waiting --json").await.json();
    let expected = "3 scheduled, 2 scheduled, 1 scheduled";
    assert_eq!(columns(&waiting["items"], &["id", "state"]), expected);
    let reasons = [0, 1, 2].map(|index| waiting["items"][index]["waiting"]["reason"].clone());
    assert_eq!(reasons, ["children", "condition", "event"]);
    assert_eq!(get(&served, "/v1/jobs/counts").await[1]["waiting"]["at_least"], 3);
    run(program, "jobs show 4").await.says("retryable").says("next retry").says("retrying");

    // A bulk action would take in the scheduled jobs that do not wait.
    let page = text(&served, "/jobs?state=waiting", "").await;
    assert!(page.contains("waits for its children") && !page.contains("/jobs/all"), "{page}");

    let events = "select postrider.record(type, subject, '{\"amount\": 5}', tenant => tenant)
        from (values ('pay.made', 'pi_1', 'acme'), ('pay.made', 'pi_1', ''),
          ('pay.made', 'pi_1', 'other'), ('refund.made', 'pi_1', 'acme'),
          ('refund.made', 'pi_1', 'other'), ('pay.made', 'pi_3', 'acme')) e(type, subject, tenant)";
    program.client.batch_execute(events).await.unwrap();
    let all = "no_tenant 4, filter 3, too_early 1, other_tenant 5, other_type 6";
    for (job, expected) in [(1, all), (2, ""), (3, ""), (4, ""), (5, "too_late 8")] {
        let misses = get(&served, &format!("/v1/jobs/{job}/near-misses")).await;
        assert_eq!(columns(&misses, &["reason", "event_seq"]), expected, "job {job}");
    }
    for shown in [run(program, "jobs show 1").await.out, text(&served, "/jobs/1", "").await] {
        assert_contains(&shown, &["arrived without a tenant", "the tenant other", "$.data.amount"]);
    }

    assert_time_filters(&served).await;
}

/// Expects that the finished job 5 counts by its end, and the others by their creation.
async fn assert_time_filters(served: &Served) {
    let age = "update postrider.job set created_at = '2020-01-01Z' where id < 6;
        update postrider.job_history set created_at = '2020-01-01Z'";
    served.program.client.batch_execute(age).await.unwrap();

    let recent = run(&served.program, "jobs list --since 1h --json").await.json();
    assert_eq!(columns(&recent["items"], &["id"]), "6, 5");
    let old = get(served, "/v1/jobs?until=2021-01-01T00:00:00Z").await;
    assert_eq!(columns(&old["items"], &["id"]), "4, 3, 2, 1");

    let page = text(served, "/jobs?state=scheduled&since=1h", "").await;
    assert!(page.contains("/jobs/6") && !page.contains("/jobs/1") && !page.contains("/jobs/all"));
    assert_eq!(served.get("/jobs?until=soon", "").await.status(), 400);
}
