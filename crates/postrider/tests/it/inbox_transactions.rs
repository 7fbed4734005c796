//! The inbox entry and the work commit together. Killed processes are covered in `consumers.rs`.

use std::time::Duration;

use postrider::{Consumed, Error, Inbox, Uuid};
use postrider_testkit::wait_until;
use tokio_postgres::{Client, IsolationLevel, Transaction};

use crate::fixture::{Fixture, PATIENCE};

type AnyError = Box<dyn std::error::Error + Send + Sync>;

async fn fixture() -> (Fixture, Uuid) {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.sql("create table work (id uuid)").await;
    let id = fixture.record("a.b", "s").await;
    (fixture, id)
}

async fn consume(client: &mut Client, id: Uuid, fails: bool) -> Result<Consumed, AnyError> {
    let work = async |transaction: &mut Transaction<'_>| {
        transaction.execute("insert into work values ($1)", &[&id]).await?;
        if fails { Err("it fails after its write".into()) } else { Ok(()) }
    };
    Inbox::new("worker")?.consume(client, id, work, async || Ok(())).await
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_work_leaves_no_inbox_entry_and_is_done_once_on_redelivery() {
    let (mut fixture, id) = fixture().await;
    let failed = consume(&mut fixture.client, id, true).await.unwrap_err();
    assert_eq!(failed.to_string(), "it fails after its write");
    assert_eq!(consume(&mut fixture.client, id, false).await.unwrap(), Consumed::Applied);
    for _ in 0..2 {
        let again = consume(&mut fixture.client, id, false).await.unwrap();
        assert_eq!(again, Consumed::AppliedBefore);
    }
    assert_eq!(fixture.count("select count(*) from work").await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn what_could_not_be_acknowledged_is_done_once() {
    let (mut fixture, id) = fixture().await;
    let work = async |transaction: &mut Transaction<'_>| {
        transaction.execute("insert into work values ($1)", &[&id]).await?;
        Ok::<(), AnyError>(())
    };
    let inbox = Inbox::new("worker").unwrap();
    let lost = async || Err("the broker is gone".into());
    let error = inbox.consume(&mut fixture.client, id, work, lost).await.unwrap_err();
    assert_eq!(error.to_string(), "the broker is gone");
    assert_eq!(consume(&mut fixture.client, id, false).await.unwrap(), Consumed::AppliedBefore);
    assert_eq!(fixture.count("select count(*) from work").await, 1);
}

/// Two copies of an event: the first is marked and stays open until the second waits for it.
/// Returns what the second was told.
async fn second_copy(isolation: IsolationLevel, first_commits: bool) -> Result<bool, Error> {
    let (mut fixture, id) = fixture().await;
    let inbox = Inbox::new("worker").unwrap();
    let mut client = fixture.db.client().await;
    let watcher = fixture.db.client().await;
    let mut first = fixture.client.transaction().await.unwrap();
    assert!(inbox.first_time(&mut first, id).await.unwrap());
    let second = tokio::spawn(async move {
        let builder = client.build_transaction().isolation_level(isolation);
        let mut transaction = builder.start().await.unwrap();
        let told = inbox.first_time(&mut transaction, id).await;
        if told.is_ok() {
            transaction.commit().await.unwrap();
        }
        told
    });
    wait_until("the second waits for the first", PATIENCE, async || {
        let sql = "select count(*) from pg_stat_activity
            where datname = current_database() and wait_event_type = 'Lock'";
        let found: i64 = watcher.query_one(sql, &[]).await.unwrap().get(0);
        (found == 1).then_some(()).ok_or(format!("{found} wait"))
    })
    .await;
    match first_commits {
        true => first.commit().await.unwrap(),
        false => first.rollback().await.unwrap(),
    }
    let told = tokio::time::timeout(Duration::from_secs(30), second).await.unwrap().unwrap();
    assert_eq!(fixture.count("select count(*) from postrider.inbox").await, 1);
    told
}

#[tokio::test(flavor = "multi_thread")]
async fn of_two_copies_at_once_the_second_waits_and_is_never_wrongly_the_first() {
    for isolation in [IsolationLevel::ReadCommitted, IsolationLevel::RepeatableRead] {
        assert!(second_copy(isolation, false).await.unwrap(), "the first left nothing");
        match second_copy(isolation, true).await {
            Ok(is_first) => assert!(!is_first),
            Err(error) => {
                assert!(matches!(isolation, IsolationLevel::RepeatableRead), "{error:?}");
                assert!(error.is_transient(), "{error:?}");
            }
        }
    }
}
