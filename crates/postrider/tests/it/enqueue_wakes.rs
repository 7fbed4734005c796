//! How workers learn of an enqueued job: writers notify only while a relay sleeps.

use std::time::Duration;

use postrider::{Awaited, Job, NewJob};
use serde_json::Value;

use crate::enqueue::kind;
use crate::fixture::{Fixture, PATIENCE};
use crate::notifications::Ear;
use crate::statement::Statement;

const LONG: Duration = Duration::from_secs(3600);
/// The wake lock is held: the leader sleeps.
const ASLEEP: &str = "select count(*) from pg_locks where locktype = 'advisory' and granted
    and mode = 'ExclusiveLock' and database = (
      select oid from pg_database where datname = current_database())
    and (classid::bigint << 32) | objid::bigint = (select bell from postrider.wake_keys())";

#[tokio::test(flavor = "multi_thread")]
async fn a_worker_outside_the_relays_process_is_woken_without_polling() {
    let mut fixture = Fixture::new().await;
    let relay = fixture.engine().poll_interval(LONG).start().await.unwrap();
    let handled = async |_: Job<Value>| ();
    let worker = fixture.engine().without_relay().poll_interval(LONG);
    let worker = worker.handle(kind("k"), handled).start().await.unwrap();
    for round in 0..5 {
        fixture.wait_count(ASLEEP, 1).await;
        let id = fixture.enqueue(&NewJob::new("k").unwrap()).await.job_id();
        let waited = worker.await_job(id, PATIENCE).await.unwrap();
        assert!(matches!(waited, Awaited::Done(_)), "round {round}: nobody woke the worker");
    }
    worker.shutdown().await;
    relay.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_enqueued_without_a_notification_is_announced_when_the_relay_sleeps() {
    let fixture = Fixture::new().await;
    let handled = async |_: Job<Value>| ();
    let worker = fixture.engine().without_relay().poll_interval(LONG);
    let worker = worker.handle(kind("k"), handled).start().await.unwrap();
    // No relay has the wake lock, so nothing notifies.
    let mut writer = fixture.db.client().await;
    let mut silent = writer.transaction().await.unwrap();
    let job = NewJob::new("k").unwrap();
    let id = fixture.recorder.enqueue(&mut silent, &job).await.unwrap().job_id();
    silent.commit().await.unwrap();
    let relay = fixture.engine().poll_interval(LONG).start().await.unwrap();
    let waited = worker.await_job(id, PATIENCE).await.unwrap();
    assert!(matches!(waited, Awaited::Done(_)), "nobody told the worker");
    relay.shutdown().await;
    worker.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn enqueueing_notifies_only_while_a_relay_sleeps() {
    let mut fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    let (client, mut connection) =
        tokio_postgres::connect(&fixture.db.url(), tokio_postgres::NoTls).await.unwrap();
    let (heard, mut words) = tokio::sync::mpsc::unbounded_channel();
    tokio::spawn(async move {
        while let Some(Ok(message)) =
            std::future::poll_fn(|context| connection.poll_message(context)).await
        {
            if let tokio_postgres::AsyncMessage::Notification(notice) = message {
                let _ = heard.send(notice.payload().to_owned());
            }
        }
    });
    let channel = fixture.texts("select channel from postrider.wake_keys()").await.remove(0);
    client.batch_execute(&format!("listen {channel}")).await.unwrap();
    let job = NewJob::new("k").unwrap();
    fixture.enqueue(&job).await;
    let wake_lock = "select pg_advisory_lock(bell) from postrider.wake_keys()";
    let sleeper = fixture.db.client().await;
    sleeper.batch_execute(wake_lock).await.unwrap();
    fixture.enqueue(&job.clone().delay(LONG)).await;
    fixture.enqueue(&job).await;
    client.batch_execute(&format!("notify {channel}, 'end'")).await.unwrap();
    let mut found = Vec::new();
    while found.last().is_none_or(|word| word != "end") {
        found.push(words.recv().await.unwrap());
    }
    assert_eq!(found, ["enqueued", "end"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_leader_announces_silent_jobs_only_if_enough_have_come() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    fixture.sql("select postrider.enqueue('k') from generate_series(1, 3)").await;
    let mut ear = Ear::new(&fixture).await;

    for (arguments, heard) in [("id_min => 4", &[][..]), ("id_min => 3", &["due"])] {
        let row = Statement::named("jobs_announce").query_one(&fixture.client, arguments).await;
        assert_eq!(row.get::<_, i64>("newest_id"), 3);
        assert_eq!(ear.heard().await, heard, "{arguments}");
    }
}
