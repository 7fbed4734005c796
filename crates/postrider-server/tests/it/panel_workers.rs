//! The pages of workers and queues.

use std::process::Stdio;

use serde_json::{Value, json};
use tokio::io::AsyncWriteExt as _;

use crate::browser::Browser;
use crate::http::{Served, read_json};
use crate::program::Running;

/// Serves three jobs in the queue `slow`, of which a pull worker holds the first two.
async fn with_a_pull_worker() -> Served {
    let served = Served::start().await;
    let declare = "jobs declare report --queue slow --sink pull --timeout-ms 3600000";
    served.program.ok(&Vec::from_iter(declare.split(' '))).await;
    for _ in 0..3 {
        served.program.ok(&["jobs", "enqueue", "report"]).await;
    }
    let worker = json!({ "name": "web-1:7 node", "client": "9.9", "kinds": ["report"],
        "lease_ms": 3_600_000 });
    let (_, opened) = read_json(served.post("/v1/workers", "", &worker).await).await;
    let pull = json!({ "worker": opened["id"], "jobs_max": 2, "lease_ms": 3_600_000 });
    served.post("/v1/kinds/report/pull", "", &pull).await.error_for_status().unwrap();
    served
}

#[tokio::test]
async fn engines_and_pipe_pull_and_lost_workers_are_listed_with_their_work() {
    let served = with_a_pull_worker().await;
    let program = &served.program;
    let more = "create function public.take(event jsonb) returns void language sql as '';
        insert into postrider.session
        values (gen_random_uuid(), 'old:1', '0.1.0', true, now(), now(), now(), 'lost')";
    program.client.batch_execute(more).await.unwrap();
    program.ok(&["types", "declare", "x", "--external"]).await;
    let create = "subscriptions create copy --type x --sink sql --set function=public.take";
    program.ok(&Vec::from_iter(create.split(' '))).await;
    let mut pipe = program.command(&["pipe"]);
    let mut child = pipe.env("HOSTNAME", "box").stdin(Stdio::piped()).spawn().unwrap();
    let mut input = child.stdin.take().unwrap();
    let start = json!({ "type": "start", "protocol": 1, "name": "mailer python",
        "kinds": [{ "name": "mail" }] });
    input.write_all(format!("{start}\n").as_bytes()).await.unwrap();
    let pipe = Running::spawned(child);
    pipe.wait_for(r#""ready""#).await;

    let viewer = served.token("eve", "viewer").await;
    let (_, body) = read_json(served.get("/v1/workers", &viewer).await).await;
    let workers = body["workers"].as_array().unwrap();
    assert_eq!(workers.len(), 4, "{body}");
    for expected in [
        json!({ "transport": "engine", "subscriptions": ["copy"], "ended_at": null }),
        json!({ "transport": "pipe", "host": "box", "language": "Python", "kinds": ["mail"] }),
        json!({ "transport": "pull", "host": "web-1", "version": "9.9", "queues": ["slow"],
            "running": { "at_least": 2, "exact": true } }),
        json!({ "state": "lost", "host": "old" }),
    ] {
        let fields = expected.as_object().unwrap();
        let matches = |one: &Value| fields.iter().all(|(key, value)| one[key] == *value);
        assert!(workers.iter().any(matches), "no {expected} in {body}");
    }
    for (query, expected) in [
        ("queue=slow", r#"href="/jobs/2""#),
        ("subscription=mail", "Pipe worker in Python"),
        ("state=lost", "old:1"),
        ("offset=3", "old:1"),
    ] {
        let page = served.get(&format!("/workers?{query}"), &viewer).await.text().await.unwrap();
        assert!(page.contains(expected) && page.matches("<article").count() == 1, "{page}");
    }
}

#[tokio::test]
async fn the_forms_of_a_queue_need_their_role_their_proof_and_a_valid_limit() {
    let served = Served::start().await;
    let admin = served.token("root", "admin").await;
    let operator = served.token("ann", "operator").await;
    let viewer = served.token("eve", "viewer").await;
    let proof = served.form_proof().await;
    let proof = proof.as_str();
    for (action, token, proof, limit, status) in [
        ("q/pause", &viewer, proof, "", 403),
        ("q/resume", &viewer, proof, "", 403),
        ("q/limit", &operator, proof, "4", 403),
        ("q/unlimit", &operator, proof, "", 403),
        ("q/limit", &admin, "wrong", "4", 403),
        ("q/limit", &admin, proof, "", 400),
        ("q/limit", &admin, proof, "0", 400),
        ("q/limit", &admin, proof, "99999999999", 400),
        ("a%20b/pause", &admin, proof, "", 400),
        ("q/pause", &operator, proof, "", 303),
        ("q/limit", &admin, proof, "4", 303),
    ] {
        let request = served.client.post(format!("{}/queues/{action}", served.url));
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        let request = request.bearer_auth(token).body(format!("csrf={proof}&running_max={limit}"));
        assert_eq!(request.send().await.unwrap().status(), status, "{action} {limit}");
    }
    let audited = "select count(*) from postrider.audit where action like 'queue.%'";
    assert_eq!(served.program.count(audited).await, 2);
    for (token, forms) in [(&viewer, 0), (&operator, 1), (&admin, 3)] {
        let page = served.get("/queues", token).await.text().await.unwrap();
        assert_eq!(page.matches(r#"action="/queues/q/"#).count(), forms, "{page}");
    }
    // A form leads back to the filter and the page that it was on.
    let page = served.get("/queues?name=q", &admin).await.text().await.unwrap();
    for word in ["limit", "resume", "unlimit"] {
        assert!(page.contains(&format!("/queues/q/{word}?name=q")), "{page}");
        let url = format!("{}/queues/q/{word}?name=q&offset=30", served.url);
        let request = served.client.post(url).bearer_auth(&admin);
        let response = request.form(&[("csrf", proof), ("running_max", "4")]).send().await.unwrap();
        let next = response.headers()["location"].to_str().unwrap();
        assert!(next.starts_with("/queues?name=q&offset=30&did="), "{next}");
    }
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn a_queue_is_limited_and_paused_in_the_browser_and_leads_to_its_workers() {
    let served = with_a_pull_worker().await;
    let browser = Browser::start(&served.url).await;
    let cell = async |label: &str| {
        browser
            .text(&format!("tr:has([action*=slow]) [data-label={label}]"))
            .await
            .trim()
            .to_owned()
    };
    // On a slow machine, a due job would make the queue late.
    let postpone = "update postrider.job set due_at = now() + interval '1 h' where id = 3";
    served.program.client.batch_execute(postpone).await.unwrap();
    browser.open("/queues?name=slow").await;
    browser.fill("running_max", "4").await;
    for (button, state, running) in [
        ("Set the limit of slow", "active", "2 of 4"),
        ("Pause slow", "paused", "2 of 4"),
        ("Remove the limit of slow", "paused", "2"),
        ("Resume slow", "active", "2"),
        ("Pause slow", "paused", "2"),
    ] {
        browser.press(button).await;
        assert_eq!([cell("State").await, cell("Running").await], [state, running], "{button}");
    }
    browser.open("/jobs/3").await;
    browser.press("Resume queue").await;
    assert_eq!([cell("State").await, cell("Workers").await], ["active", "1"]);
    browser.click("//td[@data-label='Workers']/a[contains(@href, 'slow')]").await;
    assert_eq!(browser.text(".worker h3").await, "2 running");
    assert_eq!(browser.barriers_in_view("workers").await, [""; 0]);
    browser.close().await;
}
