//! An engine that runs what is due, and then stops.

use std::future::pending;
use std::sync::Arc;
use std::time::Duration;

use postrider::{EngineBuilder, ErrorKind, Job, Kind, Periodic, RunReport};
use serde_json::Value;
use tokio::sync::Notify;

use crate::fixture::Fixture;
use crate::statement::Statement;

fn kind() -> Kind<Value> {
    Kind::named("report").unwrap()
}

async fn run(builder: EngineBuilder) -> RunReport {
    let builder = builder.handle(kind(), async |_: Job<Value>| ());
    builder.run_once(Duration::from_secs(120), pending()).await.unwrap()
}

/// Enqueues a job. Returns an engine that never finishes it, and the signal of its start.
async fn with_endless_job(fixture: &Fixture) -> (EngineBuilder, Arc<Notify>) {
    let started = Arc::new(Notify::new());
    let builder = || {
        let started = Arc::clone(&started);
        fixture.engine().drain_limit(Duration::ZERO).handle(kind(), move |_: Job<Value>| {
            started.notify_one();
            pending::<()>()
        })
    };

    builder().declare_only().await.unwrap();
    fixture.sql("select postrider.enqueue('report')").await;
    (builder(), started)
}

#[tokio::test]
async fn a_run_catches_up_on_ticks_and_maintenance_and_names_the_next_work() {
    let fixture = Fixture::new().await;
    let leap_day = Periodic::new("leap", "report", "0 0 29 2 *").unwrap();
    let declaring = fixture.engine().handle(kind(), async |_: Job<Value>| ()).periodic(leap_day);
    declaring.declare_only().await.unwrap();
    let stage = "update postrider.periodic set next_due_at = '2024-02-29Z';
        select postrider.enqueue('report'), postrider.enqueue('report', delay => '1 hour');
        insert into postrider.session
          (id, name, version, runs_relay, started_at, expires_at, ended_at, end_reason)
        values (gen_random_uuid(), 'old', '0', false, 'epoch', 'epoch', 'epoch', 'stopped')";
    fixture.sql(stage).await;

    let report = run(fixture.whole_engine()).await;
    assert_eq!((report.is_finished, report.completed), (true, 2));
    let due_at = "select floor(extract(epoch from due_at))::bigint from postrider.job";
    assert_eq!(report.next_due_at.unwrap().unix_timestamp(), fixture.count(due_at).await);

    let left = "select count(*) from postrider.session where name = 'old' or ended_at is null";
    assert_eq!(fixture.count(left).await, 0);
    assert!(fixture.count("select count(*) from postrider.sample").await > 0);
}

#[tokio::test]
async fn a_run_leaves_the_job_of_a_live_engine_and_rescues_that_of_a_dead_one() {
    let fixture = Fixture::new().await;
    let (other, started) = with_endless_job(&fixture).await;
    let other = other.lease(Duration::from_secs(3600)).start().await.unwrap();
    started.notified().await;

    let report = run(fixture.engine()).await;
    assert_eq!((report.is_finished, report.completed), (true, 0));
    assert!(report.next_due_at.is_some(), "the other engine may die");

    // The other engine's next heartbeat is twenty minutes away.
    fixture.sql("update postrider.session set expires_at = now()").await;
    assert!(run(fixture.engine().lease(Duration::from_secs(2))).await.is_finished);
    let running = "select count(*) from postrider.job where state = 'running' and attempt = 1";
    assert_eq!(fixture.count(running).await, 0);
    drop(other);
}

#[tokio::test]
async fn a_stop_or_the_deadline_gives_a_job_back_to_the_next_run() {
    let fixture = Fixture::new().await;
    let (builder, started) = with_endless_job(&fixture).await;
    let report = builder.run_once(Duration::MAX, started.notified()).await.unwrap();
    assert!(!report.is_finished && report.next_due_at.is_some());

    let (builder, _) = with_endless_job(&fixture).await;
    match builder.run_once(Duration::from_secs(1), pending()).await {
        Ok(report) => assert!(!report.is_finished),
        // On a busy machine, the start can take that long.
        Err(error) => assert_eq!(error.kind(), ErrorKind::Unreachable),
    }

    let report = run(fixture.engine()).await;
    assert_eq!((report.completed, report.next_due_at), (2, None));
}

#[tokio::test]
async fn the_day_after_a_run_is_no_downtime_so_that_the_outages_of_receivers_age() {
    let fixture = Fixture::new().await;
    run(fixture.engine()).await;
    let earlier = "update postrider.session
        set started_at = now() - interval '31 hours', ended_at = now() - interval '30 hours'";
    fixture.sql(earlier).await;

    let since = "moments => array[now() - interval '30 hours']";
    let row = Statement::named("engine_downtime").query_one(&fixture.client, since).await;
    assert_eq!(row.get::<_, i64>("rest_us") / 3_600_000_000, 6);
}
