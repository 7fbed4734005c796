//! Prepared statements invalidated by deallocation, or by dropping and restoring the schema under a
//! running engine. This costs one connection and a retry; the engine keeps running.

use std::process::{Command, Stdio};

use postrider::{Job, Kind, Part};
use postrider_testkit::wait_until;
use serde_json::Value;

use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::health::{wait_ill, wait_well};
use crate::search_path::programs;
use crate::support::{Seen, eager};

/// Dumps the schema, drops it, and restores it once `between` is done. Its types have other numbers
/// then.
async fn restore(fixture: &Fixture, between: impl Future<Output = ()>) {
    let programs = programs();
    let run = |program: &str, arguments: &[&str]| {
        let mut command = Command::new(programs.join(program));
        command.args(arguments).arg("--dbname").arg(fixture.db.url()).stderr(Stdio::piped());
        let done = command.output().unwrap();
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    };
    let file = std::env::temp_dir().join(format!("{}.dump", fixture.db.name()));
    let path = file.to_str().unwrap();
    run("pg_dump", &["--format=custom", "--schema=postrider", "--file", path]);
    fixture.sql("set client_min_messages = warning; drop schema postrider cascade").await;
    between.await;
    run("pg_restore", &["--exit-on-error", "--single-transaction", path]);
    std::fs::remove_file(file).unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs pg_dump"]
async fn an_engine_goes_on_after_its_schema_was_dropped_and_restored() {
    let mut fixture = Fixture::new().await;
    let seen = Seen::default();
    let engine = fixture
        .whole_engine()
        .declare(event_type("a.b"))
        .subscribe(eager("s", &["a.b"], 3), seen.handler())
        .start()
        .await
        .unwrap();
    for n in 1..=5 {
        fixture.record("a.b", &format!("x{n}")).await;
        seen.wait_for(n).await;
    }
    restore(&fixture, async {
        wait_ill(&engine, Part::Claims).await;
    })
    .await;
    for n in 6..=9 {
        fixture.record("a.b", &format!("x{n}")).await;
        seen.wait_for(n).await;
    }
    engine.maintain().await.unwrap();
    wait_well(&engine).await;
    engine.shutdown().await;
    let retries = "select count(*) from postrider.job_attempt";
    assert_eq!(fixture.count(retries).await, 0);
    assert_eq!(fixture.count("select count(*) from postrider.fanout_failure").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_a_restore_shows_as_running_in_a_live_session_runs_again() {
    let mut fixture = Fixture::new().await;
    let seen = Seen::default();
    let engine = fixture
        .whole_engine()
        .poll_interval(std::time::Duration::from_millis(20))
        .declare(event_type("a.b"))
        .subscribe(eager("s", &["a.b"], 1), seen.handler())
        .start()
        .await
        .unwrap();
    fixture.record("a.b", "x").await;
    wait_until("the job is completed", PATIENCE, async || {
        let completed = fixture.count("select count(*) from postrider.job_history").await;
        (completed == 1).then_some(()).ok_or_else(|| "it is unfinished".to_owned())
    })
    .await;
    // A restore in one transaction makes no claim fail.
    let rewind = "with undone as (delete from postrider.job_history returning *),
        leased as (
          insert into postrider.lease (session_id, job_ids, claimed_at)
          select session_id, array[id], now() from undone returning token)
        insert into postrider.job (id, event_seq, event_occurred_at, due_at, lease_token,
          started_at, created_at, subscription_id, attempt, state, origin, priority, tenant)
        select id, event_seq, event_occurred_at, created_at, token,
          started_at, created_at, subscription_id, attempt, 'running', origin, priority, tenant
        from undone, leased";
    fixture.sql(rewind).await;
    seen.wait_for(2).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_result_from_before_a_restore_does_not_settle_the_job_that_gets_its_id() {
    let fixture = Fixture::new().await;
    let (started, mut leases) = tokio::sync::mpsc::unbounded_channel();
    let handler = move |job: Job<Value>| {
        let _ = started.send(job.lease);
        std::future::pending::<()>()
    };
    let engine = fixture.whole_engine().handle(Kind::named("k").unwrap(), handler);
    let _engine = engine.start().await.unwrap();
    fixture.sql("select postrider.enqueue('k')").await;
    let old = leases.recv().await.unwrap();
    let restore = "delete from postrider.job; delete from postrider.lease;
        select setval('postrider.job_id_seq', 1, false),
          setval('postrider.lease_token_seq', 1, false);
        select postrider.enqueue('k')";
    fixture.sql(restore).await;
    let new = leases.recv().await.unwrap();
    assert_eq!(new.job_id, old.job_id);
    let complete = "select postrider.complete($1, $2)";
    fixture.client.execute(complete, &[&old.job_id, &old.token]).await.unwrap_err();
    fixture.client.execute(complete, &[&new.job_id, &new.token]).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_changed_result_type_costs_one_connection_and_causes_no_failure() {
    let mut fixture = Fixture::new().await;
    let seen = Seen::default();
    let engine = fixture
        .whole_engine()
        .declare(event_type("a.b"))
        .subscribe(eager("s", &["a.b"], 3), seen.handler())
        .start()
        .await
        .unwrap();
    fixture.record("a.b", "x1").await;
    seen.wait_for(1).await;
    wait_well(&engine).await;
    let processes = "select pid from pg_stat_activity
        where datname = current_database() and application_name like 'postrider%'";
    let mut connections = std::collections::BTreeSet::<i32>::new();
    // A column that claims return gets a type that was not there when these were prepared.
    fixture
        .sql(
            "create domain postrider.count as integer;
             alter table postrider.job alter column attempts_before type postrider.count",
        )
        .await;
    for n in 2..=60 {
        fixture.record("a.b", &format!("x{n}")).await;
        seen.wait_for(n).await;
        let health = engine.health();
        assert!(health.is_well(), "{:?}", health.troubles);
        let found = fixture.client.query(processes, &[]).await.unwrap();
        connections.extend(found.iter().map(|row| row.get::<_, i32>(0)));
    }
    // The pool of 16 grows on demand, beside two dedicated connections. Each may be replaced once.
    assert!(connections.len() <= 2 * (16 + 2), "connections are made anew: {connections:?}");
    engine.shutdown().await;
}
