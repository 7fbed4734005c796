//! Running with a publication for all tables, which Debezium creates by default. PostgreSQL then
//! rejects updates and deletes on tables without a replica identity.

use std::time::Duration;

use postrider::admin::{BulkAction, JobSelection};
use postrider::{Delivery, HandlerError, LaneBy, Lanes, OnFailure};

use crate::fixture::{Fixture, event_type};
use crate::maintenance::{DAY, keeper, subjects, until_dropped};
use crate::support::{Seen, eager};

/// A database with such a publication.
async fn published() -> Fixture {
    let fixture = Fixture::new().await;
    fixture.sql("create publication everything for all tables").await;
    fixture
}

#[tokio::test(flavor = "multi_thread")]
async fn every_table_that_rows_are_deleted_from_has_an_identity_later_partitions_included() {
    let fixture = published().await;
    let engine = keeper(&fixture).await;
    engine.advance_clock(30 * DAY);
    engine.maintain().await.unwrap();
    engine.shutdown().await;
    // Attempts go with their whole day.
    let without = "select c.relname::text from pg_class c
        where c.relnamespace = 'postrider'::regnamespace and c.relkind = 'r'
          and c.relname !~ '^job_attempt_[0-9]{8}$' and c.relreplident <> 'f'
          and (c.relreplident <> 'd' or not exists (
            select from pg_index i where i.indrelid = c.oid and i.indisprimary))
        order by 1";
    assert_eq!(fixture.texts(without).await, Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_run_in_order_and_under_limits_beside_a_publication_for_all_tables() {
    let fixture = published().await;
    let seen = Seen::default();
    let first_fails = |delivery: Delivery| async move {
        if delivery.attempt == 1 { Err(HandlerError::from("not yet".to_owned())) } else { Ok(()) }
    };
    let limited = eager("limited", &["a.b"], 2).lanes(Lanes::by(LaneBy::Tenant, 1));
    let engine = fixture
        .engine()
        .declare(event_type("a.b"))
        .subscribe(eager("s", &["a.b"], 2).in_order(OnFailure::Park), seen.then(first_fails))
        .subscribe(limited, seen.handler())
        .start()
        .await
        .unwrap();
    fixture.record_of_key("k", 1..=3).await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(seen.subjects("limited"), ["k:1", "k:2", "k:3"]);
    assert_eq!(seen.subjects("s"), ["k:1", "k:1", "k:2", "k:2", "k:3", "k:3"]);
}

#[cfg(feature = "webhook")]
#[tokio::test(flavor = "multi_thread")]
async fn webhooks_are_sent_beside_a_publication_for_all_tables() {
    let mut stage = crate::webhooks::Stage::new().await;
    stage.fixture.sql("create publication everything for all tables").await;
    let receiver = crate::webhooks::receiver::Receiver::answering(|_| 200).await;
    stage.endpoint(&receiver).await;
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(receiver.seen().len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn upkeep_and_bulk_actions_go_on_beside_a_publication_for_all_tables() {
    let fixture = published().await;
    fixture.kinds(&["mail"]).await;
    fixture.declare(&["a.b"]).await;
    fixture.sql("select postrider.enqueue('mail') from generate_series(1, 3)").await;
    let admin = fixture.admin().await;
    let run_at = time::OffsetDateTime::now_utc();
    let all = JobSelection::default();
    for (action, jobs) in [
        (BulkAction::Move { run_at }, 3),
        (BulkAction::Cancel, 3),
        (BulkAction::Retry, 3),
        (BulkAction::Cancel, 3),
        (BulkAction::Purge, 3),
    ] {
        assert_eq!(admin.act_on_jobs(action, &all, |_| {}).await.unwrap(), jobs, "{action:?}");
    }
    fixture
        .sql(
            "select postrider.record('a.b', 'owed');
             insert into postrider.job_attempt
               select 1, 1, now(), now() + interval '10 days', null, 'retry', 'x'",
        )
        .await;
    let engine = keeper(&fixture).await;
    engine.advance_clock(Duration::from_secs(10 * 86_400));
    until_dropped(&fixture, &engine, "event").await;
    engine.maintain().await.unwrap();
    engine.shutdown().await;
    assert_eq!(subjects(&fixture, "event").await, ["owed"]);
    let in_default = "select count(*) from postrider.job_attempt_default";
    assert_eq!(fixture.count(in_default).await, 0, "the attempt is in the partition of its day");
}
