//! A debounced job and the earlier jobs of its key.

use std::sync::Arc;

use postrider::{HandlerError, Job, Outcome};
use serde_json::{Value, json};
use tokio::sync::Notify;

use super::{HOUR, LATER, declared, kind};
use crate::fixture::Fixture;

const JOBS: &str = "select concat_ws(' ', arguments ->> 'version', state, last_error) from (
    select id, arguments, state, last_error from job union all
    select id, arguments, state, last_error from job_history) j order by id";

/// Keeps the job that was put off from asking again by itself.
const NO_POLL: &str = "update job set due_at = now() + '1 day' where behind_job_id is not null";

fn edit(version: i32) -> String {
    let arguments = json!({ "doc": 1, "version": version });
    format!("select enqueue('k', '{arguments}', unique_by => '{{doc}}', debounce => '0')")
}

async fn run_due(fixture: &Fixture, is_strict: bool) {
    let worker = fixture.worker(kind(), async |_| Ok(json!(null)));
    worker.strict(is_strict).run_due().await.unwrap();
}

/// Runs `meanwhile` while another worker is in version 1, which then ends with `end`.
async fn beside_first(
    fixture: &Fixture,
    end: fn() -> Result<Outcome, HandlerError>,
    meanwhile: impl Future<Output = ()>,
) {
    let gates = Arc::new([Notify::new(), Notify::new()]);
    let own = Arc::clone(&gates);
    let handler = move |job: Job<Value>| {
        let gates = Arc::clone(&own);
        async move {
            if job.arguments["version"] != 1 {
                return Ok(Outcome::Done(None));
            }
            gates[0].notify_one();
            gates[1].notified().await;
            end()
        }
    };

    fixture.sql(&edit(1)).await;
    let first = fixture.engine().handle(kind(), handler).strict(true).run_due();
    let other = async {
        gates[0].notified().await;
        meanwhile.await;
        gates[1].notify_one();
    };
    tokio::join!(Box::pin(first), Box::pin(other)).0.unwrap();
}

