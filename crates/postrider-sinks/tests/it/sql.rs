//! The SQL sink: a function's effects commit atomically with its delivery.

use postrider::admin::Admin;
use postrider::{Database, ErrorKind, Schema, Settings, SinkKind, Subscription};

use crate::engine::Outbox;

/// Stores each event, but raises an exception on the first two attempts for the number 7. The quiet
/// variant has no output, so the engine sends its commit before the function returns.
const FUNCTION: &str = "
    create schema app;
    create table app.ledger (n integer, event jsonb, at bigint generated always as identity);
    create sequence app.tries;
    create function app.enter(event jsonb) returns jsonb language plpgsql as $$
    begin
      insert into app.ledger (n, event) values ((event->>'data')::integer, event);
      if (event->>'data')::integer = 7 and nextval('app.tries') < 3 then
        raise exception 'seven is not welcome yet';
      end if;
      perform pg_advisory_xact_lock_shared(7);
      return event->'data';
    end $$;
    create function app.enter_quietly(event jsonb) returns void language plpgsql as $$
      begin perform app.enter(event); end $$";

fn to(function: &str) -> Settings {
    Settings::from([("function", function)])
}

async fn outbox() -> Outbox {
    let outbox = Outbox::new().await;
    outbox.client.batch_execute(FUNCTION).await.unwrap();
    outbox
}

