//! After days without new partitions, the default event partition is drained in batches, and no
//! event is lost or duplicated.

use postrider_embedded::{PrivateServer, ServerOptions};
use postrider_testkit::wait_until;

use crate::fixture::{Fixture, PATIENCE};
use crate::maintenance::keeper;

/// More than one piece.
const EVENTS: i64 = 25_000;

/// A database in which many events fell into the default partition, some of days before.
async fn caught() -> Fixture {
    let fixture = Fixture::new().await;
    fill_default_partition(&fixture, EVENTS).await;
    fixture
}

/// Drops the daily partitions, and stores events of today and of three days ago.
async fn fill_default_partition(fixture: &Fixture, events: i64) {
    fixture.declare(&["a.b"]).await;
    fixture
        .sql(&format!(
            "do $$ declare part text; begin
               for part in select name from postrider.partitions_of('event') loop
                 execute 'drop table postrider.' || part;
               end loop;
             end $$;
             insert into postrider.event (seq, occurred_at, id, tenant, type, subject, key, data)
               select nextval('postrider.event_seq'), now() - interval '3 days' * (n % 2),
                 gen_random_uuid(), '', 'a.b', n, 'k', '{{}}' from generate_series(1, {events}) n"
        ))
        .await;
}

const IN_NET: &str = "select count(*) from postrider.event_default";

/// Starts a server on which only the test writes and takes locks.
async fn quiet_server() -> PrivateServer {
    let options = ServerOptions::fast_and_unsafe().setting("autovacuum", "off");
    PrivateServer::start(options).await.unwrap()
}

/// Calls `make_partitions` until it returns 0. It also does that when autovacuum has locked a
/// table, so this finishes the work only on a [`quiet_server`].
async fn make_all_partitions(fixture: &Fixture) {
    while fixture.count("select postrider.make_partitions(now(), 0)::bigint").await > 0 {}
}

/// A snapshot does not list a running transaction until a newer one has ended. So this needs a
/// server on which nothing else writes.
#[tokio::test(flavor = "multi_thread")]
async fn the_event_of_the_newest_open_transaction_survives_the_emptying() {
    let server = quiet_server().await;
    let fixture = Fixture::on(&server).await;
    fill_default_partition(&fixture, 100).await;

    let writer = fixture.db.client().await;
    let maintenance = fixture.db.client().await;
    writer.batch_execute("begin; select postrider.record('a.b', 'late')").await.unwrap();

    let emptying = wait_until("the default partition is empty", PATIENCE, async || {
        maintenance.batch_execute("select postrider.empty_net()").await.unwrap();
        let left = fixture.count(IN_NET).await;
        (left == 0).then_some(()).ok_or(format!("{left} are left"))
    });
    let commit = async {
        let waiting = "select count(*) from pg_stat_activity where wait_event = 'PgSleep'";
        wait_until("the emptying waits for the writer", PATIENCE, async || {
            (fixture.count(waiting).await == 1).then_some(()).ok_or("it does not".to_owned())
        })
        .await;
        writer.batch_execute("commit").await.unwrap();
    };
    tokio::join!(emptying, commit);

    let late = "select count(*) from postrider.event where subject = 'late'";
    assert_eq!(fixture.count(late).await, 1);
    assert_eq!(fixture.count("select count(*) from postrider.event").await, 101);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn many_events_leave_the_default_partition_for_their_days_while_others_are_recorded() {
    let fixture = caught().await;
    // Numbered before the default partition is emptied, and committed when much of it was copied.
    let late = fixture.db.client().await;
    late.batch_execute("begin; select postrider.record('a.b', 'late')").await.unwrap();
    let engine = keeper(&fixture).await;
    let service = fixture.db.client().await;
    service.batch_execute("set statement_timeout = '5s'").await.unwrap();
    let mut recorded = 1;
    for _ in 0..20 {
        service.batch_execute("select postrider.record('a.b', 'quick')").await.unwrap();
        recorded += 1;
    }
    late.batch_execute("commit").await.unwrap();
    wait_until("the default partition is empty", PATIENCE, async || {
        service.batch_execute("select postrider.record('a.b', 'quick')").await.unwrap();
        recorded += 1;
        engine.maintain().await.unwrap();
        let left = fixture.count(IN_NET).await;
        (left == 0).then_some(()).ok_or(format!("{left} are left"))
    })
    .await;
    engine.shutdown().await;
    let all = "select count(distinct seq) from postrider.event";
    assert_eq!(fixture.count(all).await, EVENTS + recorded);
    assert_eq!(fixture.count("select count(*) from postrider.event").await, EVENTS + recorded);
    let days = "select count(*) from postrider.partitions_of('event') p
        where exists (select from postrider.partitions_of('fanout') f where f.day = p.day)";
    assert_eq!(fixture.count(days).await, 9, "three days ago, today and the week to come");
    let left = "select count(*) from pg_constraint where conname = 'holds_one_day'";
    assert_eq!(fixture.count(left).await, 0, "each insert would pay for it");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn copies_that_somebody_dropped_are_made_anew() {
    let fixture = caught().await;
    fixture
        .sql(
            "select postrider.make_partitions(now(), 0);
             do $$ begin
               execute 'drop table postrider.' || (select min(name) from postrider.days_apart());
             end $$",
        )
        .await;
    let engine = keeper(&fixture).await;
    wait_until("the default partition is empty", PATIENCE, async || {
        engine.maintain().await.unwrap();
        let left = fixture.count(IN_NET).await;
        (left == 0).then_some(()).ok_or(format!("{left} are left"))
    })
    .await;
    engine.shutdown().await;
    assert_eq!(fixture.count("select count(*) from postrider.event").await, EVENTS);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_few_events_on_each_of_many_expired_days_get_no_partitions() {
    let server = quiet_server().await;
    let fixture = Fixture::on(&server).await;
    let old = "insert into postrider.event (seq, occurred_at, id, tenant, type, subject, key, data)
        select nextval('postrider.event_seq'), now() - interval '1 day' * greatest(310 - n, 2),
          gen_random_uuid(), '', 'a.b', n, 'k', '{}' from generate_series(1, 5400) n";
    fixture.sql(old).await;
    make_all_partitions(&fixture).await;

    // Yesterday has a partition too if the tests began before midnight.
    let days = "select count(*) from postrider.partitions_of('event') where day < current_date - 1";
    assert_eq!((fixture.count(days).await, fixture.count(IN_NET).await), (6, 302));
    assert_eq!(fixture.count("select count(distinct seq) from postrider.event").await, 5400);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn more_retained_days_than_can_leave_together_leave_in_turns() {
    let server = quiet_server().await;
    let fixture = Fixture::on(&server).await;
    let old =
        "update postrider.setting set event_retention = '90 days', inbox_retention = '100 days';
        insert into postrider.event (seq, occurred_at, id, tenant, type, subject, key, data)
        select nextval('postrider.event_seq'), now() - interval '1 day' * (1 + n % 42),
          gen_random_uuid(), '', 'a.b', n, 'k', '{}' from generate_series(1, 42000) n";
    fixture.sql(old).await;
    make_all_partitions(&fixture).await;
    assert_eq!(fixture.count(IN_NET).await, 0);
    assert_eq!(fixture.count("select count(distinct seq) from postrider.event").await, 42_000);
}
