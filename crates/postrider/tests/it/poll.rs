//! The poll makes up for lost notifications, and the loops make up for a poll that does not work.

use postrider::{Delivery, Handle, Job, Subscription};
use serde_json::Value;

use crate::enqueue::kind;
use crate::fixture::{Fixture, event_type};
use crate::wake_lock::held;

async fn sleeping_engine(fixture: &Fixture) -> Handle {
    let engine = fixture
        .engine()
        .poll_interval(std::time::Duration::from_secs(1))
        .declare(event_type("a.b"))
        .subscribe(Subscription::new("s", ["a.b"]).unwrap(), async |_: Delivery| ())
        .handle(kind("k"), async |_: Job<Value>| ());
    let engine = engine.start().await.unwrap();

    held(fixture, "bell").await;
    fixture.sql("set postrider.wake = off").await;
    engine
}

/// Adds work that nothing announces, and waits until it is done.
async fn finish_unannounced_work(fixture: &Fixture) {
    for work in ["enqueue('k')", "record('a.b', 'x')", "enqueue('k')"] {
        fixture.sql(&format!("select postrider.{work}")).await;
        fixture.wait_finished().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn work_and_settings_are_found_without_a_notification() {
    let fixture = Fixture::new().await;
    let engine = sleeping_engine(&fixture).await;
    finish_unannounced_work(&fixture).await;

    fixture.sql("insert into postrider.queue (name, running_max) values ('default', 3)").await;
    fixture.wait_count("select count(*) from postrider.queue_share", 1).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn work_is_found_while_the_poll_fails() {
    let fixture = Fixture::new().await;
    let engine = sleeping_engine(&fixture).await;

    fixture.sql("alter table postrider.periodic rename to gone").await;
    finish_unannounced_work(&fixture).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn work_is_found_while_the_poll_waits_for_a_lock() {
    let fixture = Fixture::new().await;
    let engine = sleeping_engine(&fixture).await;
    let locker = fixture.db.client().await;

    locker.batch_execute("begin; lock postrider.periodic").await.unwrap();
    finish_unannounced_work(&fixture).await;
    locker.batch_execute("rollback").await.unwrap();
    engine.shutdown().await;
}
