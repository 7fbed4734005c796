//! Watched tables: values of every type, and every way of writing.

use crate::fixture::Fixture;
use crate::watch::orders;

/// A table with a column for each type that PostgreSQL brings along, called by its number.
const ALL_TYPES: &str = "do $$ begin execute (
    select format('create table every (id int primary key, %s)',
      string_agg(format('c%s %s', t.oid, format_type(t.oid, -1)), ', ' order by t.oid))
    from pg_type t where t.typnamespace = 'pg_catalog'::regnamespace and t.typtype in ('b', 'r',
      'm')
      and t.oid < 16384 and t.typname !~ '^_?(pg_|gtsvector|aclitem|cstring)'); end $$";

#[tokio::test(flavor = "multi_thread")]
async fn every_built_in_type_is_json_and_numbers_keep_their_digits() {
    let fixture = orders().await;
    fixture
        .sql(&format!(
            r#"{ALL_TYPES}; select postrider.watch('every', 'order.changed', '{{id}}',
              include => 'new');
             insert into every (id) values (1);
             set timezone = 'Asia/Tokyo'; set bytea_output = 'escape'; set datestyle = 'German';
             update every set c16 = true, c17 = '\xdead', c114 = '{{"a": 1.10}}', c600 = '(1,2)',
               c701 = 0.1, c790 = '1.5', c1007 = '{{1,2}}', c1082 = '2020-02-01',
               c1184 = '2020-01-01 00:00+02', c1186 = '1 day', c1700 = 12345678901234567890.10,
               c2950 = '00000000-0000-0000-0000-00000000000a', c3904 = '[1,5)',
                 c3912 = '[2020-01-01,2020-02-01)';
             update every set c1700 = 'NaN', c701 = '-infinity', c1184 = 'infinity'"#
        ))
        .await;
    let sql =
        "select string_agg(v.key || ' ' || v.value, '; ' order by v.key) from postrider.event,
        jsonb_each(data -> 'new') v where v.value <> 'null' group by seq order by seq";
    let found = fixture.texts(sql).await;
    assert_eq!(found[0], "id 1");
    let expected = concat!(
        r#"c1007 [1, 2]; c1082 "2020-02-01"; c114 {"a": 1.10}; c1184 "#,
        r#""2019-12-31T22:00:00+00:00"; c1186 "1 day"; c16 true; c17 "\\xdead"; c1700 "#,
        r#"12345678901234567890.10; c2950 "00000000-0000-0000-0000-00000000000a"; c3904 "#,
        r#""[1,5)"; c3912 "[2020-01-01,2020-02-01)"; c600 "(1,2)"; c701 0.1; c790 "$1.50"; "#,
        r#"id 1"#,
    );
    assert_eq!(found[1], expected);
    assert!(found[2].contains(r#"c1184 "infinity""#) && found[2].contains(r#"c1700 "NaN""#));
}

#[tokio::test(flavor = "multi_thread")]
async fn custom_types_are_recorded_and_a_value_without_json_fails_no_write() {
    let fixture = orders().await;
    fixture
        .sql(
            r#"create type mood as enum ('glad'); create type pair as (x int, y text);
             create domain positive as int check (value > 0);
             create table odd (a int, b positive, mood mood, pair pair, pairs pair[], doc json,
               sum int generated always as (a + 1) stored not null, primary key (b, a));
             select postrider.watch('odd', 'order.changed', '{a}.{b}.{sum}', include => 'new');
             insert into odd values (1, 2, 'glad', '(1,"x y")', '{"(1,z)"}', '[1]');
             update odd set doc = '"\u0000"'"#,
        )
        .await;
    let expected = [
        concat!(
            r#"1.2.2 {"op": "created", "key": {"a": 1, "b": 2}, "new": {"a": 1, "b": 2, "doc": "#,
            r#"[1], "sum": 2, "mood": "glad", "pair": "(1,\"x y\")", "pairs": ["(1,z)"]}}"#,
        ),
        concat!(
            r#"1.2.2 {"op": "updated", "key": {"a": 1, "b": 2}, "changed": ["doc"], "#,
            r#""values_left_out": true}"#,
        ),
    ];
    let sql = "select subject || ' ' || data from postrider.event order by seq";
    assert_eq!(fixture.texts(sql).await, expected);
}

/// What `body` makes of a watched table `t (id, v)`: `op subject` of each event.
async fn events_of(table: &str, body: &str) -> Vec<String> {
    let fixture: Fixture = orders().await;
    let watch = "select postrider.watch('t', 'order.changed', '{id}')";
    fixture.sql(&format!("{table}; {watch}; {body}")).await;
    let sql = "select (data ->> 'op') || ' ' || subject from postrider.event order by seq";
    fixture.texts(sql).await
}

const PLAIN: &str = "create table t (id int primary key, v int)";

#[tokio::test(flavor = "multi_thread")]
async fn children_and_partitions_are_watched_with_their_root() {
    let inherited = format!("{PLAIN}; create table child (more int) inherits (t)");
    let written =
        "insert into child values (1, 1, 1); update t set v = 2; update child set more = 2;
        delete from t; truncate t";
    assert_eq!(
        events_of(&inherited, written).await,
        ["created 1", "updated 1", "deleted 1", "truncated public.t"]
    );
    // An attached partition may have its columns in another order, and dropped ones between.
    let partitioned = "create table t (id int, v int, primary key (id, v)) partition by list (v);
        create table one partition of t for values in (1);
        create table two (v int not null, gone int, id int not null); alter table two drop gone";
    let written = "alter table t attach partition two for values in (2);
        insert into t values (1, 1), (2, 2); update t set id = 5 where v = 2;
          update t set v = 2 where id = 1";
    let expected = ["created 1", "created 2", "updated 5", "deleted 1", "created 1"];
    assert_eq!(events_of(partitioned, written).await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn deferred_constraints_and_replication_are_as_the_documentation_says() {
    let deferred = "create table t (id int primary key deferrable initially deferred, v int)";
    let swap = "insert into t values (1, 1), (2, 2); begin; update t set id = 3 - id; commit;
        set session_replication_role = replica; insert into t values (8, 8)";
    let expected = ["created 1", "created 2", "updated 2", "updated 1"];
    assert_eq!(events_of(deferred, swap).await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn copied_rows_and_rows_behind_row_level_security_are_events() {
    let fixture = orders().await;
    let role = format!("tenant_{}", fixture.db.name());
    fixture
        .sql(&format!(
            "select postrider.watch('orders', 'order.changed', '{{id}}');
             create role {role}; grant insert, update, select on orders to {role};
             alter table orders enable row level security;
               alter table orders force row level security;
             create policy own on orders to {role} using (note = current_user) with check (true);
             insert into orders values (1, 'a', 'somebody')"
        ))
        .await;
    fixture
        .sql(&format!(
            "copy orders (id, note) from program 'printf \"2\\t{role}\\n\"'; set role {role};
             insert into orders values (3, 'a', 'somebody'); update orders set state = 'seen';
               reset role"
        ))
        .await;
    let sql = "select (data ->> 'op') || ' ' || subject from postrider.event order by seq";
    assert_eq!(fixture.texts(sql).await, ["created 1", "created 2", "created 3", "updated 2"]);
    fixture.sql(&format!("drop owned by {role} cascade; drop role {role}")).await;
}

/// The most memory that the server process had of its own, in kB: what it shares is not counted.
const PEAK: &str = r"select (regexp_match(s, 'VmHWM:\s+(\d+)'))[1]::bigint
    - (regexp_match(s, 'RssShmem:\s+(\d+)'))[1]::bigint from pg_read_file('/proc/self/status') s";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn a_bulk_update_of_a_hundred_thousand_rows_takes_little_memory() {
    let fixture = orders().await;
    fixture
        .sql(
            "insert into orders (id, state) select n, 'new' from generate_series(1, 100000) n;
             select postrider.watch('orders', 'order.changed', '{id}', '{state}', 'both');
             update orders set state = 'warm' where id < 1000",
        )
        .await;
    let before = fixture.count(PEAK).await;
    fixture.sql("update orders set state = 'paid'").await;
    let grown = fixture.count(PEAK).await - before;
    assert!(grown < 16_000, "{grown} kB more than for a thousand rows");
    assert_eq!(fixture.count("select count(*) from postrider.owed").await, 100_999);
}
