//! The inbox: retention, privileges and accepted IDs.

use std::time::Duration;

use postrider::{Error, ErrorKind, Handle, Inbox, NewEvent, Received, Transaction, Uuid};
use postrider_testkit::wait_until;

use crate::adapters::drivers::{Driver, End, Work};
use crate::fixture::{Fixture, PATIENCE};

const DAY: Duration = Duration::from_secs(86_400);
const MARKS: &str = "select count(*) from postrider.inbox";
const DAYS: &str = "select count(*) from postrider.partitions_of('inbox')
    where day <= (now() at time zone 'UTC')::date";

/// A UUIDv7 of this moment.
fn now() -> Uuid {
    let since = std::time::UNIX_EPOCH.elapsed().unwrap();
    let millis = u64::try_from(since.as_millis()).unwrap();
    let random = Uuid::new_v4().into_bytes();
    let random: &[u8; 10] = random.first_chunk().unwrap();
    uuid::Builder::from_unix_timestamp_millis(millis, random).into_uuid()
}

async fn fixture() -> (Fixture, Handle, Uuid) {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let id = fixture.record("a.b", "s").await;
    let engine = fixture.engine().without_relay().start().await.unwrap();
    (fixture, engine, id)
}

/// Marks an event in whatever transaction it is given.
struct Mark(Uuid);

impl Work for Mark {
    type Output = Result<bool, Error>;

