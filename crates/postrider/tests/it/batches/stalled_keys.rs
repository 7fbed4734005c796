//! A key that cannot go on blocks no other, is listed, and can be skipped.

use std::sync::Arc;

use postrider::admin::{Admin, Held, KeyRef, Release};
use postrider::{Backoff, OnFailure, Settings, SinkKind, Subscription};
use postrider_testkit::wait_until;

use super::order::record;
use super::pipelined::{Broker, backlog, pipelined, to_broker};
use crate::fixture::{Fixture, PATIENCE};
use crate::support::eager;

const KEY_A: KeyRef = KeyRef { subscription: "s", tenant: "", key: "a" };
const COMPLETED: &str = "select count(*) from each_job where state = 'completed'";

/// Waits until `a` is the only key that is listed, and returns why.
async fn wait_until_listed(admin: &Admin) -> (Held, String) {
    wait_until("the key is listed", PATIENCE, async || {
        match &*admin.held_keys(None).await.unwrap() {
            [held] if held.key == "a" => Ok((held.held, held.reason.clone().unwrap_or_default())),
            other => Err(format!("{other:?}")),
        }
    })
    .await
}

async fn declare(fixture: &Fixture, broker: &Arc<Broker>, subscription: Subscription) {
    let admin = fixture.admin().await.with_sinks([broker.sink_type()]);
    let to_broker = subscription.sink(SinkKind::Mqtt, Settings::default());
    admin.declare_subscriptions(&[to_broker]).await.unwrap();
}

