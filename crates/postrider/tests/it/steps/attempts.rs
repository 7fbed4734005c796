//! The attempts of steps, and those that a new step gives back to its job.

use std::time::Duration;

use postrider::{Delivery, HandlerError, Job, OnFailure, StepOptions};
use serde_json::{Value, json};

use super::{LATER, Output, declared, kind, policy};
use crate::support::eager;

/// Fails until the job's attempt has passed `last_failing`.
async fn flaky(job: &Job<Value>, last_failing: i32) -> Output {
    if job.attempt <= last_failing { Err(HandlerError::retry("down")) } else { Ok(json!("sent")) }
}

fn attempts(count: i32) -> StepOptions {
    StepOptions::new().max_attempts(count)
}

#[tokio::test]
async fn a_new_step_renews_the_attempts_unless_the_handler_knows_that_it_is_in_its_last() {
    async fn handler(job: Job<Value>) -> Output {
        if job.arguments == "asks" {
            assert_eq!(job.is_last_attempt(), job.attempt == 2);
        }
        for number in 1..=3 {
            let failing = if job.arguments == "stuck" && number == 2 { 9 } else { number };
            job.steps().run(&format!("s{number}"), flaky(&job, failing)).await?;
        }
        Ok(json!(1))
    }
    let fixture = declared().await;
    let start = r#"select enqueue('k'), enqueue('k', '"asks"'), enqueue('k', '"stuck"')"#;
    for sql in [start, LATER, LATER] {
        fixture.after(sql, handler).await;
    }

    let ends = fixture.after(LATER, handler).await;
    assert_eq!(ends, ["completed 4 1", "discarded 2 down", "discarded 3 down"]);
    let failed = "select report ->> 'steps' from job_attempt where job_id = 3 order by attempt";
    assert_eq!(fixture.texts(failed).await, [r#"["s1"]"#, r#"["s2"]"#, r#"["s2"]"#]);
}

#[tokio::test]
async fn a_rescue_renews_the_attempts_of_a_job_whose_lost_run_stored_a_step_and_was_not_its_last() {
    async fn handler(job: Job<Value>) -> Output {
        if job.attempt == 2 {
            job.steps().run("s", async { Ok(()) }).await?;
            std::future::pending::<()>().await;
        }
        Ok(json!(1))
    }
    let fixture = declared().await;
    fixture
        .sql("select enqueue('k', max_attempts => 3), enqueue('k'); update job set attempt = 1")
        .await;
    let _lost = fixture.worker(kind(), handler).start().await.unwrap();
    fixture.wait_count("select count(*) from job_step where name <> ''", 2).await;

    let heir = fixture.worker(kind(), handler).start().await.unwrap();
    fixture.pass_a_lease(&heir).await;
    fixture.wait_count("select count(*) from job_attempt where outcome = 'lost'", 2).await;
    fixture.sql(LATER).await;
    fixture.wait_finished().await;
    let end = "select concat_ws(' ', state, attempt, extra_attempts) from job_history order by id";
    // Both are excused for a crash beside the other, and only the first is forgiven its failure.
    assert_eq!(fixture.texts(end).await, ["completed 3 3", "completed 3 1"]);
}

#[tokio::test]
async fn a_step_outlasts_the_attempts_of_its_job_and_a_retry_keeps_a_failure_that_was_handled() {
    async fn handler(job: Job<Value>) -> Output {
        match job.steps().run_with("ship", attempts(3), flaky(&job, 3)).await? {
            Err(failure) if job.arguments == "refunds" => {
                job.steps().run("refund", flaky(&job, 3)).await?;
                Ok(json!(failure.to_string()))
            }
            shipped => Ok(shipped?),
        }
    }
    let fixture = declared().await;
    let start = r#"select enqueue('k', a, max_attempts => 1)
        from jsonb_array_elements('[0, "refunds", "refunds"]') a"#;
    let ends = fixture.after(start, handler).await;
    assert_eq!(ends, ["pending 1 step `ship`, attempt 1 of 3: down"; 3]);
    fixture.after(LATER, handler).await;
    let failed = "step `ship` failed in attempt 3: down";
    let ends = fixture.after(LATER, handler).await;
    assert_eq!(ends, [&format!("discarded 3 {failed}"), "discarded 3 down", "discarded 3 down"]);

    let admin = fixture.admin().await;
    admin.retry_job(1).await.unwrap();
    admin.retry_job(2).await.unwrap();
    admin.retry_job_from(3, "ship").await.unwrap();
    let sent = r#"completed 4 "sent""#;
    assert_eq!(fixture.after("", handler).await, [sent, &format!("completed 4 {failed:?}"), sent]);
}

#[tokio::test]
async fn a_timeout_a_panic_and_a_permanent_error_count_against_their_step() {
    async fn handler(job: Job<Value>) -> Output {
        let work = async {
            match job.arguments.as_str() {
                Some("hangs") => std::future::pending::<Output>().await,
                Some("panics") => panic!("broken"),
                _ => Err(HandlerError::permanent("declined")),
            }
        };
        let limit = if job.arguments == "hangs" { Duration::from_millis(1) } else { super::HOUR };
        let failure =
            job.steps().run_with("s", attempts(2).timeout(limit), work).await?.unwrap_err();
        Ok(json!([failure.attempts, failure.error]))
    }
    let fixture = declared().await;
    let start = r#"select enqueue('k', a, max_attempts => 1)
        from jsonb_array_elements('["hangs", "panics", 0]') a"#;
    fixture.after(start, handler).await;

    let ends = [
        r#"completed 3 [2, "it took longer than 1 ms"]"#,
        r#"completed 3 [2, "it panicked: broken"]"#,
        r#"completed 1 [1, "declined"]"#,
    ];
    assert_eq!(fixture.after(LATER, handler).await, ends);
}

#[tokio::test]
async fn a_job_has_one_discard_event_which_names_its_error_and_its_finished_steps() {
    async fn handler(job: Job<Value>) -> Output {
        job.steps().run("charge", async { Ok(()) }).await?;
        let down = async { Err(HandlerError::retry("down\nat line 7")) };
        Ok(job.steps().run_with("ship", attempts(1), down).await??)
    }
    let fixture = declared().await;
    let worker = || fixture.worker(kind().discard_event("a").version(2), handler);
    fixture.sql("select enqueue('k')").await;
    worker().run_due().await.unwrap();
    fixture.admin().await.retry_job_from(1, "ship").await.unwrap();
    worker().run_due().await.unwrap();

    assert_eq!(fixture.count("select attempt::bigint from job_discarded").await, 2);
    let said =
        "select concat(headers ->> 'postrider-finished-steps', headers ->> 'postrider-error')
        from event";
    assert_eq!(fixture.texts(said).await, [r#"["charge"]step `ship` failed in attempt 1: down"#]);
}

#[tokio::test]
async fn a_job_that_blocks_its_key_tries_its_failed_step_again() {
    async fn handler(delivery: Delivery) -> Result<(), HandlerError> {
        let work = async { if delivery.attempt == 1 { Err("down".into()) } else { Ok(()) } };
        Ok(delivery.steps().run_with("s", attempts(1), work).await??)
    }
    let fixture = declared().await;
    for (sql, completed) in [("select record('a', 'x')", 0), (LATER, 1)] {
        fixture.sql(sql).await;
        let blocking = eager("s", &["a"], 1).policy(policy()).in_order(OnFailure::Block);
        fixture.engine().subscribe(blocking, handler).run_due().await.unwrap();
        assert_eq!(fixture.count("select count(*) from job_completed").await, completed);
    }
}

#[tokio::test]
async fn a_caught_failure_stands_before_the_step_that_followed_it_and_has_no_later_error() {
    async fn handler(job: Job<Value>) -> Output {
        assert!(job.steps().run("ship", flaky(&job, 9)).await.is_err());
        job.steps().run("refund", flaky(&job, 0)).await?;
        job.steps().run("tell", async { Err(HandlerError::permanent("no address")) }).await
    }
    let fixture = declared().await;
    fixture.after("select enqueue('k')", handler).await;

    let job = fixture.admin().await.job_steps(1).await.unwrap();
    let shown = Vec::from_iter(job.steps.iter().map(|step| (&*step.name, step.error.as_deref())));
    assert_eq!(shown, [("ship", None), ("refund", None), ("tell", Some("no address"))]);
}

#[tokio::test]
async fn an_error_chooses_the_delay_of_its_job_or_its_step() {
    async fn handler(job: Job<Value>) -> Output {
        let delay = if job.arguments == "for ever" { Duration::MAX } else { 5 * super::HOUR };
        let busy = async { Err(HandlerError::retry_after("busy", delay)) };
        match job.arguments.as_str() {
            Some("job") => busy.await,
            Some("plain") => job.steps().run("s", busy).await,
            _ => Ok(job.steps().run_with("s", attempts(2), busy).await??),
        }
    }
    let fixture = declared().await;
    let start =
        "select enqueue('k', to_jsonb(a)) from unnest('{job,plain,own,for ever}'::text[]) a";
    fixture.after(start, handler).await;

    let due = "select concat_ws(' ', attempt, round(extract(epoch from due_at - now()) / 3600))
        from job order by id";
    assert_eq!(fixture.texts(due).await, ["1 5", "1 5", "1 5", "1 8760"]);
}
