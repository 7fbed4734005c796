//! The printed migration is plain SQL for external tools, and upgrades an existing schema wherever
//! the tool puts its transactions. Also covers the privileges that a migration needs.

use std::collections::HashSet;

use postrider::migrate::{self, Status};
use postrider::{Database, Schema};
use postrider_testkit::TestDatabase;
use tokio_postgres::Client;

use crate::fixture::Fixture;
use crate::maintenance::{DAY, today_of, until_dropped};
use crate::migrate::catalog;

/// The statements of the text, as a tool finds them that commits each.
fn statements(text: &str) -> Vec<&str> {
    text.split_inclusive("\n$run$;\n").collect()
}

/// What a schema that was migrated by the program has.
async fn applied(schema: &Schema) -> HashSet<String> {
    let db = TestDatabase::create().await;
    let mut client = db.client().await;
    migrate::apply(&mut client, schema).await.unwrap();
    catalog(&client, schema).await.into_iter().collect()
}

async fn expect_same(client: &Client, schema: &Schema, applied: &HashSet<String>, what: &str) {
    assert_eq!(migrate::status(client, schema).await.unwrap(), Status::Current, "{what}");
    let found: HashSet<String> = catalog(client, schema).await.into_iter().collect();
    let differences: Vec<_> = found.symmetric_difference(applied).collect();
    assert!(differences.is_empty(), "{what}: {differences:#?}");
}

#[tokio::test(flavor = "multi_thread")]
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
async fn the_printed_sql_brings_a_schema_of_any_version_up_to_date_in_any_number_of_transactions() {
    let schema = Schema::default();
    let (applied, text) = (applied(&schema).await, migrate::print(&schema));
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
    let (dba, owner) = (db.client().await, format!("owner_{}", db.name()));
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
    let engine = postrider::Engine::builder(database).without_relay().start().await.unwrap();
    engine.advance_clock(9 * DAY);
    until_dropped(&fixture, &engine, "event").await;
    assert_eq!(fixture.count(&today_of("event")).await, 0);
    assert_eq!(fixture.count("select count(*) from postrider.event").await, 1);
    engine.shutdown().await;
    dba.batch_execute(&format!("drop owned by {owner} cascade; drop role {owner}")).await.unwrap();
}
