//! Access to pulled jobs. The workers for Python and Node are tested in `manual/clients.rs`.

use reqwest::StatusCode;
use serde_json::json;

use crate::http::{Served, read_json};

#[tokio::test]
async fn a_consumer_pulls_a_kind_only_after_an_operator_has_opened_it() {
    let served = Served::start().await;
    let operator = served.token("alice", "operator").await;
    let consumer = served.token("mailer", "consumer").await;
    let kind = json!({ "name": "mail.receipt", "sink": "pull" });
    assert_eq!(served.post("/v1/kinds", &consumer, &kind).await.status(), StatusCode::FORBIDDEN);
    assert_eq!(served.post("/v1/kinds", &operator, &kind).await.status(), StatusCode::OK);
    served.program.ok(&["jobs", "enqueue", "mail.receipt", "--arguments", "[7]"]).await;
    let path = "/v1/kinds/mail.receipt/pull";
    for role in ["viewer", "producer"] {
        let token = served.token(role, role).await;
        assert_eq!(served.post(path, &token, &json!({})).await.status(), StatusCode::FORBIDDEN);
    }
    let (_, problem) =
        read_json(served.post(path, &consumer, &json!({ "jobs_max": 0 })).await).await;
    assert_eq!(problem["field"], "jobs_max");
    let (_, jobs) = read_json(served.post(path, &consumer, &json!({})).await).await;
    assert_eq!((&jobs[0]["arguments"], &jobs[0]["timeout_ms"]), (&json!([7]), &json!(60_000)));
}
