//! The wake lock: writers notify only while a relay sleeps.

use std::time::Duration;

use postrider::EngineBuilder;
use postrider_testkit::wait_until;

use crate::fixture::{Fixture, PATIENCE};
use crate::notifications::Ear;

/// Long enough that nothing in these tests is found by looking without being woken.
const NEVER: Duration = Duration::from_secs(3600);

fn sleepy(fixture: &Fixture) -> EngineBuilder {
    fixture.engine().poll_interval(NEVER)
}

/// Which backends hold (or wait for) a lock of the schema.
fn holders(key: &str, granted: bool) -> String {
    format!(
        "select l.pid::bigint from pg_locks l, postrider.wake_keys() k
         where l.locktype = 'advisory' and l.granted = {granted} and l.objsubid = 1
           and l.mode = 'ExclusiveLock'
           and l.database = (select oid from pg_database where datname = current_database())
           and (l.classid::bigint << 32) | l.objid::bigint = k.{key}"
    )
}

/// Waits until a backend holds the lock and returns it.
pub(crate) async fn held(fixture: &Fixture, key: &str) -> i64 {
    wait_until("the lock is held", PATIENCE, async || {
        let rows = fixture.client.query(&holders(key, true), &[]).await.unwrap();
        rows.first().map(|row| row.get(0)).ok_or(format!("nobody holds {key}"))
    })
    .await
}

async fn one_subscription() -> Fixture {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.subscription("s", &["a.b"]).await;
    fixture
}

/// Records an event for a sleeping relay. Returns the backend that held the wake lock, and the
/// notifications of the event, up to that of its fan-out.
///
/// A relay that holds the lock may still wake for another reason. The writer is then silent, so
/// another event is recorded.
async fn record_while_asleep(fixture: &mut Fixture) -> (i64, Vec<(String, i32)>) {
    for _ in 0..10 {
        let mut ear = Ear::new(fixture).await;
        let wake_lock = held(fixture, "bell").await;
        fixture.record("a.b", "x").await;
        let mut words = Vec::new();
        wait_until("others are told", PATIENCE, async || {
            words.extend(ear.heard_from().await);
            // The engine also sends a probe when it starts, and hints for its workers.
            words.retain(|(word, _)| ["owed", "fanned", "started"].contains(&word.as_str()));
            words.iter().any(|(word, _)| word != "owed").then_some(()).ok_or(format!("{words:?}"))
        })
        .await;
        if words[0].0 == "owed" {
            return (wake_lock, words);
        }
    }
    panic!("no writer notified the sleeping relay");
}

