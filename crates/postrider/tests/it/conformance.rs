//! What every consumer of jobs must do alike.
//!
//! Each scenario runs against each consumer, or names the reason why it cannot. The test plays the
//! consumer's part: it is told of each run, and says how that run ends.

mod consumers;
mod piped;
mod stage;

use std::time::Duration;

use postrider::admin::Cancelled;
use postrider::{Backoff, LaneBy, Lanes, OnFailure, Policy};

use self::consumers::{Consumer, Reply};
use self::stage::{RUNNING, Setup, Stage};
use crate::fixture::PATIENCE;

/// Makes a test for each scenario and consumer. Leaving one out without a reason does not compile.
macro_rules! conformance {
    ($(
        $scenario:ident: $($test:ident)+ $(, but not [$($not:ident)+] because $why:literal)*;
    )+) => {$(
        mod $scenario {
            use super::Consumer;

            $(conformance!(@test $scenario $test);)+

            const _: fn(Consumer) = |consumer| match consumer {
                $(conformance!(@consumer $test))|+ $($(| conformance!(@consumer $not))+)* => (),
            };
        }
    )+};
    (@test $scenario:ident $test:ident) => {
        #[tokio::test(flavor = "multi_thread")]
        async fn $test() {
            let kind = conformance!(@consumer $test);
            super::$scenario(super::Setup { kind, is_batched: super::IS_BATCHED }).await;
        }
    };
    (@consumer piped) => { Consumer::Piped };
    (@consumer handler) => { Consumer::Handler };
    (@consumer sink) => { Consumer::Sink };
    (@consumer sql) => { Consumer::Sql };
    (@consumer webhook) => { Consumer::Webhook };
    (@consumer pulled_events) => { Consumer::PulledEvents };
    (@consumer pulled_jobs) => { Consumer::PulledJobs };
}

conformance! {
    backoff: handler piped sink sql webhook pulled_events pulled_jobs;
    timeout: handler piped sink sql webhook pulled_events pulled_jobs;
    snooze: handler piped sink webhook pulled_events pulled_jobs,
        but not [sql] because "a function can only return or raise";
    cancel: handler piped sink sql webhook pulled_events pulled_jobs;
    order: handler piped sink sql pulled_events pulled_jobs,
        but not [webhook] because "an endpoint's deliveries are retried independently";
    lane_limit: handler piped sink sql webhook pulled_events pulled_jobs;
    queue_limit: handler piped sink sql webhook pulled_events pulled_jobs;
    priority: handler piped sink sql webhook pulled_events pulled_jobs;
    pause: handler piped sink sql webhook pulled_events pulled_jobs;
    lost_lease: handler piped sink sql webhook pulled_events pulled_jobs;
    shutdown_drains: handler piped sink sql webhook pulled_events pulled_jobs;
    shutdown_stops: handler piped sink sql webhook,
        but not [pulled_events pulled_jobs] because "an engine does not hold what a client holds";
    output: handler piped sink sql webhook pulled_events pulled_jobs;
}

const IS_BATCHED: bool = false;

/// The same with each job at the end of a batch. Lanes with limits cannot have batches.
mod batched {
    use super::*;

    const IS_BATCHED: bool = true;

    macro_rules! of_subscriptions {
        ($($scenario:ident: $($test:ident)+ $(, but not [$not:ident] because $why:literal)*;)+) => {
            conformance! {$(
                $scenario: $($test)+ $(, but not [$not] because $why)*,
                    but not [webhook pulled_jobs] because "only subscriptions are batched";
            )+}
        };
    }

    of_subscriptions! {
        backoff: handler piped sink sql pulled_events;
        timeout: handler piped sink sql pulled_events;
        snooze: handler piped sink pulled_events,
            but not [sql] because "a function can only return or raise";
        cancel: handler piped sql pulled_events,
            but not [sink] because "its call goes on for the other events";
        order: handler piped sink sql pulled_events;
        queue_limit: handler piped sink sql pulled_events;
        priority: handler piped sink sql pulled_events;
        pause: handler piped sink sql pulled_events;
        lost_lease: handler piped sink sql pulled_events;
        shutdown_drains: handler piped sink sql pulled_events;
        shutdown_stops: handler piped sink sql,
            but not [pulled_events] because "an engine does not hold what a client holds";
        output: handler piped sink sql pulled_events;
    }
}

