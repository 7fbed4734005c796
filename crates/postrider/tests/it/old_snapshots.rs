//! While an unrelated transaction keeps an old snapshot, engines keep the bounds of their claims
//! and fan-outs up to date, and finished rows are cleaned up once it ends. `growth/loops.rs`
//! measures each statement with such bounds.
//!
//! Full scans recur by the clock, so what a whole test reads depends on the machine's speed. These
//! tests look at single transactions instead, and wait for some that have passed over dead entries.

use postrider::{Handle, Job, Kind, LaneBy, Lanes};
use postrider_testkit::wait_until;
use tokio_postgres::Client;

use crate::fixture::{Fixture, PATIENCE};

/// How many dead entries a test leaves in each index. Only a scan without a bound reads so many.
const DEAD: i64 = 5_000;
/// How many transactions must have read fewer.
const BOUNDED: i64 = 10;
const ENQUEUE: &str = "select postrider.enqueue('k', key => n::text) from generate_series(1, 50) n";

/// Somebody who has read one row, long ago, and stays.
async fn held_snapshot(fixture: &Fixture) -> Client {
    let holder = fixture.db.client().await;
    let held = "begin isolation level repeatable read; select from postrider.setting";
    holder.batch_execute(held).await.unwrap();
    holder
}

/// Ends the transaction that kept the snapshot; what is dead in these tables can then be removed.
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

/// From now on, each statement that adds rows to `table` notes in `index_reads` how many entries
/// its transaction has read of the `indexes`, dead ones included. A count also has those earlier
/// transactions of its connection that are not reported yet, so it is never too low.
async fn note_reads(fixture: &Fixture, table: &str, indexes: &str) {
    let trigger = format!(
        "create table postrider.index_reads (entries bigint);
         create function note_reads() returns trigger language plpgsql as $$
         begin
           insert into postrider.index_reads
             select sum(pg_stat_get_xact_tuples_returned(('postrider.' || name)::regclass))
             from unnest('{{{indexes}}}'::text[]) name having exists (select from added);
           if current_setting('server_version_num')::integer >= 150000 then
             perform pg_stat_force_next_flush();
           end if;
           return null;
         end $$;
         create trigger note_reads after insert on postrider.{table}
           referencing new table as added for each statement execute function note_reads()"
    );
    fixture.sql(&trigger).await;
}

/// Runs `add_work` whenever the engine has finished its work, until enough transactions have not
/// read the dead entries.
async fn wait_for_bounded_scans(fixture: &Fixture, add_work: &str) {
    let bounded = format!("select count(*) from postrider.index_reads where entries < {DEAD}");
    // The relay's test keeps its first event owed.
    let unfinished = "select (select count(*) from postrider.job)
        + (select count(*) from postrider.owed where seq > 1)";
    fixture.sql("delete from postrider.index_reads").await;

    wait_until("scans start after the dead entries", PATIENCE, async || {
        let found = fixture.count(&bounded).await;
        if found >= BOUNDED {
            return Ok(());
        }

        if fixture.count(unfinished).await == 0 {
            fixture.sql(add_work).await;
        }
        let all = fixture.count("select count(*) from postrider.index_reads").await;
        Err(format!("{found} of {all} did"))
    })
    .await;
}

/// Starts an engine that makes small claims, and lets it finish some jobs. Its bounds then lie
/// before all that a test adds, and have to advance.
async fn engine_with_bounds(fixture: &Fixture, kind: Kind<serde_json::Value>) -> Handle {
    let handler = |_: Job<serde_json::Value>| std::future::ready(());
    let engine = fixture.engine().queue("default", 5).handle(kind, handler).start().await.unwrap();
    fixture.sql(ENQUEUE).await;
    fixture.wait_finished().await;
    engine
}

#[tokio::test(flavor = "multi_thread")]
async fn the_engine_does_not_walk_over_what_it_finished_again_and_again() {
    let fixture = Fixture::new().await;
    note_reads(&fixture, "lease", "job_next").await;
    let holder = held_snapshot(&fixture).await;
    let engine = engine_with_bounds(&fixture, Kind::named("k").unwrap()).await;

    let finished = format!(
        "insert into postrider.job (due_at, created_at, subscription_id, origin, priority, tenant)
           select now(), now(), s.id, 'enqueue', s.priority, ''
           from postrider.subscription s, generate_series(1, {DEAD}) where s.name = 'k';
         delete from postrider.job"
    );
    fixture.sql(&finished).await;
    wait_for_bounded_scans(&fixture, ENQUEUE).await;

    engine.shutdown().await;
    let_go(&fixture, holder, &["job", "lease"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_relay_does_not_walk_over_what_it_fanned_out_again_and_again() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    note_reads(&fixture, "fanout", "owed_pkey").await;

    // The first event stays owed and keeps the watermark down, so only the scan position can help.
    fixture.record("a.b", "locked").await;
    let holder = held_snapshot(&fixture).await;
    holder.batch_execute("select from postrider.owed for update").await.unwrap();
    let fanned_out = format!(
        "insert into postrider.owed
           select nextval('postrider.event_seq'), now() from generate_series(1, {DEAD});
         delete from postrider.owed where seq > 1"
    );
    fixture.sql(&fanned_out).await;

    let engine = fixture.engine().relay_batch(5).start().await.unwrap();
    let record = "select postrider.record('a.b', n::text) from generate_series(1, 50) n";
    wait_for_bounded_scans(&fixture, record).await;

    engine.shutdown().await;
    let_go(&fixture, holder, &["owed"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn claims_in_lanes_do_not_walk_over_lanes_that_have_moved_on_again_and_again() {
    let fixture = Fixture::new().await;
    note_reads(&fixture, "lease", "lane_turn, lane_call_due").await;
    let holder = held_snapshot(&fixture).await;
    let kind = Kind::named("k").unwrap().lanes(Lanes::by(LaneBy::Key, 1));
    let engine = engine_with_bounds(&fixture, kind).await;

    let moved_on = format!(
        "with lanes as (
           insert into postrider.lane (id, subscription_id, next_due_at)
           select n, s.id, now() from postrider.subscription s, generate_series(1, {DEAD}) n
           where s.name = 'k' returning subscription_id, id, next_due_at)
         insert into postrider.lane_call (subscription_id, lane_id, due_at) table lanes;
         delete from postrider.lane where id between 1 and {DEAD};
         delete from postrider.lane_call where lane_id between 1 and {DEAD}"
    );
    fixture.sql(&moved_on).await;
    wait_for_bounded_scans(&fixture, ENQUEUE).await;

    engine.shutdown().await;
    let_go(&fixture, holder, &["job", "lane", "lane_call"]).await;
}
