//! The helpers for the tests of applications.

use std::time::Duration;

use postrider::testing::Testing;
use postrider::{
    CatchUp, Database, Delivery, EngineBuilder, ErrorKind, HandlerError, Job, JobState, Kind,
    OnFailure, Periodic, Schema, Subscription, migrate,
};
use postrider_testkit::TestDatabase;
use serde_json::{Value, json};

use crate::fixture::{Fixture, event_type};
use crate::warnings::logged;

const HOUR: Duration = Duration::from_secs(3600);

/// An ordered subscription whose handler enqueues a reminder for an hour later, which fails.
fn shop(fixture: &Fixture) -> EngineBuilder {
    let mail = Subscription::new("mail", ["order.placed"]).unwrap().in_order(OnFailure::Skip);
    let database = fixture.database();
    let remind_later = move |_: Delivery| {
        let database = database.clone();
        async move {
            let enqueue = "select postrider.enqueue('remind', delay => '1 hour')";
            Ok::<_, HandlerError>(database.connect().await?.batch_execute(enqueue).await?)
        }
    };
    let policy = postrider::Policy { max_attempts: 1, ..Default::default() };
    let remind = Kind::<Value>::named("remind").unwrap().policy(policy);
    let fail = async |_: Job<Value>| Err::<(), HandlerError>("no address".into());
    fixture
        .engine()
        .declare(event_type("order.placed"))
        .subscribe(mail, remind_later)
        .handle(remind, fail)
}

async fn declared() -> (Fixture, Testing) {
    let fixture = Fixture::new().await;
    shop(&fixture).declare_only().await.unwrap();
    let testing = Testing::new(&fixture.database(), &Schema::default());
    (fixture, testing)
}

#[tokio::test]
async fn a_transaction_shows_what_it_recorded_and_enqueued_before_it_is_rolled_back() {
    let (mut fixture, testing) = declared().await;
    let mut transaction = fixture.client.transaction().await.unwrap();
    let both =
        "select postrider.record('order.placed', 'o:1', '[1]'), postrider.enqueue('remind', '[2]')";
    transaction.batch_execute(both).await.unwrap();
    let [event] = testing.recorded(&mut transaction).await.unwrap().try_into().unwrap();
    assert_eq!(
        (&*event.event_type, &*event.subject, event.data),
        ("order.placed", "o:1", json!([1]))
    );
    let [job] = testing.enqueued(&mut transaction).await.unwrap().try_into().unwrap();
    assert_eq!((&*job.kind, job.arguments, job.state), ("remind", json!([2]), JobState::Pending));
    assert!(job.due_at.is_some());
}

#[tokio::test]
async fn due_work_runs_to_its_end_and_a_delay_counts_from_the_advanced_time() {
    let (mut fixture, testing) = declared().await;
    testing.advance_time(24 * HOUR).await.unwrap();
    for _ in 0..3 {
        fixture.record("order.placed", "o:1").await;
    }
    for (time, ends) in [(Duration::ZERO, (3, 0)), (HOUR / 2, (0, 0)), (HOUR / 2, (0, 3))] {
        testing.advance_time(time).await.unwrap();
        let counts = shop(&fixture).run_due().await.unwrap();
        assert_eq!((counts.completed, counts.failed), ends);
    }
}

#[tokio::test]
async fn due_work_includes_an_event_that_a_relay_has_set_apart_after_a_crash() {
    let (mut fixture, _) = declared().await;
    fixture.record("order.placed", "o:1").await;
    let set_apart = "with taken as (delete from postrider.owed returning seq, occurred_at)
        insert into postrider.fanout_failure (seq, occurred_at, tenant, key, attempts, retry_at)
        select seq, occurred_at, '', 'o:1', 1, now() + interval '2 seconds' from taken";
    fixture.sql(set_apart).await;

    assert_eq!(shop(&fixture).run_due().await.unwrap().completed, 1);
}

