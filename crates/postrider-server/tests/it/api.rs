//! The HTTP API: requests, responses and authorization.

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use crate::http::{Served, read_json};

/// The operations of the document: method, path, and whether they need a body.
async fn operations(served: &Served) -> Vec<(Method, String, bool)> {
    let document: Value = served.get("/v1/openapi.json", "").await.json().await.unwrap();
    let mut all = Vec::new();
    for (path, item) in document["paths"].as_object().unwrap() {
        for method in [Method::GET, Method::POST, Method::PUT, Method::DELETE, Method::PATCH] {
            let operation = &item[method.as_str().to_lowercase()];
            if operation.is_object() {
                all.push((method, path.clone(), operation["requestBody"].is_object()));
            }
        }
    }
    assert!(all.len() > 30, "only {} operations", all.len());
    all
}

#[tokio::test]
async fn a_viewer_can_change_nothing_and_a_producer_sees_nothing() {
    let served = Served::start().await;
    let viewer = served.token("eve", "viewer").await;
    let producer = served.token("shop", "producer").await;
    let call = async |method: &Method, path: &str, has_body: bool, token: &str| {
        let path = path.replace("{id}", "1").replace("{event}", "1").replace("{name}", "eve");
        let request = served.client.request(method.clone(), format!("{}{path}", served.url));
        let request = if has_body { request.json(&json!({})) } else { request };
        request.bearer_auth(token).send().await.unwrap().status()
    };
    for (method, path, has_body) in operations(&served).await {
        let asked = format!("{method} {path}");
        // A preview is a question with a body. Its transactions can only read, as those of any
        // operation for viewers.
        let is_question = method == Method::GET || path.ends_with("/preview");
        let restricted = ["/v1/tokens", "/v1/erasures", "/v1/replays/preview"];
        let is_restricted = restricted.iter().any(|prefix| path.starts_with(prefix));
        let status = call(&method, &path, has_body, &viewer).await;
        let is_refused = status == StatusCode::FORBIDDEN;
        assert_eq!(is_refused, !is_question || is_restricted, "viewer: {asked}: {status}");
        let status = call(&method, &path, has_body, &producer).await;
        let is_produced = [
            "POST /v1/events",
            "POST /v1/events/batch",
            "POST /v1/jobs",
            "POST /v1/jobs/batch",
            "POST /v1/groups/close",
        ];
        let is_refused = status == StatusCode::FORBIDDEN;
        assert_eq!(is_refused, !is_produced.contains(&&*asked), "producer: {asked}: {status}");
    }
    let by_them = "select count(*) from postrider.audit where actor in ('eve', 'shop')";
    assert_eq!(served.program.count(by_them).await, 0);
}

