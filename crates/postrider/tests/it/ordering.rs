//! Ordering by key: one delivery at a time, in event order, across retries, and after a permanent
//! failure.

use std::sync::Arc;
use std::time::Duration;

use postrider::admin::{BulkAction, Held, JobSelection, KeyRef, Release};
use postrider::{Delivery, ErrorKind, Handle, HandlerError, OnFailure, Subscription};

use crate::fixture::{Fixture, event_type};
use crate::gate::Gate;
use crate::support::{Run, Seen, eager};

fn in_order(on_failure: OnFailure) -> Subscription {
    eager("s", &["a.b"], 2).in_order(on_failure)
}

impl Fixture {
    /// Records events `1` to `count` of a key, each in a transaction of its own.
    pub(crate) async fn record_of_key(&self, key: &str, numbers: std::ops::RangeInclusive<i32>) {
        let sql = "select postrider.record('a.b', $1 || ':' || $2, key => $1)";
        for number in numbers {
            self.client.execute(sql, &[&key, &number.to_string()]).await.unwrap();
        }
    }
}

/// The numbers that the handler saw of a key, with their attempts.
fn numbers(seen: &Seen, key: &str) -> Vec<(i32, i32)> {
    let of_key = |run: &Run| {
        let (name, number) = run.subject.split_once(':')?;
        (name == key).then(|| (number.parse().unwrap(), run.attempt))
    };
    seen.runs().iter().filter_map(of_key).collect()
}

