//! Steps and waits that a Rust handler awaits side by side. The scenarios in `clients/conformance`
//! have the rules that all languages share.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use futures_util::{StreamExt as _, stream};
use postrider::{HandlerError, Job, StepOptions, Wait};
use serde_json::{Value, json};
use tokio::sync::Notify;

use super::{HOUR, Output, declared, kind, waits_for_x};

const NEXT_DAY: &str = "select advance_time('1 day')";

#[tokio::test]
async fn a_select_of_steps_keeps_its_winner_and_a_loser_that_is_put_aside_delays_nothing() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        let decided = Notify::new();
        let mut slow = pin!(steps.run("slow", async {
            decided.notified().await;
            Ok("slow".to_owned())
        }));

        let winner: String = tokio::select! {
            biased;
            lost = &mut slow => lost?,
            won = steps.run("quick", async { Ok("quick".to_owned()) }) => won?,
        };
        steps.run(&format!("book {winner}"), async { Ok(()) }).await?;
        steps.sleep("first", HOUR).await?;

        decided.notify_one();
        slow.await?;
        steps.sleep("second", HOUR).await?;
        Ok(json!(winner))
    }

    let fixture = declared().await;
    assert_eq!(fixture.after("select enqueue('k')", handler).await, ["pending 0"]);
    assert_eq!(fixture.after(NEXT_DAY, handler).await, ["pending 0"]);
    assert_eq!(fixture.after(NEXT_DAY, handler).await, [r#"completed 1 "quick""#]);
}

#[tokio::test]
async fn a_stream_of_steps_may_stand_still_while_its_consumer_sleeps() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        let calls = vec![
            steps.run("one", std::future::ready(Ok(1))),
            steps.run("two", std::future::ready(Ok(2))),
        ];

        let mut sum = 0;
        let mut results = stream::iter(calls).buffer_unordered(2);
        while let Some(number) = results.next().await.transpose()? {
            steps.sleep(&format!("after {number}"), HOUR).await?;
            sum += number;
        }
        Ok(json!(sum))
    }

    let fixture = declared().await;
    fixture.after("select enqueue('k')", handler).await;
    assert_eq!(fixture.after(NEXT_DAY, handler).await, ["pending 0"]);
    assert_eq!(fixture.after(NEXT_DAY, handler).await, ["completed 1 3"]);
}

#[tokio::test]
async fn either_wait_of_a_select_wakes_its_job() {
    async fn handler(job: Job<Value>) -> Output {
        let event = tokio::select! {
            event = job.steps().wait("approved", Wait::new("a", "x", HOUR)) => event?,
            event = job.steps().wait("rejected", Wait::new("b", "y", HOUR)) => event?,
        };
        Ok(json!(event.map(|event| event.subject)))
    }

    for (event, end) in [("'a', 'x'", r#"completed 1 "x""#), ("'b', 'y'", r#"completed 1 "y""#)] {
        let fixture = declared().await;
        assert_eq!(fixture.after("select enqueue('k')", handler).await, ["pending 0"]);
        assert_eq!(fixture.after(&format!("select record({event})"), handler).await, [end]);
    }
}

#[tokio::test]
async fn a_wait_that_has_lost_a_select_leaves_its_event_to_the_next() {
    async fn handler(job: Job<Value>) -> Output {
        tokio::select! {
            event = job.steps().wait("first", Wait::new("b", "x", 100 * HOUR)) => drop(event?),
            slept = job.steps().sleep("patience", HOUR) => slept?,
        }
        waits_for_x(job).await
    }

    let fixture = declared().await;
    fixture.after("select enqueue('k')", handler).await;
    assert_eq!(fixture.after(NEXT_DAY, handler).await, ["pending 0"]);
    assert_eq!(fixture.after("select record('b', 'x', '7')", handler).await, ["completed 1 7"]);
}

#[tokio::test]
async fn a_step_beside_a_sleep_ends_before_that_begins() {
    async fn handler(job: Job<Value>) -> Output {
        tokio::select! {
            biased;
            slept = job.steps().sleep("nap", std::time::Duration::ZERO) => slept.map(|()| json!(0)),
            result = job.steps().run("work", async { Ok(json!(1)) }) => result,
        }
    }
    assert_eq!(declared().await.after("select enqueue('k')", handler).await, ["completed 1 1"]);
}

#[tokio::test]
async fn without_strict_a_wait_inside_a_step_works_even_if_its_error_is_rewritten() {
    async fn handler(job: Job<Value>) -> Output {
        let work = async {
            let heard = waits_for_x(job.clone()).await;
            assert!(heard.as_ref().err().is_none_or(HandlerError::is_suspension));
            heard.map_err(|_| HandlerError::retry("in other words"))
        };
        Ok(job.steps().run_with("outer", StepOptions::new().max_attempts(1), work).await??)
    }

    let fixture = declared().await;
    assert_eq!(fixture.after("select enqueue('k')", handler).await, ["pending 0"]);
    assert_eq!(fixture.after("select record('b', 'x', '7')", handler).await, ["completed 1 7"]);
}

#[tokio::test]
async fn a_step_that_swallows_a_suspension_is_not_stored() {
    async fn handler(job: Job<Value>) -> Output {
        let work = async { Ok(waits_for_x(job.clone()).await.unwrap_or_default()) };
        job.steps().run("outer", work).await
    }

    let fixture = declared().await;
    fixture.after("select enqueue('k')", handler).await;
    assert_eq!(fixture.after("select record('b', 'x', '7')", handler).await, ["completed 1 7"]);
}

#[tokio::test]
async fn only_a_strict_engine_waits_for_a_step_in_another_task() {
    for is_strict in [true, false] {
        let ended = Arc::new(AtomicU32::new(0));
        let counter = Arc::clone(&ended);
        let handler = move |job: Job<Value>| {
            let ended = Arc::clone(&counter);
            async move {
                let (begin, begun) = tokio::sync::oneshot::channel();
                let steps = job.steps().clone();
                tokio::spawn(async move {
                    let work = async {
                        let _ = begin.send(());
                        if !is_strict {
                            std::future::pending::<()>().await;
                        }
                        for done in 0..20 {
                            steps.report_progress(&done).await?;
                        }
                        Ok(ended.fetch_add(1, Ordering::Relaxed))
                    };
                    steps.run("late", work).await
                });
                Ok(json!(begun.await.is_ok()))
            }
        };

        let fixture = declared().await;
        fixture.sql("select enqueue('k')").await;
        fixture.worker(kind(), handler).strict(is_strict).run_due().await.unwrap();

        assert_eq!(fixture.count("select count(*) from job_completed").await, 1);
        assert_eq!(ended.load(Ordering::Relaxed), u32::from(is_strict));
    }
}
