//! Ordering by key while relays and workers are killed, verified from the handlers' records.
//!
//! Three relays and four workers, with 600 events, or 6,000 in the long tier.
//! `POSTRIDER_IT_ORDER_EVENTS=100000` runs the full size. There is one key per ten events, up to
//! 10,000 keys.

use std::time::Duration;

use postrider::{
    Backoff, Database, Delivery, Engine, EngineBuilder, HandlerError, OnFailure, Policy,
    Subscription,
};
use postrider_testkit::wait_until;

use crate::fixture::Fixture;
use crate::process::Process;

const EVENTS: &str = "POSTRIDER_IT_ORDER_EVENTS";
const KEYS_MAX: usize = 10_000;
/// What the processes do.
const PARTS: [&str; 4] =
    ["takes part in order", "takes part in order", "takes part in order", "works in order"];
/// How long the whole test may take, whatever its size.
const PATIENCE: Duration = Duration::from_secs(1500);

/// A process with a relay and a worker.
pub(crate) async fn takes_part(database: Database) {
    let _engine = engine(database).await.start().await.unwrap();
    std::future::pending::<()>().await;
}

/// A process with a worker alone.
pub(crate) async fn works(database: Database) {
    let _engine = engine(database).await.without_relay().start().await.unwrap();
    std::future::pending::<()>().await;
}

/// An engine that writes down what it handled. Every thirteenth delivery fails at first.
async fn engine(database: Database) -> EngineBuilder {
    let journal = std::sync::Arc::new(database.connect().await.unwrap());
    let handler = move |delivery: Delivery| {
        let journal = std::sync::Arc::clone(&journal);
        async move {
            let sql =
                "insert into handled (key, number, attempt) values ($1, $2::text::integer, $3)";
            let (key, number) = delivery.event.subject.split_once(':').unwrap();
            journal.execute(sql, &[&key, &number, &delivery.attempt]).await?;
            match delivery.attempt == 1 && delivery.event.seq % 13 == 0 {
                true => Err(HandlerError::from("at first")),
                false => Ok(()),
            }
        }
    };
    let backoff = Backoff::list([Duration::from_millis(20)]).unwrap();
    let policy = Policy { backoff, max_attempts: 100, ..Policy::default() };
    let subscription = Subscription::new("s", ["a.b"]).unwrap().policy(policy);
    Engine::builder(database)
        .lease(Duration::from_secs(2))
        .poll_interval(Duration::from_millis(100))
        .relay_batch(50)
        .relay_retry_wait(Duration::from_millis(20))
        .subscribe(subscription.in_order(OnFailure::Park), handler)
}

/// Draws keys as a Zipf distribution does, and numbers the events of each key: a row for each key,
/// locked while its event is recorded.
const RECORD: &str = "
    create table counter (key text primary key, number integer not null);
    create table handled (place bigserial, key text, number integer, attempt integer);
    create function emit(keys integer) returns void language plpgsql as $$
    declare k text := 'k' || floor(keys ^ random())::integer; n integer;
    begin
      insert into counter as c values (k, 1) on conflict (key) do update set number = c.number + 1
        returning number into n;
      perform postrider.record('a.b', k || ':' || n, key => k);
    end $$;";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn each_key_is_handled_in_order_whoever_is_killed_meanwhile() {
    let by_default = postrider_testkit::by_tier(600, 6_000);
    let events: usize = std::env::var(EVENTS).map_or(by_default, |count| count.parse().unwrap());
    let keys = i32::try_from((events / 10).min(KEYS_MAX)).unwrap();
    let writers = 4;
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.sql(RECORD).await;
    let mut processes = PARTS.map(|part| Process::start(&fixture, part));
    let mut writing = Vec::new();
    for _ in 0..writers {
        let client = fixture.db.client().await;
        writing.push(tokio::spawn(async move {
            let emit = client.prepare("select emit($1)").await.unwrap();
            for _ in 0..events / writers {
                client.execute(&emit, &[&keys]).await.unwrap();
            }
        }));
    }
    let total = i64::try_from(events / writers * writers).unwrap();
    let done = "select count(*) from postrider.job_history where state = 'completed'";
    // One is killed after each quarter, and another takes its place.
    for quarter in 1..=4 {
        wait_until("another quarter is handled", PATIENCE, async || {
            let found = fixture.count(done).await;
            (found >= total * quarter / 4).then_some(()).ok_or(format!("{found} of {total}"))
        })
        .await;
        let index = usize::try_from(quarter).unwrap() % processes.len();
        processes[index].kill();
        processes[index] = Process::start(&fixture, PARTS[index]);
    }
    for writer in writing {
        writer.await.unwrap();
    }
    fixture.wait_finished().await;
    processes.iter_mut().for_each(Process::kill);
    assert_eq!(fixture.count(done).await, total);
    let handled = "select count(*) from (select distinct key, number from handled) h";
    assert_eq!(fixture.count(handled).await, total);
    // A delivery may run again, but never after a later one of its key has begun.
    let disorder = "select count(*) from (
        select number < max(number) over (partition by key order by place) as is_late
        from handled) h where is_late";
    assert_eq!(fixture.count(disorder).await, 0);
}