const HOUR: Duration = Duration::from_secs(3600);

/// A policy that retries at once.
fn eager() -> Policy {
    let backoff = Backoff::list([Duration::from_millis(1)]).unwrap();
    Policy { max_attempts: 5, backoff, timeout_ms: 600_000, ..Policy::default() }
}

/// A failed job waits for its backoff, however long, until it has no attempt left.
async fn backoff(consumer: Setup) {
    let policy =
        Policy { max_attempts: 2, backoff: Backoff::list([HOUR * 48]).unwrap(), ..eager() };
    let mut stage = Stage::new(consumer, policy).await;
    let job = stage.add("a").await;
    stage.next().await.reply(Reply::Fail);
    stage.wait_attempts(&["retry"]).await;
    assert_eq!(stage.job(job).await, "pending after 1");
    assert!((43..=53).contains(&stage.hours_until_due(job).await));
    stage.admin.retry_job(job).await.unwrap();
    stage.next().await.reply(Reply::Fail);
    stage.wait_attempts(&["retry", "discarded"]).await;
    assert_eq!(stage.job(job).await, "discarded after 2");
    stage.wait_counted().await;
}

/// An attempt that outlasts the declared timeout is stopped, and counts as a failure.
async fn timeout(consumer: Setup) {
    let stage = Stage::new(consumer, Policy { max_attempts: 1, timeout_ms: 2000, ..eager() }).await;
    let job = stage.add("a").await;
    stage.wait_job(job, "discarded after 1").await;
    let sql = format!("select last_error from postrider.job_history where id = {job}");
    let error = stage.fixture.texts(&sql).await;
    assert!(error[0].contains("2000 ms"), "{error:?}");
}

/// A snooze postpones a job and uses no attempt, not even the last.
async fn snooze(consumer: Setup) {
    let mut stage = Stage::new(consumer, Policy { max_attempts: 1, ..eager() }).await;
    let job = stage.add("a").await;
    stage.next().await.reply(Reply::Snooze(HOUR * 3));
    stage.wait_attempts(&["snoozed"]).await;
    assert_eq!(stage.job(job).await, "pending after 0");
    assert_eq!(stage.hours_until_due(job).await, 3);
}

/// Cancelling a running job stops its consumer, and the job is not retried.
async fn cancel(consumer: Setup) {
    let mut stage = Stage::new(consumer, eager()).await;
    let job = stage.add("a").await;
    let mut run = stage.next().await;
    assert_eq!(stage.admin.cancel_job(job).await.unwrap(), Cancelled::AskedToStop);
    run.wait_stopped().await;
    stage.wait_attempts(&["cancelled"]).await;
    assert_eq!(stage.job(job).await, "cancelled after 1");
}

/// The jobs of a key run one at a time and in order, also across a retry.
async fn order(consumer: Setup) {
    let lanes = Some(Lanes::in_order(OnFailure::Park));
    let mut stage = Stage::new(consumer, Policy { lanes, ..eager() }).await;
    stage.add_together(&["a", "b", "c"], "").await;
    for (subject, reply) in
        [("a", Reply::Fail), ("a", Reply::Done), ("b", Reply::Done), ("c", Reply::Done)]
    {
        let run = stage.next().await;
        assert_eq!(run.subject, subject);
        stage.assert_nothing_starts().await;
        run.reply(reply);
    }
    stage.fixture.wait_finished().await;
}

/// A lane runs as many jobs as its limit, and no more.
async fn lane_limit(consumer: Setup) {
    let lanes = Some(Lanes::by(LaneBy::Key, 2));
    keeps_to_two(Stage::new(consumer, Policy { lanes, ..eager() }).await).await;
}

/// A queue runs as many jobs as its limit, and no more.
async fn queue_limit(consumer: Setup) {
    let stage = Stage::new(consumer, eager()).await;
    stage.limit_queue(2).await;
    keeps_to_two(stage).await;
}

