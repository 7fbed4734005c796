//! The printed migration is plain SQL for external tools, and upgrades an existing schema wherever
//! the tool puts its transactions. Also covers the privileges that a migration needs.

use std::collections::HashSet;

use postrider::migrate::{self, LockMode, Status};
use postrider::{Database, Schema};
use postrider_testkit::TestDatabase;
use tokio_postgres::Client;

use crate::fixture::Fixture;
use crate::maintenance::{DAY, today_of, until_dropped};
use crate::migrate::catalog;

/// The statements of the text, as a tool finds them that commits each.
pub fn statements(text: &str) -> Vec<&str> {
    text.split_inclusive("\n$run$;\n").collect()
}

/// What a schema that was migrated by the program has.
async fn applied(schema: &Schema) -> HashSet<String> {
    let db = TestDatabase::create().await;
    let mut client = db.client().await;
    migrate::apply(&mut client, schema).await.unwrap();
    objects(&client, schema).await
}

/// The catalog. The parts of an index that the program builds singly get PostgreSQL's names.
async fn objects(client: &Client, schema: &Schema) -> HashSet<String> {
    let all = catalog(client, schema).await.into_iter();
    let all = all.map(|line| line.replace("_job_history_batches", "_id_idx"));
    let all = all.map(|line| line.replace("_job_failed", "_subscription_id_id_idx1"));
    all.map(|line| line.replace("_job_history_of_key", "_key_tenant_idx")).collect()
}

