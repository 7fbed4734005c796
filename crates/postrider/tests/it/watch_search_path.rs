//! Watch triggers do not depend on `search_path`, and survive a dump and restore.

use std::process::{Command, Stdio};

use postrider::admin::{self, Limits};
use postrider::{Database, Schema, migrate};
use postrider_testkit::{TestDatabase, TestServer};
use tokio_postgres::Client;

use crate::search_path::programs;

const MADE: &str = r#"
    insert into "Out-Box x".event_type (type) values ('a.b');
    create schema app;
    create table app."Order" (id int primary key, gone int, state text, note text);
    alter table app."Order" drop gone;
    select "Out-Box x".watch('app."Order"', 'a.b', 'order:{id}', '{state,note}', 'new')"#;

/// Writes under a path without Postrider, and with tables and functions that are called as its own.
const WRITTEN: &str = r#"
    set search_path = ''; insert into app."Order" values (1, 'new');
    set search_path = app; create temporary table event (x int);
      create temporary table owed (x int);
    create function app.format(text, anyelement) returns text language sql as 'select null::text';
    set search_path = app, pg_catalog; update "Order" set state = 'paid'"#;

async fn events(client: &Client) -> Vec<String> {
    let sql =
        r#"select data ->> 'op' || ' ' || (data -> 'new') from "Out-Box x".event order by seq"#;
    client.query(sql, &[]).await.unwrap().iter().map(|row| row.get(0)).collect()
}

/// Migrates a database into the schema `Out-Box x` and watches a table of it.
async fn watched(db: &TestDatabase) -> Client {
    let mut client = Database::new(&db.url()).unwrap().connect().await.unwrap();
    migrate::apply(&mut client, &Schema::new("Out-Box x").unwrap()).await.unwrap();
    client.batch_execute(MADE).await.unwrap();
    client
}

/// Returns what the doctor's check of the watches finds.
async fn found_by_doctor(db: &TestDatabase) -> String {
    let database = Database::new(&db.url()).unwrap();
    let schema = Schema::new("Out-Box x").unwrap();
    let report = admin::examine(&database, &schema, Limits::default()).await.unwrap();

    let findings = report.findings.into_iter();
    findings.filter(|finding| finding.check == "watches").map(|finding| finding.found).collect()
}