/// The three ways to keep the order of a sink's keys.
fn ways(on_failure: OnFailure) -> [Subscription; 3] {
    let single = eager("s", &["a.b"], 1).in_order(on_failure);
    [single.clone(), single.batch(500), pipelined(on_failure, 1)]
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_destination_holds_up_only_its_own_events_and_uses_no_attempt() {
    let fixture = backlog(&to_broker(OnFailure::Block), &["a"], 3000).await;
    let broker = Arc::<Broker>::default();
    *broker.missing.lock().unwrap() = Some("a");
    let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();

    for number in 1..=20 {
        record(&fixture, [format!("b:{number}")]).await;
        fixture.wait_count(COMPLETED, number).await;
    }
    let named = "select count(*) from each_job where last_error = 'the topic `a` does not exist'";
    assert_eq!(fixture.count(named).await, 1);
    assert_eq!(fixture.count("select count(*) from postrider.stream where rank = 0").await, 0);

    *broker.missing.lock().unwrap() = None;
    fixture.wait_finished().await;
    engine.shutdown().await;

    let mut sent = broker.sent("a");
    sent.dedup();
    assert_eq!(sent, Vec::from_iter(1..=3000));
    assert_eq!(super::exceptions(&fixture).await, [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_parked_key_holds_no_other_whose_hash_has_the_same_low_bits() {
    let fixture = backlog(&to_broker(OnFailure::Park), &[], 0).await;
    let alike = "select unnest(array[min(key), max(key)])
        from (select 'k' || n as key from generate_series(1, 200000) n) keys
        group by postrider.key_hash(1, '', key) having count(*) > 1 order by min(key) limit 2";
    let [parked, other] = &*fixture.texts(alike).await else { panic!("no two hashes are alike") };

    let broker = Broker::refusing(&[&format!("{parked}:1")], false);
    let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();
    record(&fixture, [format!("{parked}:1")]).await;
    fixture.wait_count("select count(held) from postrider.lane", 1).await;

    record(&fixture, [format!("{parked}:2"), format!("{other}:1")]).await;
    fixture.wait_count(COMPLETED, 1).await;
    engine.shutdown().await;
    assert_eq!((broker.sent(parked), broker.sent(other)), (vec![1], vec![1]));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn a_held_key_stays_listed_and_can_be_skipped_after_any_switch() {
    for (on_failure, held) in [(OnFailure::Block, Held::Blocked), (OnFailure::Park, Held::Parked)] {
        for (before, after) in [(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)] {
            let ways = ways(on_failure).map(|way| {
                let mut policy = way.policy.clone();
                policy.backoff = Backoff::list([PATIENCE * 10]).unwrap();
                way.policy(policy)
            });
            let fixture = super::declared(&[]).await;
            let broker = Broker::refusing(&["a:1"], false);
            declare(&fixture, &broker, ways[before].clone()).await;

            let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();
            let admin = fixture.admin().await;
            record(&fixture, ["a:1".into(), "a:2".into()]).await;
            wait_until_listed(&admin).await;

            declare(&fixture, &broker, ways[after].clone()).await;
            record(&fixture, ["a:3".into(), "b:1".into()]).await;
            fixture.wait_count(COMPLETED, 1).await;
            assert_eq!(wait_until_listed(&admin).await, (held, "refused".into()));

            admin.release_key(KEY_A, Release::Skip).await.unwrap();
            fixture.wait_finished().await;
            engine.shutdown().await;
            assert_eq!(broker.sent("a"), [1, 2, 3], "{on_failure:?} from {before} to {after}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_whose_filter_fails_holds_its_key_until_it_is_retried_or_skipped() {
    let record = "select postrider.record('a.b', subject, data::jsonb, key => left(subject, 1))
        from (values ('a:1', '{\"on\": true}'), ('a:2', '{}'), ('a:3', '{\"on\": true}'),
          ('b:1', '{\"on\": true}')) event(subject, data)";

    for (on_failure, release, sent) in [
        (OnFailure::Block, Release::Skip, &[1, 3][..]),
        (OnFailure::Block, Release::Retry, &[1, 2, 3]),
        (OnFailure::Park, Release::Skip, &[1, 3]),
        (OnFailure::Park, Release::Retry, &[1, 2, 3]),
    ] {
        for way in ways(on_failure) {
            let fixture = super::declared(&[]).await;
            let broker = Arc::<Broker>::default();
            declare(&fixture, &broker, way.filter("strict $.data.on")).await;
            let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();

            fixture.sql(record).await;
            fixture.wait_count(COMPLETED, 2).await;
            let admin = fixture.admin().await;
            let (_, reason) = wait_until_listed(&admin).await;
            assert!(reason.contains("\"on\""), "{reason}");
            assert_eq!(broker.sent("a"), [1]);
            let job = super::job_of(&fixture, "s", "a:2").await;
            let waiting = &admin.waiting(&[job]).await.unwrap()[&job];
            assert!(waiting.sentence.starts_with("its filter failed"), "{waiting:?}");

            admin.release_key(KEY_A, release).await.unwrap();
            fixture.wait_finished().await;
            engine.shutdown().await;
            assert_eq!(broker.sent("a"), sent);
            assert!(admin.held_keys(None).await.unwrap().is_empty());
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn when_the_order_is_given_up_an_event_whose_filter_failed_is_discarded_and_its_key_goes_on()
{
    let record = "select postrider.record('a.b', subject, data::jsonb, key => 'a')
        from (values ('a:1', '{}'), ('a:2', '{}'), ('a:3', '{\"on\": true}')) event(subject, data)";
    let unordered = eager("s", &["a.b"], 1).filter("strict $.data.on");

    for way in ways(OnFailure::Block) {
        let fixture = super::declared(&[]).await;
        let broker = Arc::<Broker>::default();
        declare(&fixture, &broker, way.filter("strict $.data.on")).await;
        let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();
        let admin = fixture.admin().await;
        fixture.sql(record).await;
        wait_until_listed(&admin).await;

        declare(&fixture, &broker, unordered.clone()).await;
        fixture.wait_finished().await;
        engine.shutdown().await;

        assert_eq!(broker.sent("a"), [3]);
        let discarded = "select count(*) from each_job
            where state = 'discarded' and last_error like '%\"on\"%'";
        assert_eq!(fixture.count(discarded).await, 2);
        assert!(admin.held_keys(None).await.unwrap().is_empty());
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_whose_destination_is_missing_is_listed_and_can_be_retried_or_skipped() {
    for (release, sent) in [(Release::Skip, &[1, 2][..]), (Release::Retry, &[1, 1, 2])] {
        for mut way in ways(OnFailure::Park) {
            way.policy.backoff = Backoff::list([PATIENCE * 10]).unwrap();
            let fixture = super::declared(&[]).await;
            let broker = Arc::<Broker>::default();
            *broker.missing.lock().unwrap() = Some("a");
            declare(&fixture, &broker, way).await;

            let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();
            let admin = fixture.admin().await;
            record(&fixture, ["a:1".into(), "a:2".into(), "b:1".into()]).await;
            let reason = "the topic `a` does not exist".to_owned();
            assert_eq!(wait_until_listed(&admin).await, (Held::Failing, reason));

            *broker.missing.lock().unwrap() = None;
            let released = admin.release_key(KEY_A, release).await.unwrap();
            let first = super::job_of(&fixture, "s", "a:1").await;
            assert_eq!(released.skipped.or(released.retried), Some(first));

            fixture.wait_finished().await;
            engine.shutdown().await;
            assert_eq!(broker.sent("a"), sent);
            assert!(admin.held_keys(None).await.unwrap().is_empty());
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_fails_after_its_subscription_has_given_up_the_order_holds_no_key() {
    for way in ways(OnFailure::Park) {
        let fixture = super::declared(&[]).await;
        let broker = Broker::hanging(&["a:1"], false);
        declare(&fixture, &broker, way).await;
        let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();
        record(&fixture, ["a:1".into()]).await;
        broker.gate().wait_for(1).await;

        declare(&fixture, &broker, eager("s", &["a.b"], 1)).await;
        broker.gate().open();
        fixture.wait_finished().await;
        engine.shutdown().await;
        assert!(fixture.admin().await.held_keys(None).await.unwrap().is_empty());
    }
}
