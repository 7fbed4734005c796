//! `postrider check` on sound and damaged batches.

use nix::sys::signal::Signal;
use postrider_testkit::{TestDatabase, TestServer};
use serde_json::json;

use super::expect;
use crate::program::Program;

const SOUND: &str = include_str!("batches.sql");

/// Changes to the sound batches, with all their findings.
const DAMAGE: &[(&str, &[(&str, &str)])] = &[
    ("", &[]),
    ("update job set batch_size = 4 where id = 1", &[("lost", "has the size 4, but 3 ids")]),
    ("update job_history set batch.times = '{}'", &[("lost", "3 events and 0 times")]),
    ("update job set batch.seqs[1] = 9 where id = 1", &[("lost", "does not begin with")]),
    ("update job set batch = pg_temp.batch(1, 3, 2) where id = 1", &[("lost", "not in the order")]),
    (
        "update job set batch.ids[3] = 1001 where id = 1",
        &[("lost", "job 1001, which is too far"), ("lost", "job 3 of event 3")],
    ),
    ("update job_history set state = 'cancelled'", &[("lost", "job 4 is cancelled")]),
    (
        "update job set batch_size = 4, batch = pg_temp.batch(1, 2, 3, 5) where id = 1",
        &[("duplicate", "job 5 exists 2 times")],
    ),
    ("delete from event where seq = 2", &[("lost", "event 2 is gone")]),
    ("update lease set job_ids = '{7}'", &[("stuck", "job 8 is running without a lease")]),
    ("update lane set running = '{7}'", &[("limit", "job 8 of ledger")]),
    (
        "update job set due_at = '2020-01-01', created_at = '2020-01-01' where id = 1;
         update job_history set finished_at = now() - interval '1 hour'",
        &[("stuck", "mail runs none of its due jobs (3,")],
    ),
    (
        "insert into job_attempt select 6, 1, now(), now(), id, 'lost', 'died' from session",
        &[("stale", "completed job 6 after losing")],
    ),
    ("update event set key = 'x' where seq > 8", &[]),
    ("update job set key_lanes = '{1}' where id = 9", &[("order", "2 jobs, but the keys {1}")]),
    ("update job set key_lanes[2] = null where id = 9", &[("order", "keys {1,NULL}")]),
    ("update job set key_lanes = null", &[]),
    (
        "call pg_temp.start(9); update event set tenant = 'other' where seq = 9",
        &[("order", "job 10 is running together with job 8")],
    ),
    ("call pg_temp.start(9); update subscription set is_pipelined = true where id = 102", &[]),
    (
        "insert into lease (session_id, job_ids, claimed_at)
           select id, '{9,10}', now() from session;
         call pg_temp.start(9); update event set key = 'x' where seq = 9;
         update subscription set is_pipelined = true where id = 102",
        &[("order", "jobs 8 and 10 of one key are running under two leases")],
    ),
    (
        "insert into lease (session_id, job_ids, claimed_at)
           select id, '{9,10}', now() from session;
         call pg_temp.start(9); update event set key = 'x' where seq = 9;
         update subscription set is_pipelined = true, sink = 'nats' where id = 102",
        &[],
    ),
    (
        "with other as (
           insert into session (id, name, version, runs_relay, started_at, expires_at)
           values (gen_random_uuid(), 'other', '', false, now(), now() + '1 day') returning id)
         insert into lease (session_id, job_ids, claimed_at) select id, '{9,10}', now() from other;
         call pg_temp.start(9); update event set key = 'x' where seq = 9;
         update subscription set is_pipelined = true, sink = 'nats' where id = 102",
        &[("order", "jobs 8 and 10 of one key are running under two leases")],
    ),
    ("insert into stream select 102, id, 4, 'x' from session; update lane set running = '{}'", &[]),
    ("insert into stream values (102, gen_random_uuid(), 4, null)", &[]),
    ("insert into stream values (102, gen_random_uuid(), 4, 'x')", &[]),
    (
        "insert into session select gen_random_uuid(), 'owner', '1', true, now(), 'infinity';
         insert into stream select 102, id, 4, 'x' from session where name = 'owner'",
        &[("order", "job 7 of ledger is running in a session that does not own")],
    ),
    ("call pg_temp.set_floor(7); update job set place = 0 where id = 9", &[]),
    ("call pg_temp.set_floor(8)", &[("stuck", "job 7 lies below the floor")]),
    // Neither a lower place nor another lane puts a job ahead of an earlier event.
    ("update job set place = 0 where id = 9", &[]),
    (
        "call pg_temp.start(9); update event set key = 'x' where seq = 9;
         update job set state = 'pending', lease_token = null, started_at = null,
           lane_id = lane_of(102, 'key', '', 'x') where id = 7",
        &[("order", "job 10 is running before job 8")],
    ),
];