async fn keeps_to_two(mut stage: Stage) {
    stage.add_together(&["a", "b", "c", "d", "e"], "").await;
    // The other jobs of a batch take slots too.
    if !stage.is_batched {
        stage.fixture.wait_count(RUNNING, 2).await;
    }
    for _ in 0..5 {
        let run = stage.next().await;
        stage.pass_a_round().await;
        assert!(stage.fixture.count(RUNNING).await <= 2);
        run.reply(Reply::Done);
    }
    stage.fixture.wait_finished().await;
}

/// An urgent job overtakes older ones.
async fn priority(consumer: Setup) {
    let mut stage = Stage::new(consumer, eager()).await;
    stage.limit_queue(1).await;
    stage.add_together(&["a", "b", "urgent"], "urgent").await;
    assert_eq!(stage.next().await.subject, "urgent");
}

/// No job starts while its subscription or its queue is paused.
async fn pause(consumer: Setup) {
    let mut stage = Stage::new(consumer, eager()).await;
    let admin = stage.admin.clone();
    let name = consumer.kind.name();
    let queue = consumer.kind.queue();
    admin.pause_subscription(name).await.unwrap();
    stage.add("a").await;
    stage.assert_nothing_starts().await;
    admin.pause_queue(queue, true).await.unwrap();
    admin.resume_subscription(name).await.unwrap();
    stage.assert_nothing_starts().await;
    admin.pause_queue(queue, false).await.unwrap();
    stage.next().await.reply(Reply::Done);
    stage.fixture.wait_finished().await;
}

/// A job whose session has ended runs again, and the late result of its first run changes nothing.
async fn lost_lease(consumer: Setup) {
    let mut stage = Stage::new(consumer, eager()).await;
    let job = stage.add("a").await;
    let first = stage.next().await;
    let end = "update postrider.session set ended_at = clock_timestamp(), end_reason = 'lost'
        where id in (select session_id from postrider.lease)";
    stage.fixture.sql(end).await;
    stage.engine().maintain().await.unwrap();
    stage
        .fixture
        .wait_count(&format!("select count(*) from postrider.job_attempt where job_id = {job}"), 1)
        .await;
    first.reply(Reply::Done);
    let second = stage.next().await;
    assert!(stage.job(job).await.starts_with("running"));
    second.reply(Reply::Done);
    stage.fixture.wait_finished().await;
    assert!(stage.job(job).await.starts_with("completed"));
    // Another job of a batch may be stopped just as it commits, and is then not counted.
    if !stage.is_batched {
        stage.wait_counted().await;
    }
}

/// A job that finishes during a shutdown counts as done.
async fn shutdown_drains(consumer: Setup) {
    let mut stage = Stage::draining_for(consumer, eager(), PATIENCE).await;
    let job = stage.add("a").await;
    let run = stage.next().await;
    let stopping = stage.begin_shutdown().await;
    run.reply(Reply::Done);
    stopping.await.unwrap();
    stage.wait_job(job, "completed after 1").await;
}

/// A job that outlasts the drain is stopped, and is due again without having used an attempt.
async fn shutdown_stops(consumer: Setup) {
    let mut stage = Stage::draining_for(consumer, eager(), Duration::ZERO).await;
    let job = stage.add("a").await;
    let mut run = stage.next().await;
    stage.begin_shutdown().await.await.unwrap();
    run.wait_stopped().await;
    stage.wait_attempts(&["released"]).await;
    assert_eq!(stage.job(job).await, "pending after 0");
    assert_eq!(stage.hours_until_due(job).await, 0);
}

/// What a consumer returns is kept with the job.
async fn output(consumer: Setup) {
    let mut stage = Stage::new(consumer, eager()).await;
    let job = stage.add("a").await;
    stage.next().await.reply(Reply::Done);
    stage.wait_job(job, "completed after 1").await;
    let sql = format!("select output::text from postrider.job_history where id = {job}");
    let output = stage.fixture.texts(&sql).await;
    assert!(output[0].contains(consumers::OUTPUT.trim_matches('"')), "{output:?}");
}
