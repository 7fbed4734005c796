//! A process that is unresponsive for longer than its lease holds no locks on the server, whatever
//! it was doing.

use std::time::Duration;

use postrider::{Database, Engine, EngineBuilder, for_tests};
use postrider_testkit::{Proxy, wait_until};
use tokio_postgres::Client;

use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::statement::Statement;
use crate::support::{Seen, eager};

const LONG: Duration = Duration::from_secs(3600);
/// The server process that holds the leadership of the relay.
const LEADER: &str = "select l.pid from pg_locks l, postrider.wake_keys() k
    where l.locktype = 'advisory' and l.granted and l.objsubid = 1
      and l.database = (select oid from pg_database where datname = current_database())
      and (l.classid::bigint << 32) | l.objid::bigint = k.duty";

/// A builder of an engine called `silent`, whose lease is long and whose line can fall silent.
fn silent(fixture: &Fixture, proxy: &Proxy) -> EngineBuilder {
    let url = proxy.url_through(&fixture.db.url());
    let database = Database::new(&url).unwrap().pool_size(16);
    Engine::builder(database).name("silent").lease(LONG).declare(event_type("a.b"))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn what_a_handler_has_locked_in_its_transaction_is_free_when_its_process_is_given_up() {
    let mut fixture = Fixture::new().await;
    fixture.sql("create table stock (number integer); insert into stock values (5)").await;
    let proxy = Proxy::to_database(&fixture.db.url()).await;
    let mut subscription = eager("s", &["a.b"], 5);
    subscription.policy.timeout_ms = i64::try_from(LONG.as_millis()).unwrap();
    let engine = silent(&fixture, &proxy)
        .queue("default", 5)
        .subscribe_in_transaction(subscription, |_, transaction| {
            Box::pin(async move {
                transaction.batch_execute("update stock set number = 4").await?;
                std::future::pending().await
            })
        })
        .start()
        .await
        .unwrap();
    fixture.record("a.b", "x").await;
    let locked = "select count(*) from pg_locks
        where relation = 'stock'::regclass and mode = 'RowExclusiveLock'";
    fixture.wait_count(locked, 1).await;
    proxy.blackhole();
    let healthy = fixture.whole_engine().start().await.unwrap();
    fixture.expire("silent").await;
    let change = fixture.client.batch_execute("update stock set number = number - 2");
    tokio::time::timeout(PATIENCE, change).await.expect("the row is free").unwrap();
    assert_eq!(fixture.count("select number::bigint from stock").await, 3);
    fixture.wait_count("select count(*) from postrider.job where state = 'pending'", 1).await;
    drop(engine);
    healthy.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn the_leadership_of_a_relay_goes_on_when_its_process_is_given_up() {
    let mut fixture = Fixture::new().await;
    let proxy = Proxy::to_database(&fixture.db.url()).await;
    let engine = silent(&fixture, &proxy).start().await.unwrap();
    let leader = async || {
        let row = fixture.client.query_opt(LEADER, &[]).await.unwrap();
        row.map(|row| row.get::<_, i32>(0))
    };
    let before = wait_until("a relay is the leader", PATIENCE, async || {
        leader().await.ok_or("none".to_owned())
    })
    .await;
    proxy.blackhole();
    let seen = Seen::default();
    let healthy = fixture
        .whole_engine()
        .subscribe(eager("s", &["a.b"], 5), seen.handler())
        .start()
        .await
        .unwrap();
    fixture.expire("silent").await;
    wait_until("another relay is the leader", PATIENCE, async || {
        leader().await.filter(|now| *now != before).map(|_| ()).ok_or("not yet".to_owned())
    })
    .await;
    fixture.record("a.b", "x").await;
    seen.wait_for(1).await;
    drop(engine);
    healthy.shutdown().await;
}

/// Runs the statement that ends silent connections, with no patience.
async fn end_silent(client: &Client) -> i64 {
    let impatient = Statement::named("silent_end").patched("'30 seconds'", "'0 seconds'");
    impatient.query_one(client, "lost_sessions => '{}'").await.get(0)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_connection_whose_answer_nobody_reads_is_ended_when_others_wait_for_it() {
    let fixture = Fixture::new().await;
    fixture.sql("create table t ()").await;
    let proxy = Proxy::to_database(&fixture.db.url()).await;
    // An administrator's, which has no session.
    let admin = Database::new(&proxy.url_through(&fixture.db.url())).unwrap();
    let client = admin.connect().await.unwrap();
    let text = for_tests::mark(&admin);
    client.batch_execute(&text).await.unwrap();
    client.batch_execute("begin; lock table t").await.unwrap();
    proxy.blackhole_in_answer(100_000);
    let reading = client.query("select repeat('x', 50000000)", &[]);
    assert!(tokio::time::timeout(Duration::from_millis(100), reading).await.is_err());
    let unread = "select count(*) from pg_stat_activity where datname = current_database()
        and wait_event = 'ClientWrite'";
    fixture.wait_count(unread, 1).await;
    assert_eq!(end_silent(&fixture.client).await, 0, "it is in nobody's way");
    let other = fixture.db.client().await;
    let waiting =
        tokio::spawn(async move { other.batch_execute("insert into t default values").await });
    let waits = "select count(*) from pg_locks where relation = 't'::regclass and not granted";
    fixture.wait_count(waits, 1).await;
    assert_eq!(end_silent(&fixture.client).await, 1);
    waiting.await.unwrap().unwrap();
}
