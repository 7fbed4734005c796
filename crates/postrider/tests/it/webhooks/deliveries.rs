//! Delivery from a recorded event to a receiver, and the delivery log.

use std::time::Duration;

use postrider::admin::JobView;
use postrider::webhook::{BodyFormat, DeliveryFilter};
use postrider::{NewEvent, Uuid};

use super::Stage;
use super::receiver::{Receiver, status};

#[tokio::test(flavor = "multi_thread")]
async fn an_event_reaches_its_endpoint_signed_and_is_logged() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let created = stage.endpoint(&receiver).await;
    let engine = stage.engine().await;
    let event = NewEvent::new("a.b", "order:1").unwrap();
    let event =
        event.raw_json(serde_json::value::to_raw_value(&serde_json::json!({"n": 1})).unwrap());
    let id = stage.fixture.recorder.record(&mut stage.fixture.client, &event).await.unwrap();
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let [request] = receiver.seen().try_into().unwrap();
    assert!(request.verifies(&created.secret));
    assert_eq!((request.method.as_str(), request.path.as_str()), ("POST", "/hooks"));
    assert_eq!(request.header("webhook-id"), id.to_string());
    assert_eq!(request.header("content-type"), "application/json");
    let body: serde_json::Value = serde_json::from_slice(&request.body).unwrap();
    assert_eq!((&body["type"], &body["data"]["n"]), (&"a.b".into(), &1.into()));
    assert!(body["timestamp"].as_str().unwrap().ends_with('Z'));
    let filter = DeliveryFilter::default();
    let log = stage.endpoints.deliveries(created.endpoint.id, &filter).await.unwrap().items;
    let [delivered] = log.try_into().unwrap();
    assert_eq!((delivered.state, delivered.status), (JobView::Completed, Some(200)));
    assert_eq!(delivered.event_id, Some(id));
    let detail = stage.endpoints.delivery(delivered.id).await.unwrap();
    let report = detail.attempts[0].report.as_ref().unwrap().get();
    assert!(report.contains("webhook-signature") && !report.contains("whsec_"), "{report}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failed_attempt_is_kept_with_what_came_back_and_the_next_has_the_same_id_and_body() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::with(async |nth, _| match nth {
        0 => b"HTTP/1.1 500 Oh\r\ncontent-length: 4\r\nx-why: so\r\n\r\nno\0\xff".to_vec(),
        _ => status(204),
    })
    .await;
    let created = stage.endpoint(&receiver).await;
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    receiver.wait_for(1).await;
    stage.wait_settled().await;
    for (state, found) in [(JobView::Pending, 1), (JobView::Scheduled, 0)] {
        let filter = DeliveryFilter { state: Some(state), ..DeliveryFilter::default() };
        let log = stage.endpoints.deliveries(created.endpoint.id, &filter).await.unwrap();
        assert_eq!(log.items.len(), found, "{state}");
    }

    engine.advance_clock(Duration::from_secs(6));
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let [first, second] = receiver.seen().try_into().unwrap();
    assert!(first.verifies(&created.secret) && second.verifies(&created.secret));
    assert_eq!(first.header("webhook-id"), second.header("webhook-id"));
    assert_eq!(first.body, second.body);
    let filter = DeliveryFilter::default();
    let log = stage.endpoints.deliveries(created.endpoint.id, &filter).await.unwrap().items;
    let detail = stage.endpoints.delivery(log[0].id).await.unwrap();
    let [failed, done] = detail.attempts.try_into().unwrap();
    assert_eq!(failed.error.as_deref(), Some("the receiver returned 500"));
    let report: serde_json::Value = serde_json::from_str(failed.report.unwrap().get()).unwrap();
    assert_eq!(report["body"], "no\u{fffd}\u{fffd}");
    assert_eq!((&report["status"], &report["response"]["x-why"]), (&500.into(), &"so".into()));
    assert_eq!(done.outcome, "completed");
    assert!(done.report.unwrap().get().contains("204"));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_body_is_a_cloud_event_when_the_endpoint_asks_and_bytes_are_bytes() {
    let mut stage = Stage::new().await;
    let receivers = [
        Receiver::answering(|_| 200).await,
        Receiver::answering(|_| 200).await,
        Receiver::answering(|_| 200).await,
    ];
    for (receiver, format) in
        receivers.iter().zip([BodyFormat::Standard, BodyFormat::Binary, BodyFormat::Structured])
    {
        stage
            .endpoint_with(receiver, |settings| {
                settings.format = format;
                settings.headers.insert("authorization".into(), "Bearer abc".into());
            })
            .await;
    }
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "Euro € 😀").await;
    let bytes = NewEvent::new("a.b", "x").unwrap().bytes("image/png", vec![0, 255]).unwrap();
    stage.fixture.recorder.record(&mut stage.fixture.client, &bytes).await.unwrap();
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let [standard, binary, structured] = receivers.map(|receiver| receiver.seen());
    assert_eq!(binary[0].header("ce-subject"), "Euro%20%E2%82%AC%20%F0%9F%98%80");
    assert_eq!(binary[0].header("ce-id"), binary[0].header("webhook-id"));
    assert_eq!(binary[0].body, b"{}");
    assert!(structured[0].header("content-type").starts_with("application/cloudevents+json"));
    assert_eq!(
        (standard[1].header("content-type"), &*standard[1].body),
        ("image/png", &[0, 255][..])
    );
    assert_eq!(standard[1].header("ce-type"), "a.b");
    assert!(
        [standard, binary, structured]
            .iter()
            .flatten()
            .all(|request| request.header("authorization") == "Bearer abc")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn another_tenants_data_is_not_found() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let created = stage.endpoint(&receiver).await;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 1).await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let id = created.endpoint.id;
    let log = stage.endpoints.deliveries(id, &DeliveryFilter::default()).await.unwrap().items;
    let own = stage.endpoints.of_tenant("");
    assert!(own.get(id).await.is_ok() && own.delivery(log[0].id).await.is_ok());
    let other = stage.endpoints.of_tenant("other");
    assert!(other.list(None, 10).await.unwrap().items.is_empty());
    let refused = [
        other.get(id).await.err(),
        other.update(id, |_| ()).await.err(),
        other.rotate_secret(id, Duration::ZERO, None).await.err(),
        other.enable(id).await.err(),
        other.disable(id, "x").await.err(),
        other.delete(id).await.err(),
        other.test(id).await.err(),
        other.deliveries(id, &DeliveryFilter::default()).await.err(),
        other.delivery(log[0].id).await.err(),
        other.redeliver(log[0].id).await.err(),
        other.why_not(id, Uuid::nil()).await.err(),
    ];
    for refused in refused {
        assert_eq!(refused.unwrap().kind(), postrider::ErrorKind::NotFound);
    }
    assert_eq!(receiver.seen().len(), 1);
}