#[tokio::test]
async fn a_periodic_job_ticks_each_time_that_its_period_has_passed() {
    let (fixture, testing) = declared().await;
    let yearly =
        || shop(&fixture).periodic(Periodic::new("yearly", "remind", "0 0 1 1 *").unwrap());
    assert_eq!(yearly().run_due().await.unwrap().failed, 0);
    for _ in 0..2 {
        testing.advance_time(366 * 24 * HOUR).await.unwrap();
        assert_eq!(yearly().run_due().await.unwrap().failed, 1);
    }
}

#[tokio::test]
async fn clearing_leaves_only_declarations_and_sessions() {
    let (mut fixture, testing) = declared().await;
    fixture.record("order.placed", "o:1").await;
    fixture.sql("select postrider.enqueue('remind', unique_by => '{}')").await;
    shop(&fixture).run_due().await.unwrap();
    fixture.record("order.placed", "o:2").await;
    testing.clear().await.unwrap();
    let filled = "select relname::text from pg_class c
        where relnamespace = 'postrider'::regnamespace and relkind in ('r', 'p')
          and not relispartition
          and query_to_xml(format('table %s', c.oid::regclass), true, true, '')::text <> ''
          and relname !~ '^(access_key|audit|event_type|function_set|migration|registration)$'
          and relname !~ '^(app_declaration|app_session)$'
          and relname !~ '^(route|routing|routing_history|session|setting|subscription)$'";
    assert_eq!(fixture.texts(filled).await, [""; 0]);
}

#[tokio::test]
async fn nothing_changes_in_a_database_that_is_not_named_for_tests() {
    let db = TestDatabase::create().await;
    let client = db.client().await;
    let name = format!("latest_{}", db.name());
    client.batch_execute(&format!("create database {name}")).await.unwrap();
    let database = Database::new(&db.url().replace(db.name(), &name)).unwrap();
    migrate::apply(&mut database.connect().await.unwrap(), &Schema::default()).await.unwrap();
    let testing = Testing::new(&database, &Schema::default());
    let run = postrider::Engine::builder(database).run_due().await.map(drop);
    for refused in [run, testing.clear().await, testing.advance_time(HOUR).await] {
        let error = refused.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Invalid);
        assert!(error.to_string().contains("is not a test database"), "{error}");
    }
    client.batch_execute(&format!("drop database {name} with (force)")).await.unwrap();
}

#[tokio::test]
async fn advancing_gives_a_daily_job_the_ticks_that_the_manual_lists() {
    let (fixture, testing) = declared().await;
    // The ticks are half a day away, so that none comes during the test.
    let hour = "select extract(hour from now() at time zone 'UTC' + interval '12 hours')::bigint";
    let cron = format!("0 {} * * *", fixture.count(hour).await);
    let daily = Periodic::new("daily", "remind", cron).unwrap().catch_up(CatchUp::All, 9);
    let hours_before_next =
        "select (extract(epoch from p.next_due_at - j.tick_at) / 3600)::int::text
        from postrider.periodic p, postrider.job_history j order by j.id";

    for (advances, expected) in [
        (&[24, 24, 24][..], &["24", "24", "24"][..]),
        (&[72], &["72", "48", "24"]),
        (&[36], &["36", "24"]),
    ] {
        testing.clear().await.unwrap();
        shop(&fixture).periodic(daily.clone()).declare_only().await.unwrap();
        for hours in advances {
            testing.advance_time(*hours * HOUR).await.unwrap();
            shop(&fixture).periodic(daily.clone()).run_due().await.unwrap();
        }
        assert_eq!(fixture.texts(hours_before_next).await, expected);
    }
}

#[tokio::test]
async fn running_due_work_before_the_commit_is_reported() {
    let (fixture, _) = declared().await;
    for (statements, expected) in [
        ("begin; select postrider.record('order.placed', 'o:1')", 1),
        ("commit; begin; select postrider.enqueued()", 0),
        ("select postrider.enqueue('remind')", 1),
        ("commit", 0),
    ] {
        fixture.sql(statements).await;
        let run = async { _ = shop(&fixture).run_due().await.unwrap() };
        assert_eq!(logged("open transaction", run).await.len(), expected, "{statements}");
    }
}
