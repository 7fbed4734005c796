//! The page on leaving, whose export reads the tables and decrypts secrets without the program.

use std::collections::BTreeSet;

use nix::sys::signal::Signal;
use serde_json::{Value, json};

use super::old_queues::shell;
use super::{Shell, blocks, page, receiver};
use crate::http::Served;
use crate::program::Program;

const PAGE: &str = "docs/operating/leaving.md";

/// Gives each exported table a row, and starts each source of work that the page stops.
const FILL: &str = r#"sql() { psql "$DATABASE_URL" -c "$1"; }
    postrider types declare order.changed
    postrider subscriptions create search --type 'order.*' --batch 10
    for kind in mail order.remind; do postrider jobs declare $kind; done
    postrider jobs enqueue mail --arguments '{"to": "a\\b"}' --delay 1d --group digests \
        --expires-at 2090-01-01T00:00:00Z
    sql 'create table public.orders (id integer primary key, due_at timestamptz)'
    postrider watch orders order.changed 'order:{id}'
    sql 'insert into public.orders values (1), (2)'
    postrider types declare invoice.paid --external
    postrider endpoints create "$RECEIVER" --type 'invoice.*' --tenant acme \
        --secret "$SECRET" --header 'x-key: open'
    postrider sources create stripe --preset stripe --secret "$SECRET"
    postrider periodic declare report.nightly mail '30 2 * * *'
    postrider timers set order.remind orders due_at --before 1d
    sql 'create table public.outbox (id bigserial primary key, event_type text not null,
        aggregate_id text not null, payload jsonb)'
    postrider adopt outbox outbox --unsent true --apply
    postrider queues pause slow
    postrider backpressure set --tenant acme --backlog-max 1000
    postrider retention set 'order.*' 30d"#;

/// The rows that need no running engine, or that one would take away.
const FILL_STOPPED: &str = "insert into public.orders values (3);
    insert into public.outbox (event_type, aggregate_id, payload) values ('no type', 'a', '{}');
    set search_path = postrider;
    select set_schedule('mail', 'user:7', '0 8 * * MON', tenant => 'acme');
    insert into job_step (job_id, name, tenant, started_at, finished_at, check_at, bytes, output)
      values (1, 'charge', '', now(), now(), now(), 1, '7');
    insert into job_history (id, finished_at, created_at, subscription_id, attempt, extra_attempts,
        state, origin, priority, tenant, last_error, arguments)
      select nextval('job_id_seq'), now(), now(), subscription_id, 1, 0, 'discarded', origin, 2, '',
        'failed', '{}'
      from job where id = 1;
    insert into inbox values (current_date, gen_random_uuid(), 'billing', '');
    reset search_path";

const FILL_HELD: &str = "postrider subscriptions create ledger --type 'order.*' --in-order block
    postrider keys pause ledger order:1
    postrider replay --subscription search --since 1h";

const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

/// Returns the words between backticks.
fn quoted(text: &str) -> impl Iterator<Item = &str> {
    text.split('`').skip(1).step_by(2)
}

/// Returns the first two cells of each row of the page's table with this head.
fn cells<'a>(text: &'a str, head: &str) -> impl Iterator<Item = (&'a str, &'a str)> + use<'a> {
    let (_, rest) = text.split_once(head).unwrap();
    rest.lines().skip(2).map_while(|line| {
        let mut cells = line.strip_prefix('|')?.split('|');
        cells.next().zip(cells.next())
    })
}

/// Returns each file of the export with each table whose rows it has.
fn exported(text: &str) -> Vec<(&str, &str)> {
    let rows = cells(text, "| File | Tables |");
    let pairs = rows.flat_map(|(file, tables)| {
        quoted(file).flat_map(move |file| quoted(tables).map(move |table| (file, table)))
    });
    pairs.collect()
}

async fn names(program: &Program, query: &str) -> BTreeSet<String> {
    program.client.query(query, &[]).await.unwrap().iter().map(|row| row.get(0)).collect()
}

