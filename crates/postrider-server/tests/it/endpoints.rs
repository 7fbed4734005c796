//! Endpoints and deliveries over the HTTP API.

use postrider_testkit::wait_until;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;

use crate::http::{Served, read_json};
use crate::program::{PATIENCE, Running};

/// A receiver of webhooks on this machine, and its address.
pub(crate) async fn receiver(served: &Served, more: &[&str]) -> (Running, String) {
    let arguments = [&["listen", "--json", "--address", "127.0.0.1:0"], more].concat();
    let running = served.program.start(&arguments);
    let line = running.wait_for("listening on").await;
    let url = line.split_whitespace().find(|word| word.starts_with("http")).unwrap();
    let url = url.trim_end_matches(';').to_owned();
    (running, url)
}

/// Declares an external type.
pub(crate) async fn declare(served: &Served) {
    let types = json!([{ "name": "order.placed", "exposure": "external" }]);
    assert_eq!(served.post("/v1/types", "", &types).await.status(), StatusCode::OK);
}

/// The deliveries of an endpoint once so many of them have ended in a state.
pub(crate) async fn deliveries(served: &Served, id: &Value, state: &str, count: usize) -> Value {
    let path = format!("/v1/deliveries?endpoint={id}&state={state}");
    wait_until("the deliveries have come to that", PATIENCE, async || {
        let (_, page) = read_json(served.get(&path, "").await).await;
        let found = page["items"].as_array().map_or(0, Vec::len);
        (found == count).then(|| page["items"].clone()).ok_or(page.to_string())
    })
    .await
}

