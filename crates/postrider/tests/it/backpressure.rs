//! Backlog limits: when `record` refuses events, and when it accepts them again.

use postrider::admin::{BacklogScope, BacklogState, BulkAction, ConcernKind, JobSelection};
use postrider::{ErrorKind, NewEvent};

use crate::fixture::{Fixture, event_type};

const REFUSING: &str = "select count(*) from postrider.backlog_limit where is_refusing";
const MEASURE: &str = "select postrider.measure_backlogs('infinity')";

/// Records an event with these SQL arguments, and returns whether a limit refused it.
async fn is_refused(fixture: &Fixture, arguments: &str) -> bool {
    let sql = format!("select postrider.record({arguments})");
    let Err(error) = fixture.client.batch_execute(&sql).await else { return false };
    assert_eq!(error.code().unwrap().code(), "PR010", "{error:?}");
    true
}

#[tokio::test]
async fn without_an_engine_a_limit_refuses_exactly_the_new_events_of_its_tenant_or_type() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a", "b"]).await;
    let admin = fixture.admin().await;
    for (scope, name, max, kind) in [
        (BacklogScope::Type, "c", 1, ErrorKind::UndeclaredType),
        (BacklogScope::Type, "a", 0, ErrorKind::Invalid),
        (BacklogScope::Tenant, "", 1, ErrorKind::Invalid),
    ] {
        assert_eq!(admin.limit_backlog(scope, name, max).await.unwrap_err().kind(), kind);
    }
    admin.limit_backlog(BacklogScope::Type, "a", 2).await.unwrap();
    admin.limit_backlog(BacklogScope::Tenant, "acme", 1).await.unwrap();
    let with_id = "'a', 's', id => '00000000-0000-4000-8000-000000000001'";
    for (arguments, expected) in [
        (with_id, false),
        ("'b', 's', tenant => 'acme'", false),
        ("'b', 's', tenant => 'acme'", true),
        ("'b', 's', tenant => 'other'", false),
        ("'a', 's'", false),
        ("'a', 's', batch_position => 0", true),
        (with_id, false),
    ] {
        assert_eq!(is_refused(&fixture, arguments).await, expected, "{arguments}");
    }
    let event = NewEvent::new("a", "s").unwrap();
    let error = fixture.recorder.record(&mut fixture.client, &event).await.unwrap_err();
    assert_eq!((error.kind(), error.field()), (ErrorKind::Backpressure, Some("type")));
    assert_eq!(fixture.count("select count(*) from postrider.event").await, 4);

    admin.remove_backlog_limit(BacklogScope::Type, "a").await.unwrap();
    admin.remove_backlog_limit(BacklogScope::Tenant, "acme").await.unwrap();
    assert!(!is_refused(&fixture, "'a', 's', tenant => 'acme'").await);
    let limited = "select count(*) from postrider.event_type where is_limited";
    assert_eq!(fixture.count(limited).await, 0);
}

