//! Order by key, when relays lock different events of one key at once and the later one
//! commits first, and while an event of the key fails.

use std::time::Duration;

use postrider::OnFailure;
use postrider_testkit::wait_until;
use tokio_postgres::Client;

use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::statement::Statement;
use crate::support::{Seen, eager};

/// The sequence numbers of the events of key `k` that have jobs, in order.
const OF_KEY: &str = "select coalesce(string_agg(e.subject, ' ' order by e.seq), '')
    from postrider.job j join postrider.event e on e.seq = j.event_seq where e.key = 'k'";

/// No job can be made for events about what `bad` lists.
const FAILS: &str = "
    create table bad (subject text);
    create function fail() returns trigger language plpgsql as $$ begin
      if exists (select from postrider.event e join bad b on b.subject = e.subject
        where e.seq = new.event_seq) then raise exception 'no job for this one'; end if;
      return new; end $$;
    create trigger fail before insert on postrider.job for each row execute function fail();";

const POISONED: &str =
    "select count(*) from postrider.fanout_failure where poisoned_at is not null";

/// Lets a poisoned event be tried again.
async fn requeue(fixture: &Fixture, subject: &str) {
    let sql = "update postrider.fanout_failure
        set attempts = 0, retry_at = now(), poisoned_at = null
        where seq = (select seq from postrider.event where subject = $1::text)";
    fixture.client.execute(sql, &[&subject]).await.unwrap();
}

/// Poisons the owed events about `subject`, and makes all others wait behind a failure.
async fn set_all_aside(fixture: &Fixture, subject: &str) {
    let sql = "with taken as (delete from postrider.owed returning seq)
        insert into postrider.fanout_failure
          (seq, occurred_at, tenant, key, type, is_behind, retry_at, poisoned_at, last_error)
        select seq, occurred_at, tenant, key, type, not is_bad,
          case when not is_bad then timestamptz 'infinity' end, case when is_bad then now() end, 'x'
        from taken join postrider.event using (seq), lateral (select subject = $1::text) b(is_bad)";
    fixture.client.execute(sql, &[&subject]).await.unwrap();
}

/// Waits until the key `k` has exactly these jobs.
async fn wait_for_jobs_of_key(fixture: &Fixture, subjects: &str) {
    wait_until("the key has its jobs", PATIENCE, async || {
        let found = fixture.texts(OF_KEY).await.remove(0);
        (found == subjects).then_some(()).ok_or(found)
    })
    .await;
}

/// A relay's transaction, driven by hand: it fans out `most` events and stays open.
async fn fan_out(client: &Client, most: i32) -> (i64, i64) {
    client.batch_execute("begin").await.unwrap();
    Statement::named("routing_share").query(client, "is_durable => false").await;

    let arguments =
        format!("above => 0, checkpoint => array[0], events_max => {most}, session => null");
    let row = Statement::named("fanout_owed").query_one(client, &arguments).await;
    (row.get("events"), row.get("deferred"))
}

async fn in_order(fixture: &Fixture, name: &str) {
    fixture.subscription(name, &["a.b"]).await;
    let sql = "update postrider.subscription
               set lane_by = 'key', lane_running_max = 1, lane_on_failure = 'park'";
    fixture.sql(sql).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn of_two_relays_the_later_leaves_a_key_alone_whose_earlier_event_the_other_holds() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    in_order(&fixture, "s").await;
    fixture.record_of_key("k", 1..=3).await;
    for key in ["k", "l", "m"] {
        fixture.record_of_key(key, 4..=5).await;
    }
    let one = fixture.db.client().await;
    let two = fixture.db.client().await;
    assert_eq!(fan_out(&one, 2).await, (2, 0), "k:1 and k:2");
    // The second locks k:3, k:4 and k:5 and defers them; it commits first.
    assert_eq!(fan_out(&two, 100).await, (4, 3), "those of the other keys");
    two.batch_execute("commit").await.unwrap();
    let of_key = async || fixture.texts(OF_KEY).await.remove(0);
    assert_eq!(of_key().await, "");
    one.batch_execute("commit").await.unwrap();
    assert_eq!(of_key().await, "k:1 k:2");
    assert_eq!(fan_out(&two, 100).await, (3, 0));
    two.batch_execute("commit").await.unwrap();
    assert_eq!(of_key().await, "k:1 k:2 k:3 k:4 k:5");
}

