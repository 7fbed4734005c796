//! Order by key in a batched subscription.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::admin::{KeyRef, PullRequest, Pulled, Release};
use postrider::{Batch, Delivery, OnFailure, Outcome, Settings, SinkKind, Subscription};
use postrider_testkit::wait_until;

use super::{batched, declared, fan_out};
use crate::fixture::{Fixture, PATIENCE};
use crate::gate::Gate;
use crate::support::{Seen, eager};

fn ordered(max_attempts: i32) -> Subscription {
    batched(100, max_attempts).in_order(OnFailure::Park)
}

/// Records events with the subjects `KEY:NUMBER`, in this order.
pub(super) async fn record(fixture: &Fixture, subjects: impl IntoIterator<Item = String>) {
    let sql =
        "select postrider.record('a.b', s, key => split_part(s, ':', 1)) from unnest($1::text[]) s";
    fixture.client.execute(sql, &[&Vec::from_iter(subjects)]).await.unwrap();
}

/// Subjects of up to 60 keys, some of them frequent.
pub(super) fn mixed(numbers: std::ops::Range<u32>) -> impl Iterator<Item = String> {
    numbers.map(|n| format!("k{}:{n}", n * n % 211 % 60))
}

/// Asserts that `count` events ran, and none after a later one of its key.
pub(super) fn assert_in_order(seen: &Seen, count: usize) {
    let mut by_key: BTreeMap<String, Vec<u32>> = BTreeMap::new();
    for run in seen.runs() {
        let (key, number) = run.subject.split_once(':').unwrap();
        by_key.entry(key.to_owned()).or_default().push(number.parse().unwrap());
    }
    assert!(by_key.values().all(|numbers| numbers.is_sorted()), "{by_key:?}");
    assert_eq!(BTreeSet::from_iter(seen.subjects("s")).len(), count);
}

async fn drain(fixture: &Fixture, subscription: Subscription) -> Seen {
    let seen = Seen::default();
    let handler =
        seen.then(async |delivery: Delivery| match (delivery.event.seq % 23, delivery.attempt) {
            (0, 1) => Outcome::Retry("once".into()),
            _ => Outcome::Done(None),
        });
    let engine = fixture.engine().subscribe(subscription, handler).start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    seen
}

