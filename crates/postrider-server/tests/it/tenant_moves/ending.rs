//! The last transaction of a move, and the writers that wait for it.

use tokio::task::JoinSet;

use super::sql;
use crate::program::Program;

/// The tables of a watch, an adoption and a source.
const TABLES: &str = "create table public.watched (word text primary key, tenant text not null);
    create table public.outbox (
      id uuid primary key default gen_random_uuid(), word text, tenant text);
    insert into postrider.source (name, tenant, settings, key_id, sealed)
      values ('shop', 'acme', '{\"body_bytes_max\": 1024}', '', '')";
const SET_UP: [&str; 4] = [
    "types declare a.b",
    "jobs declare post --in-order block",
    "watch watched a.b {word} --tenant {tenant}",
    "adopt outbox outbox --layout custom --id {id} --type a.b --subject {word} --tenant {tenant} \
     --payload word --unsent false --apply --force",
];

/// Every way to write an event or a job of the tenant, with `WORD` as its subject or key.
const WRITES: [&str; 12] = [
    "select postrider.record('a.b', 'WORD', tenant => 'acme')",
    "select postrider.record('a.b', 'WORD', tenant => 'acme', id => gen_random_uuid())",
    r#"select postrider.record_many(jsonb_agg(
        '{"type": "a.b", "subject": "WORD", "tenant": "acme"}'::jsonb))
        from generate_series(1, 2)"#,
    r#"select postrider.record_copies(
        '[{"type": "a.b", "subject": "WORD", "tenant": "acme"}]', '{true}')"#,
    "select postrider.record_incoming(name, revision, 'WORD', 'sent', 'WORD', '{}',
        null, null, null) from postrider.source",
    "select postrider.notice('postrider.test', 'WORD', 'acme', '{}')",
    "select postrider.watch_record('a.b', 'WORD', '{}', null, 'acme')",
    "insert into watched values ('WORD', 'acme')",
    "insert into outbox (word, tenant) values ('WORD', 'acme')",
    "select postrider.enqueue('post', tenant => 'acme', key => 'WORD')",
    r#"select postrider.enqueue('post', '{"a": "WORD"}', tenant => 'acme', key => 'WORD',
        unique_by => '{a}')"#,
    r#"select postrider.enqueue_many(jsonb_agg(
        '{"kind": "post", "key": "WORD", "tenant": "acme"}'::jsonb)) from generate_series(1, 2)"#,
];

const BLOCKED: &str = "select count(*) from pg_stat_activity
    where datname = current_database() and wait_event = 'relation'";
/// The words of the writes that stand before a held one, and how many words of waiters there are.
const OVERTAKERS: &str = "with written as (
      select 'event' as kind, subject as word, seq as place from postrider.event
      union all select 'job', key, place from postrider.job)
    select coalesce(string_agg(distinct w.word, ', ') filter (where w.place < (
        select max(h.place) from written h where h.kind = w.kind and h.word like 'held%')), ''),
      count(distinct w.word)
    from written w where w.word like 'waiting%'";

/// Ends a move with the step `last`, while each kind of writer waits for the move's locks.
async fn end_beside_writers(is_target: bool, last: &str) {
    let program = Program::migrated().await.with_owner();
    sql(&program, TABLES).await;
    for line in SET_UP {
        program.ok(&Vec::from_iter(line.split(' '))).await;
    }
    let begin = format!(
        "select postrider.tenant_begin(jsonb_build_object('id', gen_random_uuid(),
           'tenant', 'acme', 'source', 'old', 'target', 'new', 'is_target', {is_target}))"
    );
    sql(&program, &begin).await;
    let write =
        |index: usize, word: &str| WRITES[index].replace("WORD", &format!("{word} {index}"));
    for index in 0..WRITES.len() {
        sql(&program, &write(index, "held")).await;
    }

    // These are the weakest locks with which a move ends. Taking them early lets writers line up.
    let mover = program.db.client().await;
    let lock = "begin; lock postrider.owed, postrider.job in share row exclusive mode";
    mover.batch_execute(lock).await.unwrap();
    let mut writers = JoinSet::new();
    for index in 0..WRITES.len() {
        let writer = program.db.client().await;
        let statement = write(index, "waiting");
        writers.spawn(async move { writer.batch_execute(&statement).await.unwrap() });
    }
    let all = i64::try_from(WRITES.len()).unwrap();
    program.wait_for_count("all writers wait", BLOCKED, all).await;

    let end = format!("select postrider.{last}(to_jsonb(postrider.tenant_moving())); commit");
    mover.batch_execute(&end).await.unwrap();
    writers.join_all().await;

    let found = program.client.query_one(OVERTAKERS, &[]).await.unwrap();
    assert_eq!((found.get(0), found.get(1)), ("", all), "the numbers are indexes of WRITES");
    let held = "select (select count(*) from postrider.tenant_held_events())
        + (select count(*) from postrider.tenant_held_jobs())";
    assert_eq!(program.count(held).await, 0);
}

#[tokio::test]
async fn writers_that_wait_for_the_end_of_a_move_come_after_its_held_work() {
    end_beside_writers(true, "tenant_release").await;
}

#[tokio::test]
async fn writers_that_wait_for_the_cancellation_of_a_move_come_after_its_held_work() {
    end_beside_writers(false, "tenant_cancel").await;
}
