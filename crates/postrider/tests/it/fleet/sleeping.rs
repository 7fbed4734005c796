//! An idle database has no engine, and every kind of work wakes it.

use std::time::Duration;

use postrider::admin::{EventRef, NewReplay, Since};
use postrider::{Delivery, Job, Kind, Lanes, OnFailure, Periodic};
use serde_json::Value;

use super::{COMPLETED, Stage, mail};
use crate::fixture::Fixture;

/// Waits until the lease is the only session.
async fn asleep(database: &Fixture) {
    database.wait_count("select count(*) from postrider.fleet_lease", 1).await;
    database.wait_count("select count(*) from postrider.session where ended_at is null", 1).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn a_sleeping_database_wakes_for_each_kind_of_work() {
    let stage = Stage::new(1).await;
    let database = &stage.listed[0];
    let engine = stage
        .engine()
        .subscribe(mail().lanes(Lanes::in_order(OnFailure::Block)), async |_: Delivery| ());
    let engine = engine.handle(Kind::named("report").unwrap(), async |_: Job<Value>| ());
    let engine = engine.periodic(Periodic::new("leap", "report", "0 0 29 2 *").unwrap());
    let engine = engine.start().await.unwrap();
    let record = "select postrider.record('order.placed', 'order:1');";
    let in_lane = format!("{record} update postrider.subscription set paused_at = now()");
    let failed = format!(
        "{record} with o as (delete from postrider.owed returning *)
        insert into postrider.fanout_failure (seq, occurred_at, tenant, key, attempts, retry_at)
        select seq, occurred_at, '', 'order:1', 1, now() from o"
    );
    let of_dead_process = "select postrider.enqueue('report');
        insert into postrider.session (id, name, version, runs_relay, started_at, expires_at)
        values (md5('')::uuid, 'dead', '', false, now() - interval '1 hour', now());
        with l as (insert into postrider.lease (session_id, job_ids, claimed_at)
          select md5('')::uuid, array_agg(id), now() from postrider.job returning token)
        update postrider.job
        set state = 'running', attempt = 1, started_at = now(), lease_token = l.token from l";
    for (work, completed) in [
        (record, 1),
        ("select postrider.enqueue('report')", 2),
        (&in_lane, 2),
        ("update postrider.subscription set paused_at = null", 3),
        ("update postrider.periodic set next_due_at = now()", 4),
        (&failed, 5),
        (of_dead_process, 6),
    ] {
        asleep(database).await;
        database.sql(work).await;
        database.wait_fanned_out().await;
        database.wait_count(COMPLETED, completed).await;
    }
    asleep(database).await;
    database.admin().await.start_replay(&NewReplay::new("mail", Since::Beginning)).await.unwrap();
    database.wait_count(COMPLETED, 9).await;
    database.sql("select postrider.enqueue('report', run_at => now() + interval '1 hour')").await;
    asleep(database).await;
    engine.advance_clock(Duration::from_secs(3600));
    database.wait_count(COMPLETED, 10).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn skipping_a_poisoned_event_wakes_the_database_for_the_events_behind_it() {
    let stage = Stage::new(1).await;
    let database = &stage.listed[0];
    let ordered = mail().lanes(Lanes::in_order(OnFailure::Block));
    let engine = stage.engine().subscribe(ordered, async |_: Delivery| ()).start().await.unwrap();
    asleep(database).await;

    let poisoned_and_next = "select postrider.record('order.placed', 'order:1');
        with o as (delete from postrider.owed returning *)
        insert into postrider.fanout_failure
          (seq, occurred_at, tenant, key, attempts, poisoned_at, last_error)
        select seq, occurred_at, '', 'order:1', 1, now(), 'broken' from o;
        select postrider.record('order.placed', 'order:1')";
    database.sql(poisoned_and_next).await;
    database.wait_count("select count(*) from postrider.fanout_failure where is_behind", 1).await;
    asleep(database).await;

    let poisoned = database.count("select min(seq) from postrider.fanout_failure").await;
    database.admin().await.skip_event(EventRef::Seq(poisoned)).await.unwrap();
    database.wait_count(COMPLETED, 1).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn idle_databases_share_one_connection_and_an_insert_wakes_one_long_before_its_visit() {
    let stage = Stage::new(3).await;
    let engine = stage.engine().lease(Duration::from_secs(3600));
    let engine = engine.subscribe(mail(), async |_: Delivery| ()).start().await.unwrap();
    for database in &stage.listed {
        asleep(database).await;
    }
    let names = Vec::from_iter(stage.listed.iter().map(|one| one.db.name())).join(",");
    let connections = format!(
        "select count(*) from pg_stat_activity
        where datname = any('{{{names}}}') and application_name like 'postrider%'"
    );
    stage.main.wait_count(&connections, 1).await;
    for database in &stage.listed {
        // A connection reports its statistics when it closes.
        let record = "select postrider.record('order.placed', 'order:1')";
        database.db.client().await.batch_execute(record).await.unwrap();
        database.wait_count(COMPLETED, 1).await;
    }
    assert_eq!(engine.counts().completed, 3);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sleeping_database_raises_its_alerts_and_gets_its_partitions() {
    let stage = Stage::new(1).await;
    let database = &stage.listed[0];
    let other = database.engine().handle(Kind::named("report").unwrap(), async |_: Job<Value>| ());
    other.declare_only().await.unwrap();
    database.sql("select postrider.enqueue('report')").await;
    let days = "select count(*) from pg_inherits where inhparent = 'postrider.event'::regclass";
    let more_days = format!("select (({days}) > {})::int::bigint", database.count(days).await);
    let of_dead_service = "insert into postrider.fleet_lease values ('other', md5('')::uuid);
        insert into postrider.session (id, name, version, runs_relay, started_at, expires_at)
        values (md5('')::uuid, 'dead', '', false, now() - interval '1 hour', now())";
    database.sql(of_dead_service).await;
    let engine = stage.engine().start().await.unwrap();
    engine.advance_clock(Duration::from_secs(2 * 24 * 3600));
    let overview = stage.until(|fleet| fleet.databases.iter().any(|one| one.alerts > 0)).await;
    assert_eq!(overview.databases[0].due.at_least, 1);
    let concerns = stage.admin.attention().await.unwrap().items;
    assert!(concerns.iter().any(|concern| concern.found.starts_with("database d0 has")));
    database.wait_count(&more_days, 1).await;
    let sessions = "select coalesce(end_reason, 'live') from postrider.session order by 1";
    assert_eq!(database.texts(sessions).await, ["live", "lost"], "it never woke");
    engine.shutdown().await;
}
