//! The single fan-out handles the common case, and does nothing otherwise.

use tokio_postgres::{Client, Row};
use uuid::Uuid;

use crate::fixture::Fixture;
use crate::statement::Statement;

const SESSION: Uuid = Uuid::from_u128(7);
const OWED: &str = "select count(*) from postrider.owed";
const JOBS: &str = "select count(*) from postrider.job";

/// One owed event of a type that two subscriptions want, and a session that handles the first.
async fn one_owed() -> Fixture {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.subscription("one", &["a.b"]).await;
    fixture.subscription("two", &["a.b"]).await;
    let session = "insert into postrider.session
        (id, name, version, runs_relay, started_at, expires_at)
        values ('00000000-0000-0000-0000-000000000007', 'n', 'v', true, now(), now())";
    fixture.sql(session).await;
    fixture.record("a.b", "x").await;
    fixture
}

/// What the relay asks for, with the subscription `one` waited for.
async fn fan_out(client: &Client) -> Vec<Row> {
    let one = "select id from postrider.subscription where name = 'one'";
    let one: i32 = client.query_one(one, &[]).await.unwrap().get(0);

    let arguments = format!("above => 0, session => '{SESSION}', subscriptions => array[{one}]");
    Statement::named("fanout_single").query(client, &arguments).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_event_starts_the_job_that_is_waited_for_and_leaves_the_other_to_be_claimed() {
    let fixture = one_owed().await;
    let rows = fan_out(&fixture.client).await;
    let [row] = &rows[..] else { panic!("{} jobs were started", rows.len()) };
    assert_eq!((row.get::<_, i32>("jobs"), row.get::<_, &str>("subject")), (2, "x"));
    assert_eq!(fixture.count(OWED).await, 0);
    let of = "select concat_ws(' ', s.name, j.state, j.attempt, (l.job_ids = array[j.id]) is true)
        from postrider.job j join postrider.subscription s on s.id = j.subscription_id
        left join postrider.lease l on l.token = j.lease_token order by s.name";
    assert_eq!(fixture.texts(of).await, ["one running 1 t", "two pending 0 f"]);
    let recorded = "select count(*) from postrider.fanout f, postrider.routing r
        where f.routing_version = r.version and f.job_ids = array(
          select j.id from unnest(f.subscription_ids) with ordinality u(id, place)
          join postrider.job j on j.subscription_id = u.id order by u.place)";
    assert_eq!(fixture.count(recorded).await, 1, "it is told who got which job");
    assert!(fan_out(&fixture.client).await.is_empty(), "nothing is owed any more");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fan_out_response_under_locks_fits_in_the_servers_send_buffer() {
    let mut came = 0;
    let mut did_not = 0;
    for bytes in [100, 1_000, 3_000, 7_000, 7_400, 7_800, 8_200, 20_000, 2_000_000] {
        let fixture = one_owed().await;
        // Random digits, which cannot be compressed, but for the largest.
        let grow = "update postrider.setting set data_bytes_max = 10000000;
            delete from postrider.owed;
            select postrider.record('a.b', 'x', jsonb_build_object('a', case when $ > 1000000
              then repeat('x', $) else (select left(string_agg(md5(n::text), ''), $)
                from generate_series(1, $ / 32 + 1) n) end))";
        fixture.sql(&grow.replace('$', &bytes.to_string())).await;
        let rows = fan_out(&fixture.client).await;
        let size: usize = rows.iter().map(Row::raw_size_bytes).sum();
        assert!(size < 8_000, "{size} bytes for {bytes}");
        assert!(rows[0].get::<_, Option<i64>>("lease_token").is_some(), "started for {bytes}");
        let is_here = rows[0].get::<_, Option<i64>>("id").is_some();
        *(if is_here { &mut came } else { &mut did_not }) += 1;
    }
    assert!(came >= 4 && did_not >= 3, "{came} came with the answer, {did_not} did not");
}

#[tokio::test(flavor = "multi_thread")]
async fn for_an_ended_session_or_a_paused_subscription_a_job_is_made_but_not_started() {
    let ended = "update postrider.session set ended_at = now(), end_reason = 'lost'";
    let paused = "update postrider.subscription set paused_at = now()";
    for change in [ended, paused] {
        let fixture = one_owed().await;
        fixture.sql(change).await;
        let rows = fan_out(&fixture.client).await;
        let [row] = &rows[..] else { panic!("{} rows after {change}", rows.len()) };
        assert_eq!(row.get::<_, Option<i64>>("id"), None, "started after {change}");
        let pending = "select count(*) from postrider.job where state = 'pending'";
        assert_eq!(fixture.count(pending).await, 2, "after {change}");
        assert_eq!(fixture.count("select count(*) from postrider.lease").await, 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn anything_unusual_leaves_a_single_event_as_it_was() {
    for change in [
        "update postrider.subscription set coalesces = true where name = 'two'",
        "update postrider.subscription set filter = '$.data' where name = 'two'",
        "update postrider.subscription set lane_by = 'key', lane_running_max = 1",
        "delete from postrider.route; delete from postrider.event_type",
        "delete from postrider.event",
        "with old as (update postrider.event set occurred_at = occurred_at - interval '2 h'
           returning occurred_at)
         update postrider.owed set occurred_at = (select occurred_at from old)",
    ] {
        let fixture = one_owed().await;
        fixture.sql(change).await;
        assert!(fan_out(&fixture.client).await.is_empty(), "after {change}");
        assert_eq!(
            (fixture.count(OWED).await, fixture.count(JOBS).await),
            (1, 0),
            "after {change}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_event_is_left_alone_while_the_routing_is_changing_or_may_be_stale() {
    let fixture = one_owed().await;
    let other = fixture.db.client().await;
    let lock = "begin; select pg_advisory_xact_lock(routing) from postrider.wake_keys()";
    other.batch_execute(lock).await.unwrap();
    assert!(fan_out(&fixture.client).await.is_empty(), "a change is under way");
    other.batch_execute("rollback; begin isolation level repeatable read").await.unwrap();
    assert!(fan_out(&other).await.is_empty(), "this transaction would not see a change");
    other.batch_execute("rollback").await.unwrap();
    let newest = "select postrider.share_routing(version)::int::bigint from postrider.routing";
    let older = "select postrider.share_routing(version - 1)::int::bigint from postrider.routing";
    assert_eq!((fixture.count(newest).await, fixture.count(older).await), (1, 0));
    assert_eq!((fixture.count(OWED).await, fixture.count(JOBS).await), (1, 0));
    assert_eq!(fan_out(&fixture.client).await.len(), 1, "now nothing is in its way");
}