async fn ledger(outbox: &Outbox) -> Vec<i32> {
    let rows = outbox.client.query("select n from app.ledger order by at", &[]).await.unwrap();
    rows.iter().map(|row| row.get(0)).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn each_event_takes_effect_once_and_failures_roll_back() {
    let outbox = outbox().await;
    outbox.subscribe("out", SinkKind::Sql, to("app.enter")).await;
    assert!(outbox.admin.check_sink("out").await.unwrap().contains("app.enter"));
    outbox.record(1..=50).await;
    let engine = outbox.engine().start().await.unwrap();
    outbox.wait_finished().await;
    engine.shutdown().await;
    let mut found = ledger(&outbox).await;
    found.sort_unstable();
    assert_eq!(found, (1..=50).collect::<Vec<_>>());
    let sql = "select string_agg(distinct outcome || ': ' || error, ', ') || count(*)
        from postrider.job_attempt";
    let errors: String = outbox.client.query_one(sql, &[]).await.unwrap().get(0);
    assert_eq!(errors, "retry: seven is not welcome yet2");
    let sql =
        "select count(*) from postrider.job_history h join app.ledger l on l.n = h.output::integer
        where h.state = 'completed'";
    outbox.wait_count(sql, 50).await;
    let sql = "select event from app.ledger where n = 1";
    let event: serde_json::Value = outbox.client.query_one(sql, &[]).await.unwrap().get(0);
    assert_eq!((&event["type"], &event["subject"]), (&"a.b".into(), &"order:1".into()), "{event}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_order_of_each_key_holds_with_three_relays_and_a_function_that_fails() {
    let outbox = outbox().await;
    outbox.subscribe_in_order("out", SinkKind::Sql, to("app.enter")).await;
    let mut engines = Vec::new();
    for _ in 0..3 {
        engines.push(outbox.engine().relay_batch(5).start().await.unwrap());
    }
    outbox.record_for_keys(200).await;
    outbox.wait_finished().await;
    for engine in engines {
        engine.shutdown().await;
    }
    assert_eq!(ledger(&outbox).await.len(), 200, "each once");
    let out_of_order = "select count(*) from (
        select n, lag(n) over (partition by event->>'partitionkey' order by at) as before
        from app.ledger) l where before > n";
    outbox.wait_count(out_of_order, 0).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_function_gets_every_digit_and_every_byte() {
    let outbox = outbox().await;
    let keep = "create table app.kept (event jsonb);
        create function app.keep(event jsonb) returns void language sql as
          'insert into app.kept values ($1)'";
    outbox.client.batch_execute(keep).await.unwrap();
    outbox.subscribe("out", SinkKind::Sql, to("app.keep")).await;
    let numbers =
        "[9007199254740993, 1234567890123456789012345678901234567890, 0.1234567890123456789]";
    let record = format!(
        "select postrider.record('a.b', 'numbers', '{numbers}');
         select postrider.record('a.b', 'bytes', body => '\\x00ff', content_type => 'image/png')"
    );
    outbox.client.batch_execute(&record).await.unwrap();
    let engine = outbox.engine().start().await.unwrap();
    outbox.wait_finished().await;
    engine.shutdown().await;
    let same = format!(
        "select count(*) from app.kept where event->'data' = '{numbers}'
           or decode(event->>'data_base64', 'base64') = '\\x00ff'"
    );
    outbox.wait_count(&same, 2).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_function_without_an_output_that_fails_or_times_out_takes_effect_once() {
    let outbox = outbox().await;
    outbox.subscribe("out", SinkKind::Sql, to("app.enter_quietly")).await;
    let timeout = "update postrider.subscription set timeout_ms = $1 where name = 'out'";
    outbox.client.execute(timeout, &[&1000_i64]).await.unwrap();
    outbox.client.batch_execute("select pg_advisory_lock(7)").await.unwrap();
    outbox.record(6..=7).await;
    let engine = outbox.engine().start().await.unwrap();

    // The calls that time out stay in the server, with their commits behind them.
    let failed = |error: &str| {
        format!("select least(count(*), 1) from postrider.job_attempt where error ^@ '{error}'")
    };
    outbox.wait_count(&failed("the function took longer"), 1).await;
    outbox.wait_count(&failed("seven is not welcome"), 1).await;
    outbox.client.execute(timeout, &[&60_000_i64]).await.unwrap();
    outbox.client.batch_execute("select pg_advisory_unlock(7)").await.unwrap();
    outbox.wait_finished().await;
    engine.shutdown().await;

    // This lock waits for the transactions that have written to the ledger.
    outbox.client.batch_execute("begin; lock table app.ledger; commit").await.unwrap();
    let mut found = ledger(&outbox).await;
    found.sort_unstable();
    assert_eq!(found, [6, 7]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_connection_that_dies_between_effect_and_settle_leaves_neither() {
    assert_survives_a_dead_connection("app.enter").await;
    assert_survives_a_dead_connection("app.enter_quietly").await;
}

async fn assert_survives_a_dead_connection(function: &str) {
    let outbox = outbox().await;
    outbox.subscribe("out", SinkKind::Sql, to(function)).await;
    outbox.client.batch_execute("select pg_advisory_lock(7)").await.unwrap();
    outbox.record(1..=3).await;
    let engine = outbox.engine().start().await.unwrap();
    // The row is written, but the function has not returned yet.
    let inside = "select count(*) from pg_locks where locktype = 'advisory' and not granted
        and database = (select oid from pg_database where datname = current_database())";
    outbox.wait_count(inside, 1).await;
    let kill = "select count(pg_terminate_backend(pid)) from pg_locks where locktype = 'advisory'
        and not granted
        and database = (select oid from pg_database where datname = current_database())";
    assert_eq!(outbox.client.query_one(kill, &[]).await.unwrap().get::<_, i64>(0), 1);
    outbox.wait_count("select count(*) from postrider.job_attempt", 1).await;
    assert_eq!(ledger(&outbox).await, [0; 0]);
    outbox.client.batch_execute("select pg_advisory_unlock(7)").await.unwrap();
    outbox.wait_finished().await;
    engine.shutdown().await;
    let mut found = ledger(&outbox).await;
    found.sort_unstable();
    assert_eq!(found, [1, 2, 3]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_function_that_is_missing_for_a_while_uses_up_no_attempt() {
    let outbox = outbox().await;
    outbox.subscribe_once("out", SinkKind::Sql, to("app.enter")).await;
    outbox.client.batch_execute("alter function app.enter rename to later").await.unwrap();
    outbox.record(1..=3).await;
    let engine = outbox.engine().start().await.unwrap();
    outbox.wait_all_failed("there is no function app.enter(jsonb)").await;
    outbox.client.batch_execute("alter function app.later rename to enter").await.unwrap();
    outbox.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(ledger(&outbox).await.len(), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_database_that_takes_no_writes_for_a_while_uses_up_no_attempt() {
    // The function writes the first table, and the completion writes the second.
    for (function, table, condition) in [
        ("app.enter", "app.ledger", "disk_full"),
        ("app.enter_quietly", "app.ledger", "read_only_sql_transaction"),
        ("app.enter_quietly", "postrider.job_history", "disk_full"),
    ] {
        let outbox = outbox().await;
        outbox.subscribe_once("out", SinkKind::Sql, to(function)).await;
        let refuse = format!(
            "create table app.outage as select;
             create function app.refuse() returns trigger language plpgsql as $$
             begin
               if exists (select from app.outage) then
                 raise {condition} using message = 'no writes for now';
               end if;
               return new;
             end $$;
             create trigger refuse before insert on {table}
               for each row execute function app.refuse()"
        );
        outbox.client.batch_execute(&refuse).await.unwrap();

        outbox.record(1..=3).await;
        let engine = outbox.engine().start().await.unwrap();
        outbox.wait_all_failed("no writes for now").await;

        outbox.client.batch_execute("delete from app.outage").await.unwrap();
        outbox.wait_finished().await;
        engine.shutdown().await;
        assert_eq!(ledger(&outbox).await.len(), 3, "{condition} in {table}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unsuitable_function_is_rejected_when_the_subscription_is_created() {
    let outbox = outbox().await;
    let others = "
        create function app.other(event text) returns void language sql as '';
        create function app.many(event jsonb) returns setof integer language sql as 'select 1';
        create procedure app.work(event jsonb) language sql as ''";
    outbox.client.batch_execute(others).await.unwrap();
    for (function, says) in [
        ("enter", "must be schema-qualified"),
        ("app.missing", "there is no function app.missing(jsonb)"),
        ("app.other", "there is no function"),
        ("app.many", "not a plain function"),
        ("app.work", "not a plain function"),
        ("app.x(y", "not a valid function name"),
        ("app.enter(jsonb), app.enter", "not a valid function name"),
    ] {
        let new = Subscription::new("out", ["a.b"]).unwrap().sink(SinkKind::Sql, to(function));
        let refused = outbox.admin.create_subscription(&new).await.expect_err(function);
        assert_eq!(refused.kind(), ErrorKind::Invalid, "{function}: {refused}");
        assert!(refused.to_string().contains(says), "{function}: {refused}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_forbidden_function_is_rejected_with_a_grant_hint() {
    let outbox = outbox().await;
    let role = format!("clerk_{}", outbox.db.name());
    let grants = format!(
        "create role {role}; grant usage on schema postrider to {role};
         grant all on all tables in schema postrider to {role}"
    );
    outbox.client.batch_execute(&grants).await.unwrap();
    let url = format!("{}?options=-c%20role%3D{role}", outbox.db.url());
    let database = Database::new(&url).unwrap().pool_size(1);
    let admin = Admin::connect(&database, &Schema::default()).await.unwrap();
    let admin = admin.with_sinks(postrider_sinks::all());
    let new = Subscription::new("out", ["a.b"]).unwrap().sink(SinkKind::Sql, to("app.enter"));
    let hidden = admin.create_subscription(&new).await.unwrap_err();
    let grants = format!(
        "grant usage on schema app to {role}; revoke execute on function app.enter from public"
    );
    outbox.client.batch_execute(&grants).await.unwrap();
    let refused = admin.create_subscription(&new).await.unwrap_err();
    let gone = format!("drop owned by {role}; drop role {role}");
    outbox.client.batch_execute(&gone).await.unwrap();
    assert!(hidden.hint().unwrap().contains("grant usage on its schema"), "{hidden}");
    assert!(refused.to_string().contains(&format!("{role} may not call app.enter")), "{refused}");
    assert!(refused.hint().unwrap().contains("grant execute on function app.enter(jsonb)"));
}
