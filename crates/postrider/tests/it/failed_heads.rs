//! An ordered key whose first delivery failed waits exactly as long as that delivery, however it is
//! retried or cancelled.

use std::time::Duration;

use postrider::admin::{BulkAction, JobFilter, JobSelection, JobView, Release};
use postrider::{Delivery, Handle, HandlerError, OnFailure, Subscription};

use crate::fixture::{Fixture, event_type};
use crate::support::{Seen, eager};

/// The last attempt that fails.
const FAILS_UP_TO: i32 = 2;

/// An engine whose first delivery of each key has failed for good, so that the keys are held.
async fn with_held_keys(
    fixture: &Fixture,
    seen: &Seen,
    then: OnFailure,
    keys: &[&str],
    events: i32,
) -> Handle {
    let handler = seen.then(|delivery: Delivery| {
        let fails = delivery.event.subject.ends_with(":1") && delivery.attempt <= FAILS_UP_TO;
        std::future::ready(if fails { Err(HandlerError::retry("it fails")) } else { Ok(()) })
    });
    let mut subscription: Subscription = eager("s", &["a.b"], FAILS_UP_TO).in_order(then);
    // Short for the first attempt, then as long as nobody waits.
    let waits = [Duration::from_millis(1), Duration::from_secs(3600)];
    subscription.policy.backoff = postrider::Backoff::list(waits).unwrap();
    let engine = fixture.engine().declare(event_type("a.b"));
    let engine = engine.subscribe(subscription, handler).start().await.unwrap();
    for key in keys {
        fixture.record_of_key(key, 1..=events).await;
    }
    let held = "select count(*) from postrider.lane where held is not null and running = '{}'";
    fixture.wait_count(held, i64::try_from(keys.len()).unwrap()).await;
    engine
}

/// The jobs that failed for good.
async fn failed(fixture: &Fixture, state: JobView) -> Vec<i64> {
    let filter = JobFilter { state: Some(state), ..JobFilter::default() };
    let jobs = fixture.admin().await.jobs(&filter).await.unwrap();
    jobs.items.iter().map(|job| job.id).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_parked_key_goes_on_when_its_failed_delivery_is_retried_as_a_job() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let engine = with_held_keys(&fixture, &seen, OnFailure::Park, &["k"], 3).await;
    let [job] = failed(&fixture, JobView::Discarded).await[..] else { panic!("one failed") };
    fixture.admin().await.retry_job(job).await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(seen.runs().len(), 2 + 3);
    assert_eq!(seen.runs()[2].subject, "k:1", "the failed one goes first");
}

#[tokio::test(flavor = "multi_thread")]
async fn all_parked_keys_go_on_when_their_failed_deliveries_are_retried_at_once() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let engine = with_held_keys(&fixture, &seen, OnFailure::Park, &["k", "l", "m"], 2).await;
    let retried = fixture
        .admin()
        .await
        .act_on_jobs(BulkAction::Retry, &JobSelection::default(), |_| {})
        .await;
    assert_eq!(retried.unwrap(), 3);
    fixture.wait_finished().await;
    assert!(fixture.admin().await.held_keys(None).await.unwrap().is_empty());
    engine.shutdown().await;
    assert_eq!(seen.runs().len(), 3 * (2 + 2));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_blocked_key_is_free_once_its_failed_delivery_is_cancelled() {
    for in_bulk in [false, true] {
        let fixture = Fixture::new().await;
        let seen = Seen::default();
        let engine = with_held_keys(&fixture, &seen, OnFailure::Block, &["k"], 1).await;
        let admin = fixture.admin().await;
        let [job] = failed(&fixture, JobView::Retryable).await[..] else { panic!("one failed") };
        if in_bulk {
            let all = JobSelection::default();
            assert_eq!(admin.act_on_jobs(BulkAction::Cancel, &all, |_| {}).await.unwrap(), 1);
        } else {
            admin.cancel_job(job).await.unwrap();
        }
        assert!(admin.held_keys(None).await.unwrap().is_empty(), "in bulk: {in_bulk}");
        let key = postrider::admin::KeyRef { subscription: "s", tenant: "", key: "k" };
        admin.release_key(key, Release::Retry).await.expect_err("nothing is held");
        fixture.record_of_key("k", 2..=2).await;
        fixture.wait_finished().await;
        engine.shutdown().await;
        assert_eq!(seen.runs().len(), 2 + 1, "what was cancelled does not run");
    }
}
