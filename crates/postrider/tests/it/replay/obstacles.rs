//! A replay is not blocked by one key, blocks no writer, and forgets nothing too early.

use postrider::OnFailure;
use postrider::admin::{BacklogScope, KeyRef, ReplayAction, Since};

use super::{DAY, JOBS, advance, fan_out, with, with_past};
use crate::fixture::PATIENCE;
use crate::support::eager;

#[tokio::test(flavor = "multi_thread")]
async fn a_key_that_is_held_or_waits_for_a_retry_takes_one_place_in_the_backlog() {
    let (fixture, admin, engine) = with_past(30).await;
    admin.create_subscription(&eager("s", &["a.*"], 9).in_order(OnFailure::Park)).await.unwrap();
    admin.pause_key(KeyRef { subscription: "s", tenant: "", key: "k0" }, "").await.unwrap();
    let id = admin.start_replay(&with(|new| new.backlog_max = 10)).await.unwrap().id;
    // The key `k1` fails, and `k2` is handled.
    let work = "update postrider.job set attempt = 1, due_at = 'infinity' where event_seq = 4;
        delete from postrider.job where event_seq % 3 = 2 or event_seq = 1";
    for _ in 0..8 {
        advance(&engine, 1).await;
        fixture.sql(work).await;
    }
    assert_eq!(admin.replay(id).await.unwrap().jobs, 30);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn events_count_as_missed_after_a_cancellation_but_not_after_a_month() {
    let (fixture, admin, engine) = with_past(6).await;
    fixture
        .sql(
            "update postrider.setting set event_retention = '90 days',
            inbox_retention = '100 days'",
        )
        .await;
    admin.create_subscription(&eager("s", &["a.*"], 1)).await.unwrap();
    let missed = with(|new| new.missed_only = true);
    let id = admin.start_replay(&missed).await.unwrap().id;
    advance(&engine, 2).await;
    assert_eq!(fixture.count(JOBS).await, 6);
    fixture.sql("delete from postrider.job where event_seq <= 2").await;
    admin.change_replay(id, ReplayAction::Cancel).await.unwrap();
    assert_eq!(admin.preview_replay(&missed, PATIENCE).await.unwrap().events, 4);

    engine.advance_clock(31 * DAY);
    engine.maintain().await.unwrap();
    assert_eq!(admin.preview_replay(&missed, PATIENCE).await.unwrap().events, 4);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn live_jobs_that_pile_up_behind_a_backfill_refuse_no_writer() {
    let (fixture, admin, engine) = with_past(6).await;
    let subscription = eager("s", &["a.*"], 1);
    admin.create_subscription_from(&subscription, Some(Since::Beginning)).await.unwrap();
    let backlog_after = async |events, sql: &str| {
        fixture.record_many("a.b", "live", events).await;
        fan_out(&fixture).await;
        fixture.sql(sql).await;
        admin.limit_backlog(BacklogScope::Type, "a.b", 100).await.unwrap();
        fixture.count("select backlog from postrider.backlog_limit").await
    };
    fixture.sql("update postrider.replay set paused_at = now()").await;
    assert_eq!(backlog_after(1, "").await, 1, "nobody works on the past");
    assert_eq!(backlog_after(7, "update postrider.replay set paused_at = null").await, 0);
    // The consumer finishes the past. It then gains on the live events, and falls behind again.
    let past = "delete from postrider.job where origin = 'replay';
        update postrider.replay set phase = 'completed', finished_at = now()";
    assert_eq!(backlog_after(0, past).await, 0);
    assert_eq!(backlog_after(2, "delete from postrider.job where event_seq <= 12").await, 0);
    assert_eq!(backlog_after(3, "").await, 3);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_gap_in_the_sequence_costs_one_batch() {
    let (fixture, admin, engine) = with_past(2).await;
    fixture.sql("select setval('postrider.event_seq', 1e12::bigint)").await;
    fixture.record_many("a.b", "late", 2).await;
    fan_out(&fixture).await;
    admin.create_subscription(&eager("s", &["a.*"], 1)).await.unwrap();
    admin.start_replay(&super::all()).await.unwrap();
    advance(&engine, 4).await;
    assert_eq!(fixture.count(JOBS).await, 4);
    engine.shutdown().await;
}
