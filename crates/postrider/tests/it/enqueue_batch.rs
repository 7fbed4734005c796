//! Batches of jobs: written as a set, with the results of single calls.

use crate::fixture::Fixture;
use crate::record_batch::{function_calls, outcome};

/// Jobs that are valid, invalid, or on the edge between the checks of a batch and of `enqueue`.
const JOBS: &[&str] = &[
    r#"{"kind": "a", "arguments": [1.10], "tenant": "t", "key": "é"}"#,
    r#"{"kind": "a", "arguments": null, "tenant": "", "key": null, "unique_by": null}"#,
    r#"{"kind": "a", "priority": "bulk", "max_attempts": 3, "delay": "1 hour"}"#,
    r#"{"kind": "a", "run_at": "2031-01-01T00:00:00Z", "delay": null}"#,
    r#"{"kind": "ordered", "key": "k", "tenant": "t", "delay": "1 day"}"#,
    r#"{"kind": "a", "arguments": "LONG"}"#,
    r#"{"kind": "a", "arguments": "HUGE"}"#,
    r#"{"kind": "a", "arguments": [1e2000]}"#,
    r#"{"kind": "a", "key": ""}"#,
    r#"{"kind": "a", "key": 1}"#,
    r#"{"kind": "a", "tenant": "LONG"}"#,
    r#"{"kind": "a", "priority": "urgent"}"#,
    r#"{"kind": "a", "priority": 1}"#,
    r#"{"kind": "a", "max_attempts": 0}"#,
    r#"{"kind": "a", "max_attempts": 1.5}"#,
    r#"{"kind": "a", "max_attempts": "3"}"#,
    r#"{"kind": "a", "delay": "-1 second"}"#,
    r#"{"kind": "a", "delay": "2 years"}"#,
    r#"{"kind": "a", "delay": "soon"}"#,
    r#"{"kind": "a", "delay": "10000 years -3600000 days"}"#,
    r#"{"kind": "a", "run_at": "infinity"}"#,
    r#"{"kind": "a", "run_at": "2031-01-01T00:00:00Z", "delay": "1 hour"}"#,
    r#"{"kind": "a", "unique_by": ["*"]}"#,
    r#"{"kind": "a", "debounce": "1 hour"}"#,
    r#"{"kind": "a", "when": null}"#,
    r#"{"kind": "b"}"#,
    r#"{"kind": 1}"#,
    r#"{"kind": "webhook.delivery"}"#,
    "{}",
    r#"["kind"]"#,
];

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_has_the_rows_or_the_error_of_single_calls() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["a", "1", "ordered", "webhook.delivery"]).await;
    fixture
        .sql(
            "update postrider.subscription
             set lane_by = 'key', lane_running_max = 1, lane_on_failure = 'park'
             where name = 'ordered'",
        )
        .await;
    let as_set = "select postrider.enqueue_many($1::text::jsonb)";
    let singly = "select postrider.enqueue_element(job, -place::integer)
        from jsonb_array_elements($1::text::jsonb) with ordinality e(job, place)";
    let read = "select row(subscription_id, origin, priority, tenant, key, arguments, lane_id,
          extra_attempts, place = id,
          case when due_at = '2031-01-01Z' then -1
            else round(extract(epoch from due_at - created_at)) end,
          exists (select from postrider.lane_call c
            where (c.lane_id, c.due_at) = (j.lane_id, j.due_at)))::text
        from postrider.job j order by id";
    for job in JOBS {
        // The kind of the first job is looked up differently from the others.
        let other = r#"{"kind": "a"}"#;
        for batch in [format!("[{other}, {job}, {job}]"), format!("[{job}, {other}]")] {
            let expected = outcome(&fixture, singly, &batch, read).await;
            assert_eq!(outcome(&fixture, as_set, &batch, read).await, expected, "{batch}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_of_typical_jobs_calls_no_function_for_each_and_returns_their_ids_in_order() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["a"]).await;
    let batch = "create table returned as select * from postrider.enqueue_many((
        select jsonb_agg(jsonb_build_object('kind', 'a', 'arguments', n, 'delay', '1 hour'))
        from generate_series(1, 100) n))";
    assert!(function_calls(&fixture, batch).await < 10);
    let matching = "select count(*) from returned r join postrider.job j on j.id = r.job_id
        where r.result = 'inserted' and j.arguments = to_jsonb(r.batch_place)";
    assert_eq!(fixture.count(matching).await, 100);
}
