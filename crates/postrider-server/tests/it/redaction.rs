//! Payload redaction for non-admins, and reloading settings while the server runs.

#[cfg(feature = "mcp")]
mod crawl;
mod own_pages;
#[cfg(feature = "mcp")]
mod world;

use axum::Router;
use axum::routing::post;
use nix::sys::signal::Signal;
use postrider_testkit::wait_until;
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::endpoints::{declare, deliveries};
use crate::http::{Served, read_json};
use crate::program::{PATIENCE, Program};

async fn answer(body: String) -> ([(&'static str, String); 2], String) {
    let parts = serde_json::from_str::<Value>(&body).unwrap();
    let email = parts["data"]["email"].as_str().unwrap_or("none").to_owned();
    ([("x-echo", body.clone()), ("email", email)], body)
}

/// A receiver that answers with what it got, in the body and in headers.
pub(crate) async fn echo() -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let router = Router::new().route("/", post(answer));
    tokio::spawn(async move { axum::serve(listener, router).await });
    url
}

#[tokio::test]
async fn redaction_cannot_be_bypassed() {
    let served = Served::serve(Program::migrated().await, &["--redact", "$.email"]).await;
    declare(&served).await;
    let data = json!({ "email": "a@b.example" });
    // What a receiver repeats is the output of the job that completed.
    let new = json!({ "url": echo().await, "types": ["**"] });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    let event = json!({ "type": "order.placed", "subject": "o:1", "data": data });
    served.post("/v1/events", "", &event).await;
    let sent = deliveries(&served, &made["id"], "completed", 1).await;
    served.post("/v1/kinds", "", &json!({ "name": "report" })).await;
    let nightly = json!({ "name": "nightly", "kind": "report", "cron": "0 0 1 1 *",
        "arguments": data });
    assert_eq!(served.post("/v1/periodic", "", &nightly).await.status(), StatusCode::OK);
    let admin = served.token("root", "admin").await;
    let operator = served.token("bob", "operator").await;
    let endpoint = &made["id"];
    let job = &sent[0]["id"];
    for path in [
        format!("/v1/jobs/{job}"),
        format!("/jobs/{job}"),
        format!("/v1/deliveries/{job}"),
        format!("/endpoints/{endpoint}/deliveries/{job}"),
        "/v1/periodic".to_owned(),
        "/v1/periodic/nightly".to_owned(),
    ] {
        let all = served.get(&path, &admin).await;
        let some = served.get(&path, &operator).await;
        let all = all.text().await.unwrap();
        let some = some.text().await.unwrap();
        assert!(all.contains("a@b.example"), "{path}: {all}");
        assert!(!some.contains("a@b.example") && some.contains("•••"), "{path}: {some}");
    }
    // A portal shows whole payloads.
    let link = json!({ "tenant": "" });
    let (status, problem) =
        read_json(served.post("/v1/portal/links", &operator, &link).await).await;
    assert_eq!(status, StatusCode::FORBIDDEN, "{problem}");
    let made = served.post("/v1/portal/links", &admin, &link).await;
    assert_eq!(made.status(), StatusCode::CREATED);
}

#[tokio::test]
async fn only_admins_see_redacted_values_and_sighup_reloads_the_rules() {
    let program = Program::migrated().await;
    let file = std::env::temp_dir().join(format!("postrider-{}.toml", program.db.name()));
    std::fs::write(&file, "redact = \"email\"").unwrap();
    let served = Served::serve(program, &["--config", file.to_str().unwrap()]).await;
    declare(&served).await;
    let kind = json!({ "name": "report" });
    served.post("/v1/kinds", "", &kind).await;
    let data = json!({ "email": "a@b.example", "to": [{ "phone": "555-1" }], "total": 3 });
    let event = json!({ "type": "order.placed", "subject": "o:1", "data": data });
    served.post("/v1/events?wait=30", "", &event).await;
    served.post("/v1/jobs", "", &json!({ "kind": "report", "arguments": data })).await;
    let admin = served.token("root", "admin").await;
    let operator = served.token("bob", "operator").await;
    let seen = async |path: &str, token: &str| served.get(path, token).await.text().await.unwrap();
    for path in ["/v1/events/1", "/events/1", "/v1/jobs/1", "/jobs/1"] {
        let all = seen(path, &admin).await;
        let some = seen(path, &operator).await;
        assert!(all.contains("a@b.example") && all.contains("555-1"), "{path}: {all}");
        assert!(!some.contains("a@b.example") && some.contains("555-1"), "{path}: {some}");
        assert!(some.contains("•••"), "{path}: {some}");
    }
    // What cannot be changes nothing.
    std::fs::write(&file, "redact = \"a..b\"").unwrap();
    served.running.signal(Signal::SIGHUP);
    served.running.wait_for("configuration not reloaded").await;
    assert!(!seen("/v1/events/1", &operator).await.contains("a@b.example"));
    std::fs::write(&file, "redact = \"$.to.*.phone\"").unwrap();
    served.running.signal(Signal::SIGHUP);
    wait_until("the new rules hold", PATIENCE, async || {
        let text = seen("/v1/events/1", &operator).await;
        let is_so = text.contains("a@b.example") && !text.contains("555-1");
        is_so.then_some(()).ok_or(text)
    })
    .await;
    std::fs::remove_file(&file).unwrap();
}

#[tokio::test]
async fn bytes_are_also_masked_in_the_receivers_response() {
    let served = Served::serve(Program::migrated().await, &["--redact", "email"]).await;
    declare(&served).await;
    let new = json!({ "url": echo().await, "types": ["**"], "format": "structured" });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    let record = "select postrider.record('order.placed', 'o:1', body => 'the secret text',
        content_type => 'text/plain')";
    served.program.client.execute(record, &[]).await.unwrap();
    let sent = deliveries(&served, &made["id"], "completed", 1).await;
    let admin = served.token("root", "admin").await;
    let viewer = served.token("eve", "viewer").await;
    let bytes = "dGhlIHNlY3JldCB0ZXh0";
    for path in [
        format!("/v1/deliveries/{}", sent[0]["id"]),
        format!("/endpoints/{}/deliveries/{}", made["id"], sent[0]["id"]),
    ] {
        let all = served.get(&path, &admin).await;
        let some = served.get(&path, &viewer).await;
        let all = all.text().await.unwrap();
        let some = some.text().await.unwrap();
        assert!(all.contains(bytes), "{path}: {all}");
        assert!(!some.contains(bytes) && some.contains("•••"), "{path}: {some}");
    }
}

