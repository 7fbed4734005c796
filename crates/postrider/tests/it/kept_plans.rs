//! Behind a pooler in transaction mode, frequent statements keep their plans.
//!
//! Each pooler has one server connection, so that a test sees the backend that the engine uses.

use std::time::Duration;

use postrider::{Database, Engine, Handle, Schema, migrate};
use postrider_testkit::Pooler;
use tokio_postgres::Client;

use crate::fixture::Fixture;
use crate::health::{wait_nothing_left, wait_well};
use crate::statement::Statement;
use crate::support::{Seen, eager};

/// Counts the backend's plans for the claim's function. A plan is known by the start of its text.
const PLANS_IN_FUNCTION: &str = "
    select count(*) from pg_backend_memory_contexts c, pg_proc p
    where c.name = 'CachedPlan' and starts_with(p.proname, 'frequent_claim_jobs_')
      and length(c.ident) > 500 and strpos(p.prosrc, left(c.ident, 500)) > 0";

/// Counts the prepared claims that have run with a kept plan.
const PLANS_OF_POOLER: &str = "
    select count(*) from pg_prepared_statements
    where statement like '%-- Claims due jobs%' and generic_plans > 0";

/// Counts the prepared statements that another client's could collide with.
const LEFT_BEHIND: &str =
    "select count(*) from pg_prepared_statements where not starts_with(name, 'PGBOUNCER_')";

const FREQUENT: &str = "pronamespace = 'postrider'::regnamespace and proname ~ '^frequent_'";

/// A database behind a pooler.
struct Pooled {
    fixture: Fixture,
    pooler: Pooler,
}

impl Pooled {
    async fn new(prepared_statements: u16) -> Self {
        let fixture = Fixture::new().await;
        fixture.declare(&["a.b"]).await;
        let pooler = Pooler::start(&fixture.db.url(), 1, prepared_statements).await;
        Self { fixture, pooler }
    }

    /// Returns `None` if the installed PgBouncer is too old.
    async fn tracking() -> Option<Self> {
        if !Pooler::can_track_statements() {
            eprintln!("skipped: needs PgBouncer 1.21 or later");
            return None;
        }
        Some(Self::new(100).await)
    }

    fn database(&self) -> Database {
        Database::new(&self.pooler.url_through(&self.fixture.db.url())).unwrap().pool_size(8)
    }

    async fn engine(&self) -> Handle {
        Engine::builder(self.database())
            .without_maintenance()
            .poll_only()
            .poll_interval(Duration::from_millis(20))
            .subscribe(eager("s", &["a.b"], 3), Seen::default().handler())
            .start()
            .await
            .unwrap()
    }

    /// Delivers events often enough for PostgreSQL to keep a plan, which takes six calls.
    async fn deliver(&self) {
        for _ in 0..8 {
            self.fixture.record_many("a.b", "x", 3).await;
            wait_nothing_left(&self.fixture).await;
        }
    }

