//! Idempotency: requests that are repeated because their outcome was unknown.

use reqwest::StatusCode;
use serde_json::json;

use crate::endpoints::{declare, deliveries, receiver};
use crate::http::{Served, read_json};

#[tokio::test]
async fn manual_runs_and_resends_happen_once_per_idempotency_key() {
    let served = Served::start().await;
    declare(&served).await;
    let (_receiver, url) = receiver(&served, &[]).await;
    let new = json!({ "url": url, "types": ["**"] });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    served.program.ok(&["record", "order.placed", "o:1"]).await;
    let sent = deliveries(&served, &made["id"], "completed", 1).await;
    served.post("/v1/kinds", "", &json!({ "name": "report" })).await;
    for name in ["nightly", "weekly"] {
        let new = json!({ "name": name, "kind": "report", "cron": "0 0 1 1 *" });
        assert_eq!(served.post("/v1/periodic", "", &new).await.status(), StatusCode::OK);
    }
    let call = async |path: &str, key: &str| {
        let request = served.client.post(format!("{}{path}", served.url));
        read_json(request.header("idempotency-key", key).send().await.unwrap()).await
    };
    let count = async |sql: &str| served.program.count(sql).await;
    let redeliver = format!("/v1/deliveries/{}/redeliver", sent[0]["id"]);
    let redelivered = "select (select count(*) from postrider.job where origin = 'redeliver')
        + (select count(*) from postrider.job_history where origin = 'redeliver')";
    let ran = "select count(*) from postrider.job where key = 'nightly'";
    for (path, done) in [("/v1/periodic/nightly/run", ran), (redeliver.as_str(), redelivered)] {
        let first = call(path, "k").await;
        assert_eq!(first.0, StatusCode::OK, "{path}: {first:?}");
        assert_eq!((call(path, "k").await, count(done).await), (first, 1), "{path}");
        assert_eq!(call(path, "another").await.0, StatusCode::OK, "{path}");
        assert_eq!(count(done).await, 2, "{path}");
    }
    deliveries(&served, &made["id"], "completed", 3).await;
    // The key stands for the first request alone.
    assert_eq!(call("/v1/periodic/weekly/run", "k").await.0, StatusCode::CONFLICT);
}

#[tokio::test]
async fn an_event_that_is_sent_again_within_another_span_is_the_same_event() {
    let served = Served::start().await;
    declare(&served).await;
    let event = json!({ "type": "order.placed", "subject": "o:1" });
    let record = async |span: u8| {
        let trace = format!("00-0af7651916cd43dd8448eb211c80319c-b7ad6b71692033{span:02x}-01");
        let request = served.client.post(format!("{}/v1/events", served.url)).json(&event);
        let request = request.header("traceparent", trace).header("idempotency-key", "k");
        read_json(request.send().await.unwrap()).await
    };
    let first = record(1).await;
    assert_eq!(first.0, StatusCode::CREATED, "{first:?}");
    assert_eq!(record(2).await, first);
    assert_eq!(served.program.count("select count(*) from postrider.event").await, 1);
}

#[tokio::test]
async fn a_deduplicated_job_gets_the_same_response_when_repeated() {
    let served = Served::start().await;
    served.post("/v1/kinds", "", &json!({ "name": "report" })).await;
    let job = json!({ "kind": "report", "unique_by": [] });
    let enqueue = async |key: &str| {
        let request = served.client.post(format!("{}/v1/jobs", served.url)).json(&job);
        read_json(request.header("idempotency-key", key).send().await.unwrap()).await
    };
    assert_eq!(enqueue("one").await.1["result"], "inserted");
    let second = enqueue("two").await;
    assert_eq!((second.0, &second.1["result"]), (StatusCode::CREATED, &json!("exists")));
    assert_eq!(enqueue("two").await, second);
}

#[tokio::test]
async fn a_token_does_not_inherit_the_idempotency_keys_of_an_earlier_namesake() {
    let served = Served::start().await;
    declare(&served).await;
    served.post("/v1/kinds", "", &json!({ "name": "report" })).await;
    let requests = [
        ("/v1/jobs", json!({ "kind": "report" })),
        ("/v1/events", json!({ "type": "order.placed", "subject": "o:1" })),
        ("/v1/events/batch", json!([{ "type": "order.placed", "subject": "o:1" }])),
    ];
    let ask = async |token: &str, path: &str, body: &serde_json::Value, key: &str| {
        let request = served.client.post(format!("{}{path}", served.url)).json(body);
        read_json(request.bearer_auth(token).header("idempotency-key", key).send().await.unwrap())
            .await
    };
    let made = "select (select count(*) from postrider.event) + count(*) from postrider.job
        where subscription_id = (select id from postrider.subscription where name = 'report')";
    let mut answers = Vec::new();
    // The names of the machine itself are as good as any.
    for name in ["ci", "ci", "local"] {
        let token = served.token(name, "producer").await;
        for (path, body) in &requests {
            let before = served.program.count(made).await;
            let first = ask(&token, path, body, path).await;
            assert!(first.0.is_success(), "{name}: {path}: {first:?}");
            assert_eq!(ask(&token, path, body, path).await, first, "{name}: {path}");
            assert_eq!(served.program.count(made).await, before + 1, "{name}: {path}");
            assert!(!answers.contains(&first), "{name}: {path}: {first:?}");
            answers.push(first);
        }
        // Another request under a key that only the earlier one has used is no conflict either.
        let other = json!({ "kind": "report", "tenant": format!("{name}{}", answers.len()) });
        assert!(ask(&token, "/v1/jobs", &other, "other").await.0.is_success(), "{name}");
        served.program.ok(&["tokens", "revoke", name]).await;
    }
}
