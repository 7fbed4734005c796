//! A job remembers the workflow versions that have run it, and its cancellation can be compensated.

use std::time::Duration;

use postrider::admin::Erasure;
use postrider::{Job, Kind, Outcome};
use serde_json::{Value, json};

use super::changes::{A_DAY, ENQUEUE, NOTHING, charges, steps};
use super::{Output, declared, kind};
use crate::fixture::{Fixture, PATIENCE};

async fn tells_first_version(job: Job<Value>) -> Output {
    let version = job.steps().first_version();
    steps(&job, &["charge", "rest", "ship"]).await?;
    job.steps().sleep("again", super::HOUR).await?;
    Ok(json!(version))
}

#[tokio::test]
async fn no_lower_version_takes_a_job_until_an_operator_allows_it() {
    let fixture = declared().await;
    let admin = fixture.admin().await;
    fixture.strictly(ENQUEUE, 2, tells_first_version).await;
    fixture.strictly(A_DAY, 3, tells_first_version).await;

    let versions = admin.versions_in_use(Some("k")).await.unwrap();
    let counts = Vec::from_iter(versions.iter().map(|it| (it.version, it.begun, it.needing)));
    assert_eq!(counts, [(2, 1, 0), (3, 0, 1)]);

    // Neither `strict` nor a step is needed for that.
    assert_eq!(fixture.after(A_DAY, async |_| Ok(json!("paid"))).await, ["pending 0"]);
    let concern = admin.attention().await.unwrap().items.remove(0);
    assert_eq!(concern.found, "k: 1 job is held, because no worker has version 3 any more");
    assert!(concern.advice.starts_with("deploy that version again"));

    assert!(admin.allow_job(1).await.unwrap());
    assert_eq!(fixture.strictly(NOTHING, 1, tells_first_version).await, "completed 1 2");
    assert!(admin.versions_in_use(Some("k")).await.unwrap().is_empty());
}

#[tokio::test]
async fn a_job_that_waits_for_a_running_worker_of_its_version_is_no_concern() {
    let fixture = declared().await;
    let admin = fixture.admin().await;
    fixture.strictly(ENQUEUE, 2, charges).await;
    fixture.after(A_DAY, charges).await;

    admin.pause_subscription("k").await.unwrap();
    let worker = fixture.worker(kind().version(2), charges).start().await.unwrap();
    assert!(admin.attention().await.unwrap().items.is_empty());

    admin.resume_subscription("k").await.unwrap();
    fixture.wait_count("select count(*) from job_completed", 1).await;
    worker.shutdown().await;
}

/// Runs the due jobs with workflow version 1, in a strict worker that continues after a rollback.
async fn roll_back(fixture: &Fixture, names: &'static [&'static str]) {
    let handler = move |job: Job<Value>| async move { steps(&job, names).await };
    let worker = fixture.worker(kind(), handler).strict(true).continue_after_rollback(true);
    worker.run_due().await.unwrap();
}

#[tokio::test]
async fn a_held_job_continues_after_a_rollback_if_its_worker_says_so_and_its_steps_fit() {
    let fixture = declared().await;
    fixture.strictly(ENQUEUE, 2, charges).await;
    assert_eq!(fixture.after(A_DAY, charges).await, ["pending 0"]);

    let rehearsed = || fixture.worker(kind(), charges);
    assert!(!rehearsed().rehearse().await.unwrap().is_safe());
    assert!(rehearsed().continue_after_rollback(true).rehearse().await.unwrap().is_safe());

    roll_back(&fixture, &["pay", "rest", "ship"]).await;
    let holds = "select hold ->> 'kind' from job_step where hold is not null";
    assert_eq!(fixture.texts(holds).await, ["skipped_steps"]);

    roll_back(&fixture, &["charge", "rest", "ship"]).await;
    assert_eq!(fixture.count("select count(*) from job_completed").await, 1);
    let record = ["charge", "rest", "ship", "version 1 went on after version 2"];
    assert_eq!(fixture.record_of_job().await, record);
    assert!(fixture.texts(holds).await.is_empty());
}

