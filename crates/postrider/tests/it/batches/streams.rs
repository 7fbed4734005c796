//! Streams: a key's series goes on from one lease to the next, in the memory of the owner.

use std::sync::Arc;

use postrider::admin::{Erasure, KeyRef, Release};
use postrider::{Engine, Handle, OnFailure, Settings, SinkKind};
use postrider_testkit::wait_until;

use super::order::{mixed, record};
use super::pipelined::{Broker, backlog, to_broker};
use super::{exceptions, fan_out};
use crate::fixture::{Fixture, PATIENCE};
use crate::statement_log::StatementLog;
use crate::support::eager;

const RUNNING: &str = "select count(*) from each_job where state = 'running'";
const LEASES: &str = "select count(distinct lease_token) from postrider.job";

/// Starts an engine whose broker hangs in its first call, with two leases that have these subjects.
async fn with_two_leases(broker: &Arc<Broker>, leases: [&str; 2]) -> (Fixture, Handle) {
    let fixture = backlog(&to_broker(OnFailure::Block), &[], 0).await;
    let [first, second] = leases.map(|subjects| subjects.split(' ').map(str::to_owned));

    record(&fixture, first).await;
    fan_out(&fixture).await;
    let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();
    broker.gate().wait_for(1).await;

    record(&fixture, second).await;
    fixture.wait_count(RUNNING, count(leases)).await;
    assert!(fixture.count(LEASES).await >= 2);
    (fixture, engine)
}

/// Starts an engine whose broker hangs in its first call, with 1,000 jobs of the key `a` from its
/// own lane. That lane has 1,600.
async fn with_a_series_apart(broker: &Arc<Broker>) -> (Fixture, Handle) {
    let fixture = backlog(&to_broker(OnFailure::Block), &["a"], 1600).await;
    let admin = fixture.admin().await;
    let key = KeyRef { subscription: "s", tenant: "", key: "a" };
    admin.pause_key(key, "to set it apart").await.unwrap();

    let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();
    let shared = "select count(*) from postrider.job
        where lane_id = postrider.shared_lane(subscription_id)";
    fixture.wait_count(shared, 0).await;

    admin.release_key(key, Release::Retry).await.unwrap();
    fixture.wait_count(RUNNING, 1000).await;
    (fixture, engine)
}

