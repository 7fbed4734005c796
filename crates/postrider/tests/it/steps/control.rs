//! An application reads and cancels its jobs, and learns of discarded ones.

use postrider::{Cancellation, Delivery, Job, JobRef, JobState, Lanes, OnFailure, Outcome};
use serde_json::Value;

use super::{Output, declared, fails, kind, waits_for_x};
use crate::support::eager;

#[tokio::test]
async fn a_job_is_read_and_cancelled_only_with_its_tenant_and_kind() {
    async fn handler(job: Job<Value>) -> Output {
        job.steps().report_progress(&1).await?;
        job.steps().report_progress(&2).await?;
        assert!(job.steps().report_progress(&"x".repeat(1024)).await.is_err());
        waits_for_x(job).await
    }
    let mut fixture = declared().await;
    fixture.subscription("s", &["a"]).await;
    fixture.after("select enqueue('k', tenant => 't'), record('a', 'x')", handler).await;
    let recorder = &fixture.recorder;
    let client = &mut fixture.client;
    let own = JobRef::new(1).tenant("t").kind("k");
    let delivery = JobRef::new(2);
    for other in [own.tenant(""), own.kind("j"), delivery] {
        assert!(recorder.job_status(client, other).await.unwrap().is_none());
        assert_eq!(recorder.cancel_job(client, other).await.unwrap(), Cancellation::NotFound);
    }
    let mut transaction = client.transaction().await.unwrap();
    for result in [Cancellation::Cancelled, Cancellation::AlreadyFinished] {
        assert_eq!(recorder.cancel_job(&mut transaction, own).await.unwrap(), result);
    }
    transaction.rollback().await.unwrap();
    let status = recorder.job_status(client, own).await.unwrap().unwrap();
    assert_eq!((status.state, status.waits_in.as_deref()), (JobState::Pending, Some("w")));
    assert_eq!(status.progress.unwrap().get(), "2");
    fixture.after("select record('b', 'x', '7', tenant => 't')", handler).await;
    let status = "select s::text from job_status(1, 't') s";
    assert_eq!(fixture.texts(status).await, ["(completed,1,2,,7,)"]);
}

#[tokio::test]
async fn cancelling_the_job_that_blocks_a_key_frees_the_key() {
    let fixture = declared().await;
    let worker = || fixture.worker(kind().lanes(Lanes::in_order(OnFailure::Block)), fails);
    worker().declare_only().await.unwrap();
    for (sql, held) in
        [("select enqueue('k', key => 'x')", 1), ("select cancel_job(id) from job", 0)]
    {
        fixture.sql(sql).await;
        worker().run_due().await.unwrap();
        assert_eq!(fixture.count("select count(held) from lane").await, held);
    }
}

#[tokio::test]
async fn a_discarded_job_causes_one_event_whose_own_failure_causes_none() {
    let fixture = declared().await;
    let work = "select enqueue('k', '[1]', tenant => 't'), enqueue('k'), cancel_job(2),
        record('a', 'x', '[2]', key => 'y')";
    fixture.worker(kind().discard_event("b"), fails).declare_only().await.unwrap();
    fixture.sql(work).await;
    let everything = eager("s", &["**"], 1).discard_event("b");
    let worker = fixture.worker(kind().discard_event("undeclared"), fails);
    let worker = worker.subscribe(everything, async |_: Delivery| Outcome::Retry("no".into()));
    worker.run_due().await.unwrap();
    let events = "select concat_ws(' ', type, tenant, subject, key, data,
        headers ->> 'postrider-discarded-from') from event where seq > 1 order by type";
    assert_eq!(fixture.texts(events).await, ["b  x y [2] s", "undeclared t job:1 job:1 [1] k"]);
    assert_eq!(
        fixture.count("select count(*) from job_history where state = 'discarded'").await,
        4
    );
}
