//! Waits until a condition on the application's data holds. The interleavings have the races.

use postrider::{Database, Job, Wait};
use serde_json::{Value, json};

use super::{HOUR, LATER, Output, declared};
use crate::fixture::Fixture;

const TABLE: &str = "create table stock as select 0 as amount, 0 as checks; select enqueue('k')";

/// Waits until the stock is over 5. The check fails while it is 3.
async fn waits_for_stock(database: Database, job: Job<Value>) -> Output {
    let check = async {
        let counted = "update stock set checks = checks + 1 returning amount + 0 / (amount - 3)";
        let amount: i32 = database.connect().await?.query_one(counted, &[]).await?.get(0);
        Ok((amount > 5).then_some(amount))
    };
    let amount = job.steps().wait_until("stock", Wait::new("b", "x", HOUR), check).await?;
    Ok(json!(amount))
}

/// Runs `sql` and the job. Returns its end, and how often it has checked.
async fn after(fixture: &Fixture, sql: &str) -> (String, i64) {
    let database = fixture.database();
    let ends = fixture.after(sql, move |job| waits_for_stock(database.clone(), job)).await;
    (ends.concat(), fixture.count("select checks::bigint from stock").await)
}

#[tokio::test]
async fn a_condition_is_checked_after_each_of_its_events_and_is_one_step() {
    let fixture = declared().await;
    assert_eq!(after(&fixture, TABLE).await, ("pending 0".into(), 1));
    let others = "select record('a', 'x'), record('b', 'y'), record('b', 'x', tenant => 't')";
    assert_eq!(after(&fixture, others).await, ("pending 0".into(), 1));
    let twice = "update stock set amount = 1; select record('b', 'x'), record('b', 'x')";
    assert_eq!(after(&fixture, twice).await, ("pending 0".into(), 2));

    let enough = "update stock set amount = 9; select record('b', 'x')";
    assert_eq!(after(&fixture, enough).await, ("completed 1 9".into(), 3));
    assert_eq!(
        fixture.texts("select name || output::text from job_step where name <> ''").await,
        ["stock9"]
    );
}

#[tokio::test]
async fn a_failed_check_waits_for_its_backoff_and_the_deadline_brings_a_last_check() {
    let fixture = declared().await;
    after(&fixture, &format!("{TABLE}; update stock set amount = 3")).await;
    let (end, checks) =
        after(&fixture, "update stock set amount = 0; select record('b', 'x')").await;
    assert!(end.starts_with("pending 1") && checks == 0, "{end} {checks}");

    assert_eq!(after(&fixture, LATER).await.1, 1);
    let late = "select advance_time('1 hour')";
    assert_eq!(after(&fixture, late).await, ("completed 2 null".into(), 2));
}

#[tokio::test]
async fn a_check_that_finds_a_unit_has_not_timed_out() {
    let handler = async |job: Job<Value>| {
        let wait = Wait::new("b", "x", HOUR);
        Ok(json!(job.steps().wait_until("w", wait, async { Ok(Some(())) }).await?.is_some()))
    };
    assert_eq!(declared().await.after("select enqueue('k')", handler).await, ["completed 1 true"]);
}
