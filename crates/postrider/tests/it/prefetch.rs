//! Prefetching claims several jobs of one key together. Covers the jobs behind one that is slow, is
//! cancelled or loses its process.

use postrider::admin::Cancelled;
use postrider::{Handle, OnFailure};

use crate::fixture::{Fixture, event_type};
use crate::gate::Gate;
use crate::support::{Seen, eager};

const RUNNING: &str = "select count(*) from postrider.job where state = 'running'";
/// How many events of the key pass before one blocks.
const QUICK: usize = 20;

/// An engine that handles events of one key in order and is blocked at one of them, with others
/// behind it. A machine that is busy may find its handlers slow, so that there are none: then it is
/// tried with another engine.
async fn held(fixture: &Fixture, seen: &Seen, gate: &Gate) -> Handle {
    for _ in 0..20 {
        let before = seen.runs().len();
        let subscription = eager("s", &["a.b"], 5).in_order(OnFailure::Park);
        let inner = gate.clone();
        let handler = seen.then(move |_| {
            let gate = inner.clone();
            async move { gate.pass().await }
        });
        gate.close();
        gate.let_pass(QUICK);
        let engine = fixture.engine().declare(event_type("a.b")).subscribe(subscription, handler);
        let engine = engine.start().await.unwrap();
        let record = "select postrider.record('a.b', 'k:' || i, key => 'k')
            from generate_series(1, 40) i";
        fixture.client.execute(record, &[]).await.unwrap();
        seen.wait_for(before + QUICK + 1).await;
        if fixture.count(RUNNING).await > 2 {
            return engine;
        }
        gate.open();
        fixture.wait_finished().await;
        engine.shutdown().await;
    }
    panic!("no claim took several jobs of the key");
}

/// The events of the last 40 that were handled, each with its attempt.
fn last(seen: &Seen, count: usize) -> Vec<(String, i32)> {
    let runs = seen.runs();
    let last = &runs[runs.len() - count..];
    last.iter().map(|run| (run.subject.clone(), run.attempt)).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn jobs_behind_a_slow_one_are_released_and_cancelled_ones_never_start() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let gate = Gate::closed();
    let engine = held(&fixture, &seen, &gate).await;
    let admin = fixture.admin().await;
    let behind = "select max(id) from postrider.job where state = 'running'";
    let called_off = fixture.count(behind).await;
    assert_eq!(admin.cancel_job(called_off).await.unwrap(), Cancelled::AskedToStop);
    let subject = "select e.subject from postrider.event e join postrider.job j
        on j.event_seq = e.seq where j.cancel_requested_at is not null";
    let called_off = fixture.texts(subject).await.remove(0);
    let cancelled = "select count(*) from postrider.job_history where state = 'cancelled'";
    fixture.wait_count(cancelled, 1).await;
    gate.open();
    fixture.wait_finished().await;
    engine.shutdown().await;
    let all = (1..=40).map(|number| format!("k:{number}"));
    let expected: Vec<_> =
        all.filter(|subject| *subject != called_off).map(|subject| (subject, 1)).collect();
    assert_eq!(last(&seen, 39), expected);
    // What went back was no attempt, and neither was what was called off.
    assert_eq!(fixture.count("select count(*) from postrider.job_attempt").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn of_the_jobs_of_a_key_that_a_dead_process_held_only_the_first_used_an_attempt() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let gate = Gate::closed();
    let engine = held(&fixture, &seen, &gate).await;
    let running = fixture.count(RUNNING).await;
    // As if it had died: whatever it says from now on comes too late. Nobody starts them anew.
    let die = "update postrider.subscription set paused_at = now();
        update postrider.session set ended_at = now(), end_reason = 'lost'";
    fixture.sql(die).await;
    fixture.wait_count(RUNNING, 0).await;
    gate.open();
    engine.shutdown().await;
    let attempts = "select coalesce(sum(attempt), 0)::bigint from postrider.job";
    assert_eq!(fixture.count(attempts).await, 1, "{running} were held");
    let lost = "select count(*) from postrider.job_attempt where outcome = 'lost'";
    assert_eq!(fixture.count(lost).await, 1);
    let first = "select attempt::bigint from postrider.job order by place limit 1";
    assert_eq!(fixture.count(first).await, 1);
}