async fn expect_same(client: &Client, schema: &Schema, applied: &HashSet<String>, what: &str) {
    assert_eq!(migrate::status(client, schema).await.unwrap(), Status::Current, "{what}");
    let found = objects(client, schema).await;
    let differences: Vec<_> = found.symmetric_difference(applied).collect();
    assert!(differences.is_empty(), "{what}: {differences:#?}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn the_printed_sql_makes_what_the_migration_makes_and_nothing_when_it_runs_again() {
    for name in ["postrider", "it's \"quoted\"", "{text}{quote}$run$"] {
        let schema = Schema::new(name).unwrap();
        let applied = applied(&schema).await;
        assert!(applied.len() > 400, "only {} lines", applied.len());
        let db = TestDatabase::create().await;
        let client = db.client().await;
        for round in ["at first", "again"] {
            client.batch_execute(&migrate::print(&schema)).await.unwrap();
            expect_same(&client, &schema, &applied, &format!("{name}, {round}")).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn the_printed_sql_brings_a_schema_of_any_version_up_to_date_in_any_number_of_transactions() {
    let schema = Schema::default();
    let applied = applied(&schema).await;
    let text = migrate::print(&schema);
    let all = statements(&text);
    assert!(all.len() > 28, "{} statements", all.len());
    for version in [0, 1, 13, 26, 31] {
        for in_one in [true, false] {
            let db = TestDatabase::create().await;
            let client = db.client().await;
            for statement in &all[..=version] {
                client.batch_execute(statement).await.unwrap();
            }
            if in_one {
                client.batch_execute(&format!("begin; {text} commit")).await.unwrap();
            } else {
                for statement in &all {
                    client.batch_execute(statement).await.unwrap();
                }
            }
            let what = format!("from version {version}, in one transaction: {in_one}");
            expect_same(&client, &schema, &applied, &what).await;
        }
    }
}

#[test]
fn the_printed_sql_does_not_upgrade_its_lock_after_building_an_index() {
    let text = migrate::print_from(&Schema::default(), 42).unwrap();
    let (before, _) = text.split_once("create index if not exists job_next").unwrap();
    assert!(before.ends_with(".job in access exclusive mode;\n"), "{before}");
}

/// The strongest lock of this transaction on each of the tables $1, if it blocks writers. A
/// partition is left out if its parent is locked too.
const BLOCKING_LOCKS: &str = "
    with held as (
      select relation, mode,
        array_position('{ShareLock,ShareRowExclusiveLock,ExclusiveLock,AccessExclusiveLock}', mode)
          as strength
      from pg_locks where pid = pg_backend_pid())
    select distinct on (c.oid) c.relname || ' ' || h.mode from held h
    join pg_class c on c.oid = h.relation and c.oid = any($1)
    where h.strength > 0 and not exists (select from pg_inherits i
      join held p on p.relation = i.inhparent and p.strength > 0 where i.inhrelid = c.oid)
    order by c.oid, h.strength desc";

#[tokio::test]
async fn the_plan_names_exactly_the_blocking_locks_that_each_migration_takes() {
    let schema = Schema::default();
    let db = TestDatabase::create().await;
    let client = db.client().await;
    let text = migrate::print(&schema);
    let all = statements(&text);
    client.batch_execute(all[0]).await.unwrap();
    let tables = "select array_agg(oid) from pg_class
        where relnamespace = 'postrider'::regnamespace and relkind in ('r', 'p')";
    for (version, statement) in (1..=migrate::version()).zip(&all[1..]) {
        let plan = migrate::plan(&client, &schema).await.unwrap();
        assert_eq!(plan.from_version, version - 1);
        let step = plan.steps.iter().find(|step| !step.name.starts_with("index")).unwrap();
        let blocking = step.locks.iter().filter(|lock| lock.mode >= LockMode::Share);
        let planned: HashSet<String> =
            blocking.map(|lock| format!("{} {:?}Lock", lock.table, lock.mode)).collect();
        let tables: Vec<u32> = client.query_one(tables, &[]).await.unwrap().get(0);
        client.batch_execute(&format!("begin; {statement}")).await.unwrap();
        let rows = client.query(BLOCKING_LOCKS, &[&tables]).await.unwrap();
        let mut taken: HashSet<String> = rows.iter().map(|row| row.get(0)).collect();
        // Only the printed script builds the indexes of a migration in its transaction.
        let indexes = plan.steps.iter().take_while(|step| step.name.starts_with("index"));
        for lock in indexes.flat_map(|step| &step.locks) {
            taken.remove(&format!("{} ShareLock", lock.table));
        }
        assert_eq!(planned, taken, "{}", step.name);
        client.batch_execute("commit").await.unwrap();
    }
}

#[tokio::test]
async fn a_partial_script_rejects_an_older_schema_and_resumes_after_a_crash() {
    let schema = Schema::default();
    let db = TestDatabase::create().await;
    let client = db.client().await;
    let whole = migrate::print(&schema);
    let partial = migrate::print_from(&schema, 26).unwrap();
    assert!(partial.contains("-- Migration 27,") && !partial.contains("-- Migration 26,"));
    assert!(migrate::print_from(&schema, migrate::version() + 1).is_err());
    let error = client.batch_execute(&partial).await.unwrap_err();
    assert!(error.as_db_error().unwrap().message().contains("starts at 26"), "{error:?}");
    assert_eq!(migrate::status(&client, &schema).await.unwrap(), Status::Missing);

    client.batch_execute(&statements(&whole)[..=26].concat()).await.unwrap();
    let tool = db.client().await;
    let steps = statements(&partial);
    tool.batch_execute(&steps[..4].concat()).await.unwrap();
    let crash = format!("{} select pg_terminate_backend(pg_backend_pid())", steps[4]);
    tool.batch_execute(&crash).await.unwrap_err();
    assert_eq!(migrate::plan(&client, &schema).await.unwrap().from_version, 29);
    client.batch_execute(&partial).await.unwrap();
    expect_same(&client, &schema, &applied(&schema).await, "from 26").await;
    assert!(migrate::plan(&client, &schema).await.unwrap().steps.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_printed_sql_leaves_a_newer_schema_alone() {
    let fixture = Fixture::new().await;
    fixture.sql("update postrider.function_set set schema_version = 999, revision = 0").await;
    let refused = fixture.client.batch_execute(&migrate::print(&Schema::default())).await;
    let refused = refused.unwrap_err();
    let message = refused.as_db_error().unwrap().message();
    assert!(message.contains("999"), "{message}");
    assert_eq!(fixture.count("select revision::bigint from postrider.function_set").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_may_migrate_and_run_an_engine_who_may_create_nothing_else_in_the_database() {
    let db = TestDatabase::create().await;
    let dba = db.client().await;
    let owner = format!("owner_{}", db.name());
    dba.batch_execute(&format!(
        "create role {owner} login password 'p';
         revoke all on database {} from public;
         grant connect on database {0} to {owner};
         create schema postrider authorization {owner}",
        db.name()
    ))
    .await
    .unwrap();
    let url = db.url();
    let (_, place) = url.split_once('@').unwrap();
    let database = Database::new(&format!("postgres://{owner}:p@{place}")).unwrap().pool_size(16);
    let mut client = database.connect().await.unwrap();
    migrate::apply(&mut client, &Schema::default()).await.unwrap();
    let fixture = Fixture { db, client, recorder: postrider::Recorder::default() };
    fixture.declare(&["a.b"]).await;
    fixture.sql("select postrider.record('a.b', 'owed')").await;
    // Only the rounds of this test maintain, so no statement is left running at the shutdown.
    let engine = postrider::Engine::builder(database).without_relay().without_maintenance();
    let engine = engine.start().await.unwrap();
    engine.advance_clock(9 * DAY);
    until_dropped(&fixture, &engine, "event").await;
    assert_eq!(fixture.count(&today_of("event")).await, 0);
    assert_eq!(fixture.count("select count(*) from postrider.event").await, 1);
    engine.shutdown().await;
    // This locks every partition, which can fail beside other tests. A leftover role is harmless.
    let _ = dba.batch_execute(&format!("drop owned by {owner} cascade; drop role {owner}")).await;
}
