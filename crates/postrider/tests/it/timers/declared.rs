//! An app declares its timers, and its handlers run when a row's time has come.

use std::time::Duration;

use postrider::admin::Timer;
use postrider::{EngineBuilder, Job, Kind, Outcome};
use serde_json::Value;

use super::{TABLE, WAITING};
use crate::fixture::Fixture;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

fn app(fixture: &Fixture, version: i32) -> EngineBuilder {
    let handler = async |job: Job<Value>| Outcome::done_with(&job.arguments).unwrap();
    let kind = Kind::<Value>::named("k").unwrap().version(version);
    fixture.engine().app_name("clinic").handle(kind, handler)
}

fn reminder(days: u32) -> Timer {
    Timer::new("k", "t", "at").before(DAY * days).key("visit:{id}")
}

#[tokio::test]
async fn a_start_sets_changes_and_repairs_a_timer_unless_its_kind_is_older() {
    let fixture = Fixture::new().await;
    let rows = "insert into t select n, case n when 250 then '2090-01-09Z'::timestamptz end
        from generate_series(1, 250) n";
    fixture.sql(&format!("{TABLE}; {rows}")).await;

    for (version, days, due) in [(1, 1, "08"), (2, 2, "07"), (1, 1, "07")] {
        app(&fixture, version).timer(reminder(days)).declare_only().await.unwrap();
        assert_eq!(fixture.texts(WAITING).await, [format!("visit:250  2090-01-{due}")]);
    }

    // One that is as declared needs no lock.
    fixture.sql("begin; update t set note = 'locked'").await;
    app(&fixture, 2).timer(reminder(2)).declare_only().await.unwrap();

    let swap = "alter table t rename to old; create table public.t (like old including all);
        insert into t values (250, '2090-02-09Z'); commit";
    fixture.sql(swap).await;
    app(&fixture, 2).timer(reminder(2)).declare_only().await.unwrap();
    assert_eq!(fixture.texts(WAITING).await, ["visit:250  2090-02-07"]);
    assert_eq!(fixture.found_by("timers").await, ["1 timer follows every row of its table"]);

    let wrong = app(&fixture, 2).timer(Timer::new("k", "t", "att"));
    let error = wrong.declare_only().await.unwrap_err().to_string();
    assert!(error.starts_with("the timer of k: column: ") && error.contains("att"), "{error}");

    app(&fixture, 2).declare_only().await.unwrap();
    let dropped = "timer `k` is no longer declared by `clinic`; it still sets jobs";
    assert_eq!(fixture.found_by("dropped").await, [dropped]);
}

#[tokio::test]
async fn a_start_looks_at_the_rows_again_after_their_columns_were_altered() {
    let fixture = Fixture::new().await;
    fixture.sql(&format!("{TABLE}; insert into t values (1, '2090-01-09Z')")).await;
    app(&fixture, 1).timer(reminder(1)).declare_only().await.unwrap();

    fixture.sql("alter table t alter at type date using at + interval '36 hours'").await;
    app(&fixture, 1).timer(reminder(1)).declare_only().await.unwrap();
    assert_eq!(fixture.texts(WAITING).await, ["visit:1  2090-01-09"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_doctor_reports_a_timer_that_no_running_code_declares_as_it_is_stored() {
    let fixture = Fixture::new().await;
    fixture.sql(TABLE).await;
    app(&fixture, 2).timer(reminder(2)).declare_only().await.unwrap();

    let rolled_back = app(&fixture, 1).timer(reminder(1)).start().await.unwrap();
    let found = "timer of k on t is not as any running code declares it: due 2d before at, not due \
        1d before at";
    assert_eq!(fixture.found_by("timers").await, [found]);

    let raised = app(&fixture, 3).timer(reminder(1)).start().await.unwrap();
    assert_eq!(fixture.found_by("timers").await, ["1 timer follows every row of its table"]);
    rolled_back.shutdown().await;
    raised.shutdown().await;
}

#[tokio::test]
async fn a_test_lets_a_rows_time_come() {
    let fixture = Fixture::new().await;
    fixture.sql(TABLE).await;
    let run = async || app(&fixture, 1).timer(reminder(1)).run_due().await.unwrap();
    let outputs = "select output::text from postrider.job_history";
    run().await;

    let book = "select postrider.clear_work(); insert into t values (7, now() + interval '3 days')";
    fixture.sql(book).await;
    run().await;
    assert_eq!(fixture.texts(outputs).await, [""; 0]);

    fixture.sql("select postrider.advance_time('2 days')").await;
    run().await;
    assert_eq!(fixture.texts(outputs).await, [r#"{"id": 7}"#]);
}
