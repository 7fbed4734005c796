//! Order by key in the shared lanes of a batched subscription.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

use postrider::admin::{KeyRef, PullRequest, Release};
use postrider::{Batch, Delivery, ErrorKind, OnFailure, Outcome, Settings, SinkKind, Subscription};

use super::{batched, declared, fan_out};
use crate::fixture::Fixture;
use crate::support::{Seen, eager};

fn ordered(max_attempts: i32) -> Subscription {
    batched(100, max_attempts).in_order(OnFailure::Park)
}

/// Records events with the subjects `KEY:NUMBER`, in this order.
async fn record(fixture: &Fixture, subjects: impl IntoIterator<Item = String>) {
    let sql =
        "select postrider.record('a.b', s, key => split_part(s, ':', 1)) from unnest($1::text[]) s";
    fixture.client.execute(sql, &[&Vec::from_iter(subjects)]).await.unwrap();
}

/// Subjects of up to 60 keys, some of them frequent.
fn mixed(numbers: std::ops::Range<u32>) -> impl Iterator<Item = String> {
    numbers.map(|n| format!("k{}:{n}", n * n % 211 % 60))
}

/// Three keys that share a lane.
async fn neighbours(fixture: &Fixture) -> [String; 3] {
    let sql = "select n::text from generate_series(1, 999) n
        where postrider.lane_of(1, 'key', '', n::text) = postrider.lane_of(1, 'key', '', '1')
        limit 3";
    fixture.texts(sql).await.try_into().unwrap()
}

/// Asserts that `count` events ran, and none after a later one of its key.
fn assert_in_order(seen: &Seen, count: usize) {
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
    assert!(fixture.count("select count(distinct lane_id) from postrider.job").await <= 16);
    assert_in_order(&drain(&fixture, ordered(2)).await, 500);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lane_runs_its_first_jobs_at_once_until_a_key_repeats() {
    let fixture = declared(&[ordered(1)]).await;
    let [a, b, c] = neighbours(&fixture).await;
    for (key, number) in [(&a, 1), (&b, 2), (&c, 3), (&b, 4), (&a, 5)] {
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
    assert_eq!(*calls.lock().unwrap(), [vec![1, 2, 3], vec![4, 5]]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_that_commits_late_takes_no_other_ahead() {
    let fixture = declared(&[ordered(1)]).await;
    let [a, b, c] = neighbours(&fixture).await;
    let late = fixture.db.client().await;
    let open = format!("begin; select postrider.record('a.b', '{a}:1', key => '{a}')");
    late.batch_execute(&open).await.unwrap();
    record(&fixture, [format!("{b}:1"), format!("{c}:1")]).await;
    fan_out(&fixture).await;
    late.batch_execute("commit").await.unwrap();
    record(&fixture, [format!("{b}:2")]).await;
    fan_out(&fixture).await;
    assert_in_order(&drain(&fixture, ordered(1)).await, 4);
}

#[tokio::test(flavor = "multi_thread")]
async fn events_that_fail_side_by_side_each_park_their_lane_and_are_retried_first() {
    static IS_MENDED: [AtomicBool; 2] = [const { AtomicBool::new(false) }; 2];
    let fixture = declared(&[ordered(1)]).await;
    let seen = Seen::default();
    let keys = neighbours(&fixture).await;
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
        let waiting = admin.held_keys(None).await.unwrap()[0].waiting.at_least;
        assert_eq!(waiting, [4, 3][at], "the lane's other keys wait too");
        let unbatched = eager("s", &["a.b"], 1).in_order(OnFailure::Park);
        let refused = admin.declare_subscriptions(&[unbatched]).await.unwrap_err();
        assert_eq!(refused.kind(), ErrorKind::Invalid, "{refused}");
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
    let request = PullRequest { wait: std::time::Duration::from_secs(50), ..request };
    assert_eq!(admin.pull("s", &request).await.unwrap()[0].event.subject, "k:1");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lane_stays_full_until_the_last_job_of_its_batch_is_settled() {
    let fixture = declared(&[ordered(1).sink(SinkKind::Pull, Settings::default())]).await;
    record(&fixture, neighbours(&fixture).await).await;
    fan_out(&fixture).await;
    let admin = fixture.admin().await;
    let pulled = admin.pull("s", &PullRequest::default()).await.unwrap();
    let lane = "select concat(running, held) from postrider.lane";
    for (event, running) in pulled.iter().zip(["{2,3}", "{3}"]) {
        admin.acknowledge(&[event.receipt]).await.unwrap();
        assert_eq!(fixture.texts(lane).await, [running]);
    }
    admin.refuse(&[pulled[2].receipt], &Default::default()).await.unwrap();
    assert_eq!(fixture.texts(lane).await, ["{}parked"]);
}
