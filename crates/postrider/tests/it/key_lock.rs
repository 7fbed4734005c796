//! A key lock orders the events of writers that share no row.

use postrider_testkit::wait_until;

use crate::fixture::{Fixture, PATIENCE};

#[tokio::test(flavor = "multi_thread")]
async fn a_writer_that_locks_the_key_gets_its_seq_after_the_previous_writer_commits() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let first = fixture.db.client().await;
    let second = fixture.db.client().await;
    let recorder = fixture.recorder.clone();
    let mut first = first;
    let mut open = first.transaction().await.unwrap();
    recorder.lock_key(&mut open, "k", "").await.unwrap();
    let sql = "select postrider.record('a.b', 'second', key => postrider.lock_key('k'))";
    let waiting = tokio::spawn(async move { second.batch_execute(sql).await });
    // Another key and another tenant wait for nobody.
    let others = "select postrider.record('a.b', 'other', key => postrider.lock_key('l')),
        postrider.record('a.b', 'other', key => postrider.lock_key('k', 'acme'), tenant => 'acme')";
    fixture.sql(others).await;
    let blocked = "select count(*) from pg_locks l
        join pg_stat_activity a on a.pid = l.pid and a.datname = current_database()
        where l.locktype = 'advisory' and not l.granted";
    wait_until("the second writer waits", PATIENCE, async || {
        (fixture.count(blocked).await == 1).then_some(()).ok_or("it does not".to_owned())
    })
    .await;
    let event = postrider::NewEvent::new("a.b", "first").unwrap();
    recorder.record(&mut open, &event).await.unwrap();
    open.commit().await.unwrap();
    waiting.await.unwrap().unwrap();
    let order = "select subject from postrider.event where subject <> 'other' order by seq";
    assert_eq!(fixture.texts(order).await, ["first", "second"]);
}