#[tokio::test]
async fn each_kind_of_damage_to_a_batch_is_found() {
    let program = Program::migrated().await;
    for (damage, expected) in DAMAGE {
        program.client.batch_execute(&format!("{SOUND}{damage}")).await.expect(damage);
        expect(&program.run(&["check", "--json"]).await.json(), expected);
    }
}

#[tokio::test]
async fn a_series_may_finish_after_pipelining_is_switched_off() {
    let program = Program::migrated().await;
    let run = "update subscription set is_pipelined = true where id = 102; call pg_temp.start(9)";
    program.client.batch_execute(&format!("{SOUND}{run}")).await.unwrap();
    program.client.batch_execute("update subscription set is_pipelined = null").await.unwrap();

    expect(&program.run(&["check", "--json"]).await.json(), &[]);
}

#[tokio::test]
async fn a_schema_without_pipelining_is_still_checked() {
    let program = Program::migrated().await;
    let damage = "call pg_temp.start(9); update event set key = 'x' where seq = 9;
        alter table stream rename to unknown;
        alter table subscription rename is_pipelined to unknown";
    program.client.batch_execute(&format!("{SOUND}{damage}")).await.unwrap();

    let report = program.run(&["check", "--json"]).await.json();
    expect(&report, &[("order", "job 10 is running together with job 8")]);
}

#[tokio::test]
async fn a_job_within_a_batch_has_a_state_and_a_timeline() {
    let program = Program::migrated().await;
    program
        .client
        .batch_execute(&format!("{SOUND} update lane set running = '{{7}}'"))
        .await
        .unwrap();
    let produced = json!({"transaction": "t", "items": [{"item": "e2"}, {"item": "e5"}]});
    let path = std::env::temp_dir().join(format!("{}.jsonl", program.db.name()));
    std::fs::write(&path, json!({"at": 1, "by": "shop", "produced": produced}).to_string())
        .unwrap();
    let file = path.to_str().unwrap();
    let ended =
        program.run(&["check", "--history", file, "--at-rest", "--item-field", "name"]).await;
    std::fs::remove_file(&path).unwrap();
    let ended = ended.code(1).says("2 violations").says("e2 is still pending for mail");
    ended.says("job 8 created").says("attempt 1 claimed under lease");
}

/// On a server of its own, because a new slot waits for the transactions of all other tests.
#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_wal_shows_damage_among_splits_of_batches_that_are_stored_out_of_line() {
    let server = TestServer::own().await;
    let db = TestDatabase::create_on(&server.url()).await;
    let program = Program { client: db.client().await, db, has_operator: false };
    for line in [
        "migrate",
        "types declare a",
        "subscriptions create mail --type a --batch 1000",
        "subscriptions create ledger --type a --batch 10 --in-order block",
    ] {
        program.ok(&line.split(' ').collect::<Vec<_>>()).await;
    }
    let mut check = program.start(&["check", "--wal", "1h"]);
    check.wait_for("following the WAL").await;
    let record = "set search_path = postrider; alter table job alter batch set storage external;
        select record('a', 'key:' || n % 100) from generate_series(1, 300) n";
    program.client.batch_execute(record).await.unwrap();
    let _ledger = program.start(&["tail", "--subscription", "ledger"]);
    let done = "select coalesce(sum(coalesce(batch_size, 1)), 0) from job_history";
    program.wait_for_count("the deliveries to ledger", done, 300).await;

    let row = program.count("select min(id) from job where pg_column_size(batch) > 2100").await;
    let last =
        program.count(&format!("select (batch).ids[batch_size] from job where id = {row}")).await;
    program.ok(&["jobs", "cancel", &(row + 1).to_string()]).await;
    // Afterwards the tables show no trace of the last job.
    let lose = format!(
        "update job set priority = 1;
         update job set batch_size = batch_size - 1, batch = (trim_array((batch).ids, 1),
           trim_array((batch).seqs, 1), trim_array((batch).times, 1)) where id = {row};
         update fanout set job_ids = array_replace(job_ids, {last}, {row})"
    );
    program.client.batch_execute(&lose).await.unwrap();
    let _mail = program.start(&["tail", "--subscription", "mail"]);
    program.wait_for_count("the deliveries to mail", done, 599).await;
    let flush = "set synchronous_commit = on; create table public.flush as select 1 as id";
    program.client.batch_execute(flush).await.unwrap();
    check.signal(Signal::SIGINT);
    assert_eq!(check.wait_for(" violation").await, "1 violation", "{:#?}", check.out());
    check.wait_for(&format!("lost: job {last} was deleted without a result")).await;
    check.wait_for(&format!("job {last} created for mail")).await;
    let order = check.wait_for("keys stay in order").await;
    let claims: u32 = order.split_whitespace().nth_back(1).unwrap().parse().unwrap();
    assert!(claims >= 300, "{order}");
    assert_eq!(check.exit_code().await, 1);
}