#[tokio::test]
async fn endpoint_filter_errors_are_shown_only_to_admins() {
    let served = Served::serve(Program::migrated().await, &["--redact", "email"]).await;
    declare(&served).await;
    let filter = "$.data.email.datetime()";
    let new = json!({ "url": echo().await, "types": ["**"], "filter": filter });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    let data = json!({ "email": "ann@b.example" });
    let event = json!({ "type": "order.placed", "subject": "o:1", "data": data });
    served.post("/v1/events", "", &event).await;
    let failed = deliveries(&served, &made["id"], "discarded", 1).await;
    let admin = served.token("root", "admin").await;
    let viewer = served.token("eve", "viewer").await;
    let endpoint = &made["id"];
    let job = &failed[0]["id"];
    for path in [
        format!("/v1/deliveries?endpoint={endpoint}"),
        format!("/endpoints/{endpoint}"),
        format!("/v1/deliveries/{job}"),
        format!("/endpoints/{endpoint}/deliveries/{job}"),
        "/v1/jobs?state=discarded".to_owned(),
        "/jobs?state=discarded".to_owned(),
        format!("/v1/jobs/{job}"),
        format!("/jobs/{job}"),
    ] {
        let all = served.get(&path, &admin).await;
        let some = served.get(&path, &viewer).await;
        let all = all.text().await.unwrap();
        let some = some.text().await.unwrap();
        assert!(all.contains("ann@b.example"), "{path}: {all}");
        assert!(!some.contains("ann@") && some.contains("•••"), "{path}: {some}");
    }
}

#[tokio::test]
async fn a_header_that_the_receiver_repeats_is_not_stored() {
    let served = Served::start().await;
    declare(&served).await;
    let headers = json!({ "authorization": "Bearer sealed-value" });
    let new = json!({ "url": echo().await, "types": ["**"], "headers": headers });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    // This receiver repeats the payload, in its body and in a header.
    let event = json!({ "type": "order.placed", "subject": "o:1", "data": "sealed-value" });
    served.post("/v1/events", "", &event).await;
    deliveries(&served, &made["id"], "completed", 1).await;
    let stored = "select count(*) from postrider.job_history
        where output::text ~ '•••' and output::text !~ 'sealed'";
    assert_eq!(served.program.count(stored).await, 1);
}