#[tokio::test]
async fn a_worker_that_continues_after_a_rollback_leaves_a_job_to_a_running_newer_one() {
    let fixture = declared().await;
    fixture.strictly(ENQUEUE, 2, charges).await;

    // The newer worker's only slot is taken, so the job is left for the older one to claim.
    let busy = async |job: Job<Value>| {
        job.stop_requested().await;
        Outcome::Done(None)
    };
    let newer = fixture.worker(kind().version(2), charges).queue("default", 1);
    let newer = newer.handle(Kind::named("busy").unwrap(), busy);
    let newer = newer.drain_limit(Duration::from_millis(1)).start().await.unwrap();
    fixture.sql("select enqueue('busy')").await;
    fixture.wait_count("select count(*) from job where state = 'running'", 1).await;
    fixture.sql("select advance_time('2 hours')").await;

    roll_back(&fixture, &["charge", "rest", "ship"]).await;
    let holds = "select hold ->> 'kind' from job_step where hold is not null";
    assert_eq!(fixture.texts(holds).await, ["lower_version"]);
    newer.shutdown().await;
}

#[tokio::test]
async fn a_job_with_steps_but_no_record_counts_as_begun_by_version_one() {
    let fixture = declared().await;
    let nested = async |job: Job<Value>| {
        job.steps().run("outer", steps(&job, &["inner"])).await?;
        tells_first_version(job).await
    };
    fixture.strictly(ENQUEUE, 1, nested).await;

    // Version 0.2.0 wrote no record.
    let forget = "delete from job_step where name = '';
        update job_step set started_at = started_at - interval '1 second' where name = 'outer';
        select advance_time('1 day')";
    assert_eq!(fixture.strictly(forget, 2, nested).await, "pending 0");
    assert_eq!(fixture.strictly(A_DAY, 2, nested).await, "completed 1 1");
}

#[tokio::test]
async fn a_cancelled_job_records_one_event_with_its_finished_steps_unless_it_is_erased() {
    let fixture = declared().await;
    let admin = fixture.admin().await;
    fixture
        .sql("select enqueue('k', to_jsonb(n), key => 'order:' || n) from generate_series(7, 8) n")
        .await;
    fixture.worker(kind().cancel_event("a"), charges).run_due().await.unwrap();

    fixture.sql("select cancel_job(1)").await;
    let warning = admin.preview_retry(1, None).await.unwrap().unwrap().warning.unwrap();
    assert!(warning.starts_with("a cancel event has gone out for this job"), "{warning}");
    admin.retry_job(1).await.unwrap();
    admin.cancel_job(1).await.unwrap();
    admin.erase(&Erasure::of_subject("order:8"), PATIENCE).await.unwrap();

    let events = "select concat_ws(' ', type, subject, data, headers ->> 'postrider-cancelled-job',
        headers ->> 'postrider-cancelled-from', headers ->> 'postrider-finished-steps') from event";
    assert_eq!(fixture.texts(events).await, [r#"a order:7 7 1 k ["charge"]"#]);
    assert_eq!(fixture.count("select count(*) from job").await, 0);
}

#[tokio::test]
async fn a_running_job_that_an_erasure_stops_records_no_cancel_event_however_it_ends() {
    let fixture = declared().await;
    let admin = fixture.admin().await;
    let waits = async |job: Job<Value>| {
        job.stop_requested().await;
        Err("interrupted".into())
    };
    let worker = fixture.worker(kind().cancel_event("a"), waits).start().await.unwrap();
    fixture.sql("select enqueue('k', '7', key => 'order:7')").await;
    fixture.wait_count("select count(*) from job where state = 'running'", 1).await;

    admin.erase(&Erasure::of_subject("order:7"), PATIENCE).await.unwrap();
    worker.shutdown().await;
    assert_eq!(fixture.count("select count(*) from job_discarded").await, 1);
    assert_eq!(fixture.count("select count(*) from event").await, 0);
}
