//! Waits for several types, with a filter, and for events without a tenant.

use postrider::{Job, Wait};
use serde_json::{Value, json};

use super::{HOUR, Output, declared};

/// Waits as its arguments say, `times` in a row, and returns the type and data of each event.
async fn waits(job: Job<Value>) -> Output {
    let types: Vec<String> = serde_json::from_value(job.arguments["types"].clone())?;
    let mut wait = Wait::any_of(types, "x", HOUR);
    if let Some(filter) = job.arguments["filter"].as_str() {
        wait = wait.filter(filter);
    }
    if job.arguments["shared"] == true {
        wait = wait.or_without_tenant();
    }

    let mut heard = Vec::new();
    for number in 0..job.arguments["times"].as_u64().unwrap_or(1) {
        if let Some(event) = job.steps().wait(&format!("w{number}"), wait.clone()).await? {
            heard.push(format!("{}={}", event.event_type, event.data::<Value>()?));
        }
    }
    Ok(json!(heard.join(" ")))
}

#[tokio::test]
async fn a_list_or_glob_gets_its_events_in_order_also_of_a_type_that_is_declared_later() {
    let fixture = declared().await;
    fixture.declare(&["pay.ok"]).await;
    let start = r#"select record('pay.ok', 'x', '1'), record('b', 'x', '2'), record('a', 'x', '3'),
        enqueue('k', '{"types": ["a", "b"], "times": 3}'),
        enqueue('k', '{"types": ["pay.*", "a"], "times": 3}')"#;
    assert_eq!(fixture.after(start, waits).await, ["pending 0", "pending 0"]);

    fixture.declare(&["pay.no", "pay.no.more"]).await;
    let later = "select record('pay.no.more', 'x', '4'), record('b', 'x', '5'),
        record('pay.no', 'y', '6'), record('pay.no', 'x', '7')";
    let ends = [r#"completed 1 "b=2 a=3 b=5""#, r#"completed 1 "pay.ok=1 a=3 pay.no=7""#];
    assert_eq!(fixture.after(later, waits).await, ends);
}

#[tokio::test]
async fn a_job_hears_events_without_a_tenant_only_on_request_and_never_another_tenants() {
    let fixture = declared().await;
    let start = r#"select
        enqueue('k', '{"types": ["b"], "shared": true, "times": 2}', tenant => 't'),
        enqueue('k', '{"types": ["a", "b"]}', tenant => 't'),
        enqueue('k', '{"types": ["b"], "shared": true, "times": 2}')"#;
    fixture.after(start, waits).await;

    let events = "select record('b', 'x', '1', tenant => 'other'), record('b', 'x', '2'),
        record('b', 'x', '3', tenant => '*'), record('b', 'x', '4', tenant => 't')";
    let ends = [r#"completed 1 "b=2 b=4""#, r#"completed 1 "b=4""#, "pending 0"];
    assert_eq!(fixture.after(events, waits).await, ends);
}

#[tokio::test]
async fn a_filter_passes_over_more_events_than_one_search_reads_and_still_gets_a_late_commit() {
    let fixture = declared().await;
    let late = fixture.database().connect().await.unwrap();
    late.batch_execute("begin; select postrider.record('b', 'x', '8')").await.unwrap();

    let start = r#"select record_many(jsonb_agg('{"type": "b", "subject": "x", "data": 1}'::jsonb))
        from generate_series(1, 2100);
        select record('b', 'x', '"fails"'), record('b', 'x', '7'), record('b', 'x', '2'),
          enqueue('k', '{"types": ["b"], "filter": "$.data.double() > 5", "times": 2}')"#;
    assert_eq!(fixture.after(start, waits).await, ["pending 0"]);

    late.batch_execute("commit").await.unwrap();
    assert_eq!(fixture.after("", waits).await, [r#"completed 1 "b=7 b=8""#]);
}

#[tokio::test]
async fn an_event_counts_once_for_a_job_and_one_that_a_filter_passed_over_stays_for_other_waits() {
    async fn handler(job: Job<Value>) -> Output {
        let any = || Wait::any_of(["a", "b"], "x", HOUR);
        let mut heard = Vec::new();
        for wait in [any().filter("$.data == 2"), any(), Wait::new("b", "x", HOUR)] {
            let event = job.steps().wait(&heard.len().to_string(), wait).await?;
            heard.push(json!(event)["data"].clone());
        }
        Ok(json!(heard))
    }
    let start = "select record('b', 'x', to_jsonb(n)) from generate_series(1, 3) n;
        select enqueue('k')";
    assert_eq!(declared().await.after(start, handler).await, ["completed 1 [2, 1, 3]"]);
}

#[tokio::test]
async fn a_wait_that_no_event_could_end_is_refused() {
    let cases = [
        (json!({"types": ["incoming.strpe.paid"]}), "the source strpe, which does not exist"),
        (json!({"types": ["incoming.strpe.**"]}), "the source strpe, which does not exist"),
        (json!({"types": ["a", "c"]}), "c is not declared"),
        (json!({"types": ["pay.*"]}), "pay.* matches no declared type"),
        (json!({"types": []}), "a wait needs 1 to 20 types"),
        (json!({"types": ["a"], "filter": "$.data >"}), "filter: syntax error"),
    ];
    let fixture = declared().await;
    for (arguments, _) in &cases {
        fixture.sql(&format!("select enqueue('k', '{arguments}')")).await;
    }

    for (end, (_, problem)) in fixture.after("", waits).await.iter().zip(cases) {
        assert!(end.starts_with("pending 1 step `w0`") && end.contains(problem), "{end}");
    }
    assert_eq!(fixture.count("select count(*) from job_step where name <> ''").await, 0);
}

#[tokio::test]
async fn a_near_miss_tells_a_filter_that_fails_from_one_that_rejects() {
    let fixture = declared().await;
    let start = r#"select record('b', 'x', '"fails"'), record('b', 'x', '2'),
        enqueue('k', '{"types": ["b"], "filter": "$.data.double() > 5"}')"#;
    fixture.after(start, waits).await;

    let misses = fixture.admin().await.near_misses(1).await.unwrap();
    let expected = [
        "b arrived and did not pass the wait's filter",
        "b arrived and the wait's filter failed on it or gave null, as for a wrong type",
    ];
    assert_eq!(Vec::from_iter(misses.iter().map(|miss| &miss.sentence)), expected);
}

#[tokio::test]
async fn the_doctor_names_jobs_whose_event_has_no_tenant_until_its_advice_is_followed() {
    let fixture = declared().await;
    let start = r#"select record('b', 'x', '1'), enqueue('k', '{"types": ["b"]}', tenant => 't'),
        enqueue('k', '{"types": ["a", "b"]}', tenant => 'u'),
        enqueue('k', '{"types": ["a"]}', tenant => 't'),
        enqueue('k', '{"types": ["b"], "shared": true, "times": 2}', tenant => 'v')"#;
    fixture.after(start, waits).await;
    let found = "not woken, because the awaited event has no tenant: job 1, job 2";
    assert_eq!(fixture.found_by("waits").await[1..], [found]);

    let mend = r#"select record('b', 'x', '2', tenant => 't');
        update job set arguments = arguments || '{"shared": true}' where id = 2"#;
    fixture.sql(mend).await;
    fixture.admin().await.retry_job(2).await.unwrap();
    assert_eq!(
        fixture.after("", waits).await[..2],
        [r#"completed 1 "b=2""#, r#"completed 1 "b=1""#]
    );
    assert_eq!(fixture.found_by("waits").await.len(), 1);
}
