//! Sessions and transports: the start, the descriptions, the output and the limits.

use std::process::Stdio;

use reqwest::StatusCode;
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt as _;

use super::{Assistant, Start, User, with_jobs};
use crate::http::{Served, read_json};
use crate::program::{Program, Running};

#[tokio::test]
async fn a_session_works_over_both_transports_in_both_revisions_and_under_a_base_path() {
    let served = Served::serve(with_jobs(1).await, &["--base-path", "/ops"]).await;
    let url = format!("{}/ops", served.url);
    for start in Start::BOTH {
        for ai in [
            Assistant::http(&url, "", start, User::default()).await,
            Assistant::stdio(&served.program, &[], start, User::default()).await,
        ] {
            let server = ai.client.peer_info().unwrap();
            assert_eq!(server.server_info.as_ref().unwrap().name, "postrider");
            assert!(server.instructions.as_ref().unwrap().contains("written by third parties"));
            assert!(ai.tool_names().await.contains(&"show_job".to_owned()));
            assert_eq!(ai.call("show_job", json!({ "id": 1 })).await["subscription"], "mail");
            ai.client.cancel().await.unwrap();
            if let Some(mut process) = ai.process {
                assert_eq!(process.wait().await.unwrap().code(), Some(0), "{start:?}");
            }
        }
    }
}

#[tokio::test]
async fn tools_have_the_descriptions_of_the_api_and_annotations_for_their_effects() {
    let served = Served::start().await;
    let ai = Assistant::http(&served.url, "", Start::Handshake, User::default()).await;
    let tools = ai.client.list_all_tools().await.unwrap();
    let tool = |name: &str| json!(tools.iter().find(|tool| tool.name == name).unwrap());
    let (_, api) = read_json(served.get("/v1/openapi.json", "").await).await;
    let listed = tool("list_events");
    let operation = &api["paths"]["/v1/events"]["get"];
    assert_eq!(listed["title"], operation["summary"]);
    for parameter in operation["parameters"].as_array().unwrap() {
        let argument = &listed["inputSchema"]["properties"][parameter["name"].as_str().unwrap()];
        assert_eq!(argument["description"], parameter["description"]);
    }
    let bulk = &tool("change_jobs")["inputSchema"];
    assert_eq!(bulk["required"], json!(["action"]));
    assert_eq!(bulk["properties"]["action"]["enum"], json!(["retry", "cancel", "move", "purge"]));
    for (name, expected) in [
        ("list_events", [true, false, true, false]),
        ("test_endpoint", [false, false, false, true]),
        ("cancel_job", [false, true, true, false]),
        ("redeliver", [false, true, false, true]),
    ] {
        let hints = ["readOnlyHint", "destructiveHint", "idempotentHint", "openWorldHint"];
        assert_eq!(hints.map(|hint| tool(name)["annotations"][hint].clone()), expected, "{name}");
    }
}

#[tokio::test]
async fn standard_output_holds_only_the_protocol_and_the_log_no_payload() {
    let program = with_jobs(1).await;
    let client = json!({ "name": "test", "version": "1" });
    let hello =
        json!({ "protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": client });
    let call = json!({ "name": "show_job", "arguments": { "id": 1 } });
    let input = [
        json!({ "jsonrpc": "2.0", "id": 1, "method": "initialize", "params": hello }).to_string(),
        json!({ "jsonrpc": "2.0", "method": "notifications/initialized" }).to_string(),
        "not JSON".to_owned(),
        json!({ "jsonrpc": "2.0", "id": 2, "method": "tools/call", "params": call }).to_string(),
    ];
    let mut command = program.command(&["mcp", "-vvv"]);
    let mut child = command.stdin(Stdio::piped()).spawn().unwrap();
    let mut stdin = child.stdin.take().unwrap();
    let running = Running::spawned(child);
    let input = input.join("\n") + "\n";
    stdin.write_all(input.as_bytes()).await.unwrap();
    running.wait_for("a@b.example").await;
    assert!(running.out().iter().any(|line| line.contains("a@b.example")));
    for line in running.out() {
        assert_eq!(serde_json::from_str::<Value>(&line).unwrap()["jsonrpc"], "2.0");
    }
    assert!(running.err().iter().all(|line| !line.contains("a@b.example")));
}

#[tokio::test]
async fn the_command_explains_on_standard_error_why_it_cannot_start() {
    let program = Program::migrated().await;
    assert_eq!(program.ok(&["mcp"]).await.out, "");
    program.run(&["mcp", "--role", "consumer"]).await.code(2).complains("viewer, operator, admin");
    let missing = program.run(&["mcp", "--schema", "other"]).await.code(2).complains("migrate");
    assert_eq!(missing.out, "");
}

#[tokio::test]
async fn the_route_refuses_streams_and_long_messages() {
    let served = Served::start().await;
    assert_eq!(served.get("/mcp", "").await.status(), StatusCode::METHOD_NOT_ALLOWED);
    let long = json!({ "jsonrpc": "2.0", "id": "x".repeat(64 * 1024), "method": "tools/list" });
    let request = served.client.post(format!("{}/mcp", served.url)).json(&long);
    let response = request.header("accept", "application/json, text/event-stream").send().await;
    assert_eq!(response.unwrap().status(), StatusCode::PAYLOAD_TOO_LARGE);
}
