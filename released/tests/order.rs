//! Keys keep their order and their holds through the upgrades that changed how both are stored.
//!
//! In these dumps, the events from 0 to 179 wait, and `key:7` is paused. An event's data is its
//! number, and its key is that number modulo 60.

use std::collections::BTreeMap;

use crate::release::{Restored, release};

const KEYS: i64 = 60;
const PAUSED_KEY: i64 = 7;
/// How many events there are, once a test has recorded [`MORE`].
const EVENTS: i64 = 240;
const UNPAUSED: i64 = EVENTS - EVENTS / KEYS;

const MORE: &str = "select postrider.record('a', 'key:' || n % 60, to_jsonb(n))::text
    from generate_series(180, 239) n";

/// Waits until all work is done, and has the checker confirm that no job is lost or doubled.
async fn finish(restored: &Restored) {
    let left = "select 'owed' from postrider.owed union select 'job' from postrider.job";
    restored.wait_for(left, &[]).await;
    restored.program().ok(&["check"]).await.prints("no violation found");
}

#[track_caller]
fn assert_each_once_and_in_order(mut handled: Vec<i64>) {
    let mut latest = BTreeMap::new();
    for &number in &handled {
        let before = latest.insert(number % KEYS, number);
        assert!(before < Some(number), "{number} came after {before:?}");
    }

    handled.sort_unstable();
    assert_eq!(handled, Vec::from_iter(0..EVENTS));
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn the_shared_lanes_of_0_2_0_keep_their_order_and_their_holds_through_the_upgrade() {
    let restored = Restored::rare(release(69)).await;
    let program = restored.program();
    restored.texts(MORE).await;

    let tail = program.start(&["tail", "--subscription", "ordered"]);
    let events = tail.wait_for_documents(UNPAUSED as usize).await;
    assert!(events.iter().all(|event| event["key"] != "key:7"));

    program.ok(&["keys", "release", "ordered", "key:7"]).await;
    let events = tail.wait_for_documents(EVENTS as usize).await;
    finish(&restored).await;
    tail.stop().await;

    let numbers = events.iter().map(|event| event["data"].as_i64().unwrap());
    assert_each_once_and_in_order(numbers.collect());
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn the_held_keys_of_0_3_0_stay_held_through_the_upgrade() {
    let restored = Restored::rare(release(80)).await;
    let program = restored.program();
    let serve = program.serve().await;
    restored.texts(MORE).await;

    // The subscription's function writes to this table.
    restored.wait_for("select count(*)::text from sent", &[&UNPAUSED.to_string()]).await;
    let early = format!("select number::text from sent where number % {KEYS} = {PAUSED_KEY}");
    assert!(restored.texts(&early).await.is_empty());

    program.ok(&["keys", "list"]).await.prints("key:7");
    program.ok(&["keys", "release", "stream", "key:7"]).await;
    finish(&restored).await;
    serve.stop().await;

    let sent = restored.texts("select number::text from sent order by nth").await;
    assert_each_once_and_in_order(sent.iter().map(|number| number.parse().unwrap()).collect());
}
