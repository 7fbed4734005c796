//! Who owns a stream, and how it changes hands.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use postrider::{EngineBuilder, Handle, Job, OnFailure};
use postrider_testkit::wait_until;
use serde_json::Value;

use super::fan_out;
use super::order::record;
use super::pipelined::{Broker, backlog, to_broker};
use crate::enqueue::kind;
use crate::fixture::{Fixture, PATIENCE};

const RUNNING: &str = "select count(*) from each_job where state = 'running'";

fn engine(fixture: &Fixture, name: &str, broker: &Arc<Broker>) -> EngineBuilder {
    fixture.engine().name(name).sink(broker.sink_type())
}

/// Waits until an engine owns the stream, and until it may start jobs or may not.
async fn wait_for_owner(fixture: &Fixture, name: &str, is_clear: bool) {
    let sql = format!(
        "select count(*) from postrider.stream t join postrider.session s on s.id = t.session_id
         where s.name = '{name}' and t.rank is not null and (t.cleared_on is not null) = {is_clear}"
    );
    fixture.wait_count(&sql, 1).await;
}

/// Starts the engine `first`, whose broker hangs in its call with `a:1`, before `a:2` and `a:3`.
async fn with_busy_owner(
    change: impl FnOnce(EngineBuilder) -> EngineBuilder,
) -> (Fixture, Arc<Broker>, Handle) {
    let fixture = backlog(&to_broker(OnFailure::Block), &["a"], 3).await;
    let broker = Broker::hanging(&[], false);
    let owner = change(engine(&fixture, "first", &broker)).start().await.unwrap();
    broker.gate().wait_for(1).await;
    (fixture, broker, owner)
}

