//! A notification queue that fills up because a listening session stays in a transaction. Shrinking
//! the queue enough to fill it requires PostgreSQL 17. On older servers the tests only check that
//! events are handled without writer notifications and that the doctor shows queue usage.

use postrider::Schema;
use postrider::admin::{ConcernKind, Level, Limits};
use postrider_embedded::{PrivateServer, ServerOptions, find_binaries};
use postrider_testkit::wait_until;

use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::notifications::Ear;
use crate::support::{Seen, eager};
use crate::wake_lock::held;

/// Listens on the channel of the schema, and stays in a transaction.
async fn stray(fixture: &Fixture) -> tokio_postgres::Client {
    let client = fixture.db.client().await;
    let channel = fixture.texts("select channel from postrider.wake_keys()").await;
    // Apart, or it would listen from the end of the transaction on.
    client.batch_execute(&format!("listen {}", channel[0])).await.unwrap();
    client.batch_execute("begin; select 1").await.unwrap();
    client
}

#[tokio::test(flavor = "multi_thread")]
async fn with_the_wake_up_off_writers_never_notify_and_an_engine_that_looks_finds_all() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let engine = fixture
        .whole_engine()
        .poll_only()
        .declare(event_type("a.b"))
        .subscribe(eager("s", &["a.b"], 3), seen.handler())
        .start()
        .await
        .unwrap();
    let _stray = stray(&fixture).await;
    // Somebody sleeps, as far as writers can tell: they would notify.
    let sleeper = fixture.db.client().await;
    let wake_lock = "select pg_advisory_lock(bell) from postrider.wake_keys()";
    sleeper.batch_execute(wake_lock).await.unwrap();
    let mut ear = Ear::new(&fixture).await;
    fixture.record_many("a.b", "loud", 1).await;
    assert!(ear.heard().await.contains(&"owed".to_owned()), "writers would not notify");
    fixture.sql("set postrider.wake = off").await;
    for n in 0..20 {
        fixture.record_many("a.b", &format!("silent{n}."), 1).await;
    }
    assert!(!ear.heard().await.contains(&"owed".to_owned()));
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(seen.subjects("s").len(), 21);
}

/// What the doctor says of the queue.
async fn examined(fixture: &Fixture) -> (Level, String) {
    let schema = Schema::default();
    let limits = Limits::default();
    let report = postrider::admin::examine(&fixture.database(), &schema, limits).await.unwrap();
    let finding = report.findings.into_iter().find(|finding| finding.check == "notifications");
    let finding = finding.expect("the doctor looks at it");
    (finding.level, finding.found)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_doctor_shows_how_full_the_notification_queue_is() {
    let (level, found) = examined(&Fixture::new().await).await;
    assert_eq!(level, Level::Ok);
    assert!(found.starts_with("the notification queue is ") && found.contains('%'), "{found}");
}

/// Notifies nobody until `share` of the queue is in use.
async fn fill(fixture: &Fixture, share: f64) {
    // Each takes a page of the queue.
    let notify = "select pg_notify('elsewhere', repeat('x', 7900))
        where pg_notification_queue_usage() < $1";
    for _ in 0..1_000 {
        match fixture.client.query(notify, &[&share]).await {
            // The engine has taken the last page since the condition was evaluated.
            Err(error) if error.code().is_some_and(|code| code.code() == "54000") => return,
            rows => {
                if rows.unwrap().is_empty() {
                    return;
                }
            }
        }
    }
    panic!("the queue does not fill");
}

#[tokio::test(flavor = "multi_thread")]
async fn with_a_full_queue_writers_and_the_engine_go_on_and_the_doctor_warned_before() {
    if find_binaries().map_or(0, |found| found.version().major()) < 17 {
        eprintln!("not run: before PostgreSQL 17 the notification queue cannot be made small");
        return;
    }
    let options = ServerOptions::fast_and_unsafe().setting("max_notify_queue_pages", "64");
    let server = PrivateServer::start(options).await.unwrap();
    let fixture = Fixture::on(&server).await;
    let seen = Seen::default();
    // With a kind of jobs, whoever takes the wake lock has something to say.
    fixture.kinds(&["mail"]).await;
    let engine = fixture.whole_engine().declare(event_type("a.b"));
    let engine = engine.subscribe(eager("s", &["a.b"], 3), seen.handler()).start().await.unwrap();
    let leader = held(&fixture, "duty").await;
    let stuck = stray(&fixture).await;
    fill(&fixture, 0.3).await;
    assert_eq!(examined(&fixture).await.0, Level::Warning);
    fill(&fixture, 1.0).await;
    assert_eq!(examined(&fixture).await.0, Level::Problem);
    let others = fixture.client.batch_execute("notify elsewhere").await.unwrap_err();
    assert_eq!(others.code().map(tokio_postgres::error::SqlState::code), Some("54000"));
    for count in 1..=5 {
        fixture.record_many("a.b", "x", 1).await;
        fixture.sql("select postrider.enqueue('mail')").await;
        seen.wait_for(count).await;
        held(&fixture, "bell").await;
    }
    assert_eq!(held(&fixture, "duty").await, leader, "the relay kept its connection");

    // The advice of the doctor and of the alert is to end that session.
    let admin = fixture.admin().await;
    let is_concern = async || {
        let concerns = admin.attention().await.unwrap().items;
        concerns.iter().any(|concern| concern.kind == ConcernKind::NotificationQueue)
    };
    assert!(is_concern().await);
    drop(stuck);
    wait_until("the queue is empty again", PATIENCE, async || {
        let (level, found) = examined(&fixture).await;
        (level == Level::Ok && !is_concern().await).then_some(()).ok_or(found)
    })
    .await;
    engine.shutdown().await;
}