#[tokio::test]
async fn a_refusal_says_whether_its_transaction_had_written() {
    let fixture = Fixture::new().await;
    fixture.declare(&["full", "limited", "free"]).await;
    let admin = fixture.admin().await;
    admin.limit_backlog(BacklogScope::Type, "full", 1).await.unwrap();
    admin.limit_backlog(BacklogScope::Type, "limited", 100).await.unwrap();
    assert!(!is_refused(&fixture, "'full', 's'").await);

    let record = |name: &str| format!("select postrider.record('{name}', 's')");
    let batch = |last: &str| {
        let events = ["limited", last].map(|name| format!(r#"{{"type":"{name}","subject":"s"}}"#));
        format!("select postrider.record_many('[{}]')", events.join(","))
    };
    let enqueue = "select postrider.enqueue('undeclared')".to_owned();
    let writes = [record("free"), record("limited"), batch("free"), "create table t ()".to_owned()];

    for refused in [record("full"), record("undeclared"), batch("full"), enqueue] {
        let befores = writes.iter().map(|write| (write.as_str(), false));
        for (before, is_marked) in befores.chain([("select 1", true)]) {
            let sql = format!("begin; {before}; {refused}");
            let error = fixture.client.batch_execute(&sql).await.unwrap_err();
            let error = error.as_db_error().unwrap();
            assert!(error.code().code().starts_with("PR"), "{error}");
            assert_eq!(error.datatype() == Some("no_writes"), is_marked, "{sql}");
            fixture.sql("rollback").await;
        }
    }
}

#[tokio::test]
async fn a_writer_that_counts_and_then_crashes_delays_nobody_and_leaves_no_count() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    fixture.admin().await.limit_backlog(BacklogScope::Type, "a", 1).await.unwrap();
    let writer = fixture.db.client().await;
    writer.batch_execute("begin; select postrider.record('a', 'lost')").await.unwrap();
    fixture.sql("set lock_timeout = '10s'; begin").await;
    assert!(!is_refused(&fixture, "'a', 's'").await);
    fixture.sql(&format!("{MEASURE}; rollback")).await;
    drop(writer);
    assert_eq!(fixture.count("select backlog from postrider.backlog_limit for update").await, 0);
}

#[tokio::test]
async fn an_engine_counts_undelivered_events_once_and_accepts_again_at_nine_tenths() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    fixture.subscription("one", &["a"]).await;
    fixture.subscription("two", &["a"]).await;
    let admin = fixture.admin().await;
    admin.limit_backlog(BacklogScope::Type, "a", 20).await.unwrap();
    let engine = fixture.whole_engine().start().await.unwrap();
    fixture.record_many("a", "s", 20).await;
    fixture.wait_fanned_out().await;
    fixture.wait_count(REFUSING, 1).await;
    let concern = admin.attention().await.unwrap().items.remove(0);
    assert_eq!((concern.kind, concern.about.as_str()), (ConcernKind::RefusedEvents, "type a"));
    engine.shutdown().await;
    fixture.sql(&format!("delete from postrider.job where event_seq = 1; {MEASURE}")).await;
    assert_eq!(admin.backlog_limits().await.unwrap()[0].backlog, 19);

    // An old measurement applies while nothing is delivered, but not beside a running engine.
    fixture.sql("update postrider.backlog_limit set due_at = now() - interval '1 hour'").await;
    assert!(is_refused(&fixture, "'a', 's'").await);
    let running = "update postrider.session
        set ended_at = null, end_reason = null, expires_at = now() + interval '1 hour'";
    fixture.sql(running).await;
    assert_eq!(admin.backlog_limits().await.unwrap()[0].state, BacklogState::Unmeasured);
    assert!(!is_refused(&fixture, "'a', 's'").await);

    fixture.sql(&format!("delete from postrider.job where event_seq <= 3; {MEASURE}")).await;
    let limit = admin.backlog_limits().await.unwrap().remove(0);
    assert_eq!((limit.backlog, limit.state), (18, BacklogState::Accepting));

    // Events count whatever their age.
    let old = "with aged as (update postrider.event
          set occurred_at = occurred_at - seq / 2 * interval '1 day'
          where seq <= 20 returning seq, occurred_at)
        update postrider.job set event_occurred_at = occurred_at from aged where event_seq = seq";
    fixture.sql(&format!("{old}; {MEASURE}")).await;
    assert_eq!(admin.backlog_limits().await.unwrap()[0].backlog, 18);
}

#[tokio::test]
async fn a_slow_measurement_is_repeated_only_after_twenty_times_its_duration() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    fixture.admin().await.limit_backlog(BacklogScope::Type, "a", 1).await.unwrap();

    // The trigger stands for the deleted jobs that a measurement reads beside an old snapshot.
    let slow = "create function slow() returns trigger language plpgsql
          as 'begin perform pg_sleep(0.1); return null; end';
        create trigger slow before update on postrider.backlog_limit execute function slow()";
    fixture.sql(&format!("{slow}; {MEASURE}")).await;
    fixture
        .sql("create table first as select measured_at, due_at from postrider.backlog_limit")
        .await;

    let repeated = "select count(*) from postrider.backlog_limit l, first f
        where l.measured_at > f.measured_at";
    for (at, repeats) in [("measured_at + '1.99 seconds'", 0), ("due_at", 1)] {
        fixture.sql(&format!("select postrider.measure_backlogs({at}) from first")).await;
        assert_eq!(fixture.count(repeated).await, repeats, "at {at}");
    }
}

#[tokio::test]
async fn without_an_engine_a_cancellation_or_a_new_type_is_measured_at_once() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    fixture.subscription("mail", &["a"]).await;
    let admin = fixture.admin().await;
    admin.limit_backlog(BacklogScope::Tenant, "acme", 1).await.unwrap();

    for way in ["one", "by id", "all"] {
        assert!(!is_refused(&fixture, "'a', 's', tenant => 'acme'").await, "before {way}");
        let relay = fixture.engine().start().await.unwrap();
        fixture.wait_fanned_out().await;
        relay.shutdown().await;
        assert!(is_refused(&fixture, "'a', 's', tenant => 'acme'").await);

        let job = fixture.count("select id from postrider.job").await;
        let all = JobSelection::default();
        match way {
            "one" => _ = admin.cancel_job(job).await.unwrap(),
            "by id" => _ = admin.change_jobs_by_id(BulkAction::Cancel, &[job]).await.unwrap(),
            _ => _ = admin.change_jobs(BulkAction::Cancel, &all, |_, _| ()).await.unwrap(),
        }
    }

    admin.declare_types(&[event_type("b")]).await.unwrap();
    assert!(!is_refused(&fixture, "'b', 's', tenant => 'acme'").await);
    assert!(is_refused(&fixture, "'b', 's', tenant => 'acme'").await);
}