    /// Counts something on the pooler's backend, as another client. Do that before the engine
    /// stops: the pooler replaces a backend whose client leaves during a statement.
    async fn count(&self, sql: &str) -> i64 {
        let client = self.database().connect().await.unwrap();
        client.query_typed_one(sql, &[]).await.unwrap().get(0)
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs PgBouncer"]
async fn functions_keep_the_plans_and_leave_nothing_for_other_clients() {
    let pooled = Pooled::new(0).await;
    let engine = pooled.engine().await;
    pooled.deliver().await;

    assert_eq!(pooled.count(PLANS_IN_FUNCTION).await, 1);
    assert_eq!(pooled.count(LEFT_BEHIND).await, 0);
    assert_eq!(pooled.count("select count(*) from pg_cursors where name <> ''").await, 0);
    let settings = "select count(*) from pg_settings
        where source = 'session' and name in ('enable_seqscan', 'plan_cache_mode', 'lock_timeout')";
    assert_eq!(pooled.count(settings).await, 0);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs PgBouncer"]
async fn an_engine_goes_on_when_its_functions_are_dropped() {
    let pooled = Pooled::new(0).await;
    let engine = pooled.engine().await;
    pooled.deliver().await;

    let drops =
        format!("select 'drop function postrider.' || proname from pg_proc where {FREQUENT}");
    pooled.fixture.sql(&pooled.fixture.texts(&drops).await.join(";")).await;
    pooled.deliver().await;
    wait_well(&engine).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs PgBouncer"]
async fn prepared_statements_keep_the_plans_until_the_pooler_stops_tracking_them() {
    let Some(pooled) = Pooled::tracking().await else { return };
    let engine = pooled.engine().await;
    pooled.deliver().await;
    assert_eq!(pooled.count(PLANS_OF_POOLER).await, 1);
    assert_eq!(pooled.count(PLANS_IN_FUNCTION).await, 0);

    pooled.pooler.track_statements(0);
    pooled.deliver().await;
    pooled.deliver().await;
    wait_well(&engine).await;
    assert_eq!(pooled.count(PLANS_IN_FUNCTION).await, 1);
    assert_eq!(pooled.count(LEFT_BEHIND).await, 0);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs PgBouncer"]
async fn prepared_statements_work_on_a_schema_that_was_created_anew() {
    let Some(mut pooled) = Pooled::tracking().await else { return };

    for _ in 0..2 {
        let engine = pooled.engine().await;
        pooled.deliver().await;
        assert!(pooled.count(PLANS_OF_POOLER).await > 0);
        engine.shutdown().await;

        pooled.fixture.sql("drop schema postrider cascade").await;
        migrate::apply(&mut pooled.fixture.client, &Schema::default()).await.unwrap();
        pooled.fixture.declare(&["a.b"]).await;
    }
}

/// The name and type of each column that `sql` returns.
async fn columns(client: &Client, sql: &str, types: &[tokio_postgres::types::Type]) -> Vec<String> {
    let prepared = client.prepare_typed(sql, types).await.unwrap();
    let columns = prepared.columns().iter();
    columns.map(|column| format!("{} {}", column.name(), column.type_())).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_engines_role_gets_the_columns_of_each_frequent_statement_from_its_function() {
    let fixture = Fixture::new().await;
    let client = &fixture.client;
    let role = format!("engine_{}", fixture.db.name());
    let arguments = format!("role_kind => 'engine', role => '{role}'");
    let grants = Statement::named("role_statements").query(client, &arguments).await;

    // The role ends with this transaction.
    fixture.sql("begin").await;
    for grant in grants {
        fixture.sql(grant.get(0)).await;
    }
    fixture.sql(&format!("set local role {role}")).await;

    let names = format!("select proname::text from pg_proc where {FREQUENT}");
    let functions = fixture.texts(&names).await;
    assert!(functions.len() > 20, "{functions:?}");
    for function in functions {
        let (name, _) = function.trim_start_matches("frequent_").rsplit_once('_').unwrap();
        let statement = Statement::named(name);
        let nulls = "null, ".repeat(statement.parameters.len());
        fixture.sql(&format!("select postrider.{function}({nulls}'{name}')")).await;

        let fetched = columns(client, &format!("fetch all from {name}"), &[]).await;
        assert_eq!(fetched, columns(client, &statement.text, statement.types).await, "{name}");
    }
    fixture.sql("rollback").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_migration_keeps_only_the_functions_of_the_revision_that_it_replaces() {
    let mut fixture = Fixture::new().await;
    fixture
        .sql(
            "create function postrider.frequent_old_1() returns integer return 1;
             comment on function postrider.frequent_old_1 is 'Of revision 1.';
             create function postrider.frequent_old_2() returns integer return 2;
             comment on function postrider.frequent_old_2 is 'Of revision 2.';
             update postrider.function_set set revision = 2",
        )
        .await;
    migrate::apply(&mut fixture.client, &Schema::default()).await.unwrap();

    let old = "select proname::text from pg_proc where starts_with(proname, 'frequent_old_')";
    assert_eq!(fixture.texts(old).await, ["frequent_old_2"]);
}