    async fn run<T: Transaction>(self, transaction: &mut T) -> Self::Output {
        Inbox::new("worker")?.first_time(transaction, self.0).await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_inbox_entry_is_part_of_the_transaction_with_every_driver() {
    let (fixture, engine, _) = fixture().await;
    let url = fixture.db.url();
    for driver in Driver::ALL {
        let id = now();
        for (end, is_first) in [(End::RollBack, true), (End::Commit, true), (End::Commit, false)] {
            let told = driver.run(&url, end, Mark(id)).await.unwrap();
            assert_eq!(told, is_first, "{driver:?} {end:?}");
        }
    }
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_older_than_the_inbox_retention_is_rejected() {
    let (mut fixture, engine, id) = fixture().await;
    let inbox = Inbox::new("worker").unwrap();
    assert!(inbox.first_time(&mut fixture.client, id).await.unwrap());
    engine.advance_clock(29 * DAY);
    engine.maintain().await.unwrap();
    assert!(!inbox.first_time(&mut fixture.client, id).await.unwrap(), "forgotten too early");
    // A snapshot from before: it does not see that the day goes, and must know all the same.
    let other = fixture.db.client().await;
    other.batch_execute("begin isolation level repeatable read; select 1").await.unwrap();
    engine.advance_clock(3 * DAY);
    wait_until("the day is forgotten", PATIENCE, async || {
        engine.maintain().await.unwrap();
        let left = fixture.count(DAYS).await;
        (left == 0).then_some(()).ok_or(format!("{left} days"))
    })
    .await;
    assert_eq!(fixture.count(MARKS).await, 0);
    let longer = "update postrider.setting set inbox_retention = '1000 days'";
    fixture.sql(longer).await;
    for id in [id, now()] {
        let refused = inbox.first_time(&mut fixture.client, id).await.unwrap_err();
        assert_eq!(refused.kind(), ErrorKind::Forgotten, "{refused:?}");
        let sql = "select postrider.first_time('worker', $1::uuid)";
        let refused = other.query(sql, &[&id]).await.unwrap_err();
        assert_eq!(refused.code().unwrap().code(), "PR009");
        other.batch_execute("rollback; begin isolation level repeatable read").await.unwrap();
    }
    assert_eq!(fixture.count(MARKS).await, 0, "a refusal leaves no mark");
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_open_consumer_neither_retains_old_entries_nor_is_blocked() {
    let (mut fixture, engine, id) = fixture().await;
    let inbox = Inbox::new("worker").unwrap();
    let old = Received::from("11111111-2222-4333-8444-abcdefabcdef");
    let earlier = "select to_char(now() - interval '2 days', 'YYYY-MM-DD HH24:MI:SSOF')";
    let earlier = fixture.texts(earlier).await.remove(0);
    assert!(inbox.first_time(&mut fixture.client, id).await.unwrap());
    // That day has no partition, even if the tests began before midnight.
    let in_default = old.clone().occurred_at(earlier);
    assert!(inbox.first_time(&mut fixture.client, in_default).await.unwrap());
    assert_eq!(fixture.count("select count(*) from postrider.inbox_default").await, 1);
    let mut client = fixture.db.client().await;
    let mut open = client.transaction().await.unwrap();
    let tomorrow = "select to_char(now() + interval '1 day', 'YYYY-MM-DD HH24:MI:SSOF')";
    let tomorrow = fixture.texts(tomorrow).await.remove(0);
    let newer = old.occurred_at(tomorrow);
    assert!(inbox.first_time(&mut open, newer.clone()).await.unwrap());
    // The days up to today are over, that of the open transaction is not.
    engine.advance_clock(31 * DAY);
    wait_until("old marks are gone", PATIENCE, async || {
        engine.maintain().await.unwrap();
        let left = fixture.count(MARKS).await;
        (left == 0).then_some(()).ok_or(format!("{left} marks"))
    })
    .await;
    open.commit().await.unwrap();
    assert!(!inbox.first_time(&mut fixture.client, newer).await.unwrap());
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replay_counts_as_new_only_for_consumers_that_opt_in() {
    let (mut fixture, engine, id) = fixture().await;
    let inbox = Inbox::new("worker").unwrap();
    let mut told = Vec::new();
    let plain = Received::from(id);
    let replays = ["one", "one", "two"].map(|name| plain.clone().replay(name));
    for received in [plain.clone(), plain].into_iter().chain(replays) {
        told.push(inbox.first_time(&mut fixture.client, received).await.unwrap());
    }
    assert_eq!(told, [true, false, true, false, true]);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_id_without_a_timestamp_requires_a_time_and_a_mismatched_id_is_not_recorded() {
    let (mut fixture, engine, _) = fixture().await;
    let inbox = Inbox::new("worker").unwrap();
    let random = fixture.recorder.clone();
    let event = NewEvent::new("a.b", "s").unwrap();
    let id = random.record(&mut fixture.client, &event.clone().id(Uuid::new_v4())).await.unwrap();
    let refused = inbox.first_time(&mut fixture.client, id).await.unwrap_err();
    assert_eq!((refused.kind(), refused.field()), (ErrorKind::Invalid, Some("occurred_at")));
    let old = Uuid::from_u128(0x0123_4567_89ab_7000_8000_0000_0000_0001);
    let coming = Uuid::from_u128(0xf123_4567_89ab_7000_8000_0000_0000_0001);
    for id in [old, coming] {
        let event = event.clone().id(id);
        let refused = random.record(&mut fixture.client, &event).await.unwrap_err();
        assert_eq!((refused.kind(), refused.field()), (ErrorKind::Invalid, Some("id")), "{id}");
    }
    let refused = inbox.first_time(&mut fixture.client, coming).await.unwrap_err();
    assert!(refused.to_string().contains("in the future"), "{refused}");
    random.record(&mut fixture.client, &event.id(now())).await.unwrap();
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_role_that_may_only_ask_the_inbox_needs_no_right_on_a_table() {
    let fixture = Fixture::new().await;
    let role = format!("consumer_{}", fixture.db.name());
    let grants = format!(
        "create role {role};
         grant usage on schema postrider to {role};
         grant execute on function postrider.first_time(text, text, timestamptz, text),
           postrider.first_time(text, uuid, timestamptz, text) to {role};
         set role {role}"
    );
    fixture.sql(&grants).await;
    let ask = "select postrider.first_time('c', $1::text)";
    let id = now().to_string();
    for is_first in [true, false] {
        assert_eq!(
            fixture.client.query_one(ask, &[&id]).await.unwrap().get::<_, bool>(0),
            is_first
        );
    }
    let refused = fixture.client.query(MARKS, &[]).await.unwrap_err();
    assert_eq!(refused.code().unwrap().code(), "42501");
    fixture.sql(&format!("reset role; drop owned by {role}; drop role {role}")).await;
}