fn rows(shell: &Shell, file: &str) -> Vec<Value> {
    let lines = std::fs::read_to_string(shell.directory.join(file)).unwrap();
    lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// Returns the names of a row's members, and of the rows in its lists.
fn member_names(row: &Value) -> Vec<String> {
    let members = row.as_object().into_iter().flatten();
    let with_nested = members.flat_map(|(name, value)| {
        value.as_array().into_iter().flatten().flat_map(member_names).chain([name.clone()])
    });
    with_nested.collect()
}

#[tokio::test]
async fn every_table_is_either_exported_or_named_as_left_behind() {
    let text = page(PAGE);
    let exported = BTreeSet::from_iter(exported(&text).into_iter().map(|(_, table)| table));
    let left = cells(&text, "| What | Tables |").flat_map(|(_, tables)| quoted(tables));
    let left = BTreeSet::from_iter(left);
    assert!(exported.is_disjoint(&left));

    let all = "select relname::text from pg_class
        where relnamespace = 'postrider'::regnamespace and relkind in ('r', 'p')
          and not relispartition";
    let tables = names(&Program::migrated().await, all).await;
    let named = BTreeSet::from_iter(exported.union(&left).map(ToString::to_string));
    let differing = Vec::from_iter(tables.symmetric_difference(&named));
    assert!(differing.is_empty(), "{PAGE} and the schema differ in the tables {differing:?}");
}

#[tokio::test]
#[ignore = "full tier: needs Python"]
async fn the_export_has_every_column_and_the_secrets_and_no_work_arises_after_the_first_step() {
    let text = page(PAGE);
    let [export, export_before, stop, export_after] = blocks(&text, "sh");
    let [decrypt] = blocks(&text, "python");
    let [remove] = blocks(&text, "sql");

    let mut served = Served::start().await;
    let shell = shell(&served).with("RECEIVER", &receiver().await).with("SECRET", SECRET);
    shell.ok(FILL).await;
    served.program.wait_for_count("the fan-out", "select count(*) from postrider.owed", 0).await;
    served.running.signal(Signal::SIGTERM);
    assert_eq!(served.running.exit_code().await, 0);

    let program = &served.program;
    program.client.batch_execute(FILL_STOPPED).await.unwrap();
    shell.ok(FILL_HELD).await;
    std::fs::write(shell.directory.join("export.sh"), export).unwrap();
    shell.ok(&export_before).await;

    let (_, omitted) = text.split_once("Only jobs lack").unwrap();
    let omitted = Vec::from_iter(quoted(omitted.lines().next().unwrap()));
    for (file, table) in exported(&text) {
        let rows = rows(&shell, &format!("before/{file}"));
        let found = BTreeSet::from_iter(rows.iter().flat_map(member_names));
        let columns = format!(
            "select attname::text from pg_attribute
             where attrelid = 'postrider.{table}'::regclass and attnum > 0 and not attisdropped"
        );

        let mut missing = names(program, &columns).await;
        missing.retain(|column| !found.contains(column));
        missing.retain(|column| file != "jobs.ndjson" || !omitted.contains(&column.as_str()));
        assert!(missing.is_empty(), "{file} lacks these columns of {table}: {missing:?}");
    }

    // Only the row that was set aside keeps the outbox from being let go.
    shell.ok(&stop.replace("adopt undo", "adopt undo --force")).await;
    shell.ok(&export_after).await;
    assert_ne!(shell.run(&export_before).await.code, 0, "the first export was overwritten");

    std::fs::write(shell.directory.join("decrypt.py"), decrypt).unwrap();
    shell.ok("python3 decrypt.py > secrets.ndjson").await;
    let column = |file: &str, field: &str| -> Value {
        rows(&shell, &format!("{file}.ndjson")).iter_mut().map(|row| row[field].take()).collect()
    };

    assert_eq!(column("after/events", "is_fanned_out"), json!([true, true, false]));
    assert_eq!(column("after/jobs", "event_seq"), json!([null, 1, 2, null]));
    assert_eq!(column("after/jobs", "arguments")[0], json!({"to": "a\\b"}));
    assert!(column("after/jobs", "start_by")[0].is_string());
    assert_eq!(column("before/schedules", "cron"), json!(["0 8 * * MON"]));
    assert_eq!(column("before/timers", "type"), json!(["timer:order.remind"]));
    assert_eq!(column("secrets", "secrets"), json!([[SECRET], [SECRET]]));
    assert_eq!(column("secrets", "headers")[0], json!({"x-key": "open"}));

    let writes = "insert into public.orders values (4, now() + interval '9 days');
        insert into public.outbox (event_type, aggregate_id) values ('order.changed', 'order:4')";
    program.client.batch_execute(writes).await.unwrap();
    let new_work = "select (select count(*) from postrider.job where id > 1 and event_seq is null)
        + (select count(*) from postrider.event where subject = 'order:4')
        + (select count(*) from postrider.periodic where paused_at is null)
        + (select count(*) from postrider.schedule)
        + (select count(*) from postrider.source)";
    assert_eq!(program.count(new_work).await, 0);

    program.client.batch_execute(&remove).await.unwrap();
    program.client.batch_execute("insert into public.orders values (5)").await.unwrap();
}
