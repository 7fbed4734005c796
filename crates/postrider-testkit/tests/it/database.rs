//! Databases for tests.

use crate::text;
use postrider_testkit::{TestDatabase, TestServer, wait_until};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

#[tokio::test]
async fn each_test_gets_a_separate_database() {
    let (one, two) = tokio::join!(TestDatabase::create(), TestDatabase::create());
    assert_ne!(one.name(), two.name());
    let client = one.client().await;
    assert_eq!(text(&client, "select current_database()::text").await, one.name());
    client.batch_execute("create table t ()").await.unwrap();
    two.client().await.batch_execute("create table t ()").await.unwrap();
}

#[tokio::test]
async fn a_dropped_database_is_gone_even_with_an_open_session() {
    let database = TestDatabase::create().await;
    let url = database.url();
    let client = database.client().await;
    database.drop().await;
    assert!(client.batch_execute("select 1").await.is_err());
    assert!(tokio_postgres::connect(&url, tokio_postgres::NoTls).await.is_err());
}

/// Returns a key that no earlier run has used, even on a long-lived server.
fn new_key(name: &str) -> String {
    let now = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap();
    format!("{name} {} {}", std::process::id(), now.as_nanos())
}

#[tokio::test]
async fn a_template_is_prepared_once_and_copied_for_each_test() {
    let key = new_key("once");
    let prepared = AtomicUsize::new(0);
    let prepare = async |url: String| {
        prepared.fetch_add(1, Ordering::SeqCst);
        let (client, connection) =
            tokio_postgres::connect(&url, tokio_postgres::NoTls).await.unwrap();
        tokio::spawn(connection);
        client.batch_execute("create table t as select 'prepared' as word").await.unwrap();
        // The session stays open for ever, which must not matter.
        std::mem::forget(client);
    };
    let (one, two, three) = tokio::join!(
        TestDatabase::create_from_template(&key, prepare),
        TestDatabase::create_from_template(&key, prepare),
        TestDatabase::create_from_template(&key, prepare),
    );
    assert_eq!(prepared.load(Ordering::SeqCst), 1);
    for database in [&one, &two, &three] {
        assert_eq!(text(&database.client().await, "select word from t").await, "prepared");
    }
}

#[tokio::test]
async fn a_preparation_that_failed_is_tried_again() {
    let key = new_key("again");
    let failing = tokio::spawn({
        let key = key.clone();
        async move {
            TestDatabase::create_from_template(&key, async |_| panic!("this is on purpose")).await
        }
    });
    assert!(failing.await.unwrap_err().is_panic());
    let database = TestDatabase::create_from_template(&key, async |_| ()).await;
    database.client().await.batch_execute("select 1").await.unwrap();
}

#[tokio::test]
async fn crashing_a_dedicated_server_does_not_affect_the_shared_one() {
    let mut own = TestServer::own().await;
    assert_ne!(own.url(), TestServer::shared().await);
    own.kill_hard().await;
    TestDatabase::create().await.client().await.batch_execute("select 1").await.unwrap();
}

#[tokio::test]
async fn only_a_temporary_database_goes_with_its_value() {
    let (kept, temporary) = tokio::join!(TestDatabase::create(), TestDatabase::create());
    let kept_url = kept.url();
    let name = temporary.name().to_owned();
    let client = kept.client().await;
    drop((kept, temporary.temporary()));
    wait_until("the temporary database is gone", Duration::from_secs(120), async || {
        let found = client.execute("select from pg_database where datname = $1", &[&name]).await;
        (found.unwrap() == 0).then_some(()).ok_or("it is there".to_owned())
    })
    .await;
    assert!(tokio_postgres::connect(&kept_url, tokio_postgres::NoTls).await.is_ok());
}
