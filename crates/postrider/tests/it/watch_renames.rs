//! Altering a watched table never makes a write fail, and any loss of events is reported by the
//! doctor or PostgreSQL.

use postrider::{Schema, migrate};

use crate::fixture::Fixture;
use crate::watch::{EVENTS, orders};

/// The event that was recorded last.
async fn last(fixture: &Fixture) -> String {
    let sql = "select concat_ws(' ', subject, data) from postrider.event order by seq desc limit 1";
    fixture.texts(sql).await.remove(0)
}

#[tokio::test(flavor = "multi_thread")]
async fn renamed_columns_are_followed_and_events_keep_their_names_until_rewatch() {
    let fixture = orders().await;
    fixture
        .sql(
            "select postrider.watch('orders', 'order.changed', 'order:{id}', '{state,price}',
              'new');
             insert into orders values (1, 'new', 'n', 1);
             alter table orders rename state to status; alter table orders rename id to nr;
             update orders set status = 'paid'",
        )
        .await;
    let paid = concat!(
        r#"order:1 {"op": "updated", "key": {"id": 1}, "new": {"price": 1, "state": "#,
        r#""paid"}, "changed": ["state"]}"#,
    );
    assert_eq!(last(&fixture).await, paid);
    // The first write has put the right names into the trigger function, so the next is as fast as
    // ever.
    let mended =
        "select count(*) from pg_proc where proname = 'watch_1' and prosrc like '%new.status%'";
    assert_eq!(fixture.count(mended).await, 1);
    fixture.sql("select postrider.rewatch('orders'); update orders set nr = 2, status = 'x'").await;
    let sent = concat!(
        r#"order:2 {"op": "updated", "key": {"nr": 2}, "new": {"price": 1, "status": "x"}, "#,
        r#""changed": ["status", "nr"], "old_key": {"nr": 1}}"#,
    );
    assert_eq!(last(&fixture).await, sent);
}

#[tokio::test(flavor = "multi_thread")]
async fn columns_that_swap_their_names_are_not_mistaken_for_each_other() {
    let fixture = orders().await;
    fixture
        .sql(
            "select postrider.watch('orders', 'order.changed', '{id}', '{state,note}', 'new');
             insert into orders values (1, 's', 'n');
             select postrider.rewatch('orders', 'alter table orders rename state to x');
             alter table orders rename note to state; alter table orders rename x to note;
             update orders set state = 'was note'",
        )
        .await;
    let swapped = concat!(
        r#"1 {"op": "updated", "key": {"id": 1}, "new": {"x": "s", "note": "was note"}, "#,
        r#""changed": ["note"]}"#,
    );
    assert_eq!(last(&fixture).await, swapped);
}

