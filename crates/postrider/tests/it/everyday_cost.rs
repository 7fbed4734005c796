//! What an engine asks of its database while it is idle, and while jobs come one at a time.
//!
//! On a busy machine a poll may be late, and the loops then look for themselves. So these tests
//! wait for undisturbed rounds, of which an engine that asks too much has none.

use std::time::Duration;

use postrider::{Delivery, Engine, Handle, Job, Periodic, Subscription};
use postrider_testkit::wait_until;
use serde_json::Value;

use crate::enqueue::kind;
use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::statement_log::StatementLog;
use crate::wake_lock::held;

/// The statements that run every five or ten seconds, whatever happens.
const BY_THE_CLOCK: [&str; 5] = [
    "session_renew",
    "show transaction_read_only",
    "doctor_backlog",
    "sample_take",
    "alert_survey",
];

/// Starts an engine with one kind, one subscription and one schedule, and waits until it sleeps.
async fn idle_engine(fixture: &Fixture, log: &StatementLog) -> Handle {
    let engine = Engine::builder(log.database.clone())
        .poll_interval(Duration::from_millis(250))
        .declare(event_type("a.b"))
        .subscribe(Subscription::new("s", ["a.b"]).unwrap(), async |_: Delivery| ())
        .handle(kind("k"), async |_: Job<Value>| ())
        .periodic(Periodic::new("leap", "k", "0 0 29 2 *").unwrap());
    let engine = engine.start().await.unwrap();

    held(fixture, "bell").await;
    engine
}

/// Waits for further polls, and returns what else the engine has sent since the last call.
async fn until_polls(log: &StatementLog, polls: usize) -> Vec<String> {
    let mut sent = log.take();
    sent.retain(|name| name != "engine_poll");
    wait_until("the engine polls", PATIENCE, async || {
        sent.extend(log.take());
        let seen = sent.iter().filter(|name| *name == "engine_poll").count();
        (seen >= polls).then_some(()).ok_or(format!("{sent:?}"))
    })
    .await;

    sent.retain(|name| name != "engine_poll" && !BY_THE_CLOCK.contains(&name.as_str()));
    sent
}

/// Repeats `work` until it has taken just the `expected` statements three times. Those that begin
/// with one of `ignored` do not count.
async fn assert_takes(work: &str, expected: &[&str], ignored: &[&str]) {
    let fixture = Fixture::new().await;
    let log = StatementLog::new(&fixture);
    let engine = idle_engine(&fixture, &log).await;

    let mut rounds = Vec::new();
    wait_until("the work takes only its own statements", PATIENCE, async || {
        fixture.sql(work).await;
        fixture.wait_finished().await;

        let mut sent = until_polls(&log, 1).await;
        sent.retain(|name| !ignored.iter().any(|prefix| name.starts_with(prefix)));
        sent.sort();
        rounds.push(sent);

        let exact = rounds.iter().filter(|sent| *sent == expected).count();
        (exact == 3).then_some(()).ok_or(format!("{:?}", rounds.last()))
    })
    .await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_job_takes_one_claim_and_one_settle() {
    assert_takes("select postrider.enqueue('k')", &["claim_jobs", "settle_completed"], &[]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_event_takes_three_statements() {
    // One scan for each poll interval moves the watermark, however many events there were.
    let scan = ["owed_any", "watermark_", "failure_claim"];
    let expected = ["fanout_announce", "fanout_single", "settle_completed"];
    assert_takes("select postrider.record('a.b', 'x')", &expected, &scan).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_leader_and_an_idle_follower_only_poll() {
    let fixture = Fixture::new().await;
    let log = StatementLog::new(&fixture);
    let leader = idle_engine(&fixture, &log).await;
    let follower = idle_engine(&fixture, &log).await;
    fixture.wait_count("select least(count(*), 1) from postrider.subscription_sample", 1).await;

    let sent = until_polls(&log, 1).await;
    let alerts = Vec::from_iter(sent.iter().filter(|name| name.starts_with("alert_")));
    assert!(alerts.is_empty(), "the survey shows that nothing needs attention: {alerts:?}");

    // Nine polls of each engine give every loop a turn.
    wait_until("the engines are quiet", PATIENCE, async || {
        let sent = until_polls(&log, 18).await;
        sent.is_empty().then_some(()).ok_or(format!("{sent:?}"))
    })
    .await;
    follower.shutdown().await;
    leader.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_that_come_densely_make_the_leader_release_the_wake_lock_and_none_is_missed() {
    let fixture = Fixture::new().await;
    let log = StatementLog::new(&fixture);
    let engine = Engine::builder(log.database.clone()).poll_interval(Duration::from_secs(3600));
    let engine = engine.handle(kind("k"), async |_: Job<Value>| ()).start().await.unwrap();
    held(&fixture, "bell").await;

    let burst =
        "do $$ begin for n in 1..50 loop perform postrider.enqueue('k'); commit; end loop; end $$";
    wait_until("writers may be silent", PATIENCE, async || {
        fixture.sql(burst).await;
        let has_released = log.take().iter().any(|sent| sent.contains("pg_advisory_unlock"));
        has_released.then_some(()).ok_or("the lock is held".to_owned())
    })
    .await;

    fixture.wait_finished().await;
    engine.shutdown().await;
}
