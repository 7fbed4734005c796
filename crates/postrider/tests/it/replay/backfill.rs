//! New subscriptions that start in the past.

use std::sync::{Arc, Mutex};

use postrider::admin::{EventRef, ReplayAction, ReplayState, Since, WaitReason};
use postrider::{Delivery, EngineBuilder, OnFailure, Subscription};

use super::{advance, fan_out, with_past};
use crate::process::Process;
use crate::support::eager;

/// The key, seq and replay of each delivery, in the order in which handlers ran.
type Log = Arc<Mutex<Vec<(String, i64, Option<i64>)>>>;

fn logging(builder: EngineBuilder, subscription: Subscription, log: &Log) -> EngineBuilder {
    let log = Arc::clone(log);
    builder.subscribe(subscription, move |delivery: Delivery| {
        let entry = (delivery.event.key.clone(), delivery.event.seq, delivery.replay_id());
        log.lock().unwrap().push(entry);
        std::future::ready(())
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn late_commits_and_owed_events_arrive_once_and_each_key_stays_in_order() {
    let (fixture, admin, _engine) = with_past(6).await;
    let record = |key: &str| format!("select postrider.record('a.b', '{key}')");
    // Events 7 and 8 commit during and after the backfill; 9 is past, 10 is owed, and 11 is live.
    let during = fixture.db.client().await;
    let after = fixture.db.client().await;
    during.batch_execute(&format!("begin; {}", record("during"))).await.unwrap();
    after.batch_execute(&format!("begin; {}", record("after"))).await.unwrap();
    fixture.sql(&record("k0")).await;
    fan_out(&fixture).await;
    fixture.sql(&record("k0")).await;
    let log = Log::default();
    let new = eager("s", &["a.*"], 1).in_order(OnFailure::Park);
    admin.create_subscription_from(&new, Some(Since::Event(EventRef::Seq(3)))).await.unwrap();
    admin.change_replay(1, ReplayAction::Pause).await.unwrap();
    admin.resume_subscription("s").await.unwrap();
    // The subscription exists, so this starts no second backfill.
    let builder = logging(fixture.engine(), new, &log).backfill(Since::Beginning);
    let worker = builder.start().await.unwrap();
    during.batch_execute("commit").await.unwrap();
    fixture.sql(&record("k0")).await;
    fixture.wait_count("select count(*) from postrider.job", 3).await;
    let mut trail = admin.event_trail(EventRef::Seq(11)).await.unwrap().unwrap();
    let waiting = trail.subscriptions.remove(0).job.unwrap().waiting.unwrap();
    assert_eq!(waiting.reason, WaitReason::Backfill);

    admin.change_replay(1, ReplayAction::Resume).await.unwrap();
    fixture.wait_finished().await;
    after.batch_execute("commit").await.unwrap();
    fixture.wait_finished().await;
    worker.shutdown().await;
    let log = log.lock().unwrap().clone();
    let of_key: Vec<i64> = log.iter().filter(|one| one.0 == "k0").map(|one| one.1).collect();
    assert_eq!(of_key, [3, 6, 9, 10, 11]);
    let mut all: Vec<_> = log.iter().map(|one| (one.1, one.2)).collect();
    all.sort_unstable();
    let expected = (3..=11_i64).map(|seq| (seq, (seq <= 6 || seq == 9).then_some(1_i64)));
    assert_eq!(all, expected.collect::<Vec<_>>());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_handler_without_an_order_gets_the_past_before_live_events() {
    let (fixture, _admin, _engine) = with_past(3).await;
    fixture.record_many("a.b", "live", 2).await;
    let log = Log::default();
    let builder = logging(fixture.engine().queue("default", 1), eager("s", &["a.*"], 1), &log);
    let worker = builder.backfill(Since::Beginning).start().await.unwrap();
    fixture.wait_finished().await;
    worker.shutdown().await;
    let replays: Vec<_> = log.lock().unwrap().iter().map(|one| one.2).collect();
    assert_eq!(replays, [Some(1), Some(1), Some(1), None, None]);
}

/// Backfills 24 events to `s`, records a live event for `s` and `other`, and runs both in one slot.
/// Returns the seqs that `s` handled, and how many of them ran before the job of `other`.
async fn beside_live_traffic(lanes: fn(Subscription) -> Subscription) -> (Vec<i64>, usize) {
    let (fixture, admin, engine) = with_past(24).await;
    fixture.sql("update postrider.event set key = 'k' || seq").await;
    let [s, other] = ["s", "other"].map(|name| lanes(eager(name, &["a.*"], 1)));
    admin.create_subscription(&other).await.unwrap();
    admin.create_subscription_from(&s, Some(Since::Beginning)).await.unwrap();
    advance(&engine, 2).await;
    assert_eq!(admin.replay(1).await.unwrap().state, ReplayState::Completed);
    fixture.sql("select postrider.record('a.b', 'k0')").await;
    fan_out(&fixture).await;
    let backfilled = Log::default();
    let live = Arc::new(Mutex::new(None));
    let builder = logging(fixture.engine().queue("default", 1), s, &backfilled);
    let log = Arc::clone(&backfilled);
    let position = Arc::clone(&live);
    let builder = builder.subscribe(other, move |_: Delivery| {
        *position.lock().unwrap() = Some(log.lock().unwrap().len());
        std::future::ready(())
    });
    let worker = builder.start().await.unwrap();
    fixture.wait_finished().await;
    worker.shutdown().await;
    let seqs = backfilled.lock().unwrap().iter().map(|one| one.1).collect();
    (seqs, live.lock().unwrap().unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backfill_yields_to_other_subscriptions_and_stays_ahead_of_its_own_live_events() {
    let (seqs, before_live) = beside_live_traffic(|plain| plain).await;
    assert_eq!((seqs, before_live), ((1..=25).collect(), 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backfill_in_lanes_yields_to_other_subscriptions() {
    let (seqs, before_live) = beside_live_traffic(|new| new.in_order(OnFailure::Park)).await;
    // One claim in eight goes to the backfill, so it almost never gets twelve in a row.
    assert!(seqs.len() == 25 && before_live < 12, "{before_live} of {seqs:?} ran first");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backfill_whose_process_is_killed_keeps_its_subscription_waiting_and_then_continues() {
    let (fixture, admin, engine) = with_past(6).await;
    let stall = "create function stall() returns trigger language plpgsql
          as 'begin perform pg_sleep(600); return new; end';
        create trigger stall before insert on postrider.job for each row when (new.event_seq = 4)
          execute function stall()";
    fixture.sql(stall).await;
    admin.create_subscription_from(&eager("s", &["a.*"], 1), Some(Since::Beginning)).await.unwrap();
    let mut process = Process::start(&fixture, "relays");
    let stalled = "from pg_stat_activity
        where datname = current_database() and wait_event = 'PgSleep'";
    fixture.wait_count(&format!("select count(*) {stalled}"), 1).await;
    process.kill();
    fixture.sql(&format!("select pg_terminate_backend(pid) {stalled}")).await;
    fixture.sql("drop trigger stall on postrider.job").await;
    let waiting = "select count(*) from postrider.subscription where paused_at is not null";
    assert_eq!(fixture.count(waiting).await, 1);

    advance(&engine, 1).await;
    assert_eq!(fixture.count(waiting).await, 0);
    let seqs = fixture.texts("select event_seq::text from postrider.job order by id").await;
    assert_eq!(seqs, ["1", "2", "3", "4", "5", "6"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backfill_waits_for_an_overtaken_event_and_respects_an_operator() {
    let (fixture, admin, engine) = with_past(6).await;
    let overtake = "with undone as (delete from postrider.fanout where seq = 3 returning *)
        insert into postrider.owed select seq, occurred_at from undone";
    fixture.sql(overtake).await;
    let new = |name: &str| eager(name, &["a.*"], 1).in_order(OnFailure::Park);
    let info = admin.create_subscription_from(&new("s"), Some(Since::Beginning)).await.unwrap();
    assert!(info.paused_at.is_none());
    admin.pause_subscription("s").await.unwrap();
    advance(&engine, 3).await;
    let replay = admin.replay(1).await.unwrap();
    assert_eq!((replay.state, replay.jobs), (ReplayState::Running, 5));
    fixture.sql("delete from postrider.owed").await;
    advance(&engine, 1).await;
    assert_eq!(admin.replay(1).await.unwrap().state, ReplayState::Completed);

    let unknown = Some(Since::Event(EventRef::Seq(99)));
    let refused = admin.create_subscription_from(&new("other"), unknown).await.unwrap_err();
    assert_eq!(refused.field(), Some("from"));
    admin.create_subscription_from(&new("other"), Some(Since::Beginning)).await.unwrap();
    let paused = "select name from postrider.subscription where paused_at is not null order by 1";
    assert_eq!(fixture.texts(paused).await, ["other", "s"]);
    admin.change_replay(2, ReplayAction::Cancel).await.unwrap();
    assert_eq!(fixture.texts(paused).await, ["s"]);
}
