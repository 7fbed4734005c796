//! A finished step is stored once, and does not run again.

use postrider::{Delivery, HandlerError, Job};
use serde_json::{Value, json};

use super::{HOUR, Output, declared};
use crate::support::eager;

#[tokio::test]
async fn a_later_deployment_keeps_finished_steps_and_runs_new_and_failed_ones() {
    async fn first(job: Job<Value>) -> Output {
        job.steps().run("removed", async { Ok(0) }).await?;
        job.steps().run("kept", async { Ok(job.is_last_attempt()) }).await?;
        job.steps().run("failed", async { Err("not yet".into()) }).await
    }
    async fn second(job: Job<Value>) -> Output {
        let mut results = Vec::new();
        for name in ["added", "kept", "failed"] {
            results.push(job.steps().run(name, async { Ok(job.is_last_attempt()) }).await?);
        }
        Ok(json!(results))
    }
    let fixture = declared().await;
    assert_eq!(fixture.after("select enqueue('k')", first).await, ["pending 1 not yet"]);
    let ends = fixture.after("select advance_time('1 hour')", second).await;
    assert_eq!(ends, ["completed 2 [true, false, true]"]);
}

#[tokio::test]
async fn a_misused_name_fails_the_attempt_and_an_unstorable_result_the_job() {
    async fn handler(job: Job<Value>) -> Output {
        let step =
            async |name: &str, text: String| job.steps().run(name, async { Ok(json!(text)) }).await;
        assert!(job.steps().run::<()>("s", async { Err("once".into()) }).await.is_err());
        step("s", String::new()).await?;
        match job.id() {
            1 => step("s", String::new()).await,
            2 => step("", String::new()).await,
            3 => step("large", "x".repeat(1023)).await,
            4 => step("nul", "\0".into()).await,
            id => {
                for n in 0..2000 {
                    step(&n.to_string(), "x".repeat(if id == 5 { 1022 } else { 0 })).await?;
                }
                Ok(Value::Null)
            }
        }
    }
    let given = "update setting set data_bytes_max = 1024;
        select enqueue('k') from generate_series(1, 6)";
    assert_eq!(
        declared().await.after(given, handler).await,
        [
            "pending 1 step `s`: has already finished; give each step its own name",
            "pending 1 step ``: a name has 1 to 255 bytes, and no control character",
            "discarded 1 step `large`: output: is 1025 bytes long; the limit is 1024",
            "discarded 1 step `nul`: unsupported Unicode escape sequence",
            "discarded 1 step `15`: a job may have 1000 steps, and 16384 bytes of results",
            "discarded 1 step `999`: a job may have 1000 steps, and 16384 bytes of results",
        ]
    );
}

#[tokio::test]
async fn only_the_holder_of_a_lease_stores_a_step_and_only_once() {
    let fixture = declared().await;
    let running = "select enqueue('k');
        update job set state = 'running', lease_token = 7, started_at = now(), attempt = 1;
        select save_step(1, 7, 's')";
    fixture.sql(running).await;
    for call in [
        "save_step(1, 8, 't')",
        "report_progress(1, 8, '1')",
        "load_steps(1, 8)",
        "begin_wait(1, 8, 't', '1s', null, null, null, '0')",
    ] {
        let refusal = fixture.refusal_of(&format!("select {call}")).await;
        assert_eq!(refusal, "PR005 job 1 is no longer held under token 8");
    }
    let again = fixture.refusal_of("select save_step(1, 7, 's')").await;
    assert_eq!(again, r#"PR002 name: the step "s" has already finished"#);
}

#[tokio::test]
async fn each_delivery_of_a_batch_has_its_own_steps_and_sleeps_alone() {
    async fn handler(delivery: Delivery) -> Result<(), HandlerError> {
        if delivery.steps().run("seq", async { Ok(delivery.event.seq) }).await? == 3 {
            delivery.steps().sleep("nap", HOUR).await?;
        }
        Ok(())
    }
    let fixture = declared().await;
    let worker = || fixture.engine().subscribe(eager("s", &["a"], 1).batch(10), handler);
    worker().declare_only().await.unwrap();
    fixture.record_many("a", "x", 10).await;
    worker().run_due().await.unwrap();
    assert_eq!(fixture.count("select event_seq from job").await, 3);
    let own = "select count(*) from job_completed h
        join job_step s on s.job_id = h.id and s.output = to_jsonb(h.event_seq)";
    assert_eq!(fixture.count(own).await, 9);
}

#[tokio::test]
async fn a_unique_job_with_steps_counts_as_running_and_keeps_its_arguments() {
    let fixture = declared().await;
    fixture.after("select enqueue('k', '1', unique_by => '{}')", super::waits_for_x).await;
    for (states, result) in [("pending,running", "exists"), ("pending", "inserted")] {
        let again = format!(
            "select result from enqueue('k', '2', unique_by => '{{}}',
             debounce => '1s', unique_states => '{{{states}}}')"
        );
        assert_eq!(fixture.texts(&again).await, [result]);
    }
    assert_eq!(fixture.texts("select arguments::text from job order by id").await, ["1", "2"]);
}
