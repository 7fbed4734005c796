//! No step begins after a cancellation, and under `strict` a stored one renews the timeout.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use postrider::{HandlerError, Job, Policy, Wait};
use serde_json::{Value, json};

use super::children::tree;
use super::{HOUR, Output, declared, kind, policy};

/// Moves the engine's clock on. It does not yield, so no other task finds the clock paused.
fn pass(span: Duration) {
    tokio::time::pause();
    futures_util::FutureExt::now_or_never(tokio::time::advance(span));
    tokio::time::resume();
}

/// Cancels itself at the place that its first argument names, and then tries the call that the
/// second names. It ignores that call's error.
async fn cancels_itself(job: Job<Value>, url: String, begun: Arc<AtomicUsize>) -> Output {
    let (mut client, connection) = tokio_postgres::connect(&url, tokio_postgres::NoTls).await?;
    tokio::spawn(connection);
    let statement = format!("select postrider.cancel_job({})", job.id());
    let cancel = async { Ok::<_, HandlerError>(client.batch_execute(&statement).await?) };

    let steps = job.steps();
    match job.arguments[0].as_str().unwrap() {
        "before the first" => cancel.await?,
        "in a step" => steps.run("first", cancel).await?,
        "in a step that fails" => {
            let fails = async { cancel.await.and(Err::<(), _>(HandlerError::retry("no"))) };
            steps.run("first", fails).await.unwrap_err();
        }
        "in a transaction" => {
            let statement = statement.clone();
            drop(cancel);
            steps
                .run_in("first", &mut client, |transaction| {
                    Box::pin(async move { Ok(transaction.batch_execute(&statement).await?) })
                })
                .await?;
        }
        _ => {
            steps.run("first", async { Ok(()) }).await?;
            cancel.await?;
            pass(Duration::from_millis(10));
        }
    }

    let work = async { Ok(begun.fetch_add(1, Ordering::Relaxed)) };
    match job.arguments[1].as_str().unwrap() {
        "step" => drop(steps.run("next", work).await),
        "wait" => drop(steps.wait("next", Wait::new("a", "x", HOUR)).await),
        _ => drop(steps.call::<Value>("next", postrider::NewJob::new("k")?).await),
    }
    Ok(Value::Null)
}

#[tokio::test]
async fn a_cancelled_job_begins_no_step_wait_or_child() {
    let fixture = declared().await;
    for place in ["before the first", "in a step", "in a step that fails", "in a transaction", ""] {
        for next in ["step", "wait", "child"] {
            fixture.sql(&format!("select enqueue('k', '{}')", json!([place, next]))).await;
        }
    }

    let begun = Arc::<AtomicUsize>::default();
    let counter = Arc::clone(&begun);
    let url = fixture.db.url();
    let handler = move |job| cancels_itself(job, url.clone(), Arc::clone(&counter));
    let ends = fixture.after("", handler).await;

    assert!(ends.len() == 15 && ends.iter().all(|end| end.starts_with("cancelled")), "{ends:?}");
    assert_eq!(begun.load(Ordering::Relaxed), 0);
    assert_eq!(fixture.count("select count(*) from job_step where name = 'next'").await, 0);
    assert_eq!(fixture.count("select count(error) from job_attempt").await, 0);
}

#[tokio::test]
async fn a_child_notices_the_cancellation_of_an_ancestor_that_has_not_reached_it() {
    let fixture = declared().await;
    fixture.after(r#"select enqueue('k', '[["naps"]]')"#, tree).await;
    let run = "update job set state = 'running', lease_token = 7, started_at = now(), attempt = 1";
    fixture.sql(run).await;

    let ask_root = "update job set cancel_requested_at = now() where id = 1";
    for (change, is_cancelled) in [
        (String::new(), false),
        (ask_root.to_owned(), true),
        ("update job_group set cancel_from = 0 where id = 1".to_owned(), true),
        ("update job_group set cancel_from = 3 where id = 2".to_owned(), true),
        // As after an operator has retried a child that was cancelled.
        ("update job_group set cancelled_at = now()".to_owned(), false),
        (format!("{ask_root}; update job_group set is_detached = id = 1"), false),
        (format!("{ask_root}; update job_group set is_detached = id = 2"), false),
    ] {
        fixture.sql(&format!("begin; {change}")).await;
        let noticed = fixture.count("select notice_cancellation(3, 7)::int::bigint").await;
        let asked = fixture.count("select count(cancel_requested_at) from job where id = 3").await;
        assert_eq!([noticed, asked], [i64::from(is_cancelled); 2], "{change}");
        fixture.sql("rollback").await;
    }
}

#[tokio::test]
async fn only_under_strict_does_a_run_outlast_its_timeout_by_storing_steps() {
    async fn handler(job: Job<Value>) -> Output {
        for turn in 0..35 {
            let work = async {
                pass(Duration::from_millis(100));
                Ok(())
            };
            job.steps().run(&format!("turn:{turn}"), work).await?;
        }
        Ok(Value::Null)
    }

    let attempts_that_timed_out = async |is_strict| {
        let fixture = declared().await;
        fixture.sql("select enqueue('k')").await;
        let brief = kind().policy(Policy { timeout_ms: 3_000, ..policy() });
        fixture.worker(brief.version(2), handler).strict(is_strict).run_due().await.unwrap();
        fixture.count("select count(*) from job where last_error ~ 'took longer'").await
    };
    assert_eq!(attempts_that_timed_out(true).await, 0);
    assert_eq!(attempts_that_timed_out(false).await, 1);
}

#[tokio::test]
async fn a_cancel_event_names_the_steps_that_failed_or_were_interrupted() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        let reserve = async { if job.attempt == 1 { Err("down".into()) } else { Ok(()) } };
        steps.run("reserve", reserve).await?;
        steps.run("mail", async { Err::<(), _>("down".into()) }).await.unwrap_err();

        let charge = async {
            steps.report_progress(&"charging").await?;
            job.stop_requested().await;
            Err("interrupted".into())
        };
        steps.run("charge", charge).await
    }

    let fixture = declared().await;
    let worker = || fixture.worker(kind().cancel_event("a").version(2), handler);
    fixture.sql("select enqueue('k')").await;
    worker().run_due().await.unwrap();
    fixture.sql(super::LATER).await;

    let worker = worker().start().await.unwrap();
    fixture.wait_count("select count(progress) from job_details(1)", 1).await;
    fixture.admin().await.cancel_job(1).await.unwrap();
    fixture.wait_finished().await;
    worker.shutdown().await;

    let named = "select concat_ws(' ', headers ->> 'postrider-finished-steps',
        headers ->> 'postrider-unfinished-steps', headers ->> 'postrider-omitted-steps')
        from event";
    assert_eq!(fixture.texts(named).await, [r#"["reserve"] ["charge","mail"]"#]);
}

#[tokio::test]
async fn an_end_event_counts_the_steps_that_it_has_no_room_for() {
    let fixture = declared().await;
    let worker = fixture.worker(kind().cancel_event("a").version(2), super::fails);
    worker.declare_only().await.unwrap();
    let end = "select enqueue('k');
        insert into job_step (job_id, name, tenant, started_at, finished_at, check_at)
        select 1, gen_random_uuid(), '', now(), now(), now() from generate_series(1, 500);
        select cancel_job(1)";
    fixture.sql(end).await;

    let counts =
        "select concat_ws(' ', jsonb_array_length((headers ->> 'postrider-finished-steps')::jsonb),
        headers ->> 'postrider-omitted-steps') from event";
    assert_eq!(fixture.texts(counts).await, ["119 381"]);
}
