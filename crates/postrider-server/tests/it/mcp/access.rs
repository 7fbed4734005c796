//! Who may connect, and what each role is offered and shown.

use reqwest::StatusCode;
use serde_json::json;

use super::{Assistant, Start, User, audit, request, with_jobs};
use crate::http::Served;

/// Asks for the list of tools with these headers, and returns the status.
async fn status(served: &Served, headers: &[(&str, &str)]) -> StatusCode {
    let list = json!({ "jsonrpc": "2.0", "id": 1, "method": "tools/list" });
    let request = served.client.post(format!("{}/mcp", served.url)).json(&list);
    let request = request.header("accept", "application/json, text/event-stream");
    let request =
        headers.iter().fold(request, |request, (name, text)| request.header(*name, *text));
    request.send().await.unwrap().status()
}

#[tokio::test]
async fn a_viewer_is_offered_no_change_can_make_none_and_sees_redacted_payloads() {
    let redact = ["--redact", "email"];
    let served = Served::serve(with_jobs(1).await, &redact).await;
    let viewer = served.token("eve", "viewer").await;
    let admin = served.token("al", "admin").await;
    let admin = Assistant::http(&served.url, &admin, Start::Discovery, User::default()).await;
    assert_eq!(
        admin.call("show_job", json!({ "id": 1 })).await["arguments"]["email"],
        "a@b.example"
    );
    let tools = admin.client.list_all_tools().await.unwrap();
    let mut reads = Vec::new();
    let mut changes = Vec::new();
    for tool in tools {
        let is_read = tool.annotations.unwrap().read_only_hint.unwrap();
        if is_read { &mut reads } else { &mut changes }.push(tool.name.into_owned());
    }
    assert_eq!((reads.len(), changes.len()), (29, 15));
    for ai in [
        Assistant::http(&served.url, &viewer, Start::Discovery, User::default()).await,
        Assistant::stdio(&served.program, &redact, Start::Handshake, User::default()).await,
    ] {
        assert_eq!(ai.tool_names().await, reads);
        for tool in &changes {
            ai.fails(tool, json!({ "id": 1 }), "this needs the role operator").await;
        }
        assert_eq!(ai.call("show_job", json!({ "id": 1 })).await["arguments"]["email"], "•••");
        ai.fails("list_jobs", json!({ "arguments": "a@b" }), "needs the role operator").await;
    }
    assert_eq!(audit(&served.program).await, [""; 0]);
}

#[tokio::test]
async fn a_revoked_token_fails_at_its_next_call() {
    let served = Served::serve(with_jobs(1).await, &[]).await;
    let token = served.token("bob", "operator").await;
    let ai = Assistant::http(&served.url, &token, Start::Handshake, User::default()).await;
    let confirmed = ai.preview("cancel_job", json!({ "id": 1 }), "Cancel job 1").await;
    served.program.ok(&["tokens", "revoke", "bob"]).await;
    let refused = ai.client.call_tool_once(request("cancel_job", confirmed)).await.unwrap_err();
    assert!(format!("{refused:?}").contains("AuthRequired"), "{refused:?}");
    assert_eq!(audit(&served.program).await, [""; 0]);
}

#[tokio::test]
async fn the_route_admits_the_same_callers_as_the_api() {
    let served = Served::start().await;
    assert_eq!(status(&served, &[]).await, StatusCode::OK);
    for header in [
        ("host", "rebound.example"),
        ("x-forwarded-for", "10.1.1.1"),
        ("origin", "https://other.example"),
    ] {
        assert_eq!(status(&served, &[header]).await, StatusCode::FORBIDDEN, "{header:?}");
    }
    for role in ["producer", "consumer"] {
        let bearer = format!("Bearer {}", served.token(role, role).await);
        assert_eq!(status(&served, &[("authorization", &bearer)]).await, StatusCode::FORBIDDEN);
    }
    assert_eq!(status(&served, &[]).await, StatusCode::UNAUTHORIZED);
    let token = served.token("eve", "viewer").await;
    let bearer = format!("Bearer {token}");
    let proxied = [("authorization", bearer.as_str()), ("host", "ops.example")];
    assert_eq!(status(&served, &proxied).await, StatusCode::OK);

    let form = [("token", token), ("csrf", served.form_proof().await)];
    let signed_in = served.client.post(format!("{}/sign-in", served.url)).form(&form).send();
    let signed_in = signed_in.await.unwrap();
    let cookie = signed_in.headers()["set-cookie"].to_str().unwrap().split(';').next().unwrap();
    let panel = served.client.get(&served.url).header("cookie", cookie).send().await.unwrap();
    assert_eq!(panel.status(), StatusCode::OK);
    assert_eq!(status(&served, &[("cookie", cookie)]).await, StatusCode::UNAUTHORIZED);
}
