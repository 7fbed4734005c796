//! Entries that were trimmed before they were read.
//!
//! Nothing is trimmed unless asked for. Where it is, `check` tells what groups have lost, and a
//! consumer that takes over after a crash is rid of entries without a body, and applies the rest
//! once.

use postrider::Inbox;
use redis::streams::{StreamAutoClaimReply, StreamId};

use crate::conformance::Rig as _;
use crate::engine::Outbox;
use crate::redis::Redis;
use crate::support::{deliver, numbered};

/// About as many entries stay; Redis trims whole nodes of 100.
const LENGTH_MAX: &str = "100";

async fn ask<T: redis::FromRedisValue>(redis: &Redis, command: &str) -> T {
    let mut words = command.split(' ');
    let mut asked = redis::cmd(words.next().unwrap());
    for word in words {
        asked.arg(word.replace("KEY", &redis.stream));
    }
    asked.query_async(&mut redis.connection.clone()).await.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_trimmed_unless_asked_for_and_then_the_loss_is_told() {
    let redis = Redis::new().await;
    let sink = redis.sink().open(&redis.settings(&redis.address())).unwrap();
    deliver(&*sink, &numbered(500)).await;
    assert_eq!(redis.received().await.len(), 500);
    ask::<()>(&redis, "XGROUP CREATE KEY slow 0").await;
    let said = sink.check().await.unwrap();
    assert!(said.ends_with("has 500 entries"), "{said}");

    let mut settings = redis.settings(&redis.address());
    settings.set("length_max", LENGTH_MAX);
    let sink = redis.sink().open(&settings).unwrap();
    deliver(&*sink, &numbered(100)).await;
    let left = redis.received().await.len();
    assert!((100..=200).contains(&left), "{left} are left");
    let lost = 600 - left;
    let said = sink.check().await.unwrap();
    let expected = format!("{lost} were trimmed before the group `slow` read them");
    assert!(said.contains(&expected), "{said}");
}

/// Takes over what the dead consumer had, applies it once, and returns the ids of entries that have
/// no body any more; Redis takes those off the list of what is pending.
async fn take_over(redis: &Redis, outbox: &mut Outbox) -> Vec<String> {
    let (mut start, mut without_body) = ("0-0".to_owned(), Vec::new());
    loop {
        let command = format!("XAUTOCLAIM KEY group second 0 {start} COUNT 50");
        let reply: StreamAutoClaimReply = ask(redis, &command).await;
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

/// Applies an event in one transaction with its mark, and then acknowledges it.
async fn apply(redis: &Redis, outbox: &mut Outbox, entry: &StreamId) {
    let id: String = entry.get("ce-id").unwrap();
    let work = async |transaction: &mut tokio_postgres::Transaction<'_>| {
        transaction.execute("insert into public.effect values ($1)", &[&id]).await.unwrap();
        Ok::<(), postrider::Error>(())
    };
    let acknowledge = async || {
        assert_eq!(ask::<i64>(redis, &format!("XACK KEY group {}", entry.id)).await, 1);
        Ok(())
    };
    let inbox = Inbox::new("group").unwrap();
    inbox.consume(&mut outbox.client, id.as_str(), work, acknowledge).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_consumer_that_takes_over_is_rid_of_entries_without_a_body_and_goes_on() {
    let (redis, mut outbox) = (Redis::new().await, Outbox::new().await);
    outbox.client.batch_execute("create table public.effect (id text)").await.unwrap();
    let mut settings = redis.settings(&redis.address());
    settings.set("length_max", LENGTH_MAX);
    let sink = redis.sink().open(&settings).unwrap();
    deliver(&*sink, &numbered(100)).await;
    ask::<()>(&redis, "XGROUP CREATE KEY group 0").await;
    // The first consumer reads all, applies ten, acknowledges none of them, and dies.
    let read = "XREADGROUP GROUP group first COUNT 1000 STREAMS KEY >";
    ask::<redis::Value>(&redis, read).await;
    for entry in &redis.received().await[..10] {
        let sql = "select postrider.first_time('group', $1::text)";
        outbox.client.execute(sql, &[&entry.headers["id"]]).await.unwrap();
        outbox
            .client
            .execute("insert into public.effect values ($1)", &[&entry.headers["id"]])
            .await
            .unwrap();
    }
    // Five times the cap comes after it.
    deliver(&*sink, &numbered(400)).await;
    let without_body = take_over(&redis, &mut outbox).await;
    assert_eq!(without_body.len(), 100, "all that was pending is trimmed by now");
    ask::<redis::Value>(&redis, &read.replace("first", "second")).await;
    for _ in 0..2 {
        assert_eq!(take_over(&redis, &mut outbox).await, Vec::<String>::new());
    }
    let pending: (i64, redis::Value, redis::Value, redis::Value) =
        ask(&redis, "XPENDING KEY group").await;
    assert_eq!(pending.0, 0, "nothing is stuck");
    let sql = "select count(*), count(distinct id) from public.effect";
    let row = outbox.client.query_one(sql, &[]).await.unwrap();
    let expected = i64::try_from(redis.received().await.len() + 10).unwrap();
    assert_eq!((row.get::<_, i64>(0), row.get::<_, i64>(1)), (expected, expected));
}
