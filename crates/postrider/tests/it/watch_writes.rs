//! A write to a watched table never fails because of its event, and several Postrider schemas can
//! watch one table.

use postrider::admin::WatchState;
use postrider::{Check, EventType, Schema, TypeSchema, migrate};
use serde_json::json;

use crate::watch::orders;

#[tokio::test(flavor = "multi_thread")]
async fn a_column_of_a_template_that_is_null_by_now_or_very_long_fails_no_write() {
    let fixture = orders().await;
    fixture
        .sql(
            "alter table orders add ref int not null default 7, add long numeric not null default 1;
             select postrider.watch('orders', 'order.changed', '{ref}', key => '{ref}',
               tenant => '{ref}')",
        )
        .await;
    let admin = fixture.admin().await;
    assert_eq!(admin.watches().await.unwrap()[0].state, WatchState::Active);
    fixture
        .sql(
            "alter table orders alter ref drop not null;
             insert into orders (id, ref) values (1, 5), (2, null); truncate orders",
        )
        .await;
    let told = "select concat_ws(' ', left(subject, 6), left(key, 6), left(tenant, 6))
        from postrider.event order by seq";
    let expected = ["5 5 5", "~e3b0c ~e3b0c ~e3b0c", "public public "];
    assert_eq!(fixture.texts(told).await, expected);
    assert_eq!(admin.watches().await.unwrap()[0].state, WatchState::Nullable);

    fixture
        .sql(
            "select postrider.watch('orders', 'order.changed', 'long:{long}');
             insert into orders (id, long) values (3, repeat('9', 2000)::numeric)",
        )
        .await;
    let shortened =
        "select left(subject, 7) || length(subject) from postrider.event order by seq desc limit 1";
    assert_eq!(fixture.texts(shortened).await, ["long:99237"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_schema_that_is_enforced_only_warns_of_the_changes_of_a_watched_table() {
    let fixture = orders().await;
    let schema = json!({
        "required": ["key", "new"],
        "properties": {"new": {"required": ["state"]}}
    });
    let schema = TypeSchema::new(schema).unwrap();
    let declared = EventType::new("order.changed").unwrap().schema(schema, Check::Enforce);
    fixture.admin().await.declare_types(&[declared]).await.unwrap();
    fixture
        .sql(
            "select postrider.watch('orders', 'order.changed', 'order:{id}', '{state,note}', 'new');
             insert into orders values (1, 'new', repeat('x', 300000));
             select postrider.rewatch('orders', 'alter table orders drop state');
             insert into orders (id) values (2);
             truncate orders",
        )
        .await;
    let told = "select data ->> 'op' from postrider.event order by seq";
    assert_eq!(fixture.texts(told).await, ["created", "created", "truncated"]);
    // Nobody else passes by the schema, not even one who knows how watched tables do.
    for by_hand in ["", ", batch_position => 0"] {
        let record = format!("select postrider.record('order.changed', 'x'{by_hand})");
        let refused = fixture.client.batch_execute(&record).await.expect_err(&record);
        let report = refused.as_db_error().unwrap();
        assert_eq!(report.code().code(), "PR002", "{report}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn schemas_whose_long_names_begin_alike_watch_one_table() {
    let fixture = orders().await;
    let mut client = fixture.db.client().await;
    let schemas = ["a", "b"].map(|end| Schema::new("ж".repeat(30) + end).unwrap());
    for schema in &schemas {
        migrate::apply(&mut client, schema).await.unwrap();
        let own = schema.quoted();
        fixture
            .sql(&format!(
                "insert into {own}.event_type (type) values ('a.b');
                 select {own}.watch('orders', 'a.b', 'order:{{id}}')"
            ))
            .await;
    }
    fixture.sql("insert into orders values (1); update orders set state = 'paid'").await;
    for schema in &schemas {
        let recorded = format!("select count(*) from {}.event", schema.quoted());
        assert_eq!(fixture.count(&recorded).await, 2);
    }
}
