//! Errors keep their meaning and their remedy inside the application's own, and say each once.

use anyhow::Context as _;
use postrider::handler::HandlerError;
use postrider::prelude::*;

use super::{HOUR, Paid, Task, slow};
use crate::fixture::Fixture;

/// An error type as `thiserror` writes one with `#[from]`.
#[derive(Debug)]
struct ShopError(JobError);

impl std::fmt::Display for ShopError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("the shop has failed")
    }
}

impl std::error::Error for ShopError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        Some(&self.0)
    }
}

async fn task(job: Job<Task>) -> anyhow::Result<String> {
    let steps = job.workflow();
    let never = || JobError::permanent("never");

    match job.arguments.0.as_str() {
        "context" => Err(never()).context("ship")?,
        "own" => Err(ShopError(never()))?,
        "step" => steps.run("a", async { Err::<(), _>(anyhow::Error::from(never())) }).await?,
        "macro" => Err(anyhow::anyhow!(never()))?,
        "counted" => {
            let once = StepOptions::new().max_attempts(1);
            steps.run_with("a", once, async { "x".parse::<u8>().map(drop) }).await??;
        }
        "sleep" => steps.sleep("nap", HOUR).await.map_err(ShopError).context("rest")?,
        "snooze" => Err(JobError::snooze(HOUR)).context("busy")?,
        _ => drop("x".parse::<u8>().context("weigh")?),
    }
    Ok("done".into())
}

#[tokio::test]
async fn a_permanent_error_a_snooze_and_a_suspension_survive_other_error_types() {
    let cases = [
        ("context", "discarded 1 ship: never"),
        ("own", "discarded 1 the shop has failed: never"),
        ("step", "discarded 1 never"),
        ("macro", "discarded 1 never"),
        ("counted", "discarded 1 step `a` failed in attempt 1: invalid digit found in string"),
        ("sleep", "pending 0"),
        ("snooze", "pending 0"),
        ("plain", "pending 1 weigh: invalid digit found in string"),
    ];

    let mut fixture = Fixture::new().await;
    let engine = |fixture: &Fixture| fixture.engine().strict(true).job_with(slow, task);
    fixture.enqueue_tasks(engine(&fixture), &cases.map(|(argument, _)| argument)).await;
    assert_eq!(fixture.run_jobs(engine(&fixture)).await, cases.map(|(_, end)| end));

    fixture.pass_two_hours().await;
    assert_eq!(fixture.run_jobs(engine(&fixture)).await[5], "completed 1 \"done\"");
}

#[tokio::test]
async fn an_error_that_is_passed_on_shows_its_message_and_its_hint_once() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["order.pain"]).await;

    let mut refusal =
        async || Paid { amount: 1 }.record(&mut fixture.client, "s").await.unwrap_err();
    let expected = "type: order.paid is not declared: Similar declared types: order.pain.";
    assert_eq!(format!("{:#}", anyhow::Error::from(refusal().await)), expected);
    assert_eq!(HandlerError::from(refusal().await).to_string(), expected);

    fixture.sql("drop schema postrider cascade").await;
    let error = anyhow::Error::from(fixture.engine().start().await.unwrap_err());
    assert_eq!(format!("{error:#}").matches("postrider migrate").count(), 1, "{error:#}");
}

#[tokio::test]
async fn the_first_source_of_an_error_of_postgresql_is_the_driver_s_although_it_has_a_hint() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["order.paid"]).await;
    let conflict = "create function conflict() returns trigger language plpgsql as $$
          begin raise serialization_failure using hint = 'Try again.'; end $$;
        create trigger conflict before insert on postrider.owed execute function conflict()";
    fixture.sql(conflict).await;

    let error = Paid { amount: 1 }.record(&mut fixture.client, "s").await.unwrap_err();
    assert_eq!(error.hint(), Some("Try again."));
    assert!(std::error::Error::source(&error).unwrap().is::<tokio_postgres::Error>());
}
