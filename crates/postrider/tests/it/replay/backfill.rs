//! New subscriptions that start in the past.

use std::sync::{Arc, Mutex};

use postrider::admin::{EventRef, ReplayAction, ReplayState, Since, WaitReason};
use postrider::{Delivery, EngineBuilder, OnFailure, Subscription};

use super::{advance, fan_out, with_past};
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
    let (during, after) = (fixture.db.client().await, fixture.db.client().await);
    during.batch_execute(&format!("begin; {}", record("during"))).await.unwrap();
    after.batch_execute(&format!("begin; {}", record("after"))).await.unwrap();
    fixture.sql(&record("k0")).await;
    fan_out(&fixture).await;
    fixture.sql(&record("k0")).await;
    let (log, new) = (Log::default(), eager("s", &["a.*"], 1).in_order(OnFailure::Park));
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