/// Enqueues a version, and waits until a strict worker has put it off.
async fn put_off(fixture: &Fixture, version: i32) {
    fixture.sql(&edit(version)).await;
    let second = fixture.worker(kind(), async |_| Ok(json!(null))).strict(true);
    let second = second.start().await.unwrap();

    let behind = "select count(*) from job where state = 'pending' and behind_job_id = 1";
    postrider_testkit::wait_until("it is put off", crate::fixture::PATIENCE, async || {
        let changed =
            fixture.client.execute(&format!("{NO_POLL} and state = 'pending'"), &[]).await;
        let is_off = changed.unwrap() == 1 && fixture.count(behind).await == 1;
        is_off.then_some(()).ok_or(format!("{:?}", fixture.texts(JOBS).await))
    })
    .await;
    second.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_strict_worker_starts_a_debounced_job_only_when_its_predecessor_has_ended() {
    type End = fn() -> Result<Outcome, HandlerError>;
    let ends: [(End, &str); 2] = [
        (|| Ok(Outcome::Done(None)), "1 completed"),
        (|| Err(HandlerError::permanent("no")), "1 discarded no"),
    ];

    for (end, ended) in ends {
        let fixture = declared().await;
        let meanwhile = async {
            put_off(&fixture, 2).await;
            assert_eq!(fixture.texts(JOBS).await, ["1 running", "2 pending"]);
            let waiting = fixture.admin().await.waiting(&[2]).await.unwrap();
            assert_eq!(waiting[&2].behind_job_id, Some(1));
        };
        Box::pin(beside_first(&fixture, end, meanwhile)).await;

        run_due(&fixture, true).await;
        assert_eq!(fixture.texts(JOBS).await, [ended, "2 completed"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_predecessor_that_would_be_retried_is_replaced_without_a_cancel_event() {
    let fixture = declared().await;
    let fails = || Err(HandlerError::retry("down"));
    Box::pin(beside_first(&fixture, fails, put_off(&fixture, 2))).await;
    assert_eq!(fixture.texts(JOBS).await, ["1 pending down", "2 pending"]);

    fixture.sql("update job set due_at = now() where id = 2").await;
    let worker = fixture.worker(kind().cancel_event("a"), async |_| Ok(json!(null)));
    worker.strict(true).run_due().await.unwrap();
    assert_eq!(fixture.texts(JOBS).await, ["1 cancelled replaced by job 2", "2 completed"]);
    assert_eq!(fixture.count("select count(*) from event").await, 0);
}

#[tokio::test]
async fn only_a_strict_worker_waits_for_a_suspended_predecessor_and_only_for_that_of_its_key() {
    let sleeps = async |job: Job<Value>| {
        job.steps().sleep("nap", HOUR).await?;
        Ok(json!(null))
    };
    let stranger = r#"select enqueue('k', '{"doc": 2, "version": 9}', unique_by => '{doc}',
        debounce => '0')"#;

    for (is_strict, second) in [(false, "2 completed"), (true, "2 pending")] {
        let fixture = declared().await;
        fixture.after(&edit(1), sleeps).await;
        fixture.sql(&format!("{}; {stranger}", edit(2))).await;
        run_due(&fixture, is_strict).await;
        assert_eq!(fixture.texts(JOBS).await, ["1 pending", second, "9 completed"]);

        fixture.sql(&format!("{NO_POLL}; select cancel_job(1)")).await;
        run_due(&fixture, is_strict).await;
        assert_eq!(fixture.texts(JOBS).await[1], "2 completed");
    }
}

#[tokio::test]
async fn the_job_with_the_newest_arguments_survives_even_if_it_is_the_older_one() {
    let fixture = declared().await;
    // Job 2 comes after job 1, and a worker has just claimed it when version 3 goes to job 1.
    let step = |id| {
        format!(
            "delete from job_step; insert into job_step
              (job_id, name, tenant, started_at, finished_at, check_at)
            values ({id}, 'counts as running', '', now(), now(), now())"
        )
    };
    let calls = [edit(1), step(1), edit(2), step(2), edit(3), "delete from job_step".to_owned()];
    fixture.sql(&calls.join(";")).await;

    fixture.sql("update job set due_at = now() + '1 minute' where id = 1").await;
    run_due(&fixture, true).await;
    assert_eq!(fixture.texts(JOBS).await, ["3 pending", "2 completed"]);

    fixture.sql(LATER).await;
    run_due(&fixture, true).await;
    assert_eq!(fixture.texts(JOBS).await, ["3 completed", "2 completed"]);
}

#[tokio::test]
async fn a_job_waits_for_none_that_is_only_scheduled_or_behind_it_in_its_lane() {
    let scheduled = r#"select enqueue('k', '{"doc": 1, "version": 1}', unique_by => '{doc}',
        delay => '1 day'); update unique_key set enqueued_at = enqueued_at - interval '1 hour';
        select enqueue('k', '{"doc": 1, "version": 2}', unique_by => '{doc}', unique_for => '1 s',
          debounce => '0')"#;
    let fixture = declared().await;
    fixture.sql(scheduled).await;
    run_due(&fixture, true).await;
    assert_eq!(fixture.texts(JOBS).await, ["1 pending", "2 completed"]);

    // As after a retry of the first job, whose arguments a later call has replaced.
    let fixture = declared().await;
    let ordered = kind().lanes(postrider::Lanes::in_order(postrider::OnFailure::Skip)).version(2);
    let worker = || fixture.worker(ordered.clone(), async |_| Ok(json!(null))).strict(true);
    worker().declare_only().await.unwrap();
    let both = r#"select enqueue('k', '{"doc": 1, "version": 1}', key => 'a', unique_by => '{doc}',
        debounce => '0'); update unique_key set enqueued_at = enqueued_at - interval '1 hour';
        select enqueue('k', '{"doc": 1, "version": 2}', key => 'a', unique_by => '{doc}',
          unique_for => '1 s', debounce => '0');
        update job set debounced_at = debounced_at - interval '1 hour' where id = 2"#;
    fixture.sql(both).await;
    worker().run_due().await.unwrap();
    assert_eq!(fixture.texts(JOBS).await, ["1 completed", "2 completed"]);
}
