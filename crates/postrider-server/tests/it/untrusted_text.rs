//! Untrusted text cannot control a terminal or reverse a page's text direction, and reaches
//! programs unchanged. Pathological JSON is rejected as a client error.

use reqwest::StatusCode;
use serde_json::Value;

use crate::http::{Served, read_json};
use crate::program::Program;

/// Clears a screen in two ways, and turns the direction of what follows.
const ODD: &str = "x\u{1b}[2J\u{9b}2J\u{202e}<script>";

/// Whether a terminal, or whoever looks at it, could be deceived.
fn is_harmless(shown: &str) -> bool {
    !shown.chars().any(|c| c != '\n' && c.is_control() || ('\u{202a}'..='\u{202e}').contains(&c))
}

async fn with_odd_texts() -> Program {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "a.b", "--external", "--description", ODD]).await;
    let data = serde_json::json!({ "text": ODD }).to_string();
    program.ok(&["record", "a.b", "s\u{202e}", "--tenant", "t\u{202d}", "--data", &data]).await;
    program
}

#[tokio::test]
async fn output_escapes_terminal_controls_and_parses_back_unchanged() {
    let program = with_odd_texts().await;
    let commands: [&[&str]; 6] = [
        &["types", "export"],
        &["types", "export", "--format", "asyncapi"],
        &["types", "list"],
        &["types", "show", "a.b"],
        &["events", "list"],
        &["events", "show", "1"],
    ];
    let plain: &[&str] = &[];
    for arguments in commands {
        for more in [plain, &["--json"]] {
            let shown = program.ok(&[arguments, more].concat()).await;
            assert!(is_harmless(&shown.out), "{arguments:?} {more:?}: {shown:?}");
        }
    }
    let catalogue = program.ok(&["types", "export"]).await;
    assert!(!catalogue.out.contains("<script>"), "{catalogue:?}");
    assert_eq!(program.ok(&["types", "show", "a.b", "--json"]).await.json()["description"], ODD);
    let document = program.ok(&["types", "export", "--format", "asyncapi"]).await.json();
    assert_eq!(document["components"]["messages"]["a.b"]["description"], ODD);
    let event = program.ok(&["events", "show", "1", "--json"]).await.json();
    assert_eq!(event["event"]["data"]["text"], ODD);
}

#[tokio::test]
async fn an_error_that_echoes_input_escapes_terminal_controls() {
    let program = Program::migrated().await;
    let line = format!(r#"{{"type":"a.b","subject":"s","{}":1}}"#, "x\\u001b[2J\u{9b}\u{202e}");
    let ended = program.feed(&["record", "--ndjson"], &line).await.code(1);
    assert!(is_harmless(&ended.err), "{ended:?}");
    ended.complains("unknown field");
}

#[tokio::test]
async fn what_tail_prints_is_harmless_and_the_same_to_a_parser() {
    let program = with_odd_texts().await;
    let tail = program.start(&["tail", "--subscription", "debug", "--type", "a.*"]);
    tail.wait_for("following `debug`").await;
    let data = serde_json::json!(ODD).to_string();
    program.ok(&["record", "a.b", "later", "--data", &data]).await;
    let line = tail.wait_for("later").await;
    assert!(is_harmless(&line), "{line:?}");
    assert_eq!(serde_json::from_str::<Value>(&line).unwrap()["data"], ODD);
}

#[tokio::test]
async fn a_page_makes_bidi_control_characters_visible() {
    let served = Served::serve(with_odd_texts().await, &[]).await;
    for path in ["/events", "/events/1", "/events?subject=s%E2%80%AE&tenant=t%E2%80%AD"] {
        let page = served.get(path, "").await.text().await.unwrap();
        assert!(page.contains("s\\u202e"), "{path}: {page}");
        assert!(is_harmless(&page), "{path}: {page}");
    }
}

#[tokio::test]
async fn lists_that_are_too_deep_and_numbers_that_are_too_long_are_the_callers_mistake() {
    let served = Served::serve(with_odd_texts().await, &[]).await;
    served.program.ok(&["jobs", "declare", "report"]).await;
    let deep = format!("{}{}", "[".repeat(100_000), "]".repeat(100_000));
    let long = format!("[1{}]", ",1e131000".repeat(10_000));
    for (data, status) in [(deep, StatusCode::BAD_REQUEST), (long, StatusCode::PAYLOAD_TOO_LARGE)] {
        for (path, body) in [
            ("/v1/events", format!(r#"{{"type":"a.b","subject":"s","data":{data}}}"#)),
            ("/v1/jobs", format!(r#"{{"kind":"report","arguments":{data}}}"#)),
        ] {
            let request = served.client.post(format!("{}{path}", served.url));
            let request = request.header("content-type", "application/json").body(body);
            let (answered, problem) = read_json(request.send().await.unwrap()).await;
            assert_eq!(answered, status, "{path}: {problem}");
            assert!(problem["detail"].as_str().is_some_and(|text| text.len() > 20), "{problem}");
        }
    }
}