#[tokio::test(flavor = "multi_thread")]
async fn released_events_share_batches_and_keep_the_order_of_their_keys() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    in_order(&fixture, "s").await;
    fixture.sql("update postrider.subscription set batch_max = 10").await;
    // That began a change of lanes, during which no batch is made.
    fixture.sql("update postrider.subscription set lanes_change_up_to = null").await;

    let record = "select postrider.record('a.b', 'k' || n % 40) from generate_series(1, 160) n";
    fixture.sql(record).await;
    set_all_aside(&fixture, "nothing").await;

    // The first pass leaves some keys behind, so the second meets later events in its lanes.
    let client = &fixture.client;
    for limits in ["keys_max => 30, events_max => 70", "keys_max => 40, events_max => 200"] {
        fixture.sql("begin").await;
        Statement::named("routing_share").query(client, "is_durable => false").await;
        Statement::named("fanout_behind").query_one(client, limits).await;
        fixture.sql("commit").await;
    }

    let after_their_predecessor = "select count(*) from (
          select array[j.place, j.id]
            > lag(array[j.place, j.id]) over (partition by e.key order by e.seq) as is_after
          from postrider.job j
          join postrider.event e on e.seq = any(coalesce((j.batch).seqs, array[j.event_seq]))) jobs
        where is_after";
    assert_eq!(fixture.count(after_their_predecessor).await, 120);
    assert!(fixture.count("select count(batch_size) from postrider.job").await > 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn types_that_go_to_nobody_in_order_are_never_deferred() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b", "a.c"]).await;
    in_order(&fixture, "s").await;
    fixture.subscription("loose", &["a.c"]).await;
    let record = "select postrider.record('a.c', 'x', key => 'k') from generate_series(1, 4)";
    fixture.sql(record).await;
    let one = fixture.db.client().await;
    let two = fixture.db.client().await;
    assert_eq!(fan_out(&one, 2).await, (2, 0));
    assert_eq!(fan_out(&two, 100).await, (2, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_poisoned_event_holds_its_key_and_no_other_until_a_person_decides() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    in_order(&fixture, "s").await;
    fixture.sql(FAILS).await;
    fixture.sql("insert into bad values ('k:2')").await;
    fixture.record_of_key("k", 1..=4).await;
    fixture.record_of_key("l", 1..=4).await;
    let soon = Duration::from_millis(10);
    let mut engines = Vec::new();
    for _ in 0..2 {
        engines.push(fixture.engine().relay_retry_wait(soon).start().await.unwrap());
    }
    fixture.wait_count(POISONED, 1).await;
    fixture.record_of_key("k", 5..=6).await;
    fixture.record_of_key("l", 5..=6).await;
    let of_other = "select count(*) from postrider.job j
        join postrider.event e on e.seq = j.event_seq where e.key = 'l'";
    fixture.wait_count(of_other, 6).await;
    fixture.wait_fanned_out().await;
    assert_eq!(fixture.texts(OF_KEY).await, ["k:1"]);
    assert_eq!(fixture.count("select count(*) from postrider.fanout_failure").await, 5);
    // It is mended and put back: everything behind it comes after it.
    fixture.sql("truncate bad").await;
    requeue(&fixture, "k:2").await;
    wait_for_jobs_of_key(&fixture, "k:1 k:2 k:3 k:4 k:5 k:6").await;
    for engine in engines {
        engine.shutdown().await;
    }
    // Each was made only after those before it. Ids show that, but not `created_at`, which is when
    // a relay's transaction began: that may be before the predecessor's did.
    let sql = "select count(*) from postrider.job a join postrider.job b
        on a.lane_id = b.lane_id and a.place < b.place and a.id > b.id";
    assert_eq!(fixture.count(sql).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_poisoned_event_of_a_type_that_nobody_gets_in_order_holds_no_key() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b", "a.c"]).await;
    in_order(&fixture, "s").await;
    fixture.subscription("loose", &["a.c"]).await;
    fixture.sql(FAILS).await;
    fixture.sql("insert into bad values ('seen'), ('k:2')").await;
    fixture.sql("select postrider.record('a.c', 'seen', key => 'k')").await;
    let soon = Duration::from_millis(10);
    let engine = fixture.engine().relay_retry_wait(soon).start().await.unwrap();
    fixture.wait_count(POISONED, 1).await;
    // One of its own type blocks it all the same, and what waits for that one comes after it.
    fixture.record_of_key("k", 1..=3).await;
    wait_for_jobs_of_key(&fixture, "k:1").await;
    fixture.wait_count(POISONED, 2).await;
    fixture.wait_count("select count(*) from postrider.fanout_failure where is_behind", 1).await;
    fixture.sql("delete from bad where subject = 'k:2'").await;
    requeue(&fixture, "k:2").await;
    wait_for_jobs_of_key(&fixture, "k:1 k:2 k:3").await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_successor_waits_while_its_predecessor_waits_and_other_keys_go_on() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let mut subscription = eager("s", &["a.b"], 3).in_order(OnFailure::Skip);
    subscription.policy.backoff = postrider::Backoff::list([Duration::from_secs(600)]).unwrap();
    let fails = async |delivery: postrider::Delivery| match delivery.event.subject.as_str() {
        "k:1" if delivery.attempt == 1 => Err(postrider::HandlerError::from("once")),
        _ => Ok(()),
    };
    let mut engines = Vec::new();
    for _ in 0..2 {
        let builder = fixture.engine().relay_batch(5).declare(event_type("a.b"));
        let engine = builder.subscribe(subscription.clone(), seen.then(fails));
        engines.push(engine.start().await.unwrap());
    }
    fixture.record_of_key("k", 1..=10).await;
    fixture.record_of_key("l", 1..=10).await;
    seen.wait_for(11).await;
    fixture.wait_count("select count(*) from postrider.job where state = 'pending'", 10).await;
    assert_eq!(seen.runs().iter().filter(|run| run.subject.starts_with('k')).count(), 1);
    engines.iter().for_each(|engine| engine.advance_clock(Duration::from_secs(700)));
    fixture.wait_finished().await;
    for engine in engines {
        engine.shutdown().await;
    }
    let order: Vec<String> =
        seen.runs().into_iter().map(|run| run.subject).filter(|s| s.starts_with('k')).collect();
    let expected: Vec<String> =
        std::iter::once(1).chain(1..=10).map(|n| format!("k:{n}")).collect();
    assert_eq!(order, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_relay_without_new_events_releases_those_that_wait_up_to_the_next_failure() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    in_order(&fixture, "s").await;
    fixture.record_of_key("k", 1..=4).await;
    // An earlier relay resolved the event that `k:1` waited for, and stopped. `k:3` is poisoned.
    set_all_aside(&fixture, "k:3").await;
    let engine = fixture.engine().start().await.unwrap();
    wait_until("the first events are released", PATIENCE, async || {
        let found = fixture.texts(OF_KEY).await.remove(0);
        (!found.is_empty()).then_some(()).ok_or(found)
    })
    .await;
    engine.shutdown().await;
    assert_eq!(fixture.texts(OF_KEY).await, ["k:1 k:2"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_does_not_wait_for_the_same_key_of_another_tenant() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    in_order(&fixture, "s").await;
    fixture
        .sql("select postrider.record('a.b', 'k', tenant => t) from unnest('{x,y}'::text[]) t")
        .await;
    let one = fixture.db.client().await;
    let two = fixture.db.client().await;
    assert_eq!(fan_out(&one, 1).await, (1, 0));
    assert_eq!(fan_out(&two, 1).await, (1, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_thousand_blocked_keys_do_not_hide_a_key_that_is_free() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    in_order(&fixture, "s").await;
    let blocked = "select postrider.record('a.b', subject, key => 'a' || n)
        from unnest('{bad,behind}'::text[]) subject, generate_series(1, 1000) n order by subject";
    fixture.sql(blocked).await;
    fixture.record_of_key("k", 1..=1).await;
    set_all_aside(&fixture, "bad").await;
    let engine = fixture.engine().start().await.unwrap();
    wait_for_jobs_of_key(&fixture, "k:1").await;
    engine.shutdown().await;
}
