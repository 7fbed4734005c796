//! Backpressure on the command line, over HTTP, and in the doctor, the panel and the metrics.

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use crate::http::{Served, read_json};
use crate::program::Program;

#[tokio::test]
async fn every_interface_reports_a_refusal_and_watched_tables_stay_writable() {
    let served = Served::start().await;
    let program = &served.program;
    served.post("/v1/types", "", &json!([{"name": "a"}])).await;
    program.ok(&["subscriptions", "create", "slow", "--type", "a"]).await;
    let event = json!({"type": "a", "subject": "s"});
    assert!(served.post("/v1/events", "", &event).await.status().is_success());
    let set = ["backpressure", "set", "--type", "a", "--backlog-max", "1"];
    program.ok(&set).await.says("refusing");

    program.run(&["record", "a", "s"]).await.code(4).complains("reached its limit of 1");
    program.feed(&["record", "--ndjson"], &event.to_string()).await.code(4);
    let response = served.post("/v1/events", "", &event).await;
    assert_eq!(response.headers()["retry-after"], "5");
    let (status, problem) = read_json(response).await;
    assert_eq!(status, StatusCode::TOO_MANY_REQUESTS);
    assert_eq!(problem["type"], "urn:postrider:backpressure");

    let limit = json!({"backlog_max": 7});
    served.send(Method::PUT, "/v1/backpressure/tenant/a%22b", "", &limit).await;
    program.run(&["doctor"]).await.says("type a: new events are refused");
    for (path, expected) in [
        ("/", "type a: new events are refused"),
        ("/v1/backpressure", r#""state":"refusing""#),
        ("/metrics", r#"postrider_backlog_refusing{limit="type/a"} 1"#),
        ("/metrics", r#"postrider_backlog_max{limit="tenant/a\"b"} 7"#),
    ] {
        let text = served.get(path, "").await.text().await.unwrap();
        assert!(text.contains(expected), "{path}: {text}");
    }

    program
        .client
        .batch_execute("create table public.item (id integer primary key)")
        .await
        .unwrap();
    program.ok(&["watch", "public.item", "a", "item:{id}"]).await;
    program.client.batch_execute("insert into public.item values (1)").await.unwrap();
    assert_eq!(program.count("select count(*) from postrider.event").await, 2);

    for expected in [StatusCode::NO_CONTENT, StatusCode::NOT_FOUND] {
        let path = "/v1/backpressure/type/a";
        assert_eq!(served.send(Method::DELETE, path, "", &Value::Null).await.status(), expected);
    }
    assert!(served.post("/v1/events", "", &event).await.status().is_success());
}

#[tokio::test]
async fn the_advice_for_a_refusing_tenant_names_the_handlers_that_record() {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "a"]).await;
    program.ok(&["record", "a", "s", "--tenant", "acme"]).await;
    program.ok(&["backpressure", "set", "--tenant", "acme", "--backlog-max", "1"]).await;
    program.run(&["doctor"]).await.says("limit the type that starts the chain");

    program.ok(&["backpressure", "remove", "--tenant", "acme"]).await;
    program.ok(&["types", "declare", "follows"]).await;
    program.ok(&["backpressure", "set", "--type", "a", "--backlog-max", "1"]).await;
    program.ok(&["record", "follows", "s", "--tenant", "acme"]).await;
    assert!(!program.run(&["doctor"]).await.out.contains("starts the chain"));
}
