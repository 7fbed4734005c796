//! Snapshots of watched tables: their keys and values, and the locks that they meet.

use postrider::admin::SnapshotWait;

use crate::fixture::Fixture;

const EVENTS: &str = "select count(*) from postrider.event";
const THREE_ROWS: &str = "create table public.t (id int primary key, v int);
    insert into public.t select generate_series(1, 3), 0";
const WATCH: &str = "select postrider.watch('public.t', 'a', 't:{id}', include => 'new')";

async fn watched(table: &str) -> Fixture {
    let fixture = Fixture::new().await;
    fixture.sql(&format!("insert into postrider.event_type values ('a'); {table}; {WATCH}")).await;
    fixture
}

async fn finish(fixture: &Fixture) -> Result<i64, String> {
    let snapshot = fixture.admin().await.snapshot("public.t", "a", |_| ()).await;
    snapshot.map(|snapshot| snapshot.rows).map_err(|error| error.to_string())
}

/// Runs the snapshot until it is blocked, and stops it.
async fn until_blocked(fixture: &Fixture) -> (i64, SnapshotWait) {
    let admin = fixture.admin().await;
    let (tell, mut told) = tokio::sync::mpsc::unbounded_channel();
    let snapshot = admin
        .snapshot("public.t", "a", |now| _ = now.waits_for.map(|why| tell.send((now.rows, why))));
    tokio::select! {
        ended = snapshot => panic!("it was not held up: {ended:?}"),
        state = told.recv() => state.unwrap(),
    }
}

async fn texts(fixture: &Fixture, expression: &str) -> Vec<String> {
    let query = format!("select array_agg({expression} order by seq) from postrider.event");
    fixture.client.query_one(&query, &[]).await.unwrap().get(0)
}

#[tokio::test]
async fn each_row_is_recorded_once_whatever_its_key() {
    for table in [
        concat!(
            include_str!("watch_snapshot_own_type.sql"),
            "create table public.t (quoted text, id public.number, primary key (quoted, id));
             insert into public.t select chr(39) || n % 2, n from generate_series(1, 1200) n"
        ),
        r#"create type public.size as enum ('s', 'm', 'l');
           create domain public.own as public.size;
           create table public.t ("a%s" public.own, at timestamptz, id char(9), v int,
             primary key ("a%s", at, id) include (v)) partition by hash (id);
           create table public.even partition of public.t for values with (modulus 2, remainder 0);
           create table public.odd partition of public.t for values with (modulus 2, remainder 1);
           insert into public.t select ('{s,m,l}'::public.size[])[n % 3 + 1],
             now() + n % 7 * interval '1 us', n from generate_series(1, 1200) n"#,
    ] {
        let fixture = watched(table).await;
        assert_eq!(tokio::join!(finish(&fixture), finish(&fixture)), (Ok(1200), Ok(1200)));
        assert_eq!((finish(&fixture).await, fixture.count(EVENTS).await), (Ok(1200), 1200));
        assert_eq!(fixture.count("select count(distinct key) from postrider.event").await, 1200);
    }
}

#[tokio::test]
async fn a_locked_row_is_awaited_without_holding_others_and_recorded_as_committed() {
    let fixture = watched(THREE_ROWS).await;
    let writer = fixture.db.client().await;
    writer.batch_execute("begin; update public.t set v = 1 where id = 2").await.unwrap();
    assert_eq!(until_blocked(&fixture).await, (1, SnapshotWait::Lock));
    // After a long standstill it waits long enough to be seen.
    fixture.sql("update postrider.watch_snapshot set advanced_at = '2000-01-01'").await;
    let write = async {
        let waiting = "select count(*) from pg_stat_activity
            where datname = current_database() and wait_event = 'transactionid'";
        fixture.wait_count(waiting, 1).await;
        let rest = "select from public.t for update nowait; insert into public.t values (4, 4)";
        writer.batch_execute(&format!("{rest}; commit")).await.unwrap();
    };
    assert_eq!(tokio::join!(finish(&fixture), write).0, Ok(3));
    assert_eq!(
        texts(&fixture, "concat_ws(' ', data ->> 'op', key, data -> 'new' -> 'v')").await,
        ["updated t:2 1", "snapshot t:1 0", "created t:4 4", "snapshot t:2 1", "snapshot t:3 0"]
    );
}

#[tokio::test]
async fn only_a_row_whose_values_cannot_be_recorded_goes_without_them() {
    let fixture = watched(
        r#"create table public.t (id int primary key, v json); insert into public.t values
           (1, '1'), (2, '"\u0000"'), (4, '4'),
           (3, (select json_agg(gen_random_uuid()) from generate_series(1, 9000)))"#,
    );
    let fixture = fixture.await;
    assert_eq!(finish(&fixture).await, Ok(4));
    let values = texts(&fixture, "concat(data -> 'new' -> 'v', data -> 'values_left_out')").await;
    assert_eq!(values, ["1", "true", "true", "4"]);
}

#[tokio::test]
async fn only_a_changed_or_repaired_watch_makes_an_unfinished_snapshot_start_over() {
    for (again, events) in [
        (WATCH.to_owned(), 3),
        (WATCH.replace("t:", "row:"), 5),
        ("select postrider.rewatch('public.t')".to_owned(), 5),
        (format!("alter table public.t disable trigger all; {WATCH}"), 5),
    ] {
        let fixture = watched(THREE_ROWS).await;
        fixture.sql("begin; select from public.t where id = 3 for update").await;
        assert_eq!(until_blocked(&fixture).await.0, 2);
        fixture.sql(&format!("commit; {again}")).await;
        assert_eq!((finish(&fixture).await, fixture.count(EVENTS).await), (Ok(3), events));
    }
}

#[tokio::test]
async fn a_snapshot_leaves_half_of_a_backlog_limit_to_the_application() {
    for limit in ["'type', 'a'", "'tenant', 'acme'"] {
        let fixture = watched(&THREE_ROWS.replace("1, 3", "1, 100")).await;
        fixture.sql(&WATCH.replace("include", "tenant => 'acme', include")).await;
        fixture.sql(&format!("select postrider.limit_backlog({limit}, 40)")).await;
        let (rows, why) = until_blocked(&fixture).await;
        assert!((20..=31).contains(&rows) && why == SnapshotWait::Backlog, "{rows}");
        assert_eq!(fixture.count("select last_value from postrider.event_seq").await, rows);
        fixture.sql("select postrider.record('a', 'own', tenant => 'acme')").await;
        fixture.sql("delete from postrider.backlog_limit").await;
        assert_eq!((finish(&fixture).await, fixture.count(EVENTS).await), (Ok(100), 101));
    }
}

#[tokio::test]
async fn a_snapshot_that_could_not_end_in_the_true_state_is_refused() {
    let fixture = watched(THREE_ROWS).await;
    for (change, expected) in [
        ("create table public.child () inherits (public.t)", "misses changes"),
        (WATCH, "public.child lacks the primary key"),
        ("select postrider.unwatch('public.t', 'a')", "is not watched for a"),
    ] {
        fixture.sql(change).await;
        let error = finish(&fixture).await.unwrap_err();
        assert!(error.contains(expected), "{error}");
    }
    fixture.sql(&format!("drop table public.child; truncate public.t; {WATCH}")).await;
    assert_eq!((finish(&fixture).await, fixture.count(EVENTS).await), (Ok(0), 0));
}