/// Dumps one database into another, each end with options of its own.
async fn copy(
    from: &TestDatabase,
    dumping: &'static [&'static str],
    to: &TestDatabase,
    restoring: &'static [&'static str],
) {
    let programs = programs();
    let from = from.url();
    let to = to.url();
    tokio::task::spawn_blocking(move || {
        let mut dump = Command::new(programs.join("pg_dump"))
            .args(["--format=custom", "--dbname", &from])
            .args(dumping)
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let restore = Command::new(programs.join("pg_restore"))
            .args(["--exit-on-error", "--dbname", &to])
            .args(restoring)
            .stdin(dump.stdout.take().unwrap())
            .output()
            .unwrap();
        assert!(dump.wait().unwrap().success());
        assert!(restore.status.success(), "{}", String::from_utf8_lossy(&restore.stderr));
    })
    .await
    .unwrap();
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn watched_tables_record_under_any_path_and_after_a_restore_on_another_server() {
    let server = TestServer::own().await;
    let from = TestDatabase::create().await;
    let to = TestDatabase::create_on(&server.url()).await;
    let client = watched(&from).await;
    client.batch_execute(WRITTEN).await.unwrap();
    let recorded = events(&client).await;
    assert_eq!(
        recorded,
        [r#"created {"note": null, "state": "new"}"#, r#"updated {"note": null, "state": "paid"}"#]
    );
    // A rename that nobody has told the watch of goes along.
    let rename = r#"alter table app."Order" rename state to status"#;
    client.batch_execute(rename).await.unwrap();
    // The roles of the one server need not be on the other.
    copy(&from, &[], &to, &["--no-owner"]).await;
    let restored = to.client().await;
    assert_eq!(events(&restored).await, recorded, "putting rows back is no change");
    restored.batch_execute(r#"update app."Order" set status = 'sent'"#).await.unwrap();
    let last = events(&restored).await.pop();
    assert_eq!(last.as_deref(), Some(r#"updated {"note": null, "state": "sent"}"#));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn a_restore_keeps_a_renamed_column_watched_but_not_one_that_has_taken_its_place() {
    let write = r#"select "Out-Box x".rewatch('app."Order"');
        insert into app."Order" values (2, 's', 'n')"#;

    for (before_dump, reported, recorded) in [
        // No write shows the watch this rename, but the next column is still at its place.
        (
            r#"alter table app."Order" rename state to status"#,
            "state is now status",
            r#"created {"note": "n", "status": "s"}"#,
        ),
        // This is the last column, so only the write tells a rename from a replacement.
        (
            r#"alter table app."Order" rename note to remark; insert into app."Order" values (1)"#,
            "note is now remark",
            r#"created {"state": "s", "remark": "n"}"#,
        ),
        (
            r#"alter table app."Order" drop note, add secret text"#,
            "watched columns have been dropped: note",
            r#"created {"state": "s"}"#,
        ),
        (
            r#"alter table app."Order" drop note, add secret text;
               insert into app."Order" values (1)"#,
            "watched columns have been dropped: note",
            r#"created {"state": "s"}"#,
        ),
        // The restore alters the new column for its grant, which a rename would do too.
        (
            r#"alter table app."Order" drop note, add secret text;
               grant select (secret) on app."Order" to public; insert into app."Order" values (1)"#,
            "watched columns have been dropped: note",
            r#"created {"state": "s"}"#,
        ),
        // The next column is at its place again, but the write has shown the watch the drop.
        (
            r#"alter table app."Order" drop state, drop note, add secret text, add note text;
               insert into app."Order" values (1)"#,
            "watched columns have been dropped: state",
            r#"created {"note": "n"}"#,
        ),
    ] {
        let from = TestDatabase::create().await;
        let to = TestDatabase::create().await;
        watched(&from).await.batch_execute(before_dump).await.unwrap();
        copy(&from, &[], &to, &[]).await;

        let found = found_by_doctor(&to).await;
        assert!(found.contains(reported), "after {before_dump}: {found}");

        let restored = to.client().await;
        restored.batch_execute(write).await.unwrap();
        assert_eq!(events(&restored).await.pop().unwrap(), recorded, "after {before_dump}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs pg_dump"]
async fn a_column_that_replaces_a_watched_one_after_a_restore_stays_unwatched() {
    let from = TestDatabase::create().await;
    let to = TestDatabase::create().await;
    watched(&from).await;
    copy(&from, &[], &to, &[]).await;

    let restored = to.client().await;
    let replace = r#"alter table app."Order" drop note, add secret text;
        insert into app."Order" values (1, 's', 'hidden')"#;
    restored.batch_execute(replace).await.unwrap();

    assert_eq!(events(&restored).await, [r#"created {"state": "s"}"#]);
    let found = found_by_doctor(&to).await;
    assert!(found.ends_with("watched columns have been dropped: note"), "{found}");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs pg_dump"]
async fn a_data_only_restore_records_events_unless_triggers_are_disabled() {
    let from = TestDatabase::create().await;
    let to = TestDatabase::create().await;
    let client = watched(&from).await;
    let restored = watched(&to).await;
    let rows = r#"insert into app."Order" values (1, 'new'), (2, 'paid')"#;
    client.batch_execute(rows).await.unwrap();
    let only_rows: &[&str] = &["--data-only", "--schema=app"];
    copy(&from, only_rows, &to, &["--data-only", "--disable-triggers"]).await;
    let count = r#"select count(*) from app."Order""#;
    assert_eq!(restored.query_one(count, &[]).await.unwrap().get::<_, i64>(0), 2);
    assert!(events(&restored).await.is_empty());
    let silently = r#"set session_replication_role = replica; delete from app."Order""#;
    restored.batch_execute(silently).await.unwrap();
    copy(&from, only_rows, &to, &["--data-only"]).await;
    assert_eq!(events(&restored).await, events(&client).await, "as the docs warn");
}
