//! What an engine asks of its database while it is idle, and while jobs come singly or steadily.
//!
//! Housekeeping, a new connection or a poll that is seconds late adds statements. So these tests
//! wait for undisturbed rounds, of which an engine that asks too much has none.

use std::time::Duration;

use futures_util::future::select_all;
use postrider::admin::{Admin, PullRequest};
use postrider::{
    Delivery, Engine, EngineBuilder, Handle, Job, OnFailure, Periodic, Policy, Schema, Subscription,
};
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

/// Describes an engine with one kind, one subscription and one schedule.
fn small(log: &StatementLog) -> EngineBuilder {
    Engine::builder(log.database.clone())
        .poll_interval(Duration::from_millis(250))
        .declare(event_type("a.b"))
        .subscribe(Subscription::new("s", ["a.b"]).unwrap(), async |_: Delivery| ())
        .handle(kind("k"), async |_: Job<Value>| ())
        .periodic(Periodic::new("leap", "k", "0 0 29 2 *").unwrap())
}

/// Adds a second queue and an ordered subscription, which need claims of their own.
fn varied(log: &StatementLog) -> EngineBuilder {
    let ordered = Subscription::new("ordered", ["c.d"]).unwrap().in_order(OnFailure::Block);
    small(log).declare(event_type("c.d")).subscribe(ordered, async |_: Delivery| ()).handle(
        kind("other").policy(Policy { queue: "other".into(), ..Policy::default() }),
        async |_: Job<Value>| (),
    )
}

