//! A result is the handler's value or a true error, and what a job completes without is reported.

use std::sync::Arc;
use std::time::Duration;

use postrider::admin::{self, Erasure, Finding, Limits};
use postrider::{Awaited, Database, ErrorKind, HandlerError, Job, JobEnd, JobRef, Outcome, Schema};
use serde_json::value::to_raw_value;
use serde_json::{Value, json};
use tokio::sync::{Notify, mpsc};

use crate::enqueue::kind;
use crate::fixture::{Fixture, PATIENCE};
use crate::following::follower;

const NOTED: &str = "select count(*) from postrider.job_step where unseen_steps is not null";

fn ended(waited: Awaited<JobEnd>) -> JobEnd {
    let Awaited::Done(end) = waited else { panic!("the job has not ended") };
    end
}

async fn unseen_finding(fixture: &Fixture) -> Option<Finding> {
    let report = admin::examine(&fixture.database(), &Schema::default(), Limits::default()).await;
    report.unwrap().findings.into_iter().find(|finding| finding.check == "unseen failures")
}

#[tokio::test]
async fn a_missing_output_is_an_error_that_says_why_it_is_missing() {
    async fn handler(job: Job<String>) -> Result<Outcome, HandlerError> {
        Ok(match job.arguments.as_str() {
            "nul" => Outcome::done_with("\0")?,
            "fails" => Outcome::Discard("no ink".into()),
            "nothing" => Outcome::Done(None),
            other => Outcome::done_with(&[other])?,
        })
    }

    let fixture = Fixture::new().await;
    let engine = fixture.engine().handle(kind("k"), handler).start().await.unwrap();
    let jobs = "select postrider.enqueue('k', to_jsonb(way), key => key)
        from (values ('nul', null), ('fails', null), ('nothing', 'gone'), ('secret', 'gone'),
          ('kept', null)) j(way, key)";
    fixture.sql(jobs).await;
    fixture.wait_finished().await;
    engine.shutdown().await;

    // A second erasure must not forget what the first has cleared.
    let admin = fixture.admin().await;
    admin.erase(&Erasure::of_subject("gone"), PATIENCE).await.unwrap();
    fixture.sql("update postrider.job_history set arguments = '1' where id = 4").await;
    admin.erase(&Erasure::of_subject("gone"), PATIENCE).await.unwrap();

    let follower = follower(&fixture.db.url());
    let output = async |id| {
        let output = |waited| ended(waited).output::<Value>();
        let followed = output(follower.await_job(JobRef::new(id), PATIENCE).await.unwrap());
        let of_admin = output(admin.await_job(id, PATIENCE).await.unwrap());
        assert_eq!(format!("{of_admin:?}"), format!("{followed:?}"));
        followed
    };
    for (id, reason) in [
        (1, "the job has completed, but its output is lost: "),
        (2, "the job has no output, because it was discarded"),
        (3, "the job has no output"),
        (4, "the job has completed, but its output is lost: it was erased"),
    ] {
        let error = output(id).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::NotFound);
        assert!(error.to_string().starts_with(reason), "job {id}: {error}");
    }
    assert_eq!(output(5).await.unwrap(), json!(["kept"]));
}

#[tokio::test]
async fn a_value_after_complete_is_noted_unless_the_job_has_it_as_its_output() {
    let fixture = Fixture::new().await;
    let url = fixture.db.url();
    let handler = move |job: Job<(Option<i32>, Option<i32>)>| {
        let url = url.clone();
        async move {
            let (given, returned) = job.arguments;
            let given = given.map(|number| to_raw_value(&number)).transpose()?;

            let mut client = Database::new(&url)?.connect().await?;
            let mut transaction = client.transaction().await?;
            job.complete_with(&mut transaction, given.as_deref()).await?;
            transaction.commit().await?;
            Ok::<_, HandlerError>(Outcome::done_with(&returned)?)
        }
    };

    let engine = fixture.engine().handle(kind("k"), handler).start().await.unwrap();
    let jobs = "select postrider.enqueue('k', pair)
        from jsonb_array_elements('[[null, 7], [6, 7], [7, 7], [7, null], [null, null]]') pair";
    fixture.sql(jobs).await;
    fixture.wait_finished().await;
    engine.shutdown().await;

    let admin = fixture.admin().await;
    for (id, is_dropped) in (1..).zip([true, true, false, false, false]) {
        assert_eq!(admin.job_steps(id).await.unwrap().has_dropped_output, is_dropped, "job {id}");
    }
}