#[tokio::test(flavor = "multi_thread")]
async fn one_engine_sends_all_events_and_another_goes_on_when_it_stops() {
    let fixture = backlog(&to_broker(OnFailure::Block), &[], 0).await;
    let brokers: [Arc<Broker>; 2] = Default::default();
    let first = engine(&fixture, "first", &brokers[0]).start().await.unwrap();
    fixture.wait_count("select count(*) from postrider.stream where rank = 4", 1).await;
    let second = engine(&fixture, "second", &brokers[1]).start().await.unwrap();

    record(&fixture, (1..=2000).map(|n| format!("k{}:{n}", n % 2 * n))).await;
    fixture.wait_finished().await;
    assert_eq!(brokers[0].sent("k0"), Vec::from_iter((1..=1000).map(|n| 2 * n)));
    assert_eq!(brokers[1].calls(), 0);

    first.shutdown().await;
    record(&fixture, ["a:1".into()]).await;
    fixture.wait_finished().await;
    second.shutdown().await;
    assert_eq!(brokers[1].sent("a"), [1]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_engine_without_the_sink_fans_out_and_the_owner_hears_of_it() {
    let fixture = backlog(&to_broker(OnFailure::Block), &[], 0).await;
    let relay = fixture.engine().start().await.unwrap();
    let broker = Arc::<Broker>::default();
    let owner = engine(&fixture, "owner", &broker).without_relay().poll_interval(PATIENCE * 2);
    let owner = owner.start().await.unwrap();
    wait_for_owner(&fixture, "owner", true).await;

    for number in 1..=3 {
        record(&fixture, [format!("a:{number}")]).await;
        fixture.wait_finished().await;
    }
    relay.shutdown().await;
    owner.shutdown().await;
    assert_eq!(broker.sent("a"), [1, 2, 3]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_leader_takes_a_stream_over_but_starts_nothing_beside_its_predecessor() {
    let (fixture, broker, first) = with_busy_owner(EngineBuilder::without_relay).await;
    let second = engine(&fixture, "second", &broker).start().await.unwrap();
    wait_for_owner(&fixture, "second", false).await;

    record(&fixture, ["a:4".into(), "b:1".into()]).await;
    fixture.wait_fanned_out().await;
    assert_eq!(fixture.count(RUNNING).await, 3);
    let owner = fixture.admin().await.stream_owner("s").await.unwrap().unwrap();
    assert_eq!(owner.to_string(), "second, once the running jobs have ended");

    broker.gate().open();
    fixture.wait_finished().await;
    wait_for_owner(&fixture, "second", true).await;
    first.shutdown().await;
    second.shutdown().await;
    assert_eq!(broker.sent("a"), [1, 2, 3, 4]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_successor_starts_after_the_rescue_with_the_first_job_of_each_key() {
    let (fixture, hanging, first) = with_busy_owner(|engine| engine).await;
    let broker = Arc::<Broker>::default();
    let second = engine(&fixture, "second", &broker).start().await.unwrap();
    record(&fixture, ["a:4".into()]).await;
    fixture.wait_count(RUNNING, 4).await;

    // The lock keeps the first engine from starting a new session, as if it had been killed.
    let blocker = fixture.db.client().await;
    blocker.batch_execute("begin; select pg_advisory_xact_lock(1)").await.unwrap();
    fixture
        .sql(
            "create function public.wait() returns trigger language plpgsql
               as 'begin perform pg_advisory_xact_lock(1); return new; end';
             create trigger wait before insert on postrider.session
               for each row execute function public.wait();
             update postrider.session set ended_at = now(), end_reason = 'lost'
             where name = 'first'",
        )
        .await;
    fixture.wait_finished().await;
    assert_eq!(broker.sent("a"), [1, 2, 3, 4]);

    blocker.batch_execute("rollback").await.unwrap();
    hanging.gate().open();
    first.shutdown().await;
    second.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_that_cannot_reach_the_broker_leaves_the_stream_to_one_that_can() {
    let fixture = backlog(&to_broker(OnFailure::Block), &[], 0).await;
    let brokers: [Arc<Broker>; 2] = Default::default();
    brokers[0].is_down.store(true, Ordering::Relaxed);
    let first = engine(&fixture, "first", &brokers[0]).start().await.unwrap();
    wait_for_owner(&fixture, "first", true).await;
    let second = engine(&fixture, "second", &brokers[1]).start().await.unwrap();

    record(&fixture, (1..=3).map(|n| format!("a:{n}"))).await;
    fixture.wait_finished().await;
    first.shutdown().await;
    second.shutdown().await;
    assert_eq!(brokers[1].sent("a"), [1, 2, 3]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_run_does_not_wait_for_a_live_owner_and_serves_a_stream_without_one() {
    let (fixture, broker, owner) = with_busy_owner(|engine| engine).await;
    record(&fixture, (1..=3000).map(|n| format!("b:{n}"))).await;
    fixture.wait_fanned_out().await;

    let other = Arc::<Broker>::default();
    let run = async || {
        let run = engine(&fixture, "once", &other).run_once(PATIENCE, std::future::pending());
        tokio::time::timeout(PATIENCE / 2, run).await.unwrap().unwrap()
    };
    run().await;
    assert_eq!(other.calls(), 0);

    broker.gate().open();
    fixture.wait_finished().await;
    owner.shutdown().await;

    record(&fixture, ["c:1".into()]).await;
    fan_out(&fixture).await;
    record(&fixture, ["c:2".into()]).await;
    run().await;
    assert_eq!(other.sent("c"), [1, 2]);
    assert_eq!(fixture.count("select count(*) from postrider.job").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_owner_gets_jobs_and_only_if_it_has_received_all_its_leases() {
    let (fixture, broker, owner) = with_busy_owner(|engine| engine).await;
    let session = "(select session_id from postrider.stream)";
    let last_token = "(select max(token) from postrider.lease)";

    for (session, last_token, expected) in [
        (session, last_token, 1),
        (session, "0", 0),
        (session, "null", 0),
        ("gen_random_uuid()", last_token, 0),
    ] {
        let sql = format!(
            "begin;
             select pg_advisory_xact_lock(hashtextextended('postrider.claims', 1));
             select postrider.insert_batches(1, 2::smallint, 500, true, '{{100}}', '{{100}}',
               array[now()], array[''], '{{7}}', now(), null, null, null);
             insert into postrider.lane (id, subscription_id) values (postrider.shared_lane(1), 1)
               on conflict do nothing;
             update postrider.lane set served_at = now(), next_due_at = now();
             create temporary table claimed as select * from postrider.claim_by_key(
               {session}, 1, 500, 0, true, true, 'epoch', now(), {last_token}, '{{}}')"
        );
        fixture.sql(&sql).await;
        let leases = fixture.count("select count(lease_token) from claimed").await;
        fixture.sql("rollback").await;
        assert_eq!(leases, expected, "{session} {last_token}");
    }

    broker.gate().open();
    owner.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_keeps_to_the_limit_of_its_queue() {
    let fixture = backlog(&to_broker(OnFailure::Block), &[], 0).await;
    fixture.admin().await.limit_queue("default", Some(5)).await.unwrap();
    let broker = Broker::hanging(&[], true);
    let owner = engine(&fixture, "owner", &broker).start().await.unwrap();
    wait_for_owner(&fixture, "owner", true).await;

    record(&fixture, (1..=50).map(|n| format!("a:{n}"))).await;
    broker.gate().wait_for(1).await;
    assert!(fixture.count(RUNNING).await <= 5);

    broker.gate().open();
    fixture.wait_finished().await;
    owner.shutdown().await;
    assert_eq!(broker.sent("a"), Vec::from_iter(1..=50));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_busy_key_leaves_the_other_keys_some_slots_of_a_limited_queue() {
    let fixture = backlog(&to_broker(OnFailure::Block), &[], 0).await;
    fixture.admin().await.limit_queue("default", Some(100)).await.unwrap();
    let broker = Broker::hanging(&[], false);
    let owner = engine(&fixture, "owner", &broker).start().await.unwrap();
    wait_for_owner(&fixture, "owner", true).await;

    record(&fixture, (1..=300).map(|n| format!("a:{n}"))).await;
    broker.gate().wait_for(1).await;
    record(&fixture, ["b:1".into()]).await;
    fixture.wait_count(&format!("{RUNNING} and subject = 'b:1'"), 1).await;

    broker.gate().open();
    fixture.wait_finished().await;
    owner.shutdown().await;
    assert_eq!(broker.sent("a"), Vec::from_iter(1..=300));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fan_out_leases_its_jobs_to_the_owner_unless_an_earlier_job_may_wait() {
    let (fixture, broker, owner) = with_busy_owner(|engine| engine).await;
    let insert = |id: i64, key: &str, session: &str| {
        format!(
            "postrider.insert_batches(1, 2::smallint, 500, true, '{{{id}}}', '{{{id}}}',
               array[now()], array[''], array['{key}'], now(),
               {session}, (select max(token) from postrider.lease), '{{}}')"
        )
    };
    let pending = format!("select {}", insert(100, "b", "null"));
    let apart = format!(
        "{pending};
         select postrider.set_apart('{{100}}', array[postrider.lane_of(1, 'key', '', 'b')])"
    );

    for (before, key, leased) in
        [("", "b", 1), (&pending, "c", 0), (&apart, "b", 0), (&apart, "c", 1)]
    {
        let lock = "select pg_advisory_xact_lock(hashtextextended('postrider.claims', 1))";
        fixture.sql(&format!("begin; {lock}; {before}")).await;
        let fan_out = insert(200, key, "(select session_id from postrider.stream)");
        let started = fixture.count(&format!("select {fan_out}::int::bigint")).await;
        fixture.sql("rollback").await;
        assert_eq!(started, leased, "{key} after {before}");
    }

    broker.gate().open();
    owner.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_failover_the_owner_first_returns_the_jobs_whose_outcomes_were_lost() {
    let fixture = backlog(&to_broker(OnFailure::Block), &[], 0).await;
    let broker = Arc::<Broker>::default();
    let owner = engine(&fixture, "owner", &broker).start().await.unwrap();
    record(&fixture, ["a:1".into()]).await;
    fixture.wait_finished().await;

    // The new server has `a:1` running under a lease that the owner is done with.
    let lose_outcome = "
        update postrider.stream set cleared_on = 'the old server';
        with ended as (delete from postrider.job_history returning *),
        leased as (
          insert into postrider.lease (session_id, job_ids, claimed_at, lane_ids)
          select session_id, array[id], now(), array[postrider.shared_lane(1)] from ended)
        insert into postrider.job (id, subscription_id, origin, priority, tenant, created_at,
          due_at, event_seq, event_occurred_at, lane_id, place, state, attempt, started_at,
          lease_token)
        select id, 1, origin, priority, tenant, created_at, created_at, event_seq,
          event_occurred_at, postrider.shared_lane(1), event_seq, 'running', 1, now(), 1
        from ended;
        update postrider.lease set token = default;
        update postrider.job
          set lease_token = (select token from postrider.lease where job_ids = array[job.id])";
    fixture.sql(lose_outcome).await;

    record(&fixture, ["a:2".into()]).await;
    fixture.wait_finished().await;
    owner.shutdown().await;
    assert_eq!(broker.sent("a"), [1, 1, 2]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_and_a_handler_with_backlogs_take_turns_in_a_queue_with_one_slot() {
    let fixture = backlog(&to_broker(OnFailure::Block), &["a"], 5000).await;
    fixture.admin().await.limit_queue("default", Some(1)).await.unwrap();
    let broker = Arc::<Broker>::default();
    let owner = engine(&fixture, "owner", &broker).handle(kind("k"), async |_: Job<Value>| ());
    let owner = owner.start().await.unwrap();
    fixture.sql("select postrider.enqueue('k') from generate_series(1, 5000)").await;

    let done = |origin: &str| {
        format!("(select count(*) from postrider.job_history where origin = '{origin}')")
    };
    let [sent, handled] = ["fanout", "enqueue"].map(done);
    let before = fixture.count(&format!("select {sent}")).await;
    fixture.wait_count(&format!("select least({sent} - {before}, {handled}, 20)"), 20).await;
    owner.shutdown().await;

    // If either kept the slot, it would have finished its backlog by now.
    assert!(fixture.count(&format!("select greatest({sent}, {handled})")).await < 5000);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_relay_becomes_the_leader_in_a_backlog_that_does_not_end() {
    let fixture = backlog(&to_broker(OnFailure::Block), &[], 0).await;
    record(&fixture, (1..=30).map(|n| format!("a:{n}"))).await;
    fixture
        .sql(
            "create function public.refill() returns trigger language plpgsql as
               $$ begin perform postrider.record('a.b', 'a:0'); return null; end $$;
             create trigger refill after insert on postrider.fanout
               for each row execute function public.refill()",
        )
        .await;

    let owner = engine(&fixture, "first", &Arc::default()).relay_batch(10);
    let owner = owner.start().await.unwrap();
    fixture.wait_count("select count(*) from postrider.stream where rank = 4", 1).await;
    owner.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_portable_sink_is_called_outside_of_the_engine_s_runtime() {
    for is_portable in [true, false] {
        let fixture = backlog(&to_broker(OnFailure::Block), &["a"], 1).await;
        let broker = Broker::refusing(&[], !is_portable);
        let owner = engine(&fixture, "first", &broker).start().await.unwrap();
        fixture.wait_finished().await;
        owner.shutdown().await;

        let thread = broker.thread.lock().unwrap().clone();
        assert_eq!(thread.as_deref() == Some("postrider-sink"), is_portable, "{thread:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sink_closes_when_its_engine_s_runtime_is_dropped() {
    let fixture = backlog(&to_broker(OnFailure::Block), &["a"], 1).await;
    let broker = Arc::<Broker>::default();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let owner = runtime.spawn(engine(&fixture, "first", &broker).start()).await.unwrap().unwrap();
    fixture.wait_finished().await;

    runtime.shutdown_background();
    drop(owner);
    wait_until("nothing else has the sink", PATIENCE, async || match Arc::strong_count(&broker) {
        1 => Ok(()),
        count => Err(format!("{count} have it")),
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn maintenance_forgets_the_stream_of_a_deleted_subscription() {
    let fixture = backlog(&to_broker(OnFailure::Block), &["a"], 1).await;
    let owner = engine(&fixture, "first", &Arc::default()).start().await.unwrap();
    fixture.wait_finished().await;
    owner.shutdown().await;

    let other = fixture.engine().start().await.unwrap();
    other.maintain().await.unwrap();
    assert_eq!(fixture.count("select count(*) from postrider.stream").await, 1);

    fixture.admin().await.delete_subscription("s").await.unwrap();
    other.maintain().await.unwrap();
    other.shutdown().await;
    assert_eq!(fixture.count("select count(*) from postrider.stream").await, 0);
}
