//! Watches that fire only on columns named in the statement, and triggers that conflict with them.

use postrider::admin::WatchState;

use crate::watch::{EVENTS, orders};

const WATCH: &str =
    "select postrider.watch('orders', 'order.changed', 'order:{id}', '{state,total}',
    named_only => true)";
/// A trigger that changes what no statement names.
const CHANGER: &str = "create function pay() returns trigger language plpgsql as
      $$ begin new.state := 'paid'; return new; end $$;
    create trigger pays before update on orders for each row execute function pay()";

#[tokio::test(flavor = "multi_thread")]
async fn updates_that_name_a_watched_column_and_change_it_are_events() {
    let fixture = orders().await;
    fixture
        .sql("alter table orders add column total numeric generated always as (price * 2) stored")
        .await;
    fixture.sql(WATCH).await;
    fixture
        .sql(
            "insert into orders values (1, 'new', 'n', 1);
             update orders set note = 'other'; update orders set state = 'new';
             update orders set note = 'third', state = 'paid';
             update orders set price = 2;
             insert into orders values (1, 'x') on conflict (id) do update set state = 'sent';
             update orders set id = 2",
        )
        .await;
    let changed = fixture
        .texts("select data ->> 'changed' from postrider.event where data ? 'changed' order by seq")
        .await;
    assert_eq!(changed, [r#"["state"]"#, r#"["total"]"#, r#"["state"]"#, r#"["id"]"#]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_trigger_that_changes_rows_first_is_refused_and_a_later_one_is_found_and_mended() {
    let fixture = orders().await;
    fixture.sql("alter table orders add column total int").await;
    fixture.sql(CHANGER).await;
    let refused = fixture.client.batch_execute(WATCH).await.unwrap_err();
    let message = refused.as_db_error().unwrap().message();
    assert!(message.contains("not named in an update: pays"), "{message}");

    fixture.sql("drop trigger pays on orders").await;
    fixture.sql(WATCH).await;
    let admin = fixture.admin().await;
    assert_eq!(admin.watches().await.unwrap()[0].state, WatchState::Active);
    fixture.sql("drop function pay()").await;
    fixture.sql(CHANGER).await;
    assert_eq!(admin.watches().await.unwrap()[0].state, WatchState::Partial);
    admin.rewatch("orders", None).await.unwrap();
    let watch = admin.watches().await.unwrap().remove(0);
    assert_eq!((watch.state, watch.declared.named_only), (WatchState::Active, false));
    fixture.sql("insert into orders values (1, 'new'); update orders set note = 'other'").await;
    let told = [
        r#"order.changed order:1 {"op": "created", "key": {"id": 1}}"#,
        r#"order.changed order:1 {"op": "updated", "key": {"id": 1}, "changed": ["state"]}"#,
    ];
    assert_eq!(fixture.texts(EVENTS).await, told);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_trigger_of_a_partition_or_a_child_that_changes_rows_first_is_found_and_refused_too() {
    for (root, part) in
        [("partition by range (id)", "partition of orders default"), ("", "() inherits (orders)")]
    {
        let fixture = orders().await;
        let tables = format!(
            "drop table orders;
             create table orders (id int primary key, state text, total int) {root};
             create table part {part}"
        );
        fixture.sql(&tables).await;
        fixture.sql(WATCH).await;
        let admin = fixture.admin().await;
        assert_eq!(admin.watches().await.unwrap()[0].state, WatchState::Active, "{part}");
        fixture.sql(&CHANGER.replace("on orders", "on part")).await;
        assert_eq!(admin.watches().await.unwrap()[0].state, WatchState::Partial, "{part}");
        let refused = fixture.client.batch_execute(WATCH).await.unwrap_err();
        let message = refused.as_db_error().unwrap().message();
        assert!(message.contains("not named in an update: pays on public.part"), "{message}");
    }
}
