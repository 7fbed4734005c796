//! Documents for other tools pass the validators of their standards.

use std::path::Path;
use std::process::Stdio;

use serde_json::{Map, Value, json};
use tokio::io::AsyncWriteExt as _;
use tokio::process::Command;

use crate::http::Served;
use crate::program::{Program, ended};

/// Where `cargo xtask setup` installs the validators.
const TOOLS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../target/ci-tools");

/// Pipes a document into a validator, which must accept it.
async fn validate(interpreter: &str, arguments: &[&str], document: &str) {
    let tools = Path::new(TOOLS);
    assert!(tools.join("node_modules/@asyncapi/parser").is_dir(), "run `cargo xtask setup`");
    let installed = tools.join("bin").join(interpreter);
    let mut child = Command::new(if installed.is_file() { installed } else { interpreter.into() })
        .args(arguments)
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/validators"))
        .env("NODE_PATH", tools.join("node_modules"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let written = child.stdin.take().unwrap().write_all(document.as_bytes()).await;
    ended(child.wait_with_output().await.unwrap()).code(0);
    written.unwrap();
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_openapi_document_and_the_metrics_are_valid() {
    let served = Served::serve(Program::migrated().await, &["--base-path", "/ops"]).await;
    let text = async |path| served.get(path, "").await.text().await.unwrap();
    let document = text("/v1/openapi.json").await;
    validate("python3", &["-m", "openapi_spec_validator", "-"], &document).await;
    validate("python3", &["openmetrics.py"], &text("/metrics").await).await;
    // Some metric families have samples only when there are subscriptions.
    served.program.client.batch_execute(crate::panel::FILL).await.unwrap();
    validate("python3", &["openmetrics.py"], &text("/metrics").await).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_asyncapi_export_is_valid_and_accepts_the_same_data_as_the_database() {
    let cases: Map<String, Value> =
        serde_json::from_str(include_str!("../validators/schemas.json")).unwrap();
    let served = Served::start().await;
    let program = &served.program;
    program.ok(&["types", "declare", "without.schema"]).await;
    for (name, case) in &cases {
        let declare = ["types", "declare", name, "--json-schema", "/dev/stdin"];
        program.feed(&declare, &case["schema"].to_string()).await.code(0);
        for (verdict, status) in [("valid", 201), ("invalid", 400)] {
            for data in case[verdict].as_array().unwrap() {
                let event = json!({ "type": name, "subject": "s", "data": data });
                assert_eq!(served.post("/v1/events", "", &event).await.status(), status, "{event}");
            }
        }
    }
    let export = program.ok(&["types", "export", "--format", "asyncapi"]).await;
    validate("node", &["asyncapi.mjs"], &export.out).await;
    validate("python3", &["payloads.py"], &json!([export.json(), cases]).to_string()).await;
}
