//! A slow endpoint slows no other, and no connection is held while it is called.

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use postrider_testkit::wait_until;

use super::Stage;
use super::receiver::{Receiver, status};
use crate::fixture::PATIENCE;
use crate::gate::Gate;

/// The most deliveries of one endpoint that run.
const MOST_RUNNING: &str = "select coalesce(max(n), 0) from (
    select count(*) as n from postrider.job where state = 'running' and key is not null group by key
  ) running";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn while_one_endpoint_does_not_answer_the_others_get_everything_one_at_a_time() {
    let stage = Stage::new().await;
    let gate = Gate::closed();
    let passes = gate.clone();
    let slow = Receiver::with(move |_, _| {
        let gate = passes.clone();
        async move {
            gate.pass().await;
            status(200)
        }
    })
    .await;
    let open = Arc::new(AtomicI64::new(0));
    let most = Arc::new(AtomicI64::new(0));
    let counted = Arc::clone(&open);
    let highest = Arc::clone(&most);
    let client = Arc::new(stage.fixture.db.client().await);
    let other = Receiver::with(move |_, _| {
        let open = Arc::clone(&counted);
        let most = Arc::clone(&highest);
        let client = Arc::clone(&client);
        async move {
            let requests = open.fetch_add(1, Ordering::SeqCst) + 1;
            // While this request is open, the database knows of no other that could be.
            let row = client.query_one(MOST_RUNNING, &[]).await.unwrap();
            most.fetch_max(row.get::<_, i64>(0).max(requests), Ordering::SeqCst);
            open.fetch_sub(1, Ordering::SeqCst);
            status(200)
        }
    })
    .await;
    stage.endpoint(&slow).await;
    stage.endpoint(&other).await;
    // Two processes, as far as the database can tell.
    let engines = [stage.engine().await, stage.engine().await];
    stage.fixture.record_many("a.b", "x", 30).await;
    other.wait_for(30).await;
    assert_eq!(slow.seen().len(), 1, "one request is open, the others wait");
    assert_eq!(most.load(Ordering::SeqCst), 1, "across the fleet");
    gate.open();
    stage.fixture.wait_finished().await;
    assert_eq!((slow.seen().len(), other.seen().len()), (30, 30));
    for engine in engines {
        engine.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn retries_to_failing_endpoints_never_take_every_slot_from_first_attempts() {
    let mut stage = Stage::new().await;
    let gate = Gate::closed();
    let mut hanging = Vec::new();
    for _ in 0..2 {
        let passes = gate.clone();
        // Fails once, and from then on does not answer.
        let receiver = Receiver::with(move |nth, _| {
            let gate = passes.clone();
            async move {
                if nth > 0 {
                    gate.pass().await;
                }
                status(if nth == 0 { 500 } else { 200 })
            }
        });
        let receiver = receiver.await;
        stage.endpoint(&receiver).await;
        hanging.push(receiver);
    }
    // As many places as there are endpoints that fail.
    let engine = stage.fixture.engine().webhooks(stage.webhooks.clone()).queue("webhook", 2);
    let engine = engine.start().await.unwrap();
    stage.fixture.record("a.b", "x").await;
    stage.wait_settled().await;
    engine.advance_clock(Duration::from_secs(6));
    wait_until("a retry hangs", PATIENCE, async || {
        let hangs = hanging.iter().any(|receiver| receiver.seen().len() == 2);
        hangs.then_some(()).ok_or("none does".to_owned())
    })
    .await;
    let other = Receiver::answering(|_| 200).await;
    stage.endpoint(&other).await;
    stage.fixture.record("a.b", "y").await;
    other.wait_for(1).await;
    let calls: usize = hanging.iter().map(|receiver| receiver.seen().len()).sum();
    assert_eq!(calls, 3, "one of the two hangs, the other has no place");
    gate.open();
    engine.advance_clock(Duration::from_secs(60));
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
}
