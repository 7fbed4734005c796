//! What only programs without `strict` stored in 0.4.0 goes on after the upgrade.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::testing::Testing;
use postrider::{Engine, HandlerError, Job, Kind, Outcome, Schema};
use serde_json::{Value, json};

use crate::release::{Restored, release};

/// How long the jobs in the dump sleep.
const SLEEP: Duration = Duration::from_hours(300 * 24);

async fn restored() -> Restored {
    Restored::rare(release(92)).await
}

/// The work of a step that has finished in the dump.
async fn not_again() -> Result<Value, HandlerError> {
    Err(HandlerError::permanent("a finished step ran again"))
}

/// Ends the sleep of a kind's only job, runs it, and returns its state and output.
async fn finish<F>(kind: &str, handler: fn(Job<i64>) -> F) -> String
where
    F: Future<Output = Result<Outcome, HandlerError>> + Send + 'static,
{
    let restored = restored().await;
    let id = restored.job_id(kind, "1").await;
    Testing::new(&restored.database(), &Schema::default()).advance_time(SLEEP).await.unwrap();

    let engine = Engine::builder(restored.database());
    engine.handle(Kind::named(kind).unwrap(), handler).run_due().await.unwrap();

    let end =
        format!("select concat_ws(' ', state, output, error) from postrider.job_status({id})");
    restored.texts(&end).await.remove(0)
}

/// Runs the jobs of a kind, and returns their arguments as they have arrived.
async fn arguments_of(restored: &Restored, kind: &str) -> Vec<Value> {
    let arrived = Arc::new(Mutex::new(Vec::new()));
    let list = Arc::clone(&arrived);
    let handler = move |job: Job<Value>| {
        list.lock().unwrap().push(job.arguments.clone());
        async { Ok::<(), HandlerError>(()) }
    };

    let engine = Engine::builder(restored.database());
    engine.handle(Kind::named(kind).unwrap(), handler).run_due().await.unwrap();
    arrived.lock().unwrap().clone()
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_job_that_sleeps_inside_a_step_wakes_up() {
    async fn remind(job: Job<i64>) -> Result<Outcome, HandlerError> {
        let steps = job.steps();
        steps.run("mail", async { steps.sleep("wait", SLEEP).await.map(drop) }).await?;
        Ok(Outcome::done_with(&"woken")?)
    }
    assert_eq!(finish("order.remind", remind).await, r#"completed "woken""#);
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_job_that_went_on_without_a_stored_step_keeps_the_step_that_replaced_it() {
    async fn ship(job: Job<i64>) -> Result<Outcome, HandlerError> {
        let sticker = job.steps().run("sticker", not_again()).await?;
        job.steps().sleep("wait", SLEEP).await?;
        Ok(Outcome::done_with(&sticker)?)
    }
    assert_eq!(finish("order.ship", ship).await, r#"completed "sticker""#);
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_result_that_did_not_fit_its_declared_type_is_returned_as_stored() {
    async fn count(job: Job<i64>) -> Result<Outcome, HandlerError> {
        let items = job.steps().run("items", not_again()).await?;
        job.steps().sleep("wait", SLEEP).await?;
        Ok(Outcome::done_with(&items)?)
    }
    assert_eq!(finish("order.count", count).await, r#"completed "7""#);
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_step_that_failed_unseen_is_still_shown() {
    let restored = restored().await;
    let id = restored.job_id("order.charge", "1").await;
    let shown = restored.program().ok(&["jobs", "show", &id, "--json"]).await.json();
    assert_eq!(shown["unseen_failures"], json!(["charge"]), "{shown}");
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn debounced_jobs_that_ran_side_by_side_are_rescued_and_the_newer_one_runs() {
    let restored = restored().await;
    let running = "select arguments ->> 'version' from postrider.job where state = 'running'
        order by id";
    assert_eq!(restored.texts(running).await, ["1", "2"]);

    let tail = restored.program().start(&["tail", "--kind", "doc.index", "--exec", "true"]);
    let unfinished = "select id::text from postrider.job where arguments ? 'doc'";
    restored.wait_for(unfinished, &[]).await;
    tail.stop().await;

    let newer = "select state::text from postrider.job_history where arguments -> 'version' = '2'";
    assert_eq!(restored.texts(newer).await, ["completed"]);
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn an_empty_group_that_lacks_its_tenant_waits_until_the_other_is_closed() {
    let restored = restored().await;
    let finished = "select tenant::text from postrider.event where type = 'import.finished'
        order by 1";
    assert_eq!(arguments_of(&restored, "import.file").await, [1]);
    assert!(restored.texts(finished).await.is_empty());

    let close = ["groups", "close", "import", "--tenant", "acme", "--event", "import.finished"];
    restored.program().ok(&close).await;
    Engine::builder(restored.database()).run_due().await.unwrap();
    assert_eq!(restored.texts(finished).await, ["", "acme"]);
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_masked_secret_and_a_large_number_arrive_as_they_were_stored() {
    let restored = restored().await;
    assert_eq!(arguments_of(&restored, "user.invite").await, [json!({ "password": "**********" })]);
    assert_eq!(
        arguments_of(&restored, "stock.count").await,
        [json!({ "atoms": 1_152_921_504_606_847_000_u64 })]
    );
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_periodic_job_that_its_app_has_dropped_still_ticks() {
    let restored = restored().await;
    // The next leap day is at most four years away.
    let four_years = Duration::from_hours(1462 * 24);
    Testing::new(&restored.database(), &Schema::default()).advance_time(four_years).await.unwrap();

    assert_eq!(arguments_of(&restored, "cache.warm").await.len(), 1);
}
