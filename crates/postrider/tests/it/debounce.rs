//! Debounced jobs: the latest arguments win, and the delay can be capped.

use std::time::Duration;

use postrider::{Awaited, Enqueued, Job, NewJob, Unique};
use postrider_testkit::wait_until;
use serde_json::{Value, json};

use crate::enqueue::kind;
use crate::fixture::{Fixture, PATIENCE};

const MINUTE: Duration = Duration::from_secs(60);

fn save(version: i32, wait: Duration, longest: Duration) -> NewJob {
    let arguments = json!({"doc": 1, "version": version});
    let unique = Unique::by(["doc"]).debounce(wait, longest);
    NewJob::new("save").unwrap().arguments(&arguments).unwrap().unique(unique)
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_latest_job_in_a_window_runs() {
    let mut fixture = Fixture::new().await;
    let echo = async |job: Job<Value>| postrider::Outcome::done_with(&job.arguments).unwrap();
    let engine = fixture.engine().handle(kind("save"), echo).start().await.unwrap();
    let first = fixture.enqueue(&save(1, MINUTE, 10 * MINUTE)).await;
    assert!(matches!(first, Enqueued::Inserted(_)));
    for version in 2..=20 {
        let found = fixture.enqueue(&save(version, MINUTE, 10 * MINUTE)).await;
        assert_eq!(found, Enqueued::Replaced(first.job_id()));
    }
    engine.advance_clock(MINUTE + Duration::from_secs(5));
    let waited = engine.await_job(first.job_id(), PATIENCE).await.unwrap();
    let Awaited::Done(end) = waited else { panic!("it ran") };
    assert_eq!(end.output::<Value>().unwrap()["version"], 20);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_enqueue_restarts_the_delay_up_to_the_maximum() {
    let mut fixture = Fixture::new().await;
    fixture.kinds(&["save"]).await;
    fixture.enqueue(&save(1, MINUTE, 10 * MINUTE)).await;
    let waits = "select extract(epoch from due_at - created_at)::bigint from postrider.job";
    assert_eq!(fixture.count(waits).await, 60);
    // The first one was nine and a half minutes ago.
    let age = "update postrider.job set created_at = created_at - interval '570 s'";
    fixture.sql(age).await;
    fixture.enqueue(&save(2, MINUTE, 10 * MINUTE)).await;
    assert_eq!(fixture.count(waits).await, 600);
    fixture.sql(age).await;
    fixture.enqueue(&save(3, MINUTE, 10 * MINUTE)).await;
    let is_due = "select count(*) from postrider.job where due_at <= clock_timestamp()";
    assert_eq!(fixture.count(is_due).await, 1, "beyond the longest wait it is due at once");
    assert_eq!(fixture.texts("select arguments ->> 'version' from postrider.job").await, ["3"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn without_a_maximum_each_enqueue_restarts_the_full_delay() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["save"]).await;
    let save = "select postrider.enqueue('save', '{\"doc\": 1}', unique_by => '{doc}',
        debounce => '1 hour')";
    fixture.sql(save).await;
    fixture.sql("update postrider.job set due_at = created_at").await;
    fixture.sql(save).await;
    let waits = "select count(*) from postrider.job
        where due_at between clock_timestamp() + interval '59 min'
          and clock_timestamp() + interval '1 hour'";
    assert_eq!(fixture.count(waits).await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn several_that_debounce_one_job_at_once_wait_in_line_and_all_succeed() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["save"]).await;
    let save = "select postrider.enqueue('save', '{\"doc\": 1}', unique_by => '{doc}',
        debounce => '1 min', debounce_max => '10 min')";
    fixture.sql(save).await;
    fixture.sql(&format!("begin; {save}")).await;
    let mut others = Vec::new();
    for _ in 0..3 {
        let client = fixture.db.client().await;
        others.push(tokio::spawn(async move { client.batch_execute(save).await }));
    }
    let waiting = "select count(*) from pg_stat_activity
        where datname = current_database() and wait_event_type = 'Lock'";
    // The view shows one moment for the whole of a transaction, and this client is in one.
    let looker = fixture.db.client().await;
    wait_until("the others wait for the open one", PATIENCE, async || {
        let found: i64 = looker.query_one(waiting, &[]).await.unwrap().get(0);
        (found == 3).then_some(()).ok_or(format!("{found} do"))
    })
    .await;
    fixture.sql("commit").await;
    for other in others {
        other.await.unwrap().unwrap();
    }
}
