//! Entries that are trimmed before they are read.
//!
//! Trimming is opt-in, and `check` reports the entries that groups lost to it. A consumer that
//! takes over after a crash skips trimmed entries and applies the rest once.

use postrider::Inbox;
use redis::streams::{StreamAutoClaimReply, StreamId};

use crate::conformance::Rig as _;
use crate::engine::Outbox;
use crate::redis::Redis;
use crate::support::{deliver, numbered};

/// The approximate stream length; Redis trims whole nodes of 100 entries.
const LENGTH_MAX: &str = "100";

async fn query<T: redis::FromRedisValue>(redis: &Redis, command: &str) -> T {
    let mut words = command.split(' ');
    let mut request = redis::cmd(words.next().unwrap());
    for word in words {
        request.arg(word.replace("KEY", &redis.stream));
    }
    request.query_async(&mut redis.connection.clone()).await.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn trimming_is_opt_in_and_losses_are_reported() {
    let redis = Redis::new().await;
    let sink = redis.sink().open(&redis.settings(&redis.address())).unwrap();
    deliver(&*sink, &numbered(500)).await;
    assert_eq!(redis.received().await.len(), 500);
    query::<()>(&redis, "XGROUP CREATE KEY slow 0").await;
    let report = sink.check().await.unwrap();
    assert!(report.ends_with("has 500 entries"), "{report}");

    let mut settings = redis.settings(&redis.address());
    settings.set("length_max", LENGTH_MAX);
    let sink = redis.sink().open(&settings).unwrap();
    deliver(&*sink, &numbered(100)).await;
    let left = redis.received().await.len();
    assert!((100..=200).contains(&left), "{left} are left");
    let lost = 600 - left;
    let report = sink.check().await.unwrap();
    let expected = format!("{lost} were trimmed before the group `slow` read them");
    assert!(report.contains(&expected), "{report}");
}

/// Claims and applies the dead consumer's pending entries. Returns the ids of trimmed entries,
/// which Redis removes from the pending list.
async fn take_over(redis: &Redis, outbox: &mut Outbox) -> Vec<String> {
    let mut start = "0-0".to_owned();
    let mut without_body = Vec::new();
    loop {
        let command = format!("XAUTOCLAIM KEY group second 0 {start} COUNT 50");
        let reply: StreamAutoClaimReply = query(redis, &command).await;
        for entry in &reply.claimed {
            apply(redis, outbox, entry).await;
        }
        without_body.extend(reply.deleted_ids);
        if reply.next_stream_id == "0-0" {
            return without_body;
        }
        start = reply.next_stream_id;
    }
}

/// Applies an event in the same transaction as its inbox record, then acknowledges it.
async fn apply(redis: &Redis, outbox: &mut Outbox, entry: &StreamId) {
    let id: String = entry.get("ce-id").unwrap();
    let work = async |transaction: &mut tokio_postgres::Transaction<'_>| {
        transaction.execute("insert into public.effect values ($1)", &[&id]).await.unwrap();
        Ok::<(), postrider::Error>(())
    };
    let acknowledge = async || {
        assert_eq!(query::<i64>(redis, &format!("XACK KEY group {}", entry.id)).await, 1);
        Ok(())
    };
    let inbox = Inbox::new("group").unwrap();
    inbox.consume(&mut outbox.client, id.as_str(), work, acknowledge).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_consumer_that_takes_over_skips_trimmed_entries() {
    let redis = Redis::new().await;
    let mut outbox = Outbox::new().await;
    outbox.client.batch_execute("create table public.effect (id text)").await.unwrap();
    let mut settings = redis.settings(&redis.address());
    settings.set("length_max", LENGTH_MAX);
    let sink = redis.sink().open(&settings).unwrap();
    deliver(&*sink, &numbered(100)).await;
    query::<()>(&redis, "XGROUP CREATE KEY group 0").await;
    // The first consumer reads all, applies ten, acknowledges none of them, and dies.
    let read = "XREADGROUP GROUP group first COUNT 1000 STREAMS KEY >";
    query::<redis::Value>(&redis, read).await;
    for entry in &redis.received().await[..10] {
        let sql = "select postrider.first_time('group', $1::text)";
        outbox.client.execute(sql, &[&entry.headers["id"]]).await.unwrap();
        outbox
            .client
            .execute("insert into public.effect values ($1)", &[&entry.headers["id"]])
            .await
            .unwrap();
    }
    // Bring the total to five times the limit.
    deliver(&*sink, &numbered(400)).await;
    let without_body = take_over(&redis, &mut outbox).await;
    assert_eq!(without_body.len(), 100, "all that was pending is trimmed by now");
    query::<redis::Value>(&redis, &read.replace("first", "second")).await;
    for _ in 0..2 {
        assert_eq!(take_over(&redis, &mut outbox).await, Vec::<String>::new());
    }
    let pending: (i64, redis::Value, redis::Value, redis::Value) =
        query(&redis, "XPENDING KEY group").await;
    assert_eq!(pending.0, 0, "nothing is stuck");
    let sql = "select count(*), count(distinct id) from public.effect";
    let row = outbox.client.query_one(sql, &[]).await.unwrap();
    let expected = i64::try_from(redis.received().await.len() + 10).unwrap();
    assert_eq!((row.get::<_, i64>(0), row.get::<_, i64>(1)), (expected, expected));
}
