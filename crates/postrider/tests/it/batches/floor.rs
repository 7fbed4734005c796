//! The floor of a shared lane: it spares claims the finished rows, and hides no unfinished one.

use postrider::admin::{Admin, PullRequest};
use postrider::{OnFailure, Settings, SinkKind};

use super::order::{record, subjects, waiting_pull};
use super::{batched, declared, fan_out};
use crate::fixture::Fixture;

const RAISE: &str = "select postrider.raise_lane_floor(postrider.shared_lane(1), 0)";
const FLOOR: &str = "select postrider.lane_floor(postrider.shared_lane(1))";
/// Puts the last row of the lane before all others, as the release of a moved tenant may.
const MOVE_DOWN: &str = "update postrider.job set place = 0 where event_seq = 3";

async fn subscribed() -> (Fixture, Admin) {
    let subscription = batched(2, 9).in_order(OnFailure::Block).pipelined();
    let fixture = declared(&[subscription.sink(SinkKind::Pull, Settings::default())]).await;
    let admin = fixture.admin().await;
    (fixture, admin)
}

async fn add_row(fixture: &Fixture, subject: &str) {
    record(fixture, [subject.to_owned()]).await;
    fan_out(fixture).await;
}

async fn complete(admin: &Admin, events_max: usize) {
    let pulled = admin.pull("s", &PullRequest { events_max, ..waiting_pull() }).await.unwrap();
    assert_eq!(pulled.len(), events_max);
    admin.acknowledge(&Vec::from_iter(pulled.iter().map(|one| one.receipt))).await.unwrap();
}

/// Returns a lane with the events 2 and 3, whose first row has just completed.
async fn with_two_rows() -> Fixture {
    let (fixture, admin) = subscribed().await;
    for subject in ["a:1", "b:1", "c:1"] {
        add_row(&fixture, subject).await;
    }
    complete(&admin, 1).await;
    fixture
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_that_commits_below_the_floor_is_not_overtaken() {
    let (fixture, admin) = subscribed().await;
    let late = fixture.db.client().await;
    late.batch_execute("begin; select postrider.record('a.b', 'a:1', key => 'a')").await.unwrap();

    add_row(&fixture, "b:1").await;
    fixture.sql(RAISE).await;
    assert_eq!(fixture.count(FLOOR).await, 2);

    late.batch_execute("commit").await.unwrap();
    fan_out(&fixture).await;
    add_row(&fixture, "a:2").await;
    assert_eq!(subjects(&admin.pull("s", &waiting_pull()).await.unwrap()), ["a:1", "b:1", "a:2"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_floor_does_not_rise_past_a_row_that_has_not_committed() {
    let fixture = with_two_rows().await;
    let writer = fixture.db.client().await;

    writer.batch_execute(&format!("begin; {MOVE_DOWN}")).await.unwrap();
    fixture.sql(RAISE).await;
    writer.batch_execute("commit").await.unwrap();
    assert!(fixture.count(FLOOR).await <= 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_writer_lowers_a_floor_that_rose_after_its_snapshot() {
    for isolation in ["read committed", "repeatable read"] {
        let fixture = with_two_rows().await;
        let writer = fixture.db.client().await;
        let begin = format!("begin isolation level {isolation}; select from postrider.job");
        writer.batch_execute(&begin).await.unwrap();

        fixture.sql(RAISE).await;
        assert_eq!(fixture.count(FLOOR).await, 2);
        writer.batch_execute(&format!("{MOVE_DOWN}; commit")).await.unwrap();
        assert_eq!(fixture.count(FLOOR).await, 0, "{isolation}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_claim_whose_triggers_fire_gives_a_lane_a_floor() {
    for change in [
        "begin isolation level repeatable read;
         update postrider.job set place = 3 where event_seq = 3; commit"
            .to_owned(),
        format!("begin; set local session_replication_role = replica; {RAISE}; commit"),
    ] {
        let fixture = with_two_rows().await;
        fixture.sql(&change).await;
        assert!(fixture.count(FLOOR).await < 0, "{change}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn beside_an_old_snapshot_claims_raise_the_floor_and_read_no_row_below_it() {
    let (fixture, admin) = subscribed().await;
    let holder = fixture.db.client().await;
    holder.batch_execute("begin isolation level repeatable read; select 1").await.unwrap();

    for (first_seq, completed) in [(1, 200), (5000, 2)] {
        fixture.sql(&format!("select setval('postrider.event_seq', {first_seq}, false)")).await;
        record(&fixture, (1..=200).map(|n| format!("k{n}:{first_seq}"))).await;
        fan_out(&fixture).await;
        complete(&admin, completed).await;
    }

    let entries =
        "select pg_stat_get_xact_tuples_returned('postrider.job_place_in_lane'::regclass)";
    fixture.sql("begin; set local enable_seqscan = off; set local jit = off").await;
    for scan in [
        "lock_head(postrider.shared_lane(1), 2, false, now())",
        "first_pending_place(postrider.shared_lane(1))",
    ] {
        let before = fixture.count(entries).await;
        fixture.sql(&format!("select postrider.{scan}")).await;
        let read = fixture.count(entries).await - before;
        assert!((1..=10).contains(&read), "{scan} read {read} rows");
    }
}
