//! Deliveries that start in the transaction that creates them.

use std::sync::Arc;
use std::time::Duration;

use postrider::Handle;
use postrider_testkit::wait_until;
use tokio::sync::Semaphore;

use super::Stage;
use super::receiver::{Receiver, status};
use crate::fixture::PATIENCE;

/// Both times are the start of their transaction.
const STARTED_AT_ONCE: &str = "select count(*) from postrider.job_history
    where key is not null and state = 'completed' and started_at = created_at";

/// An engine that rarely polls, so that fan-outs wake it.
async fn engine(stage: &Stage) -> Handle {
    let builder = stage.fixture.engine().poll_interval(Duration::from_secs(1));
    builder.webhooks(stage.webhooks.clone()).start().await.unwrap()
}

/// Runs PL/pgSQL `statements` whenever a job starts in the transaction that created it.
async fn on_claim_in_expansion(stage: &Stage, statements: &str) {
    let trigger = format!(
        "create function public.fault() returns trigger language plpgsql
           as $$ begin {statements}; return new; end $$;
         create trigger fault before update on postrider.job for each row
           when (new.started_at = new.created_at) execute function public.fault()"
    );
    stage.fixture.sql(&trigger).await;
}

/// Delivers one event after another until the count `sql` is above zero. Returns how many it took:
/// a scan may find an event before the wake-up does.
async fn deliver_until(stage: &mut Stage, receiver: &Receiver, sql: &str) -> usize {
    let mut events = 0;
    wait_until("a pass after a wake-up claims", PATIENCE, async || {
        stage.fixture.record("a.b", "x").await;
        events += 1;
        receiver.wait_for(events).await;
        stage.wait_settled().await;
        (stage.fixture.count(sql).await > 0).then_some(()).ok_or(format!("{events} events"))
    })
    .await;
    events
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_engine_creates_and_starts_a_delivery_with_one_commit() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    stage.endpoint(&receiver).await;
    let engine = engine(&stage).await;
    let events = deliver_until(&mut stage, &receiver, STARTED_AT_ONCE).await;
    engine.shutdown().await;
    assert_eq!(receiver.seen().len(), events);
    let left = "select (select count(*) from postrider.lease) + count(*) from postrider.lane";
    assert_eq!(stage.fixture.count(left).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_delivery_waits_for_the_running_one_of_its_endpoint() {
    let mut stage = Stage::new().await;
    let answers = Arc::new(Semaphore::new(0));
    let permits = Arc::clone(&answers);
    let receiver = Receiver::with(move |_, _| {
        let permits = Arc::clone(&permits);
        async move { permits.acquire().await.map(|_| status(200)).unwrap() }
    })
    .await;
    stage.endpoint(&receiver).await;
    let engine = engine(&stage).await;
    for events in 1..=5 {
        stage.fixture.record("a.b", "x").await;
        stage.fixture.wait_count(super::expansion::MADE, events).await;
        receiver.wait_for(1).await;
    }
    let running = "select count(*) from postrider.job where state = 'running'";
    assert_eq!((stage.fixture.count(running).await, receiver.seen().len()), (1, 1));
    answers.add_permits(1);
    receiver.wait_for(5).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_failed_claim_in_an_expansion_the_worker_sends_the_delivery_once() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    stage.endpoint(&receiver).await;
    stage.fixture.sql("create sequence public.refusals").await;
    on_claim_in_expansion(&stage, "perform nextval('public.refusals'); raise 'refused'").await;
    let engine = engine(&stage).await;
    let refused = "select count(*) from public.refusals where is_called";
    let events = deliver_until(&mut stage, &receiver, refused).await;
    engine.shutdown().await;
    assert_eq!(receiver.seen().len(), events);
    let troubled = "select count(*) from postrider.job_history
        where attempt <> 1 or last_error is not null";
    assert_eq!(stage.fixture.count(troubled).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_shutdown_during_an_expansion_sends_the_delivery_that_it_claims() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    stage.endpoint(&receiver).await;
    on_claim_in_expansion(&stage, "perform pg_advisory_xact_lock_shared(42)").await;
    stage.fixture.sql("select pg_advisory_lock(42)").await;
    let engine = engine(&stage).await;
    let blocked = "select count(*) from pg_locks where objid = 42 and not granted
        and database = (select oid from pg_database where datname = current_database())";
    let mut events = 0;
    wait_until("an expansion waits in its claim", PATIENCE, async || {
        if receiver.seen().len() == events {
            stage.wait_settled().await;
            stage.fixture.record("a.b", "x").await;
            events += 1;
        }
        (stage.fixture.count(blocked).await > 0).then_some(()).ok_or(format!("{events} events"))
    })
    .await;
    // The first poll of the shutdown tells the loops to stop.
    tokio::join!(biased; engine.shutdown(), stage.fixture.sql("select pg_advisory_unlock(42)"));
    assert_eq!(receiver.seen().len(), events);
    assert_eq!(stage.fixture.count(STARTED_AT_ONCE).await, 1);
    assert_eq!(stage.fixture.count("select count(*) from postrider.job").await, 0);
}
