//! Commits that notify are serialized, so writers notify only while a relay sleeps. These tests
//! check that many concurrent transactions send no notification.

use postrider::NewEvent;

use crate::fixture::Fixture;
use crate::notifications::Ear;

const WRITERS: usize = 64;
const EVENTS: usize = 5;

/// Commits from many connections at once, one event in each transaction.
async fn write_from_everywhere(fixture: &Fixture, before: &str) {
    let mut writers = tokio::task::JoinSet::new();
    for writer in 0..WRITERS {
        let mut client = fixture.db.client().await;
        let recorder = fixture.recorder.clone();
        client.batch_execute(before).await.unwrap();
        writers.spawn(async move {
            for n in 0..EVENTS {
                let event = NewEvent::new("a.b", format!("x{writer}.{n}")).unwrap();
                recorder.record(&mut client, &event).await.unwrap();
            }
        });
    }
    while let Some(ended) = writers.join_next().await {
        ended.unwrap();
    }
    let recorded = fixture.count("select count(*) from postrider.event").await;
    assert_eq!(recorded, i64::try_from(WRITERS * EVENTS).unwrap());
}

#[tokio::test(flavor = "multi_thread")]
async fn sixty_four_writers_do_not_notify_while_the_relay_is_awake() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let mut ear = Ear::new(&fixture).await;
    write_from_everywhere(&fixture, "").await;
    assert!(ear.heard().await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn sixty_four_writers_with_wake_ups_disabled_let_a_relay_sleep() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let sleeper = fixture.db.client().await;
    let wake_lock = "select pg_advisory_lock(bell) from postrider.wake_keys()";
    sleeper.batch_execute(wake_lock).await.unwrap();
    let mut ear = Ear::new(&fixture).await;
    write_from_everywhere(&fixture, "set postrider.wake = off").await;
    assert!(ear.heard().await.is_empty());
}