#[tokio::test]
async fn an_event_keeps_its_digits_and_its_trace_and_its_fan_out_can_be_awaited() {
    let served = Served::start().await;
    let types = json!([{ "name": "order.placed" }]);
    assert_eq!(served.post("/v1/types", "", &types).await.status(), StatusCode::OK);
    let subscription = json!({ "name": "mail", "globs": ["order.*"] });
    let created = served.post("/v1/subscriptions", "", &subscription).await;
    assert_eq!(created.status(), StatusCode::CREATED);
    let data = r#"{"amount":1234567890.123456789012345678901234567890}"#;
    let id = "5f0c7a1e-3d6b-4e0f-9a35-000000000001";
    let body = format!(r#"{{"type":"order.placed","subject":"o:1","id":"{id}","data":{data}}}"#);
    let trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
    let record = || {
        let url = format!("{}/v1/events?wait=30", served.url);
        served.client.post(url).header("traceparent", trace).body(body.clone()).send()
    };
    let (status, recorded) = read_json(record().await.unwrap()).await;
    let expected = json!({ "id": id, "fanned_out": true });
    assert_eq!((status, &recorded), (StatusCode::CREATED, &expected));
    assert_eq!(
        read_json(record().await.unwrap()).await.1,
        expected,
        "the same id twice is one event"
    );
    assert_eq!(served.program.count("select count(*) from postrider.event").await, 1);
    let shown = served.get(&format!("/v1/events/{id}"), "").await.text().await.unwrap();
    assert!(shown.contains("1234567890.123456789012345678901234567890"), "{shown}");
    let shown: Value = serde_json::from_str(&shown).unwrap();
    assert_eq!(shown["event"]["headers"]["traceparent"], trace);
    assert_eq!(shown["jobs"][0]["subscription"], "mail");
    let taken = body.replace("o:1", "o:2");
    let (status, problem) = read_json(
        served.client.post(format!("{}/v1/events", served.url)).body(taken).send().await.unwrap(),
    )
    .await;
    assert_eq!(
        (status, &problem["type"]),
        (StatusCode::CONFLICT, &json!("urn:postrider:id_taken"))
    );
}

#[tokio::test]
async fn lists_are_paginated_and_bulk_cancels_are_counted_first() {
    let served = Served::start().await;
    let kind = served.post("/v1/kinds", "", &json!({ "name": "report" })).await;
    assert_eq!(read_json(kind).await.1["result"], "declared");
    for number in 0..5 {
        let job = json!({ "kind": "report", "arguments": { "number": number } });
        assert_eq!(served.post("/v1/jobs", "", &job).await.status(), StatusCode::CREATED);
    }
    let mut seen = Vec::new();
    let mut next = Value::Null;
    loop {
        let before = next.as_i64().map(|next| format!("&before={next}")).unwrap_or_default();
        let (_, page) = read_json(served.get(&format!("/v1/jobs?limit=2{before}"), "").await).await;
        seen.extend(
            page["items"].as_array().unwrap().iter().map(|job| job["id"].as_i64().unwrap()),
        );
        next = page["next"].clone();
        if next.is_null() {
            break;
        }
    }
    assert!(seen.len() == 5 && seen.is_sorted_by(|a, b| a > b), "{seen:?}");
    let bulk = json!({ "action": "cancel", "subscription": "report" });
    let count =
        async |path: &str| read_json(served.post(path, "", &bulk).await).await.1["jobs"].clone();
    assert_eq!(count("/v1/jobs/bulk/preview").await, 5);
    let further = json!({ "action": "cancel", "after": "finished.0.0" });
    let (_, none) = read_json(served.post("/v1/jobs/bulk/preview", "", &further).await).await;
    assert_eq!(none, json!({ "jobs": 0, "is_all": true, "next": null }));
    assert_eq!(count("/v1/jobs/bulk").await, 5);
    assert_eq!(count("/v1/jobs/bulk/preview").await, 0);
    let again = served.post(&format!("/v1/jobs/{}/cancel", seen[0]), "", &json!({})).await;
    assert_eq!(again.status(), StatusCode::CONFLICT);
}

#[tokio::test]
async fn an_idempotency_key_deduplicates_a_repeat_and_rejects_a_different_request() {
    let served = Served::start().await;
    served.post("/v1/kinds", "", &json!({ "name": "report" })).await;
    served.post("/v1/types", "", &json!([{ "name": "order.placed" }])).await;
    let call = async |path: &str, key: &str, body: &Value| {
        let request = served.client.post(format!("{}{path}", served.url)).json(body);
        read_json(request.header("idempotency-key", key).send().await.unwrap()).await
    };
    let event = json!({ "type": "order.placed", "subject": "o:1" });
    let endpoint = json!({ "url": "https://example.com/", "types": ["**"] });
    let other = |body: &Value, field: &str, value: Value| {
        let mut body = body.clone();
        body[field] = value;
        body
    };
    for (path, table, body, odd) in [
        ("/v1/jobs", "job", json!({ "kind": "report" }), ("tenant", json!("a"))),
        ("/v1/events", "event", event.clone(), ("subject", json!("o:2"))),
        ("/v1/events/batch", "event", json!([event, event]), ("", Value::Null)),
        ("/v1/endpoints", "endpoint", endpoint, ("description", json!("x"))),
    ] {
        let count = format!("select count(*) from postrider.{table}");
        let first = call(path, "k", &body).await;
        let before = served.program.count(&count).await;
        let again = call(path, "k", &body).await;
        assert!(first.0.is_success() && again.0.is_success(), "{path}: {first:?} {again:?}");
        assert_eq!(served.program.count(&count).await, before, "{path}");
        match path {
            "/v1/endpoints" => {
                assert_eq!((&first.1["id"], &again.1["secret"]), (&again.1["id"], &Value::Null));
            }
            _ => assert_eq!(first.1, again.1, "{path}"),
        }
        if body.is_object() {
            let (status, _) = call(path, "k", &other(&body, odd.0, odd.1)).await;
            assert_eq!(status, StatusCode::CONFLICT, "{path}");
        }
        let third = call(path, "another", &body).await;
        assert!(served.program.count(&count).await > before, "{path}: {third:?}");
    }
}

#[tokio::test]
async fn an_event_that_nobody_is_there_to_handle_is_refused_before_it_is_recorded() {
    let served = Served::start().await;
    served.post("/v1/types", "", &json!([{ "name": "order.placed" }])).await;
    let event = json!({ "type": "order.placed", "subject": "o:1" });
    let refused = read_json(served.post("/v1/events?handled_by=nobody", "", &event).await).await;
    assert_eq!(refused.0, StatusCode::NOT_FOUND, "{refused:?}");
    assert_eq!(served.program.count("select count(*) from postrider.event").await, 0);
}

#[tokio::test]
async fn an_error_says_what_was_wrong_where_and_what_to_do() {
    let served = Served::start().await;
    let undeclared = json!({ "type": "order.placed", "subject": "o:1" });
    let (status, problem) = read_json(served.post("/v1/events", "", &undeclared).await).await;
    assert_eq!(status, StatusCode::BAD_REQUEST);
    assert_eq!(problem["type"], "urn:postrider:undeclared_type");
    assert!(problem["detail"].as_str().unwrap().contains("order.placed"), "{problem}");
    for (path, words) in [
        ("/v1/jobs?limit=0", "limit"),
        ("/v1/jobs?state=lost", "not one of pending"),
        ("/v1/jobs?colour=red", "colour"),
        ("/v1/events?type=a..b", "glob"),
        ("/v1/jobs/one", "one"),
    ] {
        let (status, problem) = read_json(served.get(path, "").await).await;
        assert_eq!(status, StatusCode::BAD_REQUEST, "{path}");
        assert!(problem["detail"].as_str().unwrap().contains(words), "{path}: {problem}");
    }
    let (status, _) = read_json(served.get("/v1/nothing", "").await).await;
    assert_eq!(status, StatusCode::NOT_FOUND);
    let text = served.client.post(format!("{}/v1/events", served.url));
    let text = text.header("content-type", "text/plain").body("x").send().await.unwrap();
    assert_eq!(text.status(), StatusCode::UNSUPPORTED_MEDIA_TYPE);
}

#[tokio::test]
async fn a_consumer_pulls_events_and_acknowledges_them_once() {
    let served = Served::start().await;
    let declared = json!([{ "name": "order.placed", "exposure": "external" }]);
    served.post("/v1/types", "", &declared).await;
    let subscription = json!({ "name": "shop", "globs": ["order.*"], "sink": "pull" });
    let created = served.post("/v1/subscriptions", "", &subscription).await;
    assert_eq!(created.status(), StatusCode::CREATED);
    let event = json!({ "type": "order.placed", "subject": "o:1" });
    served.post("/v1/events?wait=30", "", &event).await;
    let token = served.token("client", "consumer").await;
    let path = "/v1/subscriptions/shop/pull";
    let (_, pulled) =
        read_json(served.post(path, &token, &json!({ "wait_ms": 30000 })).await).await;
    assert_eq!(pulled[0]["event"]["subject"], "o:1");
    let receipts = json!({ "receipts": [pulled[0]["receipt"]] });
    let done =
        async || read_json(served.post("/v1/pull/acknowledge", &token, &receipts).await).await.1;
    assert_eq!((done().await, done().await), (json!(["taken"]), json!(["stale"])));
    assert_eq!(read_json(served.post(path, &token, &json!({})).await).await.1, json!([]));
    assert_eq!(served.get("/v1/jobs", &token).await.status(), StatusCode::FORBIDDEN);
}
