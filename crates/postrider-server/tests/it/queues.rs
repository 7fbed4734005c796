//! Queues over HTTP.

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use crate::http::{Served, read_json};

#[tokio::test]
async fn a_queue_is_limited_paused_and_drained_by_those_who_may_and_each_change_is_audited() {
    let served = Served::start().await;
    served.program.ok(&["jobs", "declare", "report", "--queue", "slow", "--sink", "pull"]).await;
    served.program.ok(&["jobs", "enqueue", "report"]).await;
    let admin = served.token("root", "admin").await;
    let operator = served.token("ann", "operator").await;
    let viewer = served.token("eve", "viewer").await;
    let queue = async || {
        let (_, all) = read_json(served.get("/v1/queues", &viewer).await).await;
        let slow = all["queues"].as_array().unwrap().iter().find(|queue| queue["name"] == "slow");
        (slow.unwrap()["running_max"].as_i64(), slow.unwrap()["paused_at"].is_string())
    };
    let limit = json!({"running_max": 4});
    let none = Value::Null;
    for (method, action, token, body, status, after) in [
        (Method::PUT, "limit", &operator, &limit, 403, (None, false)),
        (Method::PUT, "limit", &admin, &json!({"running_max": 0}), 400, (None, false)),
        (Method::PUT, "limit", &admin, &limit, 204, (Some(4), false)),
        (Method::POST, "pause", &viewer, &none, 403, (Some(4), false)),
        (Method::POST, "pause", &operator, &none, 204, (Some(4), true)),
        (Method::DELETE, "limit", &admin, &none, 204, (None, true)),
        (Method::POST, "resume", &operator, &none, 204, (None, false)),
    ] {
        let response = served.send(method, &format!("/v1/queues/slow/{action}"), token, body).await;
        assert_eq!((response.status().as_u16(), queue().await), (status, after), "{action}");
    }
    let (_, audit) = read_json(served.get("/v1/audit?target=queue/slow", &admin).await).await;
    let actions =
        Value::from_iter(audit["items"].as_array().unwrap().iter().map(|e| e["action"].clone()));
    assert_eq!(actions, json!(["queue.resume", "queue.limit", "queue.pause", "queue.limit"]));

    let (_, left) = read_json(served.get("/v1/queues/slow/drain", &viewer).await).await;
    assert_eq!(left["jobs"]["at_least"], 1, "{left}");
    let (_, jobs) = read_json(served.post("/v1/kinds/report/pull", &admin, &json!({})).await).await;
    for (outputs, status) in [(json!([]), 400), (json!([{"rows": 7}]), 200)] {
        let done = json!({"receipts": [jobs[0]["receipt"]], "outputs": outputs});
        assert_eq!(served.post("/v1/pull/acknowledge", &admin, &done).await.status(), status);
    }
    let stored = "select count(*) from postrider.job_history where output = '{\"rows\": 7}'";
    assert_eq!(served.program.count(stored).await, 1);
    let (_, left) = read_json(served.get("/v1/queues/slow/drain?wait=30", &viewer).await).await;
    assert_eq!(left["jobs"]["at_least"], 0, "{left}");
    let too_long = served.get("/v1/queues/slow/drain?wait=31", &viewer).await;
    assert_eq!(too_long.status(), StatusCode::BAD_REQUEST);
}
