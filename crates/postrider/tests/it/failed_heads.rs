//! An ordered key whose first delivery failed waits exactly as long as that delivery, however it is
//! retried or cancelled.

use std::sync::Arc;
use std::time::Duration;

use postrider::admin::{
    BulkAction, EventOutcome, EventRef, JobFilter, JobSelection, JobView, KeyRef, Release,
};
use postrider::{Delivery, EndReason, Handle, HandlerError, OnFailure, Subscription};
use tokio::sync::Notify;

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
        let key = KeyRef { subscription: "s", tenant: "", key: "k" };
        admin.release_key(key, Release::Retry).await.expect_err("nothing is held");
        fixture.record_of_key("k", 2..=2).await;
        fixture.wait_finished().await;
        engine.shutdown().await;
        assert_eq!(seen.runs().len(), 2 + 1, "what was cancelled does not run");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_skipped_delivery_is_no_incident_and_only_its_id_retries_it_with_a_warning() {
    for (then, state) in
        [(OnFailure::Park, JobView::Discarded), (OnFailure::Block, JobView::Retryable)]
    {
        let fixture = Fixture::new().await;
        let seen = Seen::default();
        let engine = with_held_keys(&fixture, &seen, then, &["k"], 2).await;
        let admin = fixture.admin().await;
        let [job] = failed(&fixture, state).await[..] else { panic!("one failed") };
        assert_eq!(admin.retry_warning(&[job]).await.unwrap(), None, "its key still waits");

        let key = KeyRef { subscription: "s", tenant: "", key: "k" };
        let released = admin.release_key(key, Release::Skip).await.unwrap();
        assert_eq!(admin.release_warning(&released).await.unwrap(), None);
        fixture.wait_finished().await;
        engine.shutdown().await;
        assert_eq!(admin.job_reasons(&[job]).await.unwrap()[&job], EndReason::Skipped);
        assert_eq!(admin.subscription_attention(None).await.unwrap().items.len(), 0);

        let by_error = JobSelection { error: Some("it fails".into()), ..JobSelection::default() };
        for selection in [JobSelection::default(), by_error] {
            let warning = admin.bulk_retry_warning(&selection).await.unwrap().unwrap();
            assert!(warning.starts_with("the retry leaves out 1 job "), "{warning}");
            assert_eq!(admin.act_on_jobs(BulkAction::Retry, &selection, |_| {}).await.unwrap(), 0);
        }

        let warning = admin.preview_retry(job, None).await.unwrap().unwrap().warning.unwrap();
        assert!(warning.contains("this job out of order"), "{warning}");
        assert_eq!(admin.change_jobs_by_id(BulkAction::Retry, &[job]).await.unwrap().jobs, 1);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_advice_for_a_failure_that_its_key_has_passed_warns_of_the_order() {
    let fixture = Fixture::new().await;
    let subscription = eager("s", &["a.b"], 1).in_order(OnFailure::Skip);
    let handler = async |_: Delivery| Err::<(), _>(HandlerError::retry("it fails"));
    let engine = fixture.engine().declare(event_type("a.b")).subscribe(subscription, handler);
    let engine = engine.start().await.unwrap();
    fixture.record_of_key("k", 1..=2).await;
    fixture.wait_finished().await;
    engine.shutdown().await;

    let admin = fixture.admin().await;
    let attention = admin.subscription_attention(None).await.unwrap();
    assert!(attention.items[0].advice.contains("out of order"), "{attention:?}");
    let warning = admin.bulk_retry_warning(&JobSelection::default()).await.unwrap().unwrap();
    assert!(warning.contains("2 jobs out of order"), "{warning}");
}

#[tokio::test]
async fn a_skip_of_a_running_job_warns_that_it_may_complete_and_is_its_reason_if_it_does_not() {
    let fixture = Fixture::new().await;
    let subscription = eager("s", &["a.b"], 1).in_order(OnFailure::Block);
    let handler = async |delivery: Delivery| {
        if delivery.attempt > 1 {
            std::future::pending::<()>().await;
        }
        Err::<(), _>(HandlerError::retry("it fails"))
    };
    let engine = fixture.engine().declare(event_type("a.b")).subscribe(subscription, handler);
    let engine = engine.start().await.unwrap();
    fixture.record_of_key("k", 1..=1).await;
    fixture.wait_count("select count(*) from postrider.job where attempt = 2", 1).await;

    let admin = fixture.admin().await;
    let key = KeyRef { subscription: "s", tenant: "", key: "k" };
    // The session's row is locked, so that the engine does not hear of the request yet.
    fixture.sql("begin; select from postrider.session for update").await;
    let released = admin.release_key(key, Release::Skip).await.unwrap();
    let warning = admin.release_warning(&released).await.unwrap().unwrap();
    assert!(warning.contains("unless it completes first"), "{warning}");
    fixture.sql("rollback").await;

    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(admin.job_reasons(&[1]).await.unwrap()[&1], EndReason::Skipped);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_fails_for_good_just_after_its_skip_is_skipped_and_parks_nothing() {
    let fixture = Fixture::new().await;
    let gate = Arc::new(Notify::new());
    let handler = {
        let gate = Arc::clone(&gate);
        move |_: Delivery| {
            let gate = Arc::clone(&gate);
            async move {
                gate.notified().await;
                Err::<(), _>(HandlerError::permanent("it fails"))
            }
        }
    };
    let subscription = eager("s", &["a.b"], 1).in_order(OnFailure::Park);
    let engine = fixture.engine().declare(event_type("a.b")).subscribe(subscription, handler);
    let engine = engine.start().await.unwrap();
    fixture.record_of_key("k", 1..=1).await;
    fixture.wait_count("select count(*) from postrider.job where state = 'running'", 1).await;

    fixture.sql("select postrider.cancel_or_stop(1, 'skipped', null, now())").await;
    gate.notify_one();
    fixture.wait_finished().await;
    engine.shutdown().await;

    let admin = fixture.admin().await;
    assert_eq!(admin.job_reasons(&[1]).await.unwrap()[&1], EndReason::Skipped);
    assert!(admin.held_keys(None).await.unwrap().is_empty());
    let trail = admin.event_trail(EventRef::Seq(1)).await.unwrap().unwrap();
    assert_eq!(trail.subscriptions[0].outcome(), EventOutcome::Cancelled);
}
