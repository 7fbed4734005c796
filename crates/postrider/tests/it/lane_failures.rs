//! Failures and races among jobs that are ordered or share a limit.

use std::time::Duration;

use postrider::admin::{Held, KeyRef, Release};
use postrider::{
    Backoff, CatchUp, Delivery, Enqueued, HandlerError, Job, LaneBy, Lanes, NewJob, OnFailure,
    Periodic, Policy, Subscription, Unique,
};
use postrider_testkit::wait_until;
use serde_json::Value;
use time::macros::datetime;

use crate::enqueue::kind;
use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::gate::Gate;
use crate::process::Process;
use crate::support::{Seen, eager};

/// The numbers of the jobs that ran, in the order in which they did.
const RAN: &str = "select string_agg(arguments ->> 'n', ' ' order by started_at)
    from postrider.job_history";

#[tokio::test(flavor = "multi_thread")]
async fn an_ordered_key_continues_elsewhere_with_jobs_that_a_stopping_process_released() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let other = Seen::default();
    let gate = Gate::closed();
    let in_order = || eager("s", &["a.b"], 1).in_order(OnFailure::Park);
    let draining = fixture
        .engine()
        .declare(event_type("a.b"))
        .drain_limit(Duration::from_millis(300))
        .subscribe(in_order(), seen.then(gate.handler()))
        .start()
        .await
        .unwrap();
    fixture.record_of_key("k", 1..=3).await;
    seen.wait_for(1).await;
    let b = fixture.engine().subscribe(in_order(), other.handler()).start().await.unwrap();
    draining.shutdown().await;
    fixture.wait_finished().await;
    b.shutdown().await;
    assert_eq!(seen.runs().len(), 1);
    let subjects: Vec<String> = other.runs().into_iter().map(|run| run.subject).collect();
    assert_eq!(subjects, ["k:1", "k:2", "k:3"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delivery_in_order_that_ends_its_process_parks_its_key_and_no_other() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let mut process = Process::start(&fixture, "aborts in order");
    fixture.wait_count("select count(*) from postrider.registration", 1).await;
    let record = "select postrider.record('a.b', $1, key => $2)";
    for subject in ["deadly", "after"] {
        fixture.client.execute(record, &[&subject, &"k"]).await.unwrap();
    }
    wait_until("the key is parked", PATIENCE, async || {
        if process.has_ended() {
            process = Process::start(&fixture, "aborts in order");
        }
        let parked = "select count(*) from postrider.lane where held = 'parked' and key = 'k'";
        let parked = fixture.count(parked).await;
        (parked == 1).then_some(()).ok_or(format!("{parked} keys are"))
    })
    .await;
    // Recorded now, so that they cannot die with the deadly one.
    process.kill();
    process = Process::start(&fixture, "aborts in order");
    for key in ["l", "m"] {
        fixture.client.execute(record, &[&"other", &key]).await.unwrap();
    }
    let done = "select count(*) from postrider.job_history where state = 'completed'";
    fixture.wait_count(done, 2).await;
    process.kill();
    let waits = "select e.subject from postrider.job j
        join postrider.event e on e.seq = j.event_seq where j.attempt = 0";
    assert_eq!(fixture.texts(waits).await, ["after"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rolled_back_unique_job_takes_no_slot_in_its_lane() {
    let mut fixture = Fixture::new().await;
    let limited = || kind::<Value>("k").lanes(Lanes::by(LaneBy::Key, 1));
    let engine = fixture.engine().handle(limited(), async |_: Job<Value>| ());
    let engine = engine.start().await.unwrap();
    let job = || NewJob::new("k").unwrap().key("a").unique(Unique::by_arguments());
    let mut other = fixture.db.client().await;
    let mut lost = other.transaction().await.unwrap();
    fixture.recorder.enqueue(&mut lost, &job()).await.unwrap();
    lost.rollback().await.unwrap();
    let stored = fixture.enqueue(&job()).await;
    assert!(matches!(stored, Enqueued::Inserted(_)), "{stored:?}");
    fixture.wait_finished().await;
    engine.shutdown().await;
    let left = "select (select count(*) from postrider.lane) + count(*) from postrider.lane_call";
    assert_eq!(fixture.count(left).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs faketime"]
async fn a_rate_limit_follows_the_database_clock() {
    for offset in ["-5m", "+5m"] {
        let fixture = Fixture::new().await;
        fixture.declare(&["a.b"]).await;
        let mut process = Process::start_with_clock(&fixture, "keeps to a rate", offset);
        fixture.wait_count("select count(*) from postrider.registration", 1).await;
        fixture.record_many("a.b", "x", 4).await;
        // A relay that starts during that transaction may fan it out in two parts.
        fixture.wait_fanned_out().await;
        // Two within ten minutes: five minutes of skew would let one more go, or none.
        let next = "select count(*) from postrider.lane where token_at
            between clock_timestamp() + interval '4 minutes'
              and clock_timestamp() + interval '5 minutes'";
        fixture.wait_count(next, 1).await;
        let done = "select count(*) from postrider.job_history where state = 'completed'";
        fixture.wait_count(done, 2).await;
        process.kill();
        assert_eq!(fixture.count("select count(*) from postrider.job").await, 2, "{offset}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn ticks_that_are_caught_up_after_the_change_of_clocks_run_in_their_order() {
    let fixture = Fixture::new().await;
    let in_order = kind::<Value>("tick").lanes(Lanes::in_order(OnFailure::Block));
    let quarter = Periodic::new("quarter", "tick", "*/15 * * * *").unwrap();
    let quarter = quarter.time_zone("America/New_York").unwrap().catch_up(CatchUp::All, 1000);
    let handler = async |job: Job<Value>| match job.attempt {
        1 => Err(HandlerError::from("at first")),
        _ => Ok(()),
    };
    let engine =
        fixture.engine().handle(in_order, handler).periodic(quarter).start().await.unwrap();
    // Nobody is there in the night in which an hour comes twice.
    fixture.sql("update postrider.periodic set next_due_at = '2027-11-07 04:00Z'").await;
    let now = fixture.client.query_one("select clock_timestamp()", &[]).await.unwrap();
    let noon = datetime!(2027-11-07 12:00 UTC) - now.get::<_, time::OffsetDateTime>(0);
    engine.advance_clock(noon.try_into().unwrap());
    fixture.wait_count("select count(*) from postrider.periodic_tick", 8 * 4 + 1).await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    let uneven = "select count(*) from (
        select tick_at <= lag(tick_at) over (order by started_at) as is_late
        from postrider.job_history) h where is_late";
    assert_eq!(fixture.count(uneven).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_head_at_the_largest_counters_blocks_its_key_until_it_succeeds() {
    let fixture = Fixture::new().await;
    let backoff = Backoff::exponential(Duration::from_secs(1), Duration::from_secs(3600)).unwrap();
    let policy = Policy { backoff, ..Policy::default() };
    let subscription = Subscription::new("s", ["a.b"]).unwrap().policy(policy);
    let subscription = || subscription.clone().in_order(OnFailure::Block);
    let relay = fixture.engine().declare(event_type("a.b"));
    let relay = relay.subscribe(subscription(), async |_: Delivery| ()).start().await.unwrap();
    fixture.sql("update postrider.subscription set paused_at = now()").await;
    fixture.record_of_key("k", 1..=2).await;
    fixture.wait_count("select count(*) from postrider.job", 2).await;
    relay.shutdown().await;
    fixture
        .sql(
            "update postrider.job set attempt = 2147483646, extra_attempts = 2147483647
             where id = (select min(id) from postrider.job);
             update postrider.subscription set paused_at = null",
        )
        .await;
    let seen = Seen::default();
    let fails_once = {
        let first = std::sync::atomic::AtomicBool::new(true);
        seen.then(move |_| {
            std::future::ready(match first.swap(false, std::sync::atomic::Ordering::Relaxed) {
                true => Err(HandlerError::from("no")),
                false => Ok(()),
            })
        })
    };
    let engine = fixture.engine().subscribe(subscription(), fails_once).start().await.unwrap();
    let waits = "select count(*) from postrider.job where attempt = 2147483647
        and due_at between clock_timestamp() and clock_timestamp() + interval '1.2 hours'";
    fixture.wait_count(waits, 1).await;
    engine.advance_clock(Duration::from_secs(4400));
    fixture.wait_finished().await;
    engine.shutdown().await;
    let subjects: Vec<String> = seen.runs().into_iter().map(|run| run.subject).collect();
    assert_eq!(subjects, ["k:1", "k:1", "k:2"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn enqueued_jobs_of_a_key_run_as_they_were_enqueued_and_park_it_when_one_fails_for_good() {
    let mut fixture = Fixture::new().await;
    let in_order = kind::<Value>("k").lanes(Lanes::in_order(OnFailure::Park));
    let handler = async |job: Job<Value>| match (job.arguments["n"].as_i64(), job.attempt) {
        (Some(3), 1..=3) | (Some(1), 1) => Err(HandlerError::from("no")),
        _ => Ok(()),
    };
    let engine = fixture.engine().handle(in_order, handler).start().await.unwrap();
    for n in 1..=5 {
        // A higher priority does not overtake.
        let priority = if n == 5 { postrider::Priority::High } else { postrider::Priority::Low };
        let job = NewJob::new("k").unwrap().arguments(&serde_json::json!({"n": n})).unwrap();
        fixture.enqueue(&job.key("a").priority(priority)).await;
    }
    fixture.wait_count("select count(*) from postrider.lane where held = 'parked'", 1).await;
    let admin = fixture.admin().await;
    let held = admin.held_keys(Some("k")).await.unwrap();
    assert_eq!((held[0].held, held[0].waiting.at_least), (Held::Parked, 2));
    assert_eq!(fixture.texts(RAN).await, ["1 2 3"]);
    let name = KeyRef { subscription: "k", tenant: "", key: "a" };
    admin.release_key(name, Release::Retry).await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(fixture.texts(RAN).await, ["1 2 3 4 5"]);
}
