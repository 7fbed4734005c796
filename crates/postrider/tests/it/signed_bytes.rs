//! The signature is over the bytes that are sent, on every attempt and on a replay.

use std::time::Duration;

use postrider::NewEvent;
use postrider::webhook::DeliveryFilter;
use serde_json::value::RawValue;

use crate::webhooks::Stage;
use crate::webhooks::receiver::{Receiver, Request};

#[tokio::test(flavor = "multi_thread")]
async fn odd_payloads_verify_on_each_attempt_and_a_day_later_with_the_same_body_and_id() {
    let stage = Stage::new().await;
    stage.fixture.sql("update postrider.setting set data_bytes_max = 2000000").await;
    let large = format!("{{\"large\": \"{}\"}}", "é".repeat(500_000));
    let payloads = [
        r#"{"z": 1, "a": 2,   "m": {"/": "<script>"}}"#,
        "{\"line\": \"\u{2028}\", \"emoji\": \"👩‍👩‍👧\", \"mark\": \"e\u{301}\"}",
        "{}",
        &large,
    ];
    // Fails twice for each payload, then takes it.
    let receiver = Receiver::answering(move |nth| if nth < 8 { 500 } else { 200 }).await;
    let created = stage.endpoint_with(&receiver, |settings| settings.running_max = 4).await;
    let engine = stage.engine().await;
    let mut client = stage.fixture.db.client().await;
    for payload in payloads {
        let text = RawValue::from_string(payload.to_owned()).unwrap();
        let event = NewEvent::new("a.b", "x").unwrap().raw_json(text);
        stage.fixture.recorder.record(&mut client, &event).await.unwrap();
    }
    for calls in [4, 8, 12] {
        receiver.wait_for(calls).await;
        stage.wait_settled().await;
        engine.advance_clock(Duration::from_secs(600));
    }
    stage.fixture.wait_finished().await;
    let filter = DeliveryFilter::default();
    for delivered in stage.endpoints.deliveries(created.endpoint.id, &filter).await.unwrap().items {
        stage.endpoints.redeliver(delivered.id).await.unwrap();
    }
    receiver.wait_for(16).await;
    engine.shutdown().await;
    let seen = receiver.seen();
    assert!(seen.iter().all(|request| request.verifies(&created.secret)));
    for one in &seen[..4] {
        let same = |other: &&Request| other.header("webhook-id") == one.header("webhook-id");
        let bodies: Vec<_> = seen.iter().filter(same).map(|request| &request.body).collect();
        assert_eq!(bodies.len(), 4);
        assert!(bodies.iter().all(|body| **body == one.body));
    }
}