fn count(leases: [&str; 2]) -> i64 {
    leases.iter().flat_map(|subjects| subjects.split(' ')).map(|_| 1).sum()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_later_lease_overtakes_no_refusal_whether_it_was_in_the_line_or_on_its_way() {
    for (refused, takes_series, sent) in [
        ("a:1", false, &[1, 1, 2, 3, 4][..]),
        ("a:2", false, &[1, 2, 2, 3, 4]),
        ("a:3", false, &[1, 2, 3, 3, 4]),
        ("a:2", true, &[1, 2, 2, 3, 4]),
    ] {
        let broker = Broker::hanging(&[refused], takes_series);
        let (fixture, engine) = with_two_leases(&broker, ["a:1 b:1 a:2", "a:3 b:2 a:4"]).await;
        broker.gate().open();
        fixture.wait_finished().await;
        engine.shutdown().await;

        assert_eq!(broker.sent("a"), sent, "{refused}");
        assert_eq!(broker.sent("b"), [1, 2]);
        assert_eq!(exceptions(&fixture).await, [format!("{refused} completed after 2")]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_later_lease_is_not_settled_before_the_earlier_jobs_of_its_keys() {
    let broker = Broker::hanging(&[], false);
    let (fixture, engine) = with_two_leases(&broker, ["a:1 a:2 a:3 a:4 b:1 b:2", "b:3"]).await;

    // Ends gather for 100 ms. So those of the first call are settled at once, and the next wait.
    let aged = "select count(*) from postrider.lease where now() - claimed_at > '100 ms'";
    fixture.wait_count(aged, 2).await;
    broker.gate().let_pass(3);
    broker.wait_for_calls(4).await;
    fixture.wait_count(&format!("{RUNNING} and subject = 'a:1'"), 0).await;

    broker.gate().open();
    fixture.wait_finished().await;
    engine.shutdown().await;

    let by_end = "select e.subject from postrider.job_history h
        cross join unnest(coalesce((h.batch).seqs, array[h.event_seq])) m(seq)
        join postrider.event e using (seq)
        where e.key = 'b' order by h.finished_at, e.seq";
    assert_eq!(fixture.texts(by_end).await, ["b:1", "b:2", "b:3"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_series_goes_on_beside_a_key_that_is_set_apart() {
    let broker = Broker::hanging(&["a:1"], false);
    let (fixture, engine) = with_two_leases(&broker, ["a:1", "b:1"]).await;
    let key = KeyRef { subscription: "s", tenant: "", key: "p" };
    fixture.admin().await.pause_key(key, "repair").await.unwrap();

    record(&fixture, ["p:1".into(), "a:2".into()]).await;
    fixture.wait_count(&format!("{RUNNING} and subject = 'a:2'"), 1).await;
    broker.gate().open();
    fixture.wait_count("select count(*) from postrider.job", 1).await;
    engine.shutdown().await;

    assert_eq!((broker.sent("a"), broker.sent("p")), (vec![1, 1, 2], vec![]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_series_goes_on_in_its_own_lane_and_overtakes_no_refusal() {
    for refused in [1, 500, 1000, 1001] {
        let broker = Broker::hanging(&[&format!("a:{refused}")], false);
        let (fixture, engine) = with_a_series_apart(&broker).await;
        broker.gate().open();
        fixture.wait_finished().await;
        engine.shutdown().await;

        assert_eq!(broker.sent("a"), Vec::from_iter((1..=refused).chain(refused..=1600)));
        assert_eq!(exceptions(&fixture).await, [format!("a:{refused} completed after 2")]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_series_in_its_own_lane_leaves_room_for_other_keys() {
    let broker = Broker::hanging(&[], false);
    let (fixture, engine) = with_a_series_apart(&broker).await;

    // Ends gather for 100 ms. So the first call is settled at once, which gives the lane a turn.
    let aged = "select count(*) from postrider.lease where now() - claimed_at > '200 ms'";
    fixture.wait_count(aged, 1).await;
    broker.gate().let_pass(1);
    record(&fixture, ["b:1".into()]).await;

    // The line takes in new claims between calls. These calls finish no lease.
    wait_until("the other key is claimed", PATIENCE, async || {
        let is_claimed = !broker.sent("b").is_empty()
            || fixture.count(&format!("{RUNNING} and subject = 'b:1'")).await == 1;
        broker.gate().let_pass(usize::from(!is_claimed && broker.sent("a").len() < 200));
        is_claimed.then_some(()).ok_or("it waits".to_owned())
    })
    .await;
    assert_eq!(fixture.count(&format!("{RUNNING} and subject = 'a:1001'")).await, 0);

    broker.gate().open();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(broker.sent("a"), Vec::from_iter(1..=1600));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_takes_a_job_out_of_a_later_lease_and_its_key_goes_on() {
    let broker = Broker::hanging(&[], false);
    let (fixture, engine) = with_two_leases(&broker, ["a:1 a:2", "a:3 a:4 a:5"]).await;
    let admin = fixture.admin().await;

    let erasure = Erasure::of_subject("a:4");
    let (erased, ()) = tokio::join!(admin.erase(&erasure, PATIENCE), async {
        let asked = "select count(*) from postrider.job where cancel_requested_at is not null";
        fixture.wait_count(asked, 1).await;
        broker.gate().open();
    });
    assert_eq!(erased.unwrap().counts.cancelled_jobs, 1);
    fixture.wait_finished().await;
    engine.shutdown().await;

    // The engine may have sent the event before it heard of the erasure.
    let sent = broker.sent("a");
    assert!(sent == [1, 2, 3, 5] || sent == [1, 2, 3, 4, 5], "{sent:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lease_from_before_pipelining_is_not_followed() {
    let strict = eager("s", &["a.b"], 3).in_order(OnFailure::Block).batch(500);
    let fixture = backlog(&strict.sink(SinkKind::Mqtt, Settings::default()), &["a"], 1).await;
    let broker = Broker::hanging(&["a:1"], false);
    let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();
    broker.gate().wait_for(1).await;

    fixture.sql("update postrider.subscription set is_pipelined = true where name = 's'").await;
    record(&fixture, ["a:2".into(), "b:1".into()]).await;
    fixture.wait_count(&format!("{RUNNING} and subject = 'b:1'"), 1).await;
    broker.gate().open();
    fixture.wait_finished().await;
    engine.shutdown().await;

    assert_eq!(broker.sent("a"), [1, 1, 2]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_crash_costs_no_attempt_of_a_job_that_waited_behind_an_earlier_lease() {
    let broker = Broker::hanging(&[], false);
    let (fixture, engine) = with_two_leases(&broker, ["a:1 b:1", "a:2"]).await;
    fixture
        .sql(
            "update postrider.subscription set max_attempts = 1, lane_on_failure = 'skip',
               paused_at = now() where name = 's';
             update postrider.session set ended_at = now(), end_reason = 'lost'",
        )
        .await;
    let rescuer = fixture.engine().start().await.unwrap();
    fixture.wait_count(RUNNING, 0).await;

    let jobs = "select format('%s %s %s', subject, state, attempt) from each_job order by subject";
    assert_eq!(fixture.texts(jobs).await, ["a:1 pending 0", "a:2 pending 0", "b:1 pending 0"]);
    broker.gate().open();
    engine.shutdown().await;
    rescuer.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn skewed_keys_keep_their_order_through_many_leases_and_refusals() {
    let subjects = Vec::from_iter(mixed(0..3000));
    let refused = Vec::from_iter(subjects.iter().skip(100).step_by(331).map(String::as_str));

    let fixture = backlog(&to_broker(OnFailure::Block), &[], 0).await;
    record(&fixture, subjects.clone()).await;
    let broker = Broker::refusing(&refused, false);
    let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;

    for key in (0..60).map(|key| format!("k{key}")) {
        let mut expected = Vec::new();
        for subject in &subjects {
            let Some(number) = subject.strip_prefix(&format!("{key}:")) else { continue };
            let times = 1 + usize::from(refused.contains(&subject.as_str()));
            expected.extend(std::iter::repeat_n(number.parse::<usize>().unwrap(), times));
        }
        assert_eq!(broker.sent(&key), expected, "{key}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_backlog_the_fan_outs_hand_their_jobs_over_again_and_nothing_is_claimed() {
    let fixture = backlog(&to_broker(OnFailure::Block), &["a", "b", "c"], 1000).await;
    let log = StatementLog::new(&fixture);
    let broker = Broker::refusing(&[], true);
    let engine = Engine::builder(log.database.clone()).sink(broker.sink_type());
    let engine = engine.start().await.unwrap();

    // A poll or a late outcome may add statements, so this waits for undisturbed rounds.
    let mut number = 1000;
    wait_until("two rounds are only fan-outs", PATIENCE, async || {
        log.take();
        for _ in 0..2 {
            number += 1;
            record(&fixture, [format!("a:{number}"), format!("b:{number}")]).await;
            broker.wait_for_event("b", number).await;
        }

        let mut sent = log.take();
        let is_of_round = |name: &String| {
            ["fanout_", "stream_", "claim_", "lease_", "lanes_", "settle_"]
                .iter()
                .any(|prefix| name.starts_with(prefix))
        };
        sent.retain(|name| is_of_round(name) && name != "settle_batches");

        let round = ["fanout_owed", "stream_jobs", "stream_events"];
        (sent == round.repeat(2)).then_some(()).ok_or(format!("{sent:?}"))
    })
    .await;

    engine.shutdown().await;
    assert_eq!(broker.sent("a"), Vec::from_iter(1..=number));
}
