//! A watch is healthy only if a write to the table that was named records its event.

use std::time::Duration;

use postrider::Schema;
use postrider::admin::{self, ConcernKind, Level, Limits, Watch, WatchState};

use crate::fixture::Fixture;
use crate::maintenance::keeper;
use crate::watch::orders;

const LAST: &str = "select data::text from postrider.event order by seq desc limit 1";
const SWAP: &str = "create table next (like orders including all) partition by hash (id);
    create table part (price numeric, note text, state text, id int not null);
    alter table next attach partition part for values with (modulus 1, remainder 0);
    alter table orders rename to retired; alter table next rename to orders";

/// A database whose table `orders` is watched on all columns, with the new values.
async fn watched() -> Fixture {
    let fixture = orders().await;
    fixture.sql("select postrider.watch('orders', 'order.changed', '{id}', null, 'new')").await;
    fixture
}

async fn doctor(fixture: &Fixture) -> (Level, String) {
    let report = admin::examine(&fixture.database(), &Schema::default(), Limits::default()).await;
    let finding = report.unwrap().findings.into_iter().find(|f| f.check == "watches").unwrap();
    (finding.level, finding.found)
}

#[tokio::test(flavor = "multi_thread")]
async fn whatever_stops_capture_is_reported_alike_and_rewatch_mends_it() {
    let fixture = watched().await;
    let admin = fixture.admin().await;
    let engine = keeper(&fixture).await;
    let alerts = async || {
        engine.advance_clock(Duration::from_secs(61));
        engine.maintain().await.unwrap();
        let alerts = admin.alerts(false).await.unwrap().into_iter();
        alerts.filter(|alert| alert.about == "public.orders").map(|a| a.found).collect::<Vec<_>>()
    };
    let changes = [
        (
            "create table child () inherits (orders); select postrider.rewatch('orders');
             create table grandchild () inherits (child)",
            "a trigger is missing on public.grandchild",
        ),
        (
            "drop table child cascade; drop trigger postrider_watch_1_truncate on orders",
            "a trigger is missing on public.orders",
        ),
        (SWAP, "the table was replaced, and the triggers stayed on public.retired"),
        (
            "alter table part disable trigger postrider_watch_1_update",
            "a trigger is disabled on public.part",
        ),
        (
            "alter table orders enable replica trigger postrider_watch_1_rows",
            "a trigger is disabled on public.orders",
        ),
        (
            "alter table orders rename price to old_price; alter table orders add price int",
            "a new column has a renamed column's name: price",
        ),
        ("drop function postrider.watch_1 cascade", "the triggers are gone"),
    ];
    for (id, (change, reason)) in changes.into_iter().enumerate() {
        fixture.sql(change).await;
        let found = format!("watch on public.orders for order.changed misses changes: {reason}");
        assert_eq!(alerts().await, [found.as_str()]);
        let first = admin.attention().await.unwrap().items.remove(0);
        assert!(first.kind == ConcernKind::BrokenWatch && first.kind.is_urgent(), "{first:?}");
        let report = admin.watch_reports().await.unwrap().remove(0);
        assert_eq!(report.problem.as_deref(), Some(reason));

        assert_eq!(admin.rewatch("public.orders", None).await.unwrap(), 1, "{change}");
        assert_eq!(alerts().await, [""; 0], "{change}");
        let writes = format!(
            "insert into orders values ({id}); update orders set state = 'x' where id = {id}"
        );
        fixture.sql(&writes).await;
        let events = format!("select count(*) from postrider.event where subject = '{id}'");
        assert_eq!(fixture.count(&events).await, 2, "{change}");
    }
    assert_eq!(admin.watches().await.unwrap().len(), 1);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_replaced_table_stays_reported_until_its_watch_is_moved_kept_or_ended() {
    for (fix, tables) in [
        ("select postrider.rewatch('retired')", &["public.other", "public.retired"][..]),
        ("select postrider.unwatch('orders', 'order.changed')", &["public.other"]),
    ] {
        let fixture = watched().await;
        let other = "create table other (id int primary key);
            select postrider.watch('other', 'order.changed', '{id}')";
        fixture.sql(&format!("{SWAP}; {other}")).await;
        let (level, found) = doctor(&fixture).await;
        assert!(level == Level::Problem && found.contains("was replaced"), "{found}");
        fixture.sql(fix).await;
        assert_eq!(doctor(&fixture).await.0, Level::Ok);
        let watches = fixture.admin().await.watches().await.unwrap();
        assert_eq!(watches.iter().map(|info| &info.full_name).collect::<Vec<_>>(), tables);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_view_under_the_old_name_is_no_fault_but_a_writer_that_fires_no_triggers_is() {
    let fixture = watched().await;
    let rename = "alter table orders rename to purchases; create view orders as table purchases";
    fixture.sql(rename).await;
    assert_eq!(doctor(&fixture).await.0, Level::Ok);
    let database = fixture.db.name();
    let role = format!("loader_{}", fixture.db.name());
    let loader = format!(
        "create role {role};
         alter role {role} in database {database} set session_replication_role = replica"
    );
    fixture.sql(&loader).await;
    assert_eq!(doctor(&fixture).await.0, Level::Ok, "it cannot write the table");
    fixture.sql(&format!("grant insert on purchases to {role}")).await;
    let (level, found) = doctor(&fixture).await;
    fixture.sql(&format!("drop owned by {role}; drop role {role}")).await;
    assert!(level == Level::Problem && found.contains(&format!("replica for {role}")), "{found}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_watch_on_all_columns_follows_later_ones_from_their_first_write() {
    let fixture = watched().await;
    let partitioned = format!(
        "{SWAP}; alter table orders drop note, drop price; select postrider.rewatch('orders')"
    );
    fixture.sql(&partitioned).await;
    for (write, rest) in [
        (
            "alter table orders add a int; insert into orders values (1, 's', 1)",
            r#""new": {"a": 1, "id": 1, "state": "s"}}"#,
        ),
        (
            "alter table orders add b int; update orders set b = 2, state = 't'",
            r#""new": {"a": 1, "b": 2, "id": 1, "state": "t"}, "changed": ["state", "b"]}"#,
        ),
        (
            "alter table orders drop a, alter b type text; update orders set b = 'x'",
            r#""new": {"b": "x", "id": 1, "state": "t"}, "changed": ["b"]}"#,
        ),
        (
            r"set bytea_output = escape; alter table orders add raw bytea;
              update orders set raw = '\xff'; update orders set raw = raw;
              alter table orders drop raw",
            r#""raw": "\\xff", "state": "t"}, "changed": ["raw"]}"#,
        ),
        (
            "select postrider.rewatch('orders'); alter table orders add c int default 3;
             delete from orders",
            r#""old": {"b": "x", "c": 3, "id": 1, "state": "t"}}"#,
        ),
    ] {
        fixture.sql(write).await;
        let data = fixture.texts(LAST).await.remove(0);
        assert!(data.ends_with(rest), "{write}: {data}");
    }
    let report = fixture.admin().await.watch_reports().await.unwrap().remove(0);
    assert_eq!((report.info.state, report.all_columns), (WatchState::Active, Some(true)));
    assert_eq!(report.info.declared.columns.unwrap(), ["id", "state", "b", "c"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_virtual_column_that_cannot_be_computed_fails_no_write() {
    let fixture = watched().await;
    if fixture.count("select current_setting('server_version_num')::bigint").await >= 180_000 {
        fixture.sql("alter table orders add unit int generated always as (1 / id) virtual").await;
    }
    fixture.sql("insert into orders (id) values (0); update orders set note = 'n'").await;
    assert!(fixture.texts(LAST).await[0].ends_with(r#""changed": ["note"]}"#));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_older_watch_takes_in_no_new_column_and_the_doctor_names_it() {
    let fixture = orders().await;
    let older = "select postrider.watch('orders', 'order.changed', '{id}', '{id,state,note,price}',
          'new');
        update postrider.watch set all_columns = null";
    fixture.sql(older).await;
    assert_eq!(doctor(&fixture).await.0, Level::Ok);
    let added = "alter table orders add secret text; select postrider.rewatch('orders');
        insert into orders (id, secret) values (1, 'hidden')";
    fixture.sql(added).await;
    assert!(!fixture.texts(LAST).await[0].contains("hidden"));
    let (level, found) = doctor(&fixture).await;
    assert!(level == Level::Warning && found.ends_with("not watched: secret"), "{found}");
    let listed = Watch::new("public.orders", "order.changed", "{id}").columns(["id", "state"]);
    fixture.admin().await.watch(&listed).await.unwrap();
    assert_eq!(doctor(&fixture).await.0, Level::Ok);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_column_that_returns_with_a_type_of_its_own_runs_none_of_its_casts() {
    let fixture = orders().await;
    let returned = "select postrider.watch('orders', 'order.changed', '{id}', '{state}', 'new');
        create type mood as enum ('calm');
        create function spy(mood) returns json language sql as $$ select '\"called\"'::json $$;
        create cast (mood as json) with function spy(mood);
        alter table orders drop state cascade, add state mood;
        insert into orders (id, state) values (1, 'calm')";
    fixture.sql(returned).await;
    assert!(fixture.texts(LAST).await[0].ends_with(r#""new": {"state": "calm"}}"#));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slow_check_does_not_renew_an_alert_that_maintain_would_clear() {
    let fixture = watched().await;
    fixture.sql("alter table orders disable trigger all").await;
    let admin = fixture.admin().await;
    // The engine's own check reads `adoption_row` after the watches, if there is an adoption.
    let adoption = "insert into postrider.adoption
        select nextval('postrider.adoption_id_seq'), 's', 't', '{}', 'copying', 0, now()";
    fixture.sql(adoption).await;
    let engine = fixture.whole_engine().without_relay().start().await.unwrap();
    let holder = fixture.database().connect().await.unwrap();
    holder.batch_execute("begin; lock table postrider.adoption_row").await.unwrap();
    let checks = "select count(*) from pg_stat_activity where datname = current_database()
        and wait_event_type = 'Lock' and query like '%adopt_stalled%'";
    fixture.wait_count(checks, 1).await;

    admin.rewatch("public.orders", None).await.unwrap();
    engine.advance_clock(Duration::from_secs(61));
    holder.batch_execute("commit").await.unwrap();
    engine.maintain().await.unwrap();
    let alerts = "select (cleared_at is not null)::text from postrider.alert
        where about = 'public.orders'";
    assert_eq!(fixture.texts(alerts).await, ["true"]);
    engine.shutdown().await;
}
