//! Shared or scarce connections: poolers are detected despite other clients, engines wait when the
//! server has no free connection, and the lease gets one before the work does.

use std::time::Duration;

use futures_util::future::join_all;
use postrider::admin::{self, Level, Limits};
use postrider::{Database, Engine, EngineBuilder, Handle, Schema, for_tests};
use postrider_testkit::{Pooler, Proxy, wait_until};

use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::gate::Gate;
use crate::health::{wait_nothing_left, wait_well};
use crate::listener::ASLEEP;
use crate::statement::Statement;
use crate::support::{Seen, eager};

/// So many at once ask what they share.
const TOGETHER: usize = 12;

async fn all_find(url: &str, expected: &str) {
    let ask = async |n: usize| {
        let database = Database::new(url).unwrap();
        let found = for_tests::pooling(&database).await.unwrap();
        assert_eq!(found, expected, "number {n}");
    };
    join_all((0..TOGETHER).map(ask)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs PgBouncer"]
async fn a_pooler_is_detected_despite_concurrent_probes() {
    let fixture = Fixture::new().await;
    for server_connections in [1, 2, 8] {
        let pooler = Pooler::start(&fixture.db.url(), server_connections, 0).await;
        all_find(&pooler.url_through(&fixture.db.url()), "Transaction").await;
    }
    all_find(&fixture.db.url(), "Session").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs PgBouncer"]
async fn engines_that_start_together_behind_a_pooler_all_run() {
    let fixture = Fixture::new().await;
    let pooler = Pooler::start(&fixture.db.url(), 2, 0).await;
    let url = pooler.url_through(&fixture.db.url());
    let seen = Seen::default();
    let start = async |_| {
        Engine::builder(Database::new(&url).unwrap().pool_size(16))
            .poll_interval(Duration::from_millis(200))
            .declare(event_type("a.b"))
            .subscribe(eager("s", &["a.b"], 3), seen.handler())
            .start()
            .await
            .unwrap()
    };
    let engines = join_all((0..TOGETHER).map(start)).await;
    fixture.record_many("a.b", "x", 100).await;
    wait_nothing_left(&fixture).await;
    for engine in engines {
        wait_well(&engine).await;
        engine.shutdown().await;
    }
    assert_eq!(seen.subjects("s").len(), 100);
}

/// A role that may do everything in the database and have so many connections; it goes with the
/// database's name.
async fn role(fixture: &Fixture, connections: u8) -> (String, Database) {
    let role = format!("few_{}", fixture.db.name());
    let privileges = "all privileges on all";
    fixture
        .sql(&format!(
            "create role {role} login password 'p' connection limit {connections};
             grant usage on schema postrider to {role};
             grant {privileges} tables in schema postrider to {role};
             grant {privileges} sequences in schema postrider to {role};
             grant {privileges} functions in schema postrider to {role}"
        ))
        .await;
    let url = fixture.db.url();
    let (_, place) = url.split_once('@').unwrap();
    let database = Database::new(&format!("postgres://{role}:p@{place}")).unwrap();
    (role, database.pool_size(16))
}

async fn forget(fixture: &Fixture, role: &str) {
    fixture.sql(&format!("drop owned by {role}; drop role {role}")).await;
}

fn engine(database: &Database, seen: &Seen) -> EngineBuilder {
    Engine::builder(database.clone())
        .poll_interval(Duration::from_millis(100))
        .declare(event_type("a.b"))
        .subscribe(eager("s", &["a.b"], 3), seen.handler())
}

/// What the doctor says of connections, as a role.
async fn findings_of(database: &Database) -> Vec<(Level, String)> {
    let report = admin::examine(database, &Schema::default(), Limits::default()).await.unwrap();
    let findings = report.findings.into_iter().filter(|finding| finding.check == "connections");
    findings.map(|finding| (finding.level, finding.found)).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_engine_works_with_fewer_connections_than_its_pool_may_have() {
    let fixture = Fixture::new().await;
    let (role, database) = role(&fixture, 4).await;
    let seen = Seen::default();
    let running = engine(&database, &seen).start().await.unwrap();
    let events = postrider_testkit::by_tier(60, 300);
    fixture.record_many("a.b", "x", events).await;
    wait_nothing_left(&fixture).await;
    wait_well(&running).await;
    running.shutdown().await;
    assert_eq!(seen.subjects("s").len(), usize::try_from(events).unwrap());
    let found = findings_of(&database).await;
    assert!(found.iter().any(|(_, found)| found.contains("of the 4 allowed")), "{found:?}");
    forget(&fixture, &role).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_engine_that_gets_no_connection_waits_for_one_and_the_doctor_says_so() {
    let fixture = Fixture::new().await;
    let (role, database) = role(&fixture, 3).await;
    let held = join_all((0..3).map(async |_| database.connect().await.unwrap())).await;
    let found = findings_of(&database).await;
    assert!(
        found[0].0 == Level::Problem && found[0].1.contains("too many connections"),
        "{found:?}"
    );
    let seen = Seen::default();
    let mut starting = Box::pin(engine(&database, &seen).start());
    let early = tokio::time::timeout(Duration::from_secs(1), &mut starting).await;
    assert!(early.is_err(), "it started without a connection, or gave up");
    drop(held);
    let running = starting.await.unwrap();
    fixture.record_many("a.b", "x", 3).await;
    seen.wait_for(3).await;
    running.shutdown().await;
    forget(&fixture, &role).await;
}

/// The connections of a crowded engine: the listener's, the lease's, and those of its handlers.
const SLOTS: u8 = 5;
const HANDLERS: usize = 3;

/// Starts an engine whose handlers hold all connections that they can get, and want one more.
async fn crowded_engine(fixture: &Fixture, database: Database, gate: &Gate) -> Handle {
    let passing = gate.clone();
    let engine = Engine::builder(database.pool_size(16))
        .lease(Duration::from_secs(2))
        .queue("default", HANDLERS + 1)
        .declare(event_type("a.b"))
        .subscribe_in_transaction(eager("s", &["a.b"], 50), move |_, _| {
            let gate = passing.clone();
            Box::pin(async move {
                gate.pass().await;
                Ok(None)
            })
        });
    let engine = engine.start().await.unwrap();

    fixture.wait_count(ASLEEP, 1).await;
    fixture.record_many("a.b", "x", 4).await;
    gate.wait_for(HANDLERS).await;
    engine
}

/// Waits for two renewals, because the first may have been under way already.
async fn wait_renewed(fixture: &Fixture) {
    let ends = "select max(expires_at)::text from postrider.session where ended_at is null";
    for _ in 0..2 {
        let before = fixture.texts(ends).await;
        wait_until("the lease is renewed", PATIENCE, async || {
            let now = fixture.texts(ends).await;
            (now != before).then_some(()).ok_or(format!("it ends at {now:?}"))
        })
        .await;
    }
}

/// Checks that the lease is renewed, also after its connection has ended and cannot be replaced.
async fn assert_keeps_lease(fixture: &Fixture, engine: Handle, gate: &Gate) {
    wait_renewed(fixture).await;
    let end_reserved = format!(
        "select count(pg_terminate_backend(pid)) from pg_stat_activity
         where datname = current_database() and application_name = 'postrider' and {}",
        Statement::named("session_renew").is_running()
    );
    assert_eq!(fixture.count(&end_reserved).await, 1);
    wait_renewed(fixture).await;
    assert_eq!(gate.most(), HANDLERS);

    gate.open();
    wait_nothing_left(fixture).await;
    wait_well(&engine).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_lease_is_renewed_while_work_holds_all_that_the_server_allows() {
    let fixture = Fixture::new().await;
    let (role, database) = role(&fixture, SLOTS).await;
    let gate = Gate::closed();
    let engine = crowded_engine(&fixture, database, &gate).await;

    // As if another engine took the next slot that becomes free.
    fixture.sql(&format!("alter role {role} connection limit {}", SLOTS - 1)).await;
    assert_keeps_lease(&fixture, engine, &gate).await;
    forget(&fixture, &role).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_lease_is_renewed_while_work_holds_all_that_a_session_pooler_has() {
    let fixture = Fixture::new().await;
    let pooler = Proxy::as_session_pooler(&fixture.db.url(), SLOTS.into()).await;
    let database = Database::new(&pooler.url_through(&fixture.db.url())).unwrap();
    let gate = Gate::closed();
    let engine = crowded_engine(&fixture, database, &gate).await;

    // The engine's own attempt is in the pooler's line, and must not get the slot for its work.
    pooler.wait_holding(1).await;
    assert_keeps_lease(&fixture, engine, &gate).await;
}