#[tokio::test]
async fn a_step_that_fails_after_its_handler_is_shown_until_the_job_is_erased_or_expires() {
    let fixture = Fixture::new().await;
    let may_fail = Arc::new(Notify::new());
    let gate = Arc::clone(&may_fail);
    let handler = move |job: Job<Value>| {
        let gate = Arc::clone(&gate);
        async move {
            let (began, mut has_begun) = mpsc::unbounded_channel();
            tokio::spawn(async move {
                let charge = async {
                    began.send(())?;
                    gate.notified().await;
                    Err::<(), HandlerError>("the card service is down".into())
                };
                job.steps().run("charge", charge).await
            });
            has_begun.recv().await;
        }
    };

    let engine = fixture.engine().handle(kind("k"), handler).start().await.unwrap();
    for (noted, key) in [(1, "gone"), (2, "kept")] {
        fixture.sql(&format!("select postrider.enqueue('k', key => '{key}')")).await;
        fixture.wait_finished().await;
        may_fail.notify_one();
        fixture.wait_count(NOTED, noted).await;
    }
    engine.shutdown().await;

    let admin = fixture.admin().await;
    assert_eq!(admin.job_steps(1).await.unwrap().unseen_failures, ["charge"]);
    assert!(unseen_finding(&fixture).await.unwrap().found.ends_with(": job 2, job 1"));

    admin.erase(&Erasure::of_subject("gone"), PATIENCE).await.unwrap();
    assert_eq!(fixture.count(NOTED).await, 1);
    assert!(unseen_finding(&fixture).await.unwrap().found.ends_with(": job 2"));

    fixture.sql("delete from postrider.job_history").await;
    assert!(unseen_finding(&fixture).await.is_none());
}

#[tokio::test]
async fn an_unseen_failure_counts_only_if_its_job_completes_without_that_step() {
    let fixture = Fixture::new().await;
    let handler = async |job: Job<Value>| job.steps().run("charge", async { Ok(()) }).await;
    fixture.kinds(&["k"]).await;

    // As an earlier run leaves it, whose worker has died before the job's end.
    let noted = "select postrider.enqueue('k');
        insert into postrider.job_step
            (job_id, name, tenant, started_at, finished_at, check_at, unseen_steps)
          values (1, '', '', now(), now(), 'infinity', '{charge,mail}')";
    fixture.sql(noted).await;
    assert!(unseen_finding(&fixture).await.is_none());

    let engine = fixture.engine().handle(kind("k"), handler).start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(fixture.admin().await.job_steps(1).await.unwrap().unseen_failures, ["mail"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_admin_asks_for_news_and_waits_for_the_jobs_of_any_tenant() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    let jobs = "select postrider.enqueue('k', to_jsonb(n), tenant => 't' || n)
        from generate_series(1, 120) n";
    fixture.sql(jobs).await;

    let (sender, mut heard) = mpsc::unbounded_channel();
    let listen = move |word: &str| drop(sender.send(word.to_owned()));
    let listener = fixture.database().connect_with_listener(listen).await.unwrap();
    let channel = fixture.texts("select channel from postrider.wake_keys()").await.remove(0);
    listener.batch_execute(&format!("listen \"{channel}\"")).await.unwrap();

    let admin = fixture.admin().await;
    assert!(matches!(admin.await_job(1, Duration::ZERO).await, Ok(Awaited::TimedOut)));

    let waiting = admin.clone();
    let waits = tokio::spawn(async move {
        futures_util::future::try_join_all((1..=120).map(|id| waiting.await_job(id, PATIENCE)))
            .await
    });
    let announced = async { while heard.recv().await.unwrap() != "following" {} };
    tokio::time::timeout(PATIENCE, announced).await.unwrap();

    let echo = async |job: Job<Value>| Outcome::done_with(&job.arguments).unwrap();
    let engine = fixture.engine().handle(kind("k"), echo).start().await.unwrap();
    let ends = waits.await.unwrap().unwrap();
    engine.shutdown().await;
    assert!(ends.into_iter().map(|end| ended(end).output::<i64>().unwrap()).eq(1..=120));

    let missing = admin.await_job(121, PATIENCE).await.unwrap_err();
    assert!(missing.hint().unwrap().contains("24 hours after it completed"), "{missing:?}");
}