#[tokio::test]
async fn an_endpoint_is_created_updated_tested_and_deleted_and_its_secrets_are_shown_once() {
    let served = Served::start().await;
    let (_receiver, url) = receiver(&served, &[]).await;
    let new = json!({ "url": url, "types": ["order.**"], "tenant": "acme", "filter": "$.data" });
    let (status, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    assert_eq!(status, StatusCode::CREATED, "{made}");
    let first = made["secret"].as_str().unwrap().to_owned();
    let id = &made["id"];
    let at = format!("/v1/endpoints/{}", made["id"]);
    let call = async |method: Method, rest: &str, body: Value| {
        read_json(served.send(method, &format!("{at}{rest}"), "", &body).await).await
    };
    // What is left out stays, and null takes away.
    let change = json!({ "filter": null, "rate": { "jobs": 10, "per_ms": 1000 } });
    let (_, changed) = call(Method::PATCH, "", change).await;
    assert_eq!((&changed["filter"], &changed["types"]), (&Value::Null, &json!(["order.**"])));
    assert_eq!(changed["rate"]["jobs"], 10);
    let (_, tested) = call(Method::POST, "/test", json!({})).await;
    assert_eq!((&tested["delivered"], &tested["status"]), (&json!(true), &json!(200)));
    let (_, rotated) = call(Method::POST, "/rotate", json!({ "overlap_s": 60 })).await;
    let second = rotated["secret"].as_str().unwrap();
    assert!(first.starts_with("whsec_") && second.starts_with("whsec_") && first != second);
    let (_, disabled) = call(Method::POST, "/disable", json!({ "reason": "a holiday" })).await;
    assert_eq!(disabled["disabled_reason"], "a holiday");
    assert_eq!(call(Method::POST, "/enable", json!({})).await.1["state"], "healthy");
    let shown = served.get(&at, "").await.text().await.unwrap();
    assert!(!shown.contains("whsec_") && shown.contains("old_secret_expires_at"), "{shown}");
    let listed = async |tenant: &str| {
        let path = format!("/v1/endpoints?tenant={tenant}");
        read_json(served.get(&path, "").await).await.1["items"].as_array().unwrap().len()
    };
    assert_eq!((listed("acme").await, listed("other").await), (1, 0));
    let gone = served.send(Method::DELETE, &at, "", &json!({})).await;
    assert_eq!(gone.status(), StatusCode::NO_CONTENT);
    assert_eq!(served.get(&at, "").await.status(), StatusCode::NOT_FOUND);
    let noted = "select string_agg(action, ' ' order by id) from postrider.audit
        where target = 'endpoint/' || $1::text";
    let row = served.program.client.query_one(noted, &[&id.to_string()]).await.unwrap();
    let expected = "endpoint.create endpoint.update endpoint.test endpoint.rotate endpoint.disable \
                    endpoint.enable endpoint.delete";
    assert_eq!(row.get::<_, &str>(0), expected);
}

#[tokio::test]
async fn a_delivery_is_looked_at_and_sent_again_and_what_was_missed_is_counted_first() {
    let served = Served::start().await;
    declare(&served).await;
    let (receiver, url) = receiver(&served, &[]).await;
    let new = json!({ "url": url, "types": ["order.**"] });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    let id = &made["id"];
    served.program.ok(&["record", "order.placed", "order:1"]).await;
    let sent = deliveries(&served, id, "completed", 1).await;
    let at = format!("/v1/deliveries/{}", sent[0]["id"]);
    let (_, shown) = read_json(served.get(&at, "").await).await;
    assert_eq!(shown["attempts"][0]["report"]["status"], 200, "{shown}");
    let (status, again) =
        read_json(served.post(&format!("{at}/redeliver"), "", &json!({})).await).await;
    assert_eq!((status, &again["result"]), (StatusCode::OK, &json!("sent_again")));
    deliveries(&served, id, "completed", 2).await;
    let event = sent[0]["event_id"].as_str().unwrap();
    let repeated = receiver.out().iter().filter(|line| line.contains(event)).count();
    assert_eq!(repeated, 2, "the same webhook id");
    let (_, got) = read_json(served.get(&format!("/v1/events/{event}/endpoints"), "").await).await;
    assert_eq!((&got[0]["endpoint_id"], &got[0]["state"]), (id, &json!("completed")));
    // One that is missed while the endpoint is disabled.
    let disabled = served.post(&format!("/v1/endpoints/{id}/disable"), "", &json!({})).await;
    assert_eq!(disabled.status(), StatusCode::OK);
    let missed = json!({ "type": "order.placed", "subject": "order:2" });
    let (_, missed) = read_json(served.post("/v1/events?wait=30", "", &missed).await).await;
    // The second stage of the fan-out finds that nobody wants it.
    served.program.wait_for_count("all is done", "select count(*) from postrider.job", 0).await;
    let since = (OffsetDateTime::now_utc() - time::Duration::hours(1)).format(&Rfc3339).unwrap();
    let recover = async |dry_run: bool| {
        let asked = json!({ "endpoint": id, "since": since, "dry_run": dry_run });
        read_json(served.post("/v1/deliveries/redeliver", "", &asked).await).await
    };
    assert_eq!(recover(true).await.0, StatusCode::CONFLICT, "it is disabled");
    let why = format!("/v1/endpoints/{id}/why/{}", missed["id"].as_str().unwrap());
    assert_eq!(read_json(served.get(&why, "").await).await.1["answer"], "disabled");
    served.post(&format!("/v1/endpoints/{id}/enable"), "", &json!({})).await;
    let one = json!({ "events": 1, "unverified": 0, "before_creation": 0, "next": null });
    assert_eq!((recover(true).await.1, recover(false).await.1), (one.clone(), one));
    deliveries(&served, id, "completed", 3).await;
    assert_eq!(recover(true).await.1["events"], 0);
}

#[tokio::test]
async fn without_a_master_key_an_endpoint_is_refused_with_what_to_do() {
    let served = Served::start().await;
    let program = served.program;
    let running = program.start(&["serve", "--json", "--listen", "127.0.0.1:0"]);
    let ready: Value = serde_json::from_str(&running.wait_for("http_url").await).unwrap();
    let url = format!("{}/v1/endpoints", ready["http_url"].as_str().unwrap());
    let new = json!({ "url": "https://example.com", "types": ["**"] });
    let answer = served.client.post(url).json(&new).send().await.unwrap();
    let (status, problem) = read_json(answer).await;
    assert_eq!(status, StatusCode::SERVICE_UNAVAILABLE);
    assert!(problem["hint"].as_str().unwrap().contains("POSTRIDER_MASTER_KEY"), "{problem}");
}