fn texts(words: &[(String, i32)]) -> Vec<&str> {
    words.iter().map(|(word, _)| word.as_str()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_event_wakes_the_relay_that_sleeps() {
    let mut fixture = one_subscription().await;
    let engine = sleepy(&fixture).start().await.unwrap();
    for _ in 0..3 {
        let (_, words) = record_while_asleep(&mut fixture).await;
        assert_eq!(texts(&words), ["owed", "fanned"], "one notification, one answer without ids");
        let events = fixture.count("select count(*) from postrider.event").await;
        assert_eq!(fixture.count("select count(*) from postrider.job").await, events);
    }
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_immediately_handled_event_is_announced_as_started() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let (told, mut handled) = tokio::sync::mpsc::unbounded_channel();
    let subscription = postrider::Subscription::new("s", ["a.b"]).unwrap();
    let handler = move |_: postrider::Delivery| {
        let _ = told.send(());
        std::future::ready(())
    };
    let engine = sleepy(&fixture).subscribe(subscription, handler).start().await.unwrap();
    // A worker that has just looked is not offered the first ones: a batch fans them out.
    for round in 0.. {
        let (wake_lock, words) = record_while_asleep(&mut fixture).await;
        handled.recv().await.unwrap();
        if texts(&words) == ["owed", "started"] {
            assert_eq!(i64::from(words[1].1), wake_lock);
            break;
        }
        assert!(round < 100, "the connection that holds the wake lock fanned nothing out");
    }
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_writer_does_not_notify_while_no_relay_sleeps() {
    let mut fixture = one_subscription().await;
    let mut ear = Ear::new(&fixture).await;
    fixture.record("a.b", "x").await;
    assert!(ear.heard().await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_writer_notifies_while_the_wake_lock_is_held_unless_wake_ups_are_disabled() {
    let mut fixture = one_subscription().await;
    let mut ear = Ear::new(&fixture).await;
    let sleeper = fixture.db.client().await;
    let take = "select pg_advisory_lock(bell) from postrider.wake_keys()";
    sleeper.batch_execute(take).await.unwrap();
    fixture.record("a.b", "x").await;
    assert_eq!(ear.heard().await, ["owed"]);
    fixture.record_many("a.b", "x", 10).await;
    assert_eq!(ear.heard().await, ["owed"], "once for a transaction");
    fixture
        .sql("begin; set local postrider.wake = off; select postrider.record('a.b', 'y'); commit")
        .await;
    assert!(ear.heard().await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn one_relay_leads_and_another_takes_over_when_it_is_gone() {
    let mut fixture = one_subscription().await;
    let first = fixture.engine().start().await.unwrap();
    let leader = held(&fixture, "duty").await;
    let second = fixture.engine().start().await.unwrap();
    let third = fixture.engine().start().await.unwrap();
    let count = format!("select count(*) from ({}) held", holders("duty", true));
    assert_eq!(fixture.count(&count).await, 1);
    first.shutdown().await;
    let next = held(&fixture, "duty").await;
    assert_ne!(next, leader);
    let kill = format!("select pg_terminate_backend({next}::int)");
    fixture.sql(&kill).await;
    wait_until("another backend is the leader", PATIENCE, async || {
        let now = held(&fixture, "duty").await;
        (now != next).then_some(()).ok_or("not yet".to_owned())
    })
    .await;
    assert_eq!(fixture.count(&count).await, 1);
    fixture.record("a.b", "x").await;
    fixture.wait_count("select count(*) from postrider.job", 1).await;
    second.shutdown().await;
    third.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_writer_that_stays_silent_and_open_makes_the_relay_miss_nothing_and_blocks_nobody() {
    let mut fixture = one_subscription().await;
    let silent = fixture.db.client().await;
    let record = "begin; select postrider.record('a.b', 'silent')";
    silent.batch_execute(record).await.unwrap();
    let engine = sleepy(&fixture).start().await.unwrap();
    fixture.record("a.b", "other").await;
    fixture.wait_count("select count(*) from postrider.job", 1).await;
    let asleep = format!("select count(*) from ({}) held", holders("bell", true));
    assert_eq!(fixture.count(&asleep).await, 0, "the wake lock is not had while it is open");
    silent.batch_execute("commit").await.unwrap();
    fixture.wait_count("select count(*) from postrider.job", 2).await;
    held(&fixture, "bell").await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn writers_do_not_notify_while_the_woken_relay_is_working() {
    let mut fixture = one_subscription().await;
    fixture
        .sql(
            "create function wait_for_42() returns trigger language plpgsql as $$
             begin
               if exists (select from postrider.event where seq = new.event_seq and subject = 'x2')
               then perform pg_advisory_xact_lock_shared(42); end if;
               return new;
             end $$;
             create trigger wait before insert on postrider.job
               for each row execute function wait_for_42();
             select pg_advisory_lock(42);",
        )
        .await;
    let engine = sleepy(&fixture).relay_batch(1).start().await.unwrap();
    held(&fixture, "bell").await;
    // One event wakes it, the next one keeps it at work.
    fixture.record_many("a.b", "x", 2).await;
    let inside = "select count(*) from pg_locks where locktype = 'advisory' and not granted
        and database = (select oid from pg_database where datname = current_database())";
    fixture.wait_count(inside, 1).await;
    let mut ear = Ear::new(&fixture).await;
    for _ in 0..5 {
        fixture.record("a.b", "y").await;
    }
    assert!(!ear.heard().await.contains(&"owed".to_owned()));
    fixture.sql("select pg_advisory_unlock(42)").await;
    fixture.wait_count("select count(*) from postrider.job", 7).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_engine_that_idles_holds_no_transaction_and_keeps_no_snapshot() {
    let fixture = one_subscription().await;
    let one = sleepy(&fixture).start().await.unwrap();
    let two = sleepy(&fixture).start().await.unwrap();
    held(&fixture, "bell").await;
    let ours = "select count(*) from pg_stat_activity
                where datname = current_database() and application_name like 'postrider%'";
    let leader = held(&fixture, "duty").await;
    let listens = format!("{ours} and pid = {leader} and application_name like '% listen'");
    assert_eq!(fixture.count(&listens).await, 1, "the locks need no connection of their own");
    // A statement of maintenance may run at any moment; none of them stays.
    let busy = format!(
        "{ours} and (state <> 'idle' or backend_xmin is not null or backend_xid is not null)"
    );
    fixture.wait_count(&busy, 0).await;
    let open = format!("{ours} and state like 'idle in transaction%'");
    assert_eq!(fixture.count(&open).await, 0);
    one.shutdown().await;
    two.shutdown().await;
}