#[tokio::test(flavor = "multi_thread")]
async fn each_key_keeps_its_order_across_batches_and_retries() {
    let fixture = declared(&[ordered(2)]).await;
    record(&fixture, mixed(0..500)).await;
    fan_out(&fixture).await;
    assert!(fixture.count("select count(*) from postrider.job").await < 300);
    assert_in_order(&drain(&fixture, ordered(2)).await, 500);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_gets_the_first_job_of_each_key() {
    let fixture = declared(&[ordered(1)]).await;
    for (key, number) in [("a", 1), ("b", 2), ("b", 3), ("c", 4), ("a", 5)] {
        record(&fixture, [format!("{key}:{number}")]).await;
        fan_out(&fixture).await;
    }
    let calls = Arc::new(Mutex::new(Vec::new()));
    let noted = Arc::clone(&calls);
    let engine = fixture.engine().subscribe_batch(ordered(1), move |batch: Batch| {
        let seqs = batch.deliveries().iter().map(|delivery| delivery.event.seq);
        noted.lock().unwrap().push(Vec::from_iter(seqs));
        async {}
    });
    let engine = engine.start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(*calls.lock().unwrap(), [vec![1, 2, 4], vec![3, 5]]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_that_commits_late_takes_no_other_ahead() {
    let fixture = declared(&[ordered(1)]).await;
    let late = fixture.db.client().await;
    late.batch_execute("begin; select postrider.record('a.b', 'a:1', key => 'a')").await.unwrap();
    record(&fixture, ["b:1".into(), "c:1".into()]).await;
    fan_out(&fixture).await;
    late.batch_execute("commit").await.unwrap();
    record(&fixture, ["b:2".into()]).await;
    fan_out(&fixture).await;
    assert_in_order(&drain(&fixture, ordered(1)).await, 4);
}

#[tokio::test(flavor = "multi_thread")]
async fn events_that_fail_side_by_side_each_park_their_key_and_are_retried_first() {
    static IS_MENDED: [AtomicBool; 2] = [const { AtomicBool::new(false) }; 2];
    let fixture = declared(&[ordered(1)]).await;
    let seen = Seen::default();
    let keys = ["a", "b", "c"];
    record(&fixture, (0..6).map(|n| format!("{}:{n}", keys[n % 3])).collect::<Vec<_>>()).await;
    let handler = seen.then(async |delivery: Delivery| {
        match IS_MENDED.get(usize::try_from(delivery.event.seq - 1).unwrap()) {
            Some(is_mended) if !is_mended.load(Ordering::SeqCst) => Outcome::Discard("no".into()),
            _ => Outcome::Done(None),
        }
    });
    let engine = fixture.engine().subscribe(ordered(1), handler).start().await.unwrap();
    let admin = fixture.admin().await;
    for (at, key) in keys[..2].iter().enumerate() {
        let parked =
            format!("select count(*) from postrider.lane where held = 'parked' and key = '{key}'");
        fixture.wait_count(&parked, 1).await;
        // Only the second job of each key that is still parked is left.
        fixture
            .wait_count(
                "select count(*) from each_job where state in ('pending', 'running')",
                [2, 1][at],
            )
            .await;
        IS_MENDED[at].store(true, Ordering::SeqCst);
        admin
            .release_key(KeyRef { subscription: "s", tenant: "", key }, Release::Retry)
            .await
            .unwrap();
    }
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_in_order(&seen, 6);
    assert_eq!(fixture.count("select count(*) from each_job where state = 'completed'").await, 6);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backlog_keeps_its_order_when_batching_or_order_is_switched() {
    let unbatched = eager("s", &["a.b"], 2).in_order(OnFailure::Park);
    for (before, after) in
        [(ordered(2), unbatched.clone()), (unbatched, ordered(2)), (batched(100, 2), ordered(2))]
    {
        let fixture = declared(&[before]).await;
        record(&fixture, mixed(0..100)).await;
        fan_out(&fixture).await;
        record(&fixture, mixed(100..150)).await;
        assert_in_order(&drain(&fixture, after).await, 150);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_is_parked_while_batching_is_switched_stays_parked() {
    let pulled = |own: Subscription| own.sink(SinkKind::Pull, Settings::default());
    let fixture = declared(&[pulled(eager("s", &["a.b"], 1).in_order(OnFailure::Park))]).await;
    record(&fixture, ["k:1".into(), "k:2".into()]).await;
    fan_out(&fixture).await;
    let admin = fixture.admin().await;
    let request = PullRequest::default();
    let first = admin.pull("s", &request).await.unwrap()[0].receipt;
    admin.declare_subscriptions(&[pulled(ordered(1))]).await.unwrap();
    admin.refuse(&[first], &Default::default()).await.unwrap();
    assert!(admin.pull("s", &request).await.unwrap().is_empty());
    let key = KeyRef { subscription: "s", tenant: "", key: "k" };
    admin.release_key(key, Release::Retry).await.unwrap();
    let request = PullRequest { wait: Duration::from_secs(50), ..request };
    assert_eq!(admin.pull("s", &request).await.unwrap()[0].event.subject, "k:1");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_goes_on_while_the_others_of_its_batch_are_still_leased() {
    let fixture = declared(&[ordered(1).sink(SinkKind::Pull, Settings::default())]).await;
    record(&fixture, ["a:1", "b:1", "a:2", "b:2"].map(String::from)).await;
    fan_out(&fixture).await;

    let admin = fixture.admin().await;
    let pulled = admin.pull("s", &PullRequest::default()).await.unwrap();
    assert_eq!(subjects(&pulled), ["a:1", "b:1"]);
    assert!(admin.pull("s", &PullRequest::default()).await.unwrap().is_empty());

    admin.acknowledge(&[pulled[1].receipt]).await.unwrap();
    assert_eq!(subjects(&admin.pull("s", &waiting_pull()).await.unwrap()), ["b:2"]);
}

/// The subjects of pulled events.
pub(super) fn subjects(pulled: &[Pulled]) -> Vec<&str> {
    pulled.iter().map(|pulled| pulled.event.subject.as_str()).collect()
}

pub(super) fn waiting_pull() -> PullRequest {
    PullRequest { wait: Duration::from_secs(50), events_max: 100, ..PullRequest::default() }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_cannot_go_on_holds_up_only_itself() {
    for is_pipelined in [false, true] {
        let subscription = batched(100, 1).in_order(OnFailure::Park);
        let subscription = if is_pipelined { subscription.pipelined() } else { subscription };
        let fixture = declared(std::slice::from_ref(&subscription)).await;
        let key = KeyRef { subscription: "s", tenant: "", key: "paused" };
        fixture.admin().await.pause_key(key, "for a test").await.unwrap();

        // Each has more jobs in front of the others than a claim looks at.
        let stuck = ["parked", "snoozed", "slow", "paused"];
        record(&fixture, (0..1200).map(|n| format!("{}:{n}", stuck[n % 4]))).await;
        record(&fixture, mixed(0..100)).await;
        fan_out(&fixture).await;

        let seen = Seen::default();
        let gate = Gate::closed();
        let slow = gate.clone();
        let handler = seen.then(move |delivery: Delivery| {
            let slow = slow.clone();
            async move {
                match delivery.event.key.as_str() {
                    "parked" => return Outcome::Discard("no".into()),
                    "snoozed" => return Outcome::Snooze(Duration::from_secs(3600)),
                    "slow" => slow.pass().await,
                    _ => {}
                }
                Outcome::Done(None)
            }
        });
        let engine = fixture.engine().subscribe(subscription, handler).start().await.unwrap();

        fixture.wait_count("select count(*) from each_job where state = 'completed'", 100).await;
        seen.wait_for(103).await;
        let mut ran = seen.subjects("s");
        ran.retain(|subject| !subject.starts_with('k'));
        assert_eq!(ran, ["parked:0", "slow:2", "snoozed:1"]);
        assert_in_order(&seen, 103);

        let admin = fixture.admin().await;
        wait_until("the held keys show their jobs", PATIENCE, async || {
            let held = admin.held_keys(None).await.unwrap();
            let held = held.iter().map(|key| (&*key.key, key.waiting.at_least));
            let held = BTreeSet::from_iter(held);
            let expected = BTreeSet::from([("parked", 299), ("paused", 300)]);
            (held == expected).then_some(()).ok_or(format!("{held:?}"))
        })
        .await;
        gate.open();
        engine.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_flood_of_one_key_lets_the_others_pass() {
    let pulled = ordered(1).sink(SinkKind::Pull, Settings::default());
    for subscription in [pulled.clone(), pulled.pipelined()] {
        let fixture = declared(&[subscription]).await;
        record(&fixture, (0..1000).map(|n| format!("flood:{n}"))).await;
        record(&fixture, ["other:1".into()]).await;
        fan_out(&fixture).await;

        // Nothing is acknowledged, so the flood's first jobs stay leased.
        let admin = fixture.admin().await;
        let mut got = Vec::new();
        while !subjects(&got).contains(&"other:1") {
            got.extend(admin.pull("s", &waiting_pull()).await.unwrap());
        }
        assert!(got.len() <= 101, "{:?}", subjects(&got));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_claim_reads_as_much_of_a_large_backlog_as_of_a_small_one() {
    let fixture = declared(&[ordered(1).batch(2).sink(SinkKind::Pull, Settings::default())]).await;
    // A plan that is made for the empty table must suit the backlog.
    fixture.sql("analyze postrider.job").await;

    let mut rows_read = Vec::new();
    for numbers in [0..400, 400..4000] {
        record(&fixture, numbers.map(|n| format!("k{n}:1"))).await;
        fan_out(&fixture).await;

        let entries =
            "select pg_stat_get_xact_tuples_returned('postrider.job_place_in_lane'::regclass)";
        fixture.sql("begin; set local enable_seqscan = off; set local jit = off").await;
        let before = fixture.count(entries).await;
        let claim = "select cardinality(job_ids)::bigint
            from postrider.choose_by_key(1, '{}', 10, 0, false, null, now())";
        assert_eq!(fixture.count(claim).await, 10);
        rows_read.push(fixture.count(entries).await - before);
        fixture.sql("rollback").await;
    }
    assert!(rows_read[0] > 0 && rows_read[1] <= rows_read[0] + 10, "{rows_read:?}");
}
