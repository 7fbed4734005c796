//! Steps, waits, children and races with typed results.

use postrider::handler::HandlerError;
use postrider::prelude::*;

use super::{Effects, HOUR, Paid, Quote, Task};
use crate::fixture::Fixture;
use crate::warnings::Warnings;

#[tokio::test]
async fn a_workflow_gets_typed_results_of_steps_children_waits_and_races() {
    async fn order(job: Job<Task>, database: Database) -> anyhow::Result<String> {
        let steps = job.workflow();
        let weight = steps.run("weigh", async { job.arguments.0.parse::<u32>() }).await?;

        let mut client = database.connect().await?;
        let mut tx = client.transaction().await?;
        let reserve = "insert into reservation default values";
        let rows = steps.run_in("reserve", &mut tx, async |tx| tx.execute(reserve, &[]).await);
        let rows = rows.await?;
        tx.commit().await?;

        let price = steps.call("quote", Quote { weight }).await??;
        let others = (1..=2).map(|weight| Quote { weight });
        let others = steps.map("others", others).await?.outputs().await??;

        let payment = async {
            let paid = steps.wait("paid", Wait::of::<Paid>("order:1", 9 * HOUR)).await?;
            anyhow::Ok(paid.map(|paid| paid.data.amount))
        };
        let patience = async { steps.sleep("patience", HOUR).await.map(|()| None) };
        let paid = steps.race("pay").branch("paid", payment).branch("late", patience).await?;
        Ok(format!("{rows} {price} {others:?} {:?}", paid.value))
    }

    let mut fixture = Fixture::new().await;
    let engine = |fixture: &Fixture| {
        let builder = fixture.engine().strict(true).event::<Paid>().state(fixture.database());
        builder.job(order).job(async |job: Job<Quote>| job.arguments.weight * 3)
    };
    fixture.sql("create table reservation ()").await;
    fixture.enqueue_tasks(engine(&fixture), &["7"]).await;
    assert_eq!(fixture.run_jobs(engine(&fixture)).await[0], "pending 0");

    Paid { amount: 21 }.record(&mut fixture.client, "order:1").await.unwrap();
    let ends = fixture.run_jobs(engine(&fixture)).await;
    assert_eq!(ends[0], "completed 1 \"1 21 [3, 6] Some(21)\"");
    assert_eq!(fixture.count("select count(*) from reservation").await, 1);
}

#[tokio::test]
async fn a_result_that_would_come_back_changed_is_refused_and_the_older_steps_warn() {
    async fn task(job: Job<Task>, effects: Effects) -> Result<String, HandlerError> {
        let unclear = async { Ok::<_, HandlerError>(Some(None::<u8>)) };
        let result = match job.arguments.0.as_str() {
            "older" => job.steps().run("look", unclear).await?,
            _ => job.workflow().run("look", unclear).await?,
        };
        effects.note(&job.arguments.0);
        Ok(format!("{result:?}"))
    }

    let mut fixture = Fixture::new().await;
    let effects = Effects::default();
    let engine = |fixture: &Fixture| fixture.engine().state(effects.clone()).job(task);
    fixture.enqueue_tasks(engine(&fixture), &["older", "typed"]).await;

    let warnings = Warnings::collect();
    let ends = fixture.run_jobs(engine(&fixture)).await;
    assert_eq!(ends[0], "completed 1 \"None\"");
    assert!(ends[1].starts_with("discarded 1 step `look`: its result would come back"), "{ends:?}");
    assert_eq!(effects.all(), ["older"]);

    let warned = warnings.with("as another value");
    assert_eq!(warned.iter().filter(|line| !line.contains("has failed")).count(), 1, "{warned:?}");
}

#[tokio::test]
async fn a_condition_may_find_a_null_unless_that_would_come_back_as_true() {
    async fn task(job: Job<Task>) -> anyhow::Result<String> {
        let steps = job.workflow();
        let wait = Wait::of::<Paid>("order:1", HOUR);
        Ok(if job.arguments.0 == "unit" {
            format!("{:?}", steps.wait_until("w", wait, async { anyhow::Ok(Some(())) }).await?)
        } else {
            let check = async { anyhow::Ok(Some(None::<bool>)) };
            format!("{:?}", steps.wait_until("w", wait, check).await?)
        })
    }

    let mut fixture = Fixture::new().await;
    let engine = |fixture: &Fixture| fixture.engine().event::<Paid>().job(task);
    fixture.enqueue_tasks(engine(&fixture), &["unit", "option"]).await;

    let refused = "discarded 1 step `w`: its check has found a null, which would come back as true";
    assert_eq!(fixture.run_jobs(engine(&fixture)).await, ["completed 1 \"Some(())\"", refused]);
}
