//! Retention and erasure of steps, awaited events and groups.

use postrider::Job;
use postrider::admin::Erasure;
use serde_json::Value;

use super::{HOUR, Output, declared, fails, kind, waits_for_x};
use crate::fixture::PATIENCE;

/// Job 1 sleeps for a month after its wait.
async fn handler(job: Job<Value>) -> Output {
    job.steps().run("s", async { Ok(job.arguments.clone()) }).await?;
    let data = waits_for_x(job.clone()).await?;
    if job.id() == 1 {
        job.steps().sleep("month", 720 * HOUR).await?;
    }
    Ok(data)
}

#[tokio::test]
async fn retention_keeps_only_the_steps_of_stored_jobs_and_unfinished_groups() {
    let fixture = declared().await;
    let work = r#"
        select enqueue_many('[{"kind": "k", "group": "slow"}, {"kind": "k", "group": "g"}]');
        select record('b', 'x', '7'), close_group('slow', 'a'), close_group('g', 'a')"#;
    assert_eq!(fixture.after(work, handler).await, ["pending 0", "completed 1 7"]);
    let engine = fixture.engine().start().await.unwrap();
    let tables = ["job_step", "job_group", "group_member", "listed_event", "event"];
    let counts = tables.map(|table| format!("(select count(*) from {table})")).join(", ");
    for (hours, expected) in [(1, "(7,2,2,1,2)"), (240, "(4,1,1,0,0)")] {
        engine.advance_clock(hours * HOUR);
        postrider_testkit::wait_until("retention has run", PATIENCE, async || {
            engine.maintain().await.unwrap();
            let found = fixture.texts(&format!("select ({counts})::text")).await.remove(0);
            (found == expected).then_some(()).ok_or(found)
        })
        .await;
    }
    engine.shutdown().await;
    assert_eq!(fixture.after("select advance_time('31 days')", handler).await, ["completed 1 7"]);
}

#[tokio::test]
async fn an_erasure_removes_steps_and_the_copies_in_other_jobs_and_ends_groups_silently() {
    for delete in [false, true] {
        let fixture = declared().await;
        let work = r#"select enqueue('k'), enqueue('k', '"secret"', key => 'x');
            select enqueue_many('[{"kind": "k", "key": "x", "group": "x", "delay": "1 day"}]');
            select record('b', 'x', '"secret"'), close_group('x', 'a')"#;
        fixture.after(work, handler).await;
        let secrets = "select count(*) from job_step s where s::text ~ 'secret'";
        assert_eq!(fixture.count(secrets).await, 3);
        let admin = fixture.admin().await;
        let mut erasure = Erasure::default();
        erasure.subject = Some("x".into());
        erasure.delete = delete;
        admin.erase(&erasure, PATIENCE).await.unwrap();
        assert_eq!(fixture.count(secrets).await, 0);
        let names = r"select count(*) from (select s::text from job_step s
            union all select g::text from job_group g) t(line) where line ~ '\mx\M'";
        assert_eq!(fixture.count(names).await, if delete { 0 } else { 2 });
        let ends = fixture.after("select advance_time('31 days')", handler).await;
        assert_eq!(ends[0], "completed 1 null");
        assert!(admin.preview_erasure(&erasure, PATIENCE).await.unwrap().counts.is_nothing());
    }
}

#[tokio::test]
async fn an_erasure_reaches_the_event_of_a_job_that_is_discarded_meanwhile() {
    for deletes in [false, true] {
        let fixture = declared().await;
        fixture.subscription("s", &["a"]).await;
        let erase = |place: &str| {
            let selection = format!("null, 'x', null, {deletes}, false");
            format!("erase({selection}, null, null, 'cli', {place}, null, false)")
        };
        fixture.sql(r#"select record('b', 'y'), enqueue('k', '"secret"', key => 'x')"#).await;
        fixture.sql(&format!("create table run as select * from {}", erase("null"))).await;
        fixture.worker(kind().discard_event("a"), fails).run_due().await.unwrap();
        fixture.sql(r#"select record('a', 'x', '"later"')"#).await;
        let left = "select data::text from event where subject = 'x' and data <> 'null'
            union all select 'job' from job order by 1";
        assert_eq!(fixture.texts(left).await.len(), 3);
        let next = format!("(select e.place, e.is_done from {} e)", erase("run.place"));
        while fixture.count("select count(*) from run where is_done").await == 0 {
            fixture.sql(&format!("update run set (place, is_done) = {next}")).await;
        }
        assert_eq!(fixture.texts(left).await, [r#""later""#]);
        assert_eq!(fixture.count("select count(*) from event").await, 3 - i64::from(deletes));
    }
}

#[tokio::test]
async fn the_check_of_a_clearing_erasure_skips_the_envelope_of_an_awaited_event() {
    let fixture = declared().await;
    let work = r#"select enqueue('k'), record('b', 'x', '"quoted"', key => 'customer')"#;
    fixture.after(work, handler).await;
    fixture.sql("delete from event").await;
    for (name, found) in [("quoted", "job_step 1: output"), ("customer", "")] {
        let search = format!("erasure_mentions(null, '{name}', null, false, false, '{{1,0}}')");
        let mentions = fixture.texts(&format!("select unnest(mentions) from {search}")).await;
        assert_eq!(mentions.concat(), found);
    }
}
