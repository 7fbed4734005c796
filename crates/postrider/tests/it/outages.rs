//! Database outages longer than a lease: handlers keep running and lose neither their work nor an
//! attempt. Jobs that another process may have taken over stop, and no new jobs start.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use postrider::{
    Database, Delivery, Engine, EngineBuilder, Handle, HandlerError, OnFailure, Part, Subscription,
};
use postrider_testkit::{Proxy, wait_until};
use uuid::Uuid;

use crate::fixture::{Fixture, PATIENCE};
use crate::gate::Gate;
use crate::health::wait_ill;
use crate::support::{Seen, eager};

const LEASE: Duration = Duration::from_secs(3);
/// How the jobs and their attempts ended.
const ENDS: &str = "select state || ' ' || attempt from postrider.job_history order by id";
const ATTEMPTS: &str = "select outcome from postrider.job_attempt order by job_id, finished_at";
const LOST: &str = "select count(*) from postrider.session where end_reason = 'lost'";

/// A database, and a line to it that can be cut.
struct Line {
    fixture: Fixture,
    proxy: Proxy,
}

impl Line {
    async fn new() -> Self {
        let fixture = Fixture::new().await;
        fixture.declare(&["a.b"]).await;
        let proxy = Proxy::to_database(&fixture.db.url()).await;
        Self { fixture, proxy }
    }

    /// An engine at the far end of the line.
    fn engine(&self) -> EngineBuilder {
        let url = self.proxy.url_through(&self.fixture.db.url());
        Engine::builder(Database::new(&url).unwrap().pool_size(8))
            .lease(LEASE)
            .poll_interval(Duration::from_millis(100))
    }

    /// Cuts the line for longer than a lease.
    async fn cut(&self) {
        self.proxy.cut();
        let over = "select count(*) from postrider.session where ended_at is null
            and expires_at < clock_timestamp() - interval '3 seconds'";
        self.fixture.wait_count(over, 1).await;
    }
}

