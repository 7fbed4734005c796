//! Failing endpoints raise alerts, and alerts are sent to the operator's webhook.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use postrider::admin::AlertCause;
use postrider_testkit::wait_until;
use serde_json::{Value, json};

use super::Stage;
use super::receiver::{Receiver, Request, status};
use crate::fixture::PATIENCE;

const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

const RAISED: &str = "postrider.alert.raised";

fn body(request: &Request) -> Value {
    serde_json::from_slice(&request.body).unwrap()
}

/// What the operator was told of lost endpoints, once it was so much.
async fn alerts_of(operator: &Receiver, count: usize) -> Vec<Request> {
    wait_until("the operator is told", PATIENCE, async || {
        let mut seen = operator.seen();
        seen.retain(|request| body(request)["data"]["cause"] == "disabled_endpoint");
        if seen.len() >= count { Ok(seen) } else { Err(format!("{} of {count}", seen.len())) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_endpoint_alert_is_sent_to_the_operators_webhook_until_accepted() {
    let mut stage = Stage::new().await;
    // Does not take the first that it hears of the endpoint.
    let is_first = Arc::new(AtomicBool::new(true));
    let operator = Receiver::with(move |_, request| {
        let is_lost = body(&request)["data"]["cause"] == "disabled_endpoint";
        let answer = if is_lost && is_first.swap(false, Ordering::Relaxed) { 500 } else { 200 };
        async move { status(answer) }
    })
    .await;
    stage.webhooks = stage.webhooks.tell_alerts(&operator.url(), SECRET).unwrap();
    let receiver = Receiver::answering(|_| 410).await;
    let [lost, disabled] = [stage.endpoint(&receiver).await, stage.endpoint(&receiver).await];
    stage.endpoints.disable(disabled.endpoint.id, "a holiday").await.unwrap();
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    stage.fixture.wait_finished().await;
    engine.maintain().await.unwrap();
    alerts_of(&operator, 1).await;
    let running = "select count(*) from postrider.job where state = 'running'";
    stage.fixture.wait_count(running, 0).await;
    engine.advance_clock(Duration::from_secs(10));
    let seen = alerts_of(&operator, 2).await;
    assert!(seen.iter().all(|request| request.verifies(SECRET)));
    assert_eq!(seen[0].header("webhook-id"), seen[1].header("webhook-id"));
    assert_eq!(seen[0].body, seen[1].body);
    let raised = body(&seen[0]);
    let about = lost.endpoint.id.to_string();
    assert_eq!((&raised["type"], &raised["data"]["about"]), (&json!(RAISED), &json!(about)));
    let found = raised["data"]["found"].as_str().unwrap();
    assert!(found.contains("is disabled: the receiver returned 410"), "{found}");
    // What a person disabled is no news.
    let admin = stage.fixture.admin().await;
    let standing = admin.alerts(false).await.unwrap();
    let lost_ones = standing.iter().filter(|alert| alert.cause == AlertCause::DisabledEndpoint);
    assert_eq!(lost_ones.count(), 1);
    stage.endpoints.enable(lost.endpoint.id).await.unwrap();
    engine.advance_clock(Duration::from_secs(61));
    engine.maintain().await.unwrap();
    let seen = alerts_of(&operator, 3).await;
    assert_eq!(body(&seen[2])["type"], "postrider.alert.cleared", "what stands is told once");
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn alerts_of_two_databases_have_ids_of_their_own_and_say_where_they_are_from() {
    let operator = Receiver::answering(|_| 200).await;
    let receiver = Receiver::answering(|_| 410).await;
    let mut names = Vec::new();
    for count in 1..=2 {
        let mut stage = Stage::new().await;
        stage.webhooks = stage.webhooks.tell_alerts(&operator.url(), SECRET).unwrap();
        stage.endpoint(&receiver).await;
        let engine = stage.engine().await;
        stage.fixture.record("a.b", "x").await;
        stage.fixture.wait_finished().await;
        engine.maintain().await.unwrap();
        alerts_of(&operator, count).await;
        engine.shutdown().await;
        names.push(stage.fixture.db.name().to_owned());
    }
    let seen = alerts_of(&operator, 2).await;
    assert_ne!(seen[0].header("webhook-id"), seen[1].header("webhook-id"));
    for (request, name) in seen.iter().zip(names) {
        let raised = body(request);
        let data = &raised["data"];
        assert!(data["database"].as_str().unwrap().ends_with(&name), "{data}");
        assert_eq!(data["schema"], "postrider");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_alert_is_sent_unless_a_process_is_configured_to_send_it() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 410).await;
    stage.endpoint(&receiver).await;
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    stage.fixture.wait_finished().await;
    engine.maintain().await.unwrap();
    engine.shutdown().await;
    let jobs = "select count(*) from postrider.job where arguments is not null";
    assert_eq!(stage.fixture.count(jobs).await, 0);
    let untold = "select count(*) from postrider.alert where cause = 'disabled_endpoint'
        and told is null";
    assert_eq!(stage.fixture.count(untold).await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_alert_webhook_is_rejected() {
    let refused = |url: &str, secret: &str| {
        let error = super::webhooks().tell_alerts(url, secret).unwrap_err();
        error.field().unwrap().to_owned()
    };
    assert_eq!(refused("http://10.1.1.1/", SECRET), "alert_webhook");
    assert_eq!(refused("http://127.0.0.1/", "secret"), "alert_webhook_secret");
}
