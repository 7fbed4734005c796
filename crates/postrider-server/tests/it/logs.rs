//! Structured JSON logs.

use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::endpoints::{declare, deliveries, receiver};
use crate::http::{Served, read_json};
use crate::program::Program;

/// What must be in no log.
const SECRET: &str = "4000-1234-5678-9017";

#[tokio::test]
async fn each_line_is_json_and_none_has_a_payload_whatever_fails() {
    let program = Program::migrated().await;
    let served = Served::serve(program, &["--log-format", "json", "-vvv"]).await;
    declare(&served).await;
    let (_receiver, url) = receiver(&served, &["--answer", "404"]).await;
    let new = json!({ "url": url, "types": ["**"], "permanent_statuses": [404] });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    let event =
        |data: &str| json!({ "type": "order.placed", "subject": "o:1", "data": { "card": data } });
    let recorded = served.post("/v1/events", "", &event(SECRET)).await;
    assert_eq!(recorded.status(), StatusCode::CREATED);
    deliveries(&served, &made["id"], "discarded", 1).await;
    // Nor one that the database refuses.
    let refused = served.post("/v1/events", "", &event(&format!("{SECRET}\0"))).await;
    assert_eq!(refused.status(), StatusCode::BAD_REQUEST);
    served.running.wait_for("fanned out").await;
    for line in served.running.err() {
        let is_json = serde_json::from_str::<Value>(&line).is_ok_and(|line| line.is_object());
        assert!(is_json && !line.contains(SECRET), "{line}");
    }
}
