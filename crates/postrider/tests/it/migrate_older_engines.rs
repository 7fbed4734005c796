//! Migrating beside sessions before version 0.3.0.

use std::time::Duration;

use postrider::Schema;
use postrider::migrate;
use postrider_testkit::{TestDatabase, wait_until};
use tokio_postgres::Client;

use crate::fixture::PATIENCE;
use crate::migrate_print::statements;

/// Returns a database that is migrated up to the schema version `version`.
async fn at_version(version: i32) -> TestDatabase {
    let version = usize::try_from(version).unwrap();
    let script = migrate::print(&Schema::default());
    let db = TestDatabase::create().await;
    db.client().await.batch_execute(&statements(&script)[..=version].concat()).await.unwrap();
    db
}

fn open_session(name: &str, version: &str, lease: &str) -> String {
    format!(
        "insert into postrider.session (id, name, version, runs_relay, started_at, expires_at)
         values (gen_random_uuid(), '{name}', '{version}', true, now(), now() + '{lease}');"
    )
}

async fn schema_version(client: &Client) -> i32 {
    migrate::plan(client, &Schema::default()).await.unwrap().from_version
}

#[tokio::test]
async fn only_a_live_older_engine_stops_a_migration_and_none_returns_after_it() {
    let upgrades = [(26, "0.1.0", "0.1.1"), (56, "0.1.1", "0.2.0"), (80, "0.2.0", "0.3.0")];
    for (from, older, next) in upgrades {
        migrate_beside(from, older, next).await;
    }
}

/// Migrates from the schema `from` beside engines of the release `older`, which `next` can replace.
async fn migrate_beside(from: i32, older: &str, next: &str) {
    let schema = Schema::default();
    let db = at_version(from).await;
    let mut client = db.client().await;
    let sessions = [
        open_session("live:1", older, "1 day"),
        open_session("frozen:2", older, "-1 second"),
        open_session("previous:3", "0.3.0", "1 day"),
        open_session("puller:4", "pull", "1 day"),
    ];
    client.batch_execute(&sessions.concat()).await.unwrap();

    let refused = migrate::apply(&mut client, &schema).await.unwrap_err();
    assert!(refused.to_string().ends_with(&format!("version {older} runs: live:1")), "{refused}");
    assert!(refused.hint().unwrap().contains(&format!("with version {next}")), "{refused:?}");
    let plan = migrate::plan(&client, &schema).await.unwrap();
    assert!(plan.refusal.unwrap().contains("runs: live:1; stop"));

    // A tool may continue after an error.
    let mut errors = Vec::new();
    for statement in statements(&migrate::print(&schema)) {
        errors.extend(client.batch_execute(statement).await.err());
    }
    assert!(errors[0].as_db_error().unwrap().message().ends_with("runs: live:1"), "{errors:?}");
    assert_eq!(schema_version(&client).await, from);

    let stop = "update postrider.session set ended_at = now(), end_reason = 'stopped'
        where name = 'live:1'";
    client.batch_execute(stop).await.unwrap();
    migrate::apply(&mut client, &schema).await.unwrap();

    let open = "select string_agg(name, ' ' order by name) from postrider.session
        where ended_at is null";
    let open: String = client.query_one(open, &[]).await.unwrap().get(0);
    assert_eq!(open, "previous:3 puller:4");
    let reopened = client.batch_execute(&open_session("frozen:2", older, "1 day")).await;
    assert!(reopened.unwrap_err().as_db_error().unwrap().message().contains("0.3.0 or later"));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_older_engine_that_starts_during_a_migration_stops_it() {
    start_during(57, "0.1.0").await;
    start_during(70, "0.1.1").await;
    start_during(81, "0.2.0").await;
}

/// Opens a session of the release `older` while the migration `lock_out` waits for its lock.
async fn start_during(lock_out: i32, older: &str) {
    let db = at_version(lock_out - 1).await;
    let engine = db.client().await;
    let starting = format!("begin; {}", open_session("late:1", older, "1 day"));
    engine.batch_execute(&starting).await.unwrap();

    let mut client = db.client().await;
    let (report, reports) = std::sync::mpsc::channel();
    let migration = tokio::spawn(async move {
        let progress = move |line: &str| drop(report.send(line.to_owned()));
        migrate::apply_telling(&mut client, &Schema::default(), Duration::from_hours(1), progress)
            .await
    });
    wait_until("the migration waits for the session", PATIENCE, async || {
        let name = format!("migration {lock_out}");
        let is_waiting = reports.try_iter().any(|line| line.starts_with(&name));
        is_waiting.then_some(()).ok_or_else(String::new)
    })
    .await;
    engine.batch_execute("commit").await.unwrap();

    let refused = migration.await.unwrap().unwrap_err();
    assert!(refused.to_string().ends_with("runs: late:1"), "{refused}");

    let script = migrate::print(&Schema::default());
    let statement = statements(&script)[usize::try_from(lock_out).unwrap()];
    let refused = engine.batch_execute(statement).await.unwrap_err();
    assert!(format!("{refused:?}").contains("runs: late:1"), "{refused:?}");
    assert_eq!(schema_version(&engine).await, lock_out - 1);
}