async fn one_running(engine: EngineBuilder, line: &mut Line, seen: &Seen) -> Handle {
    let engine = engine.start().await.unwrap();
    line.fixture.record("a.b", "x").await;
    seen.wait_for(1).await;
    engine
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn a_handler_runs_on_however_long_the_database_is_away_and_its_only_attempt_counts() {
    for ends_meanwhile in [true, false] {
        let mut line = Line::new().await;
        let seen = Seen::default();
        let gate = Gate::closed();
        let engine = line.engine().subscribe(eager("s", &["a.b"], 1), seen.then(gate.handler()));
        let engine = one_running(engine, &mut line, &seen).await;
        line.cut().await;
        if ends_meanwhile {
            gate.open();
            wait_ill(&engine, Part::Settles).await;
        }
        line.proxy.restore();
        let renewed = "select count(*) from postrider.session
            where ended_at is null and expires_at > clock_timestamp()";
        line.fixture.wait_count(renewed, 1).await;
        gate.open();
        line.fixture.wait_finished().await;
        engine.shutdown().await;
        assert_eq!(line.fixture.texts(ENDS).await, ["completed 1"]);
        assert_eq!(seen.runs().len(), 1);
        assert_eq!(line.fixture.count(LOST).await, 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_handler_that_fails_because_the_database_is_away_uses_up_no_attempt() {
    let mut line = Line::new().await;
    let seen = Seen::default();
    let gate = Gate::closed();
    let is_away = Arc::new(AtomicBool::new(true));
    let pass = gate.clone();
    let away = Arc::clone(&is_away);
    let handler = seen.then(move |_| {
        let gate = pass.clone();
        let is_away = Arc::clone(&away);
        async move {
            gate.pass().await;
            match is_away.load(Ordering::Acquire) {
                true => Err(HandlerError::retry("the connection is closed")),
                false => Ok(()),
            }
        }
    });
    let engine = line.engine().subscribe(eager("s", &["a.b"], 1), handler);
    let engine = one_running(engine, &mut line, &seen).await;
    line.proxy.cut();
    gate.open();
    wait_ill(&engine, Part::Settles).await;
    is_away.store(false, Ordering::Release);
    line.proxy.restore();
    line.fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(line.fixture.texts(ENDS).await, ["completed 1"]);
    // On a busy machine the short lease can expire, and the job then returns once more, uncharged.
    let mut attempts = line.fixture.texts(ATTEMPTS).await;
    attempts.retain(|outcome| outcome != "released");
    assert_eq!(attempts, ["snoozed"]);
}

/// Counts up when it is dropped.
struct Left(Arc<AtomicUsize>);

impl Drop for Left {
    fn drop(&mut self) {
        self.0.fetch_add(1, Ordering::AcqRel);
    }
}

/// A handler that passes a gate. `left` counts those that are done or were stopped.
fn counted(
    gate: &Gate,
    left: &Arc<AtomicUsize>,
) -> impl Fn(Delivery) -> Pin<Box<dyn Future<Output = ()> + Send>> + use<> {
    let gate = gate.clone();
    let left = Arc::clone(left);
    move |_| {
        let gate = gate.clone();
        let left = Left(Arc::clone(&left));
        Box::pin(async move {
            gate.pass().await;
            drop(left);
        })
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn ordered_and_limited_jobs_stop_when_the_lease_expires_and_get_their_attempt_back() {
    let mut line = Line::new().await;
    let seen = Seen::default();
    let gate = Gate::closed();
    let free = Gate::closed();
    let left = Arc::new(AtomicUsize::new(0));
    let mut in_queue = eager("limited", &["a.b"], 1);
    in_queue.policy.queue = "narrow".into();
    line.fixture.admin().await.limit_queue("narrow", Some(5)).await.unwrap();
    let engine = line
        .engine()
        .subscribe(
            eager("in_order", &["a.b"], 1).in_order(OnFailure::Park),
            seen.then(counted(&gate, &left)),
        )
        .subscribe(in_queue, seen.then(counted(&gate, &left)))
        .subscribe(eager("free", &["a.b"], 1), seen.then(free.handler()))
        .start()
        .await
        .unwrap();
    line.fixture.record("a.b", "x").await;
    seen.wait_for(3).await;
    line.cut().await;
    // They are settled, and counted by the engine, once the database is back.
    wait_until("two handlers are stopped", PATIENCE, async || {
        let left = left.load(Ordering::Acquire);
        (left == 2).then_some(()).ok_or(format!("{left} are"))
    })
    .await;
    line.proxy.restore();
    seen.wait_for(5).await;
    gate.open();
    free.open();
    line.fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(line.fixture.texts(ENDS).await, ["completed 1"; 3]);
    assert_eq!(line.fixture.texts(ATTEMPTS).await, ["released"; 2]);
    assert_eq!(seen.subjects("free"), ["x"], "it ran on");
    assert_eq!(line.fixture.count(LOST).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_starts_after_the_lease_has_run_out_until_it_is_renewed() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let seen = Seen::default();
    let engine = fixture
        .whole_engine()
        .lease(Duration::from_secs(1))
        .subscribe(eager("s", &["a.b"], 1), seen.handler())
        .start()
        .await
        .unwrap();
    // The database is there, and only the renewals do not get through.
    let other = fixture.db.client().await;
    let hold = "begin; select from postrider.session for no key update";
    other.batch_execute(hold).await.unwrap();
    let over = "select count(*) from postrider.session
        where expires_at < clock_timestamp() - interval '1 second'";
    fixture.wait_count(over, 1).await;
    fixture.record("a.b", "x").await;
    fixture.wait_fanned_out().await;
    wait_ill(&engine, Part::Lease).await;
    fixture.wait_count("select count(*) from postrider.job where state = 'pending'", 1).await;
    assert_eq!(seen.runs(), []);
    other.batch_execute("commit").await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(fixture.count(LOST).await, 0, "nobody takes itself for dead");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn after_an_outage_every_process_gets_one_lease_period_before_it_is_declared_dead() {
    let line = Line::new().await;
    let other = Proxy::to_database(&line.fixture.db.url()).await;
    let url = other.url_through(&line.fixture.db.url());
    let silent = Engine::builder(Database::new(&url).unwrap()).name("silent").lease(LEASE);
    let silent = silent.start().await.unwrap();
    let back = line.engine().name("back").start().await.unwrap();
    other.cut();
    line.proxy.cut();
    let over = "select count(*) from postrider.session
        where expires_at < clock_timestamp() - interval '3 seconds'";
    line.fixture.wait_count(over, 2).await;
    let restored_at = "create table restored as select clock_timestamp() as at";
    line.fixture.sql(restored_at).await;
    line.proxy.restore();
    line.fixture.wait_count(LOST, 1).await;
    let after = "select count(*) from postrider.session, restored
        where name = 'silent' and ended_at > at + interval '3 seconds'";
    assert_eq!(line.fixture.count(after).await, 1, "a whole lease after the line was back");
    // It learns so from the database, and goes on as another session.
    other.restore();
    let again = "select count(*) from postrider.session where name = 'silent' and ended_at is null";
    line.fixture.wait_count(again, 1).await;
    silent.shutdown().await;
    back.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn the_lease_is_renewed_despite_an_exhausted_pool_or_a_dead_connection() {
    let fixture = Fixture::new().await;
    let dying = Proxy::to_database(&fixture.db.url()).await;
    let living = Proxy::to_database(&fixture.db.url()).await;
    let base = fixture.db.url();
    let (credentials, rest) = base.split_once('@').unwrap();
    let (_, path) = rest.split_once('/').unwrap();
    let url = format!("{credentials}@{},{}/{path}", dying.address(), living.address());
    let lease = Duration::from_secs(9);
    let engine = Engine::builder(Database::new(&url).unwrap().pool_size(6)).lease(lease);
    let engine = engine.start().await.unwrap();
    let other = fixture.db.client().await;
    let lock = "begin; lock table postrider.subscription in access exclusive mode";
    other.batch_execute(lock).await.unwrap();
    let observer = engine.observer();
    let waiting: Vec<_> = (0..8)
        .map(|_| {
            let observer = observer.clone();
            tokio::spawn(async move { observer.await_handled(Uuid::nil(), "s", lease).await })
        })
        .collect();
    wait_until("every connection of the pool waits", PATIENCE, async || {
        let blocked = "select count(*) from pg_stat_activity where wait_event_type = 'Lock'
            and datname = current_database() and application_name = 'postrider'";
        let blocked = fixture.count(blocked).await;
        (blocked >= 5).then_some(()).ok_or(format!("{blocked} do"))
    })
    .await;
    // Silent for the connections that are open, closed for new ones.
    dying.strand();
    let renewed = "select count(*) from postrider.session
        where expires_at > started_at + interval '28 seconds' and ended_at is null";
    fixture.wait_count(renewed, 1).await;
    other.batch_execute("rollback").await.unwrap();
    waiting.iter().for_each(tokio::task::JoinHandle::abort);
    dying.restore();
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stopping_process_does_not_wait_for_an_unreachable_database() {
    let mut line = Line::new().await;
    let seen = Seen::default();
    let gate = Gate::closed();
    let subscription = Subscription::new("s", ["a.b"]).unwrap();
    let engine = line.engine().subscribe(subscription, seen.then(gate.handler()));
    let engine = one_running(engine, &mut line, &seen).await;
    line.proxy.cut();
    gate.open();
    wait_ill(&engine, Part::Settles).await;
    tokio::time::timeout(PATIENCE, engine.shutdown()).await.expect("it stops");
}