/// Starts an engine, and waits until it sleeps.
async fn idle_engine(fixture: &Fixture, engine: EngineBuilder) -> Handle {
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
async fn assert_takes(
    engine: fn(&StatementLog) -> EngineBuilder,
    work: &str,
    expected: &[&str],
    ignored: &[&str],
) {
    let fixture = Fixture::new().await;
    let log = StatementLog::new(&fixture);
    let engine = idle_engine(&fixture, engine(&log)).await;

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
    assert_takes(small, "select postrider.enqueue('k')", &["claim_jobs", "settle_completed"], &[])
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_event_takes_three_statements() {
    // One scan for each poll interval moves the watermark, however many events there were.
    let scan = ["owed_any", "watermark_", "failure_claim"];
    let expected = ["fanout_announce", "fanout_single", "settle_completed"];
    assert_takes(small, "select postrider.record('a.b', 'x')", &expected, &scan).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_few_pipelined_events_take_one_fan_out_one_claim_and_one_settle() {
    let pipelined = |log: &StatementLog| {
        let subscription = Subscription::new("s", ["a.b"]).unwrap().pipelined();
        let engine = Engine::builder(log.database.clone()).declare(event_type("a.b"));
        engine.poll_interval(Duration::from_millis(250)).subscribe(subscription, async |_| ())
    };

    let work = "select postrider.record('a.b', (n % 2)::text) from generate_series(1, 5) n";
    let ignored = ["owed_any", "watermark_", "failure_claim", "start transaction", "commit"];
    let expected = [
        "claim_batches",
        "fanout_owed",
        "lanes_drain_wake_ups",
        "lanes_free",
        "lanes_lock",
        "lease_batches",
        "lease_events",
        "routing_share",
        "settle_batches",
    ];
    assert_takes(pipelined, work, &expected, &ignored).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn an_idle_leader_and_an_idle_helper_only_poll() {
    let fixture = Fixture::new().await;
    let log = StatementLog::new(&fixture);
    let leader = idle_engine(&fixture, small(&log)).await;
    let follower = idle_engine(&fixture, small(&log)).await;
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
async fn an_idle_engine_only_polls_also_if_the_server_answers_slowly() {
    let fixture = Fixture::new().await;
    let log = StatementLog::new(&fixture);
    let engine = idle_engine(&fixture, small(&log)).await;

    log.slow(Duration::from_millis(45));
    wait_until("the engine is quiet", PATIENCE, async || {
        let sent = until_polls(&log, 8).await;
        sent.is_empty().then_some(()).ok_or(format!("{sent:?}"))
    })
    .await;

    log.slow(Duration::ZERO);
    engine.shutdown().await;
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

#[tokio::test(flavor = "multi_thread")]
async fn jobs_that_keep_coming_are_announced_without_the_wake_lock_until_they_stop() {
    let fixture = Fixture::new().await;
    let log = StatementLog::new(&fixture);
    let engine = Engine::builder(log.database.clone()).poll_interval(Duration::from_secs(3600));
    let engine = idle_engine(&fixture, engine.handle(kind("k"), async |_: Job<Value>| ())).await;

    let burst =
        "do $$ begin for n in 1..50 loop perform postrider.enqueue('k'); commit; end loop; end $$";
    let mut announcements = 0;
    wait_until("the leader announces three times in a row", PATIENCE, async || {
        fixture.sql(burst).await;
        for sent in log.take() {
            match sent.as_str() {
                "jobs_announce" => announcements += 1,
                // The last line of the statement that takes the wake lock.
                "from locked" if announcements < 3 => announcements = 0,
                _ => {}
            }
        }
        (announcements >= 3).then_some(()).ok_or(format!("{announcements} in a row"))
    })
    .await;

    fixture.wait_finished().await;
    held(&fixture, "bell").await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn other_queues_and_lanes_add_one_statement_to_a_job() {
    let expected = ["claim_jobs", "idle_check", "settle_completed"];
    assert_takes(varied, "select postrider.enqueue('k')", &expected, &[]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: waits until spare connections close"]
async fn an_idle_engine_keeps_three_connections() {
    let fixture = Fixture::new().await;
    let log = StatementLog::new(&fixture);
    let engine = idle_engine(&fixture, varied(&log).poll_interval(Duration::from_secs(1))).await;
    fixture.sql("select postrider.record('c.d', n::text) from generate_series(1, 500) n").await;
    fixture.wait_finished().await;

    wait_until("the heartbeat has its connection", PATIENCE, async || {
        let has_renewed = log.take().iter().any(|name| name == "session_renew");
        has_renewed.then_some(()).ok_or("no renewal".to_owned())
    })
    .await;

    // On a busy machine, statements overlap and so keep a spare connection in use. With only the
    // poll left, they rarely do.
    wait_until("the spare connections close", PATIENCE * 3, async || {
        let open = log.connections();
        (open <= 3).then_some(()).ok_or(format!("{open} are open"))
    })
    .await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn waiting_pulls_share_one_poll_which_finds_their_jobs() {
    let fixture = Fixture::new().await;
    let log = StatementLog::new(&fixture);
    let admin = Admin::connect(&log.database, &Schema::default()).await.unwrap();
    let kinds = ["a", "b", "c", "d"];
    for name in kinds {
        admin.declare_kind(kind::<Value>(name).for_pull()).await.unwrap();
    }

    let request = PullRequest { wait: Duration::from_secs(20), ..PullRequest::default() };
    let until_job = async |name| {
        while admin.pull_jobs(name, &request).await.unwrap().is_empty() {}
        name
    };

    let enqueue_when_quiet = async {
        let mut sent = Vec::new();
        wait_until("the pulls only poll", PATIENCE, async || {
            sent.extend(log.take().into_iter().filter(|name| name.ends_with("_check")));
            let is_quiet = sent.windows(3).any(|three| three == ["idle_check"; 3]);
            is_quiet.then_some(()).ok_or(format!("{:?}", sent.last()))
        })
        .await;
        fixture.sql("select postrider.enqueue('c')").await;
    };

    let pulls = select_all(kinds.map(|name| Box::pin(until_job(name))));
    let ((first, ..), ()) = tokio::join!(pulls, enqueue_when_quiet);
    assert_eq!(first, "c");
}
