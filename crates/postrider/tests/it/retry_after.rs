//! `Retry-After` in each form. A delay requested by the receiver uses no attempt, and an endpoint
//! that keeps requesting one is disabled after five days. Header parsing has its own unit tests.

use crate::gate::Gate;
use crate::webhooks::Stage;
use crate::webhooks::receiver::{Receiver, with_headers};

#[tokio::test(flavor = "multi_thread")]
async fn retry_after_delays_up_to_ten_hours_and_invalid_values_are_ignored() {
    let mut stage = Stage::new().await;
    let asked = [
        ("120", 120, 0),
        // No sooner than the schedule says, which has 5 s for the first.
        ("1", 5, 0),
        ("9999999999", 36_000, 0),
        ("0", 5, 1),
        ("-5", 5, 1),
        ("1.5", 5, 1),
        ("soon", 5, 1),
        ("", 5, 1),
    ];
    for (text, ..) in asked {
        let receiver = Receiver::with(move |nth, _| {
            let status = if nth % 2 == 0 { 429 } else { 503 };
            let answer = with_headers(status, &format!("retry-after: {text}\r\n"));
            async move { answer }
        })
        .await;
        stage.endpoint_with(&receiver, |settings| settings.description = text.into()).await;
    }
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    let answered = "select count(*) from postrider.job_attempt";
    stage.fixture.wait_count(answered, 8).await;
    engine.shutdown().await;
    let sql = "select extract(epoch from j.due_at - a.finished_at)::float8, j.attempt
        from postrider.endpoint e
        join postrider.job j on j.key = e.id::text join postrider.job_attempt a on a.job_id = j.id
        where e.description = $1";
    for (text, seconds, attempts) in asked {
        let row = stage.fixture.client.query_one(sql, &[&text]).await.unwrap();
        let wait: f64 = row.get(0);
        let attempt: i32 = row.get(1);
        let seconds = f64::from(seconds);
        assert!((seconds * 0.89..=seconds * 1.11).contains(&wait), "{text}: {wait}");
        assert_eq!(attempt, attempts, "{text}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_response_without_retry_after_does_not_shorten_an_earlier_delay() {
    let stage = Stage::new().await;
    let gate = Gate::closed();
    let passes = gate.clone();
    let receiver = Receiver::with(move |nth, _| {
        let gate = passes.clone();
        async move {
            // The hold must not begin before both requests are under way.
            if nth == 1 {
                return with_headers(503, "retry-after: 120\r\n");
            }
            gate.pass().await;
            with_headers(502, "")
        }
    })
    .await;
    stage.endpoint_with(&receiver, |settings| settings.running_max = 2).await;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 2).await;
    receiver.wait_for(2).await;
    let held = "select count(*) from postrider.lane where held = 'failing'";
    stage.fixture.wait_count(held, 1).await;
    gate.open();
    stage.fixture.wait_count("select count(*) from postrider.job_attempt", 2).await;
    engine.shutdown().await;
    let left = "select extract(epoch from held_until - now())::bigint from postrider.lane";
    let left = stage.fixture.count(left).await;
    assert!(left > 60, "the endpoint is left alone for {left} s more");
}

/// Lets a request succeed after a later one has put the endpoint on hold with this answer. Returns
/// whether the hold stays, and the number of requests.
async fn success_during_a_hold(status: u16, headers: &'static str) -> (bool, usize) {
    let stage = Stage::new().await;
    let gate = Gate::closed();
    let passes = gate.clone();
    let receiver = Receiver::with(move |nth, _| {
        let gate = passes.clone();
        async move {
            if nth == 1 {
                return with_headers(status, headers);
            }
            gate.pass().await;
            with_headers(200, "")
        }
    })
    .await;
    stage.endpoint_with(&receiver, |settings| settings.running_max = 2).await;
    let failing = "update postrider.endpoint
        set failing_since = now(), last_failure_at = now(), last_error = 'x', failures = 4";
    stage.fixture.sql(failing).await;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 3).await;
    let held = "select count(*) from postrider.lane where held_until > now() + interval '4 min'";
    stage.fixture.wait_count(held, 1).await;
    gate.open();
    let delivered = "select least(count(*), 1) from postrider.job_history where key is not null";
    stage.fixture.wait_count(delivered, 1).await;
    engine.shutdown().await;
    (stage.fixture.count(held).await == 1, receiver.seen().len())
}

#[tokio::test(flavor = "multi_thread")]
async fn retry_after_holds_the_whole_endpoint_even_if_an_earlier_request_succeeds() {
    assert_eq!(success_during_a_hold(429, "retry-after: 3600\r\n").await, (true, 2));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_success_ends_a_hold_that_the_receiver_did_not_ask_for() {
    assert!(!success_during_a_hold(500, "").await.0);
}
