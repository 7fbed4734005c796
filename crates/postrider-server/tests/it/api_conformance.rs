//! The HTTP API conforms to its OpenAPI document and withstands malformed input.

use std::path::Path;

use reqwest::StatusCode;
use serde_json::{Value, json};
use tokio::process::Command;

use crate::endpoints::declare;
use crate::http::{Served, read_json};

/// What is looked at in each answer.
const CHECKS: &str = "not_a_server_error,status_code_conformance,content_type_conformance,\
                      response_schema_conformance";

/// The program that asks, where `cargo xtask setup` puts it or in `PATH`.
fn schemathesis() -> Command {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let own = root.join("target/ci-tools/bin/schemathesis");
    Command::new(if own.is_file() { own } else { "schemathesis".into() })
}

/// The document without what would revoke the token of the run, call strangers, or only wait.
async fn document(served: &Served) -> Value {
    let mut document: Value = served.get("/v1/openapi.json", "").await.json().await.unwrap();
    let paths = document["paths"].as_object_mut().unwrap();
    for path in ["/v1/tokens/{name}", "/v1/endpoints/{id}/test"] {
        assert!(paths.remove(path).is_some(), "there is no {path}");
    }
    let items = paths.values_mut().filter_map(Value::as_object_mut);
    for operation in items.flat_map(serde_json::Map::values_mut) {
        if let Some(parameters) = operation.get_mut("parameters").and_then(Value::as_array_mut) {
            parameters.retain(|one| one["name"] != "wait" && one["name"] != "handled_by");
        }
    }
    let pull = document.pointer_mut("/components/schemas/PullOptions/properties").unwrap();
    assert!(pull.as_object_mut().unwrap().remove("wait_ms").is_some());
    document
}

#[tokio::test]
#[ignore = "long tier: needs schemathesis"]
async fn every_response_matches_the_openapi_document() {
    let served = Served::start().await;
    let token = served.token("schemathesis", "admin").await;
    // It leaves notes where it runs.
    let place = std::env::temp_dir().join(served.program.db.name());
    std::fs::create_dir(&place).unwrap();
    std::fs::write(place.join("openapi.json"), document(&served).await.to_string()).unwrap();
    let mut command = schemathesis();
    command.current_dir(&place).kill_on_drop(true).args(["run", "openapi.json"]);
    command.args(["--url", &served.url, "--header", &format!("Authorization: Bearer {token}")]);
    command.args(["--checks", CHECKS, "--phases", "examples,fuzzing"]);
    command.args(["--max-examples", postrider_testkit::by_tier("3", "20")]);
    command.args(["--seed", "1", "--request-timeout", "30", "--suppress-health-check", "all"]);
    let output = command.output().await;
    std::fs::remove_dir_all(&place).unwrap();
    let output = output.expect("schemathesis starts; `cargo xtask setup` installs it");
    let said = [output.stdout, output.stderr].concat();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&said));
    // Without its token it would have seen refusals alone.
    assert_eq!(served.get("/v1/me", &token).await.status(), StatusCode::OK);
}

#[tokio::test]
async fn input_that_cannot_be_stored_or_computed_is_a_client_error() {
    let served = Served::start().await;
    declare(&served).await;
    served.post("/v1/kinds", "", &json!({ "name": "report" })).await;
    for path in [
        "/v1/events?since=9999-12-31T23:59:59-23:59",
        "/v1/events?tenant=%00",
        "/v1/events/99999999999999999999",
        "/v1/groups?name=%00",
        "/v1/groups?limit=0",
        "/v1/jobs/%FF",
        "/v1/jobs?before=9223372036854775808",
        "/v1/types?after=%00",
        "/v1/periodic/%00",
        "/v1/keys?after=1.x",
    ] {
        let (status, problem) = read_json(served.get(path, "").await).await;
        assert_eq!(status, StatusCode::BAD_REQUEST, "{path}: {problem}");
    }
    let late = "9999-12-31T23:59:59-23:59";
    let long = "x".repeat(300);
    let endpoint = json!({ "url": "https://example.com/", "types": ["**"], "tenant": long });
    for (path, body) in [
        ("/v1/types", json!([{ "name": "a.b", "version": 0 }])),
        ("/v1/endpoints", endpoint),
        ("/v1/subscriptions", json!({ "name": "a", "globs": ["order.*"], "sink": "webhook" })),
        (
            "/v1/subscriptions",
            json!({ "name": "a", "globs": [], "source": "enqueue", "tenant": "t" }),
        ),
        ("/v1/jobs", json!({ "kind": "report", "run_at": "2027-01-01T00:00:00+23:59" })),
        ("/v1/jobs/bulk", json!({ "action": "move", "run_at": late })),
        ("/v1/jobs/bulk", json!({ "action": "purge", "after": "1" })),
        ("/v1/deliveries/redeliver", json!({ "endpoint": 1, "since": late })),
    ] {
        let (status, problem) = read_json(served.post(path, "", &body).await).await;
        assert_eq!(status, StatusCode::BAD_REQUEST, "{path} {body}: {problem}");
        assert_eq!(problem["status"], 400, "{path} {body}");
    }
}

#[tokio::test]
async fn the_server_encrypts_secrets_in_sink_settings() {
    let served = Served::start().await;
    declare(&served).await;
    let settings = json!({ "url": "nats://app:hunter2@127.0.0.1:1", "subject": "orders" });
    let new = json!({ "name": "out", "globs": ["order.*"], "sink": "nats", "settings": settings });
    let (status, made) = read_json(served.post("/v1/subscriptions", "", &new).await).await;
    assert_eq!(status, StatusCode::CREATED, "{made}");
    assert!(!made.to_string().contains("hunter2"), "{made}");
    let open = "select count(*) from postrider.subscription where settings::text like '%hunter2%'";
    assert_eq!(served.program.count(open).await, 0);
}

#[tokio::test]
async fn an_out_of_range_value_is_rejected_under_its_request_field_name() {
    let served = Served::start().await;
    for (path, body, field) in [
        ("/v1/subscriptions/out/pull", json!({ "lease_ms": 1 }), "lease_ms"),
        ("/v1/pull/extend", json!({ "receipts": [], "lease_ms": 43_200_001 }), "lease_ms"),
        ("/v1/endpoints/1/rotate", json!({ "overlap_s": 2_592_001 }), "overlap_s"),
        ("/v1/portal/links", json!({ "lifetime_s": 59 }), "lifetime_s"),
        ("/v1/jobs", json!({ "kind": "report", "delay_ms": 99_999_999_999_u64 }), "delay_ms"),
    ] {
        let (status, problem) = read_json(served.post(path, "", &body).await).await;
        assert_eq!(status, StatusCode::BAD_REQUEST, "{path}: {problem}");
        assert_eq!(problem["field"], field, "{path}: {problem}");
        assert!(problem["detail"].as_str().unwrap().starts_with(field), "{path}: {problem}");
    }
}