#[tokio::test(flavor = "multi_thread")]
async fn rewatch_applies_a_change_that_named_only_would_block() {
    let fixture = orders().await;
    let watch = "select postrider.watch('orders', 'order.changed', '{id}', '{state,price}',
        named_only => true)";
    fixture.sql(watch).await;
    let retype = "alter table orders alter price type text, drop state";
    let refused = fixture.client.batch_execute(retype).await.expect_err("a trigger is on it");
    assert!(refused.as_db_error().is_some_and(|error| error.message().contains("state")));
    let sql = format!("select postrider.rewatch('orders', '{retype}')");
    fixture
        .sql(&format!("{sql}; insert into orders (id) values (1); update orders set price = 'x'"))
        .await;
    assert_eq!(
        last(&fixture).await,
        r#"1 {"op": "updated", "key": {"id": 1}, "changed": ["price"]}"#
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn columns_change_their_types_go_and_return_and_no_write_is_missed() {
    for columns in ["'{state,price}'", "null"] {
        let fixture = orders().await;
        let watch =
            format!("postrider.watch('orders', 'order.changed', '{{id}}', {columns}, 'new')");
        fixture.sql(&format!("select {watch}; insert into orders (id, price) values (1, 0)")).await;

        for (change, write, values) in [
            ("alter id type bigint, alter price type int", "price = 1", r#""price": 1"#),
            ("alter price type text", "price = '2'", r#""price": "2""#),
            ("drop state cascade", "price = '3'", r#""price": "3"}"#),
            ("add state int", "state = 4", r#""state": 4}"#),
            ("rename price to cost", "cost = '5'", r#""price": "5""#),
            ("alter cost type int using 6", "cost = 7", r#""price": 7"#),
        ] {
            // The first session has plans for the old columns, and the second has none.
            fixture.sql(&format!("alter table orders {change}; update orders set id = id")).await;
            let write = format!("update public.orders set {write}");
            fixture.db.client().await.batch_execute(&write).await.unwrap();

            let event = last(&fixture).await;
            assert!(event.contains(values) && event.contains(r#""key": {"id": 1}"#), "{event}");
        }
        assert_eq!(fixture.count("select count(*) from postrider.event").await, 7);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn writes_go_on_without_the_columns_of_the_templates_or_the_key() {
    let fixture = orders().await;
    let watch = "select postrider.watch('orders', 'order.changed', 'order:{id}', key => '{state}');
        insert into orders (id, state, price) values (1, 'new', 0)";
    fixture.sql(&format!("alter table orders alter state set not null; {watch}")).await;

    for column in ["state", "id"] {
        let change =
            format!("alter table orders drop {column}; update orders set price = price + 1");
        fixture.sql(&change).await;
        assert!(last(&fixture).await.ends_with(r#""changed": ["price"]}"#));
        assert!(fixture.found_by("watches").await[0].contains(column));
    }
    assert_eq!(fixture.count("select count(*) from postrider.event").await, 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_writer_whose_snapshot_is_older_than_a_migration_still_names_its_row() {
    let fixture = orders().await;
    let watch = "select postrider.watch('orders', 'order.changed', 'order:{id}', include => 'new')";
    fixture.sql(&format!("{watch}; insert into orders (id) values (1)")).await;
    let writer = fixture.db.client().await;

    for (change, write, expected) in [
        ("drop note", "update public.orders set price = 1", r#"order:1 {"op": "updated", "key""#),
        ("alter id type bigint", "insert into public.orders values (2)", r#""key": {"id": 2}"#),
    ] {
        writer.batch_execute("begin isolation level repeatable read; select").await.unwrap();
        fixture.sql(&format!("alter table orders {change}")).await;
        writer.batch_execute(&format!("{write}; commit")).await.unwrap();

        let event = last(&fixture).await;
        assert!(event.contains(expected), "{event}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_restore_a_column_is_known_by_its_place_or_else_reported() {
    let fixture = orders().await;
    let restored = "select postrider.watch('orders', 'order.changed', '{id}', '{note}', 'new');
        update postrider.watch_layout set table_oid = 1, numbers = '{1,3,5,7}';
        alter table orders rename note to remark; insert into orders values (1, 's', 'n')";
    fixture.sql(restored).await;
    assert!(last(&fixture).await.ends_with(r#""new": {"note": "n"}}"#));

    // Another column has come to its place, whose values must not get into the events.
    let shifted = "alter table orders drop state, add secret text;
        alter table orders rename remark to comment;
        insert into orders values (2, 'n', 1, 'hidden')";
    fixture.sql(shifted).await;
    assert!(last(&fixture).await.ends_with(r#""new": {}}"#));
    let found = fixture.found_by("watches").await;
    assert!(found[0].ends_with("watched columns have been dropped: note"), "{found:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rename_of_the_schema_loses_no_event_and_migrate_completes_it() {
    let fixture = orders().await;
    fixture
        .sql(
            r#"select postrider.watch('orders', 'order.changed', 'order:{id}');
             alter schema postrider rename to "Post Rider"; insert into orders values (1)"#,
        )
        .await;
    let schema = Schema::new("Post Rider").unwrap();
    let mut client = fixture.db.client().await;
    let status = migrate::status(&client, &schema).await.unwrap();
    assert!(matches!(status, migrate::Status::Behind { .. }), "{status:?}");
    migrate::apply(&mut client, &schema).await.unwrap();
    fixture.sql("insert into orders values (2)").await;
    let events = EVENTS.replace("postrider.", "\"Post Rider\".");
    let created = [1, 2].map(|id| {
        format!(r#"order.changed order:{id} {{"op": "created", "key": {{"id": {id}}}}}"#)
    });
    assert_eq!(fixture.texts(&events).await, created);
    let owed = r#"select count(*) from "Post Rider".owed"#;
    assert_eq!(fixture.count(owed).await, 2);
    let slow =
        "select count(*) from pg_proc where proname = 'watch_1' and prosrc like '%\"postrider\"%'";
    assert_eq!(fixture.count(slow).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_text_that_could_be_no_subject_is_shortened_and_the_write_succeeds() {
    let fixture = orders().await;
    fixture
        .sql(
            r"alter table orders alter note set not null;
             select postrider.watch('orders', 'order.changed', '{note}', key => '{note}',
               tenant => '{note}');
             insert into orders (id, note) values (1, ''), (2, E'a\nb'), (3, repeat('é', 600)),
               (4, 'fine')",
        )
        .await;
    let sql = "select left(subject, 6) || '|' || length(tenant) from postrider.event order by seq";
    assert_eq!(fixture.texts(sql).await, ["~e3b0c|33", "a b~7e|36", "éééééé|84", "fine|4"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_table_renamed_dropped_or_replaced_is_still_found() {
    let fixture = orders().await;
    fixture
        .sql(
            "create table orders_new (like orders including all);
             select postrider.watch('orders', 'order.changed', 'old:{id}');
             alter table orders rename to orders_old; alter table orders_new rename to orders;
             select postrider.watch('orders', 'order.changed', 'new:{id}');
             insert into orders_old values (1); insert into orders values (1)",
        )
        .await;
    let subjects = "select subject from postrider.event order by seq";
    assert_eq!(fixture.texts(subjects).await, ["old:1", "new:1"]);
    fixture.sql("drop table orders_old").await;
    let unwatch = "select postrider.unwatch('orders_old', 'order.changed')::text";
    assert_eq!(fixture.texts(unwatch).await, ["true"]);
    assert_eq!(fixture.texts(unwatch).await, ["false"]);
    assert_eq!(fixture.count("select count(*) from postrider.watch").await, 1);
}
