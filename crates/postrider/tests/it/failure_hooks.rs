//! The application hears of each failed attempt once, and of nothing else.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::{Batch, EngineBuilder, HandlerError, Job, Kind, Outcome, Policy, Subscription};

use crate::fixture::Fixture;

const HOUR: Duration = Duration::from_secs(3600);

/// Runs the due jobs, and returns the failures as an error tracker would get them.
async fn failures_of(engine: EngineBuilder) -> Vec<String> {
    let heard = Arc::new(Mutex::new(Vec::new()));
    let noted = Arc::clone(&heard);
    let engine = engine
        .on_failure(|_| panic!("a broken hook changes nothing"))
        .on_failure(move |failure| noted.lock().unwrap().push(failure.to_string()));
    engine.run_due().await.unwrap();

    let mut heard = heard.lock().unwrap().clone();
    heard.sort();
    heard
}

async fn behave(job: Job<String>) -> Result<Outcome, HandlerError> {
    match job.arguments.as_str() {
        "fail" => return Err(HandlerError::retry("not now")),
        "refuse" => return Err(HandlerError::permanent("never")),
        "panic" => panic!("on purpose"),
        "snooze" => return Ok(Outcome::Snooze(HOUR)),
        "sleep" => job.steps().sleep("rest", HOUR).await?,
        _ => {}
    }
    Ok(Outcome::Done(None))
}

#[tokio::test]
async fn errors_panics_and_timeouts_are_reported_but_no_snooze_or_suspension() {
    let fixture = Fixture::new().await;
    let once = Policy { max_attempts: 1, ..Policy::default() };
    let hasty = Policy { timeout_ms: 1, ..once.clone() };
    let engine = || {
        let slow = Kind::<String>::named("slow").unwrap().policy(hasty.clone());
        let engine =
            fixture.engine().handle(Kind::named("k").unwrap().policy(once.clone()), behave);
        engine.handle(slow, |_| std::future::pending::<()>())
    };
    engine().declare_only().await.unwrap();
    let enqueue = r#"select postrider.enqueue('k', to_jsonb(how))
        from unnest('{fail,refuse,panic,snooze,sleep,work}'::text[]) how;
        select postrider.enqueue('slow', '""')"#;
    fixture.sql(enqueue).await;

    let expected = [
        "k: never (job 2, attempt 1)",
        "k: not now (job 1, attempt 1)",
        "k: the handler panicked: on purpose (job 3, attempt 1)",
        "slow: the handler took longer than 1 ms (job 7, attempt 1)",
    ];
    assert_eq!(failures_of(engine()).await, expected);
}

#[tokio::test]
async fn a_batch_that_fails_as_a_whole_is_reported_once_with_its_error() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let engine = || {
        let batched = Subscription::new("s", ["a.b"]).unwrap().batch(4);
        fixture.engine().subscribe_batch(batched, async |batch: Batch| match batch.deliveries() {
            [_] => Ok(()),
            _ => Err(HandlerError::retry("too many")),
        })
    };
    engine().declare_only().await.unwrap();
    fixture.record_many("a.b", "x", 3).await;

    assert_eq!(failures_of(engine()).await, ["s: too many (job 1, attempt 1)"]);
}