/// Fails while `fails` says so.
fn failing<F>(
    seen: &Seen,
    fails: F,
) -> impl Fn(Delivery) -> std::future::Ready<Result<(), HandlerError>> + use<F>
where
    F: Fn(&Delivery) -> bool + Send + Sync + 'static,
{
    let fails = Arc::new(fails);
    seen.then(move |delivery| {
        std::future::ready(if fails(&delivery) {
            Err(HandlerError::from("it fails".to_owned()))
        } else {
            Ok(())
        })
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn the_events_of_a_key_are_handled_in_order_through_retries_and_keys_beside_each_other() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    // Every third delivery fails at first.
    let first_fails = |delivery: &Delivery| delivery.attempt == 1 && delivery.event.seq % 3 == 0;
    let mut engines = Vec::new();
    for _ in 0..2 {
        let builder = fixture.engine().declare(event_type("a.b"));
        let handler = failing(&seen, first_fails);
        engines.push(builder.subscribe(in_order(OnFailure::Park), handler).start().await.unwrap());
    }
    for part in 0..10 {
        for key in ["k", "l", "m"] {
            fixture.record_of_key(key, part * 3 + 1..=part * 3 + 3).await;
        }
    }
    fixture.wait_finished().await;
    for engine in engines {
        engine.shutdown().await;
    }
    for key in ["k", "l", "m"] {
        let mut order = numbers(&seen, key);
        assert!(order.is_sorted(), "{key}: {order:?}");
        order.dedup_by_key(|(number, _)| *number);
        assert_eq!(order.len(), 30, "{key}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_parked_key_waits_until_an_operator_retries_or_skips_the_failed_delivery() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let seen = Seen::default();
    let is_second =
        |delivery: &Delivery| delivery.event.subject.ends_with(":2") && delivery.attempt < 3;
    let engine = fixture
        .engine()
        .declare(event_type("a.b"))
        .subscribe(in_order(OnFailure::Park), failing(&seen, is_second))
        .start()
        .await
        .unwrap();
    for key in ["k", "l"] {
        fixture.record_of_key(key, 1..=4).await;
    }
    fixture.record_of_key("other", 5..=9).await;
    seen.wait_for(5 + 2 * 3).await;
    fixture.wait_count("select count(*) from postrider.lane where held = 'parked'", 2).await;
    let held = admin.held_keys(Some("s")).await.unwrap();
    assert_eq!(held.iter().map(|key| key.waiting.at_least).collect::<Vec<_>>(), [2, 2]);
    assert!(
        held.iter()
            .all(|key| key.held == Held::Parked && key.reason.as_deref() == Some("it fails"))
    );
    let name = |key| KeyRef { subscription: "s", tenant: "", key };
    let released = admin.release_key(name("k"), Release::Retry).await.unwrap();
    assert_eq!((released.was, released.retried.is_some()), (Held::Parked, true));
    admin.release_key(name("l"), Release::Skip).await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(numbers(&seen, "k"), [(1, 1), (2, 1), (2, 2), (2, 3), (3, 1), (4, 1)]);
    assert_eq!(numbers(&seen, "l"), [(1, 1), (2, 1), (2, 2), (3, 1), (4, 1)]);
    assert!(admin.held_keys(None).await.unwrap().is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_blocked_key_goes_on_by_itself_when_its_first_delivery_succeeds() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let seen = Seen::default();
    let until_fifth = |delivery: &Delivery| delivery.event.subject == "k:1" && delivery.attempt < 5;
    let mut subscription = in_order(OnFailure::Block);
    // Short for the first attempt, then as long as nobody waits.
    let waits = [Duration::from_millis(1), Duration::from_secs(3600)];
    subscription.policy.backoff = postrider::Backoff::list(waits).unwrap();
    let engine = fixture
        .engine()
        .declare(event_type("a.b"))
        .subscribe(subscription, failing(&seen, until_fifth))
        .start()
        .await
        .unwrap();
    fixture.record_of_key("k", 1..=2).await;
    for attempts in 2..=4 {
        seen.wait_for(attempts).await;
        let blocked =
            "select count(*) from postrider.lane where held = 'blocked' and running = '{}'";
        fixture.wait_count(blocked, 1).await;
        assert_eq!(admin.held_keys(None).await.unwrap()[0].held, Held::Blocked);
        engine.advance_clock(Duration::from_secs(4000));
    }
    fixture.wait_finished().await;
    fixture.wait_count("select count(*) from postrider.lane", 0).await;
    engine.shutdown().await;
    assert_eq!(numbers(&seen, "k"), [(1, 1), (1, 2), (1, 3), (1, 4), (1, 5), (2, 1)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_skips_goes_on_without_the_delivery_that_failed() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let engine = fixture
        .engine()
        .declare(event_type("a.b"))
        .subscribe(
            in_order(OnFailure::Skip),
            failing(&seen, |delivery| delivery.event.subject == "k:1"),
        )
        .start()
        .await
        .unwrap();
    fixture.record_of_key("k", 1..=2).await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(numbers(&seen, "k"), [(1, 1), (1, 2), (2, 1)]);
}

/// An engine that has given up the first delivery of the key `k`; another one waits behind it.
async fn with_parked_key(fixture: &Fixture, seen: &Seen) -> Handle {
    let engine = fixture
        .engine()
        .declare(event_type("a.b"))
        .subscribe(
            in_order(OnFailure::Park),
            failing(seen, |delivery| delivery.event.subject == "k:1"),
        )
        .start()
        .await
        .unwrap();
    fixture.record_of_key("k", 1..=2).await;
    fixture.wait_count("select count(*) from postrider.lane where held = 'parked'", 1).await;
    engine
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_whose_failed_delivery_is_gone_goes_on_without_it_only_when_that_was_asked_for() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let seen = Seen::default();
    let engine = with_parked_key(&fixture, &seen).await;
    let purged = admin.act_on_jobs(BulkAction::Purge, &JobSelection::default(), |_| {}).await;
    assert_eq!(purged.unwrap(), 1);
    let name = KeyRef { subscription: "s", tenant: "", key: "k" };
    let refused = admin.release_key(name, Release::Retry).await.unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::Conflict, "{refused:?}");
    assert!(refused.hint().unwrap().contains("--skip"), "{refused:?}");
    assert_eq!(admin.held_keys(None).await.unwrap()[0].held, Held::Parked);
    admin.release_key(name, Release::Skip).await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(numbers(&seen, "k"), [(1, 1), (1, 2), (2, 1)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_is_parked_cannot_be_paused_as_well() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let seen = Seen::default();
    let engine = with_parked_key(&fixture, &seen).await;
    let name = KeyRef { subscription: "s", tenant: "", key: "k" };
    let refused = admin.pause_key(name, "is mended").await.unwrap_err();
    assert_eq!(refused.kind(), ErrorKind::Conflict, "{refused:?}");
    assert!(refused.to_string().contains("`k` is parked"), "{refused}");
    assert!(refused.hint().is_some());
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_ordered_key_runs_one_job_at_a_time_whatever_its_limit() {
    let fixture = Fixture::new().await;
    let gate = Gate::closed();
    let engine = fixture.engine().declare(event_type("a.b"));
    let subscription = in_order(OnFailure::Park);
    let engine = engine.subscribe(subscription, gate.handler()).start().await.unwrap();
    let admin = fixture.admin().await;
    let key = KeyRef { subscription: "s", tenant: "", key: "k" };
    let refused = admin.limit_key(key, Some(20), None).await.unwrap_err();
    assert!(refused.to_string().contains("one at a time"), "{refused}");
    // One that was given to the key before it was in order.
    admin.limit_key(key, Some(1), None).await.unwrap();
    fixture.sql("update postrider.lane set running_max = 20").await;
    // A job that arrived after the first claim would change the lane's revision.
    fixture.sql("update postrider.subscription set paused_at = now()").await;
    fixture.record_of_key("k", 1..=5).await;
    fixture.wait_fanned_out().await;
    fixture.sql("update postrider.subscription set paused_at = null").await;
    fixture.wait_count("select count(*) from postrider.job where state = 'running'", 1).await;
    let version = "select version from postrider.lane";
    let before = fixture.count(version).await;
    // Another key passes the same claims.
    fixture.record_of_key("l", 1..=1).await;
    fixture.wait_count("select count(*) from postrider.job where state = 'running'", 2).await;
    assert_eq!(fixture.count(&format!("{version} where key = 'k'")).await, before);
    gate.wait_for(2).await;
    gate.open();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(gate.most(), 2);
}
