//! While an unrelated transaction holds an old snapshot, engines keep the bounds of their claims
//! and fan-outs up to date, and finished rows are cleaned up once it ends. `growth/loops.rs`
//! measures each statement with such bounds.

use postrider::{Database, Engine, LaneBy, Lanes};
use postrider_testkit::wait_until;
use tokio_postgres::Client;

use crate::fixture::{Fixture, PATIENCE};
use crate::support::{Seen, eager};

/// Jobs of one subscription, due one after the other, a millisecond apart.
async fn with_jobs(count: i32) -> Fixture {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let id = fixture.subscription("s", &["a.b"]).await;
    add_jobs(&fixture, id, count).await;
    fixture
}

async fn add_jobs(fixture: &Fixture, subscription: i32, count: i32) {
    let sql = "with events as (
          insert into postrider.event (seq, occurred_at, id, tenant, type, subject, key, data)
          select n, now(), gen_random_uuid(), '', 'a.b', n::text, n::text, '{}'
          from generate_series(1, $1::integer) n returning seq, occurred_at)
        insert into postrider.job (event_seq, event_occurred_at, due_at, created_at,
          subscription_id, origin, priority, tenant)
        select seq, occurred_at, now() - ($1 - seq) * interval '1 millisecond', now(), $2,
          'fanout', 2, '' from events order by seq";
    fixture.client.execute(sql, &[&count, &subscription]).await.unwrap();
    fixture.sql(&format!("select setval('postrider.event_seq', {count})")).await;
    fixture.sql("analyze postrider.job; analyze postrider.event").await;
}

/// Somebody who has read one row, long ago, and stays.
async fn held_snapshot(fixture: &Fixture) -> Client {
    let holder = fixture.db.client().await;
    let held = "begin isolation level repeatable read; select from postrider.setting";
    holder.batch_execute(held).await.unwrap();
    holder
}

/// Ends the transaction that held the snapshot; what is dead in these tables can then be removed.
async fn let_go(fixture: &Fixture, holder: Client, tables: &[&str]) {
    holder.batch_execute("commit").await.unwrap();
    for table in tables {
        let vacuum = format!("vacuum postrider.{table}");
        let dead = format!(
            "select n_dead_tup from pg_stat_user_tables
             where relid = 'postrider.{table}'::regclass"
        );
        wait_until("vacuum leaves no dead row", PATIENCE, async || {
            fixture.sql(&vacuum).await;
            let left = fixture.count(&dead).await;
            (left == 0).then_some(()).ok_or(format!("{left} are left in {table}"))
        })
        .await;
    }
}

/// How many entries of an index were read so far, dead ones included.
async fn walked(fixture: &Fixture, index: &str) -> i64 {
    fixture.wait_for_statistics().await;
    let sql = format!(
        "select coalesce(sum(idx_tup_read), 0)::bigint from pg_stat_user_indexes
         where schemaname = 'postrider' and indexrelname = '{index}'"
    );
    fixture.count(&sql).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn the_engine_does_not_walk_over_what_it_finished_again_and_again() {
    let fixture = with_jobs(6_000).await;
    let holder = held_snapshot(&fixture).await;
    let seen = Seen::default();
    let database = Database::new(&fixture.db.url()).unwrap().pool_size(8);
    // Small claims, so that walking over what is finished would show: 600 of them over 3,000 dead
    // entries each, twice.
    let engine = Engine::builder(database)
        .queue("default", 10)
        .subscribe(eager("s", &["a.b"], 3), seen.handler())
        .start()
        .await
        .unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(seen.runs().len(), 6_000);
    let read = walked(&fixture, "job_next").await;
    assert!(read < 3_000_000, "{read} index entries for 6,000 jobs");
    let_go(&fixture, holder, &["job", "lease"]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn the_relay_does_not_walk_over_what_it_fanned_out_again_and_again() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let holder = held_snapshot(&fixture).await;
    fixture.record_many("a.b", "x", 6_000).await;
    let engine = fixture.engine().relay_batch(10).start().await.unwrap();
    fixture.wait_fanned_out().await;
    engine.shutdown().await;
    let read = walked(&fixture, "owed_pkey").await;
    assert!(read < 600_000, "{read} index entries for 6,000 events");
    let_go(&fixture, holder, &["owed"]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn claims_in_lanes_do_not_walk_over_lanes_that_have_moved_on_again_and_again() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let holder = held_snapshot(&fixture).await;
    let seen = Seen::default();
    let in_lanes = Lanes::by(LaneBy::Key, 1);
    let engine = Engine::builder(fixture.database())
        .queue("default", 10)
        .subscribe(eager("s", &["a.b"], 3).lanes(in_lanes), seen.handler());
    let engine = engine.start().await.unwrap();
    fixture.record_many("a.b", "x", 6_000).await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(seen.runs().len(), 6_000);
    for index in ["lane_turn", "lane_call_due"] {
        let read = walked(&fixture, index).await;
        // Each look from the beginning is one at all of them, and a slow machine has time for more.
        assert!(read < 3_000_000, "{read} entries of {index} for 6,000 jobs");
    }
    let_go(&fixture, holder, &["job", "lane", "lane_call"]).await;
}
