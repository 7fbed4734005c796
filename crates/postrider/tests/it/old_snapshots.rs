//! While an unrelated transaction holds an old snapshot, the cost of claims and fan-outs stays
//! constant, and finished rows are cleaned up once it ends. Cost is measured by the amount scanned,
//! not by time.

use postrider::{Database, Engine, LaneBy, Lanes, Schema, for_tests};
use postrider_testkit::wait_until;
use serde_json::Value;
use tokio_postgres::Client;

use crate::fixture::{Fixture, PATIENCE};
use crate::support::{Seen, eager};

/// Jobs of one subscription, due one after the other, a millisecond apart.
async fn with_jobs(count: i32) -> (Fixture, i32) {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let id = fixture.subscription("s", &["a.b"]).await;
    add_jobs(&fixture, id, count).await;
    (fixture, id)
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

/// The buffers that a plan touched.
fn buffers(plan: &Value) -> i64 {
    let count = |name: &str| plan[0]["Plan"][name].as_i64().unwrap();
    count("Shared Hit Blocks") + count("Shared Read Blocks")
}

/// A worker by hand, which looks as the engine's worker does.
struct ByHand {
    claim: String,
    settle: String,
    subscription: i32,
}

impl ByHand {
    async fn new(fixture: &Fixture, subscription: i32) -> Self {
        let session = "insert into postrider.session
            (id, name, version, runs_relay, started_at, expires_at)
            values ('00000000-0000-4000-8000-000000000001', 'hand', '0', false, now(),
              now() + interval '1 hour')";
        fixture.sql(session).await;
        let statements = for_tests::statements(&Schema::default());
        let text =
            |name: &str| statements.iter().find(|(known, ..)| *known == name).unwrap().1.clone();
        Self { claim: text("claim_jobs"), settle: text("settle_completed"), subscription }
    }

    /// Claims 100 jobs due since `since` and settles them; gives the buffers of each, and since
    /// when to look the next time.
    async fn round(&self, client: &Client, since: &str) -> (i64, i64, String) {
        let session = "00000000-0000-4000-8000-000000000001";
        let claim = format!(
            "prepare claim (uuid, int[], bigint, bigint, timestamptz[]) as {};
             prepare settle (bigint[], bigint[], uuid, bigint, bigint[]) as {}",
            self.claim, self.settle
        );
        client.batch_execute(&claim).await.unwrap();
        let claim = format!(
            "explain (analyze, buffers, format json) execute claim('{session}', '{{{}}}', 100, 0,
               array_fill('{since}'::timestamptz, '{{4}}'))",
            self.subscription
        );
        let claimed: Value = client.query_one(&claim, &[]).await.unwrap().get(0);
        let held = "select array_agg(id)::text, array_agg(lease_token)::text,
              array_agg(distinct lease_token)::text,
              (min(due_at) - interval '25 milliseconds')::text, count(*)
            from postrider.job where state = 'running'";
        let row = client.query_one(held, &[]).await.unwrap();
        assert_eq!(row.get::<_, i64>(4), 100);
        let text = |column: usize| row.get::<_, String>(column);
        let settle = format!(
            "explain (analyze, buffers, format json) execute settle('{}', '{}',
               '{session}', 0, '{}')",
            text(0),
            text(1),
            text(2)
        );
        let settled: Value = client.query_one(&settle, &[]).await.unwrap().get(0);
        client.batch_execute("deallocate all").await.unwrap();
        (buffers(&claimed), buffers(&settled), text(3))
    }

    /// Does a round that looks from the beginning; gives how many entries of the claim's index were
    /// read, dead ones included.
    async fn entries(&self, client: &Client) -> i64 {
        let read = "select coalesce(
            pg_stat_get_xact_tuples_returned('postrider.job_next'::regclass), 0)";
        client.batch_execute("begin").await.unwrap();
        let before: i64 = client.query_one(read, &[]).await.unwrap().get(0);
        self.round(client, "epoch").await;
        let after: i64 = client.query_one(read, &[]).await.unwrap().get(0);
        client.batch_execute("commit").await.unwrap();
        after - before
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes long"]
async fn claim_and_settle_touch_as_much_at_the_end_as_at_the_beginning_and_after_it() {
    let (fixture, subscription) = with_jobs(8_100).await;
    let holder = held_snapshot(&fixture).await;
    let worker = ByHand::new(&fixture, subscription).await;
    let client = fixture.db.client().await;
    let first_entries = worker.entries(&client).await;
    let (mut claims, mut settles, mut since) = (Vec::new(), Vec::new(), "epoch".to_owned());
    for _ in 0..80 {
        let (claim, settle, next) = worker.round(&client, &since).await;
        claims.push(claim);
        settles.push(settle);
        since = next;
    }
    // Much DDL in any database makes a server process read its catalog again, and those buffers
    // count for the statement that is running. So the cheapest of several rounds stands for them.
    let ends = |all: &[i64]| [&all[..3], &all[74..]].map(|some| *some.iter().min().unwrap());
    let ([first_claim, last_claim], [first_settle, last_settle]) = (ends(&claims), ends(&settles));
    assert!(last_claim < first_claim * 2, "a claim: {first_claim} buffers, then {last_claim}");
    assert!(last_settle < first_settle * 2, "a settle: {first_settle}, then {last_settle}");
    let_go(&fixture, holder, &["job", "lease"]).await;
    add_jobs(&fixture, subscription, 100).await;
    let entries = worker.entries(&client).await;
    assert!(entries < first_entries * 2, "a claim read {first_entries} entries, then {entries}");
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
#[ignore = "full tier: takes long"]
async fn the_engine_does_not_walk_over_what_it_finished_again_and_again() {
    let (fixture, _) = with_jobs(6_000).await;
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
#[ignore = "full tier: takes long"]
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
#[ignore = "full tier: takes long"]
async fn claims_in_lanes_do_not_walk_over_lanes_that_have_moved_on_again_and_again() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let holder = held_snapshot(&fixture).await;
    let (seen, in_lanes) = (Seen::default(), Lanes::by(LaneBy::Key, 1));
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
