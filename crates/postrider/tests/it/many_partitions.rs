//! Many partitions: frequent statements lock only a few of them, and searches take turns.

use postrider::Subscription;
use postrider::admin::{EventFilter, NewReplay, Since};
use postrider_testkit::wait_until;

use crate::collect::collector;
use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::statement::Statement;

/// Creates 40 past days with an owed event each, one of them with a large payload.
const PAST: &str = "
    select postrider.make_partition('event', 'occurred_at', (now() at time zone 'UTC')::date - n)
    from generate_series(1, 40) n;
    update postrider.setting set event_retention = '50 days', inbox_retention = '60 days';
    insert into postrider.event (seq, occurred_at, id, tenant, type, subject, key, data)
    select nextval('postrider.event_seq'), now() - n * interval '24 hours', gen_random_uuid(), '',
      'a.b', n::text, 'k', to_jsonb(repeat('x', case n when 30 then 50000 else 1 end))
    from generate_series(0, 40) n;
    insert into postrider.owed select seq, occurred_at from postrider.event";

/// Counts the partitions that this session has locked.
const LOCKED: &str = "
    select count(*) from pg_locks l join pg_inherits i on i.inhrelid = l.relation
    where l.pid = pg_backend_pid() and i.inhparent = 'postrider.event'::regclass";

/// Frequent statements, each with the partitions that it locks: the ten days that `recent_event`
/// plans for. `fanout_single` takes only recent events.
const FREQUENT: [(&str, i64); 7] = [
    ("fanout_single", 4),
    ("endpoint_expand", 10),
    ("lease_jobs", 10),
    ("lease_jobs_enqueued", 0),
    ("lease_payloads", 10),
    ("lanes_fail", 10),
    ("rescue_jobs", 10),
];

#[tokio::test(flavor = "multi_thread")]
async fn events_of_any_age_are_delivered_without_locking_every_partition() {
    let fixture = Fixture::new().await;
    fixture.sql(PAST).await;
    for (name, partitions) in FREQUENT {
        let statement = Statement::named(name);
        let plan = format!(
            "begin; set local plan_cache_mode = force_generic_plan; {}; explain execute {name}{}",
            statement.prepare_as(name),
            statement.nulls()
        );
        fixture.sql(&plan).await;
        assert_eq!(fixture.count(LOCKED).await, partitions, "{name}");
        fixture.sql("rollback").await;
    }

    // A fan-out reads its events in functions, whose plans are made when they run.
    fixture.declare(&["a.b"]).await;
    fixture.sql("begin").await;
    Statement::named("routing_share").query(&fixture.client, "is_durable => false").await;
    let arguments = "above => 0, checkpoint => '{0}', events_max => 5, session => null";
    Statement::named("fanout_owed").query_one(&fixture.client, arguments).await;
    assert!(fixture.count(LOCKED).await <= 11);
    fixture.sql("rollback").await;

    fixture.sql("begin").await;
    let all = "select count(*) from postrider.owed o, postrider.event_at(o.seq, o.occurred_at)";
    assert_eq!((fixture.count(all).await, fixture.count(LOCKED).await), (41, 10));
    fixture.sql("rollback").await;

    let (handler, mut got) = collector();
    let engine = fixture.whole_engine().declare(event_type("a.b"));
    let engine = engine.subscribe(Subscription::new("s", ["**"]).unwrap(), handler);
    let engine = engine.start().await.unwrap();
    let mut ages: Vec<u8> = Vec::new();
    for _ in 0..=40 {
        ages.push(got.next().await.event.subject.parse().unwrap());
    }
    ages.sort_unstable();
    assert_eq!(ages, Vec::from_iter(0..=40));
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_search_of_many_partitions_waits_for_a_slot_and_writers_do_not() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let admin = fixture.admin().await;
    let other = fixture.db.client().await;
    let take_all = r#"select pg_advisory_lock(hashtextextended('"postrider" partition slot', n))
        from generate_series(0, current_setting('max_locks_per_transaction')::int
          * current_setting('max_connections')::int / 200) n"#;
    other.batch_execute(take_all).await.unwrap();
    assert!(admin.events(&EventFilter::default()).await.unwrap().items.is_empty());

    fixture.sql(PAST).await;
    let search = tokio::spawn(async move { admin.events(&EventFilter::default()).await });
    let waiting = "select count(*) from pg_stat_activity
        where datname = current_database() and wait_event = 'advisory'";
    wait_until("the search waits", PATIENCE, async || {
        (fixture.count(waiting).await == 1).then_some(()).ok_or("it does not".to_owned())
    })
    .await;
    fixture.record("a.b", "meanwhile").await;
    other.batch_execute("select pg_advisory_unlock_all()").await.unwrap();
    assert_eq!(search.await.unwrap().unwrap().items.len(), 42);

    other.batch_execute(&take_all.replace("series(0", "series(1")).await.unwrap();
    let admin = fixture.admin().await;
    let all = EventFilter::default();
    assert_eq!(admin.events(&all).await.unwrap().items.len(), 42, "one slot is free");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_of_a_replay_locks_only_the_partitions_of_its_days() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.sql(PAST).await;
    // The last event moves to the default partition.
    let fan_out = "delete from postrider.owed;
        update postrider.event set occurred_at = now() - interval '45 days' where subject = '40';
        insert into postrider.fanout
          (seq, occurred_at, fanned_out_at, routing_version, subscription_ids, job_ids)
        select seq, occurred_at, now(), 0, '{}', '{}' from postrider.event";
    fixture.sql(fan_out).await;
    let admin = fixture.admin().await;
    admin.create_subscription(&Subscription::new("s", ["a.b"]).unwrap()).await.unwrap();
    let new = NewReplay::new("s", Since::Beginning);
    assert_eq!(admin.preview_replay(&new, PATIENCE).await.unwrap().events, 41);
    admin.start_replay(&new).await.unwrap();
    // Six batches count, and six send.
    for _ in 0..12 {
        fixture.sql("begin; select postrider.advance_replay(0, false)").await;
        assert!(fixture.count(LOCKED).await <= 8);
        fixture.sql("commit").await;
    }
    assert_eq!(fixture.count("select count(*) from postrider.job").await, 41);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_fan_out_locks_its_tables_in_the_order_of_retention() {
    let fixture = Fixture::new().await;
    let single = Statement::named("fanout_single");
    let arguments = "above => 0, session => null, subscriptions => null";
    let relay = fixture.db.client().await;
    fixture.sql("begin; lock table only postrider.event").await;
    let fan_out = tokio::spawn(async move { single.query(&relay, arguments).await });
    let waiting = "select count(*) from pg_locks
        where not granted and pg_backend_pid() = any(pg_blocking_pids(pid))";
    wait_until("the fan-out waits", PATIENCE, async || {
        (fixture.count(waiting).await == 1).then_some(()).ok_or("it does not".to_owned())
    })
    .await;
    fixture.sql("lock table only postrider.fanout nowait; commit").await;
    fan_out.await.unwrap();
}
