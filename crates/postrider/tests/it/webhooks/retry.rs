//! A repaired receiver need not wait for the next probe.

use std::sync::atomic::Ordering;

use postrider::ErrorKind;
use postrider::admin::WaitReason;
use postrider::webhook::EndpointState;

use super::Stage;
use super::health::changing;
use super::receiver::{Receiver, with_headers};

const ATTEMPTS: &str = "select count(*) from postrider.job_attempt";
const BACK_OFF: &str = "update postrider.job set due_at = now() + '10 h' where attempt > 0";

#[tokio::test(flavor = "multi_thread")]
async fn trying_now_sends_one_delivery_and_an_accepted_test_sends_them_all() {
    let stage = Stage::new().await;
    let (receiver, status) = changing(500).await;
    let id = stage.endpoint(&receiver).await.endpoint.id;
    let endpoints = &stage.endpoints;
    stage.fixture.record_many("a.b", "s", 8).await;
    let admin = stage.fixture.admin().await;
    let engine = stage.engine().await;
    stage.fixture.wait_count(ATTEMPTS, 5).await;
    let health = endpoints.health(id).await.unwrap();
    assert_eq!((health.failures, health.waiting.at_least), (5, 8));
    let last = stage.fixture.count("select max(id) from postrider.job").await;
    let waiting = admin.waiting(&[last]).await.unwrap().remove(&last).unwrap();
    assert_eq!(waiting.reason, WaitReason::FailingEndpoint);
    assert_eq!(waiting.until, health.next_attempt_at);

    let refused = endpoints.of_tenant("other").retry(id).await.unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::NotFound);
    endpoints.retry(id).await.unwrap();
    stage.fixture.wait_count(ATTEMPTS, 6).await;
    assert!(!endpoints.test(id).await.unwrap().delivered);
    let held_again = endpoints.health(id).await.unwrap();
    assert_eq!(held_again.failures, 6);
    assert!(held_again.next_attempt_at > health.next_attempt_at);

    stage.fixture.sql(BACK_OFF).await;
    status.store(200, Ordering::Relaxed);
    assert!(endpoints.test(id).await.unwrap().delivered);
    assert_eq!(endpoints.get(id).await.unwrap().state, EndpointState::Healthy);
    stage.fixture.wait_finished().await;
    assert_eq!(receiver.seen().len(), 6 + 2 + 8);

    endpoints.disable(id, "on holiday").await.unwrap();
    assert!(endpoints.test(id).await.unwrap().delivered);
    assert_eq!(endpoints.retry(id).await.unwrap_err().kind(), ErrorKind::Conflict);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_requested_pause_outlasts_a_test_but_not_trying_now() {
    let mut stage = Stage::new().await;
    let is_busy = std::sync::atomic::AtomicBool::new(true);
    let receiver = Receiver::with(move |_, _| {
        let status = if is_busy.swap(false, Ordering::Relaxed) { 429 } else { 200 };
        std::future::ready(with_headers(status, "retry-after: 3600\r\n"))
    })
    .await;
    let id = stage.endpoint(&receiver).await.endpoint.id;
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    stage.fixture.wait_count(ATTEMPTS, 1).await;
    let before = stage.endpoints.health(id).await.unwrap();
    assert!(stage.endpoints.test(id).await.unwrap().delivered);
    assert_eq!(stage.endpoints.health(id).await.unwrap(), before);
    stage.endpoints.retry(id).await.unwrap();
    stage.fixture.wait_finished().await;
    assert_eq!(stage.endpoints.get(id).await.unwrap().state, EndpointState::Healthy);
    engine.shutdown().await;
}
