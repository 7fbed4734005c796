//! What an application began with schema 80 goes on after the upgrade: races, logs, held jobs,
//! timers, schedules, deadlines, former names and pipelined subscriptions.

use std::time::Duration;

use postrider::testing::Testing;
use postrider::{Engine, HandlerError, Job, Kind, Outcome, Schema, Wait};
use serde_json::{Value, json};

use crate::release::{Restored, since};

/// The first release whose dump has all this.
const FIRST: i32 = 80;

const DAY: Duration = Duration::from_hours(24);

/// The handler that began the jobs of `offer.close`. Its output is the branch that has won.
async fn close(job: Job<i64>) -> Result<Outcome, HandlerError> {
    let steps = job.steps();
    let not_again = async { Err(HandlerError::permanent("a finished step ran again")) };
    let _: Value = steps.run("offer", not_again).await?;

    let answer = Wait::new("offer.taken", format!("offer:{}", job.arguments), 300 * DAY);
    let winner = steps
        .race("end")
        .branch("taken", async { steps.wait("answer", answer).await.map(drop) })
        .branch("lapsed", async { steps.sleep("patience", 300 * DAY).await.map(drop) })
        .await?;
    Ok(Outcome::done_with(&winner.branch)?)
}

async fn advance(restored: &Restored, span: Duration) {
    Testing::new(&restored.database(), &Schema::default()).advance_time(span).await.unwrap();
}

/// Returns a job's state, with its output or error.
async fn end(restored: &Restored, id: &str) -> String {
    let end =
        format!("select concat_ws(' ', state, output, error) from postrider.job_status({id})");
    restored.texts(&end).await.remove(0)
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn an_open_race_is_won_and_a_held_job_goes_on_with_the_code_that_fits_it() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let racing = restored.job_id("offer.close", "1").await;
        let held = restored.job_id("offer.close", "2").await;
        let holds = "select job_id::text from postrider.job_step where hold is not null";
        assert_eq!(restored.texts(holds).await, [held.as_str()]);

        let run_due = async || {
            let engine = Engine::builder(restored.database()).strict(true);
            engine.handle(Kind::named("offer.close").unwrap(), close).run_due().await.unwrap();
        };
        restored.program().ok(&["record", "offer.taken", "offer:1"]).await;
        run_due().await;
        assert_eq!(end(&restored, &racing).await, r#"completed "taken""#);

        // The wait and the sleep of the other job both end then, so either may win.
        advance(&restored, 301 * DAY).await;
        run_due().await;
        assert!(end(&restored, &held).await.starts_with("completed"));

        let log = format!("select value::text from postrider.job_log({racing})");
        assert_eq!(restored.texts(&log).await, [r#""offered""#]);
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_cancelled_job_records_the_cancel_event_of_its_kind() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let racing = restored.job_id("offer.close", "1").await;
        restored.program().ok(&["jobs", "cancel", &racing]).await;
        Engine::builder(restored.database()).run_due().await.unwrap();

        let events = "select data::text from postrider.event where type = 'offer.withdrawn'";
        assert_eq!(restored.texts(events).await, ["1"]);
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_timer_follows_its_table_and_a_schedule_ticks_for_its_tenant() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let swap = "update visit set starts_at = case id when 2 then now() + '900 days' end";
        restored.client.batch_execute(swap).await.unwrap();

        // The next leap day is at most four years away.
        advance(&restored, 1462 * DAY).await;
        Engine::builder(restored.database()).run_due().await.unwrap();

        let jobs = "select concat_ws(' ', job.key, nullif(job.tenant, ''), job.arguments)
            from postrider.job join postrider.subscription kind on kind.id = job.subscription_id
            where kind.name = 'visit.remind' order by 1";
        let expected = [r#"customer:7 clinic {"id": 7}"#, r#"visit:2 {"id": 2}"#];
        assert_eq!(restored.texts(jobs).await, expected, "the dropped periodic job stays paused");
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_job_keeps_its_deadline_and_a_kind_its_former_name() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        restored.program().ok(&["jobs", "enqueue", "quote.mail", "--arguments", "3"]).await;
        advance(&restored, 201 * DAY).await;
        Engine::builder(restored.database()).run_due().await.unwrap();

        let expired = "discarded expired before it started";
        for (arguments, expected) in [("1", expired), ("2", expired), ("3", "pending")] {
            let id = restored.job_id("quote.send", arguments).await;
            assert_eq!(end(&restored, &id).await, expected, "{arguments}");
        }
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn an_import_still_leaves_out_a_deleted_endpoint() {
    let former = json!({
        "url": "http://127.0.0.1:18787/former",
        "types": ["room.*"],
        "tenant": "former",
        "preset": "github",
        "secret": "of-the-old-sender",
    });
    let line = former.to_string();
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        restored.program().feed(&["endpoints", "import", "-"], line.as_bytes()).await.code(0);

        let created = "select url::text from postrider.endpoint where tenant = 'former'";
        assert!(restored.texts(created).await.is_empty());
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_pipelined_subscription_sends_each_key_in_order_and_a_blocked_one_from_its_start() {
    for release in since(FIRST) {
        // The blocked key's next attempt is due seven hours after the dump.
        let restored = Restored::migrated_after(release, 1).await;
        let tail = restored.program().start(&["tail", "--subscription", "stream"]);
        let events = tail.wait_for_documents(26).await;
        tail.stop().await;

        // Of the first six events, only those of the blocked key were left.
        let numbers = events.iter().map(|event| event["data"].as_i64().unwrap());
        for (key, first) in [(0, 3), (1, 7), (2, 8)] {
            let sent = Vec::from_iter(numbers.clone().filter(|number| number % 3 == key));
            assert_eq!(sent, Vec::from_iter((first..=30).step_by(3)));
        }
    }
}
