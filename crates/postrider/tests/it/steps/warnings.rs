//! What a worker warns of, and that following its advice ends each warning.

use std::sync::Arc;

use postrider::{Batch, Delivery, HandlerError, Job, StepOptions, Subscription};
use serde_json::{Value, json};
use tokio::sync::Notify;

use super::{HOUR, Output, declared, kind};
use crate::fixture::PATIENCE;
use crate::support::eager;
use crate::warnings::Warnings;

#[tokio::test]
async fn a_handler_is_warned_if_it_goes_on_after_a_plain_step_that_it_does_not_repeat() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        let down = || async { Err::<(), _>(HandlerError::retry("down")) };
        let name = job.arguments.as_str().unwrap();

        match name {
            "counted" => {
                drop(steps.run_with(name, StepOptions::new().max_attempts(1), down()).await);
            }
            "beside" => {
                drop(tokio::join!(steps.run(name, down()), steps.run("b", async { Ok(()) })));
            }
            _ => drop(steps.run(name, down()).await),
        }
        if name == "repeated" {
            steps.run(name, async { Ok(()) }).await?;
        }
        steps.run("refund", async { Ok(json!(1)) }).await
    }

    let fixture = declared().await;
    let warnings = Warnings::collect();
    let start = "select enqueue('k', to_jsonb(a))
        from unnest('{caught,caught,counted,beside,repeated}'::text[]) a";
    assert_eq!(fixture.after(start, handler).await, ["completed 1 1"; 5]);

    let warned = warnings.with("give the step `max_attempts`");
    assert!(warned.len() == 1 && warned[0].contains("step `caught`"), "{warned:?}");
}

#[tokio::test]
async fn a_worker_warns_of_debounced_jobs_that_overlap_unless_it_is_strict() {
    let sleeps = async |job: Job<Value>| {
        job.steps().sleep("nap", HOUR).await?;
        Ok(json!(null))
    };
    let edit = "select enqueue('k', unique_by => '{}', debounce => '0')";

    for (is_strict, expected) in [(false, 1), (true, 0)] {
        let fixture = declared().await;
        let warnings = Warnings::collect();
        for _ in 0..2 {
            fixture.sql(edit).await;
            fixture.worker(kind(), sleeps).strict(is_strict).run_due().await.unwrap();
        }

        assert_eq!(warnings.with("debounced job").len(), expected);
        assert_eq!(warnings.with("job 2 starts while job 1 is unfinished").len(), expected);
    }
}

#[tokio::test]
async fn a_batch_handler_is_warned_once_that_it_has_no_log() {
    let fixture = declared().await;
    let warnings = Warnings::collect();
    let in_batches = async |batch: Batch| (0..2).for_each(|entry| batch.deliveries()[0].log(entry));
    let engine = || {
        let engine =
            fixture.engine().subscribe_batch(eager("index", &["a"], 1).batch(5), in_batches);
        engine.subscribe(eager("single", &["a"], 1), async |delivery: Delivery| delivery.log(1))
    };

    engine().declare_only().await.unwrap();
    fixture.sql("select record('a', 'x')").await;
    engine().run_due().await.unwrap();

    let warned = warnings.with("entries of the log are dropped");
    assert!(warned.len() == 1 && warned[0].contains("`index`"), "{warned:?}");
}

/// Completes its delivery in a transaction. It then ends that as the subject says, and fails.
async fn completes(delivery: Delivery, url: String) -> Result<(), HandlerError> {
    let (mut client, connection) = tokio_postgres::connect(&url, tokio_postgres::NoTls).await?;
    tokio::spawn(connection);

    let mut transaction = client.transaction().await?;
    delivery.complete(&mut transaction).await?;
    if delivery.event.subject == "rollback" {
        transaction.rollback().await?;
    } else {
        transaction.commit().await?;
    }
    Err(HandlerError::retry(format!("declined after {}", delivery.event.subject)))
}

#[tokio::test]
async fn a_batched_handler_that_calls_complete_is_warned_unless_it_has_declared_that() {
    for (batch_size, is_declared, expected) in
        [(Some(5), false, 1), (Some(5), true, 0), (None, false, 0)]
    {
        let fixture = declared().await;
        let warnings = Warnings::collect();
        let engine = || {
            let url = fixture.db.url();
            let ledger = batch_size.into_iter().fold(eager("s", &["a"], 1), Subscription::batch);
            let engine = fixture.engine().subscribe(ledger, move |it| completes(it, url.clone()));
            if is_declared { engine.completes_in_transaction() } else { engine }
        };

        engine().declare_only().await.unwrap();
        fixture.sql("select record('a', 'commit')").await;
        engine().run_due().await.unwrap();
        assert_eq!(warnings.with("declare `completes_in_transaction`").len(), expected);
    }
}

#[tokio::test]
async fn an_error_after_complete_is_logged_only_if_the_transaction_has_committed() {
    let fixture = declared().await;
    let warnings = Warnings::collect();
    let engine = || {
        let url = fixture.db.url();
        fixture.engine().subscribe(eager("s", &["a"], 1), move |it| completes(it, url.clone()))
    };

    engine().declare_only().await.unwrap();
    fixture.sql("select record('a', 'commit'), record('a', 'rollback')").await;
    engine().run_due().await.unwrap();

    let warned = warnings.with("nothing retries that");
    assert!(warned.len() == 1 && warned[0].contains("declined after commit"), "{warned:?}");
}

#[tokio::test]
#[ignore = "full tier: waits for seconds"]
async fn a_worker_names_the_locked_job_that_holds_up_its_outcomes() {
    let fixture = declared().await;
    let warnings = Warnings::collect();
    let locked = Arc::new(Notify::new());
    let awaited = Arc::clone(&locked);
    let handler = move |_| {
        let awaited = Arc::clone(&awaited);
        async move {
            awaited.notified().await;
            Ok(json!(1))
        }
    };

    let worker = fixture.worker(kind(), handler).start().await.unwrap();
    fixture.sql("select enqueue('k')").await;
    fixture.wait_count("select count(*) from job where state = 'running'", 1).await;
    let slow = fixture.db.client().await;
    slow.batch_execute("begin; select postrider.cancel_job(1)").await.unwrap();
    locked.notify_one();

    let warned = postrider_testkit::wait_until("it warns", PATIENCE, async || {
        warnings.with("has locked a job").pop().ok_or(String::new())
    })
    .await;
    assert!(warned.contains("job=1 backend="), "{warned}");

    slow.batch_execute("commit").await.unwrap();
    fixture.wait_finished().await;
    worker.shutdown().await;
}
