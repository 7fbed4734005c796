//! Watched tables written by PostgreSQL logical replication.

use postrider_embedded::PrivateServer;
use postrider_testkit::{TestServer, wait_until};

use crate::fixture::{Fixture, PATIENCE};

/// A database with a watched table.
async fn watched(server: &PrivateServer) -> Fixture {
    let fixture = Fixture::on(server).await;
    fixture.declare(&["order.changed"]).await;
    fixture
        .sql(
            "create table public.orders (id int primary key, state text);
             select postrider.watch('public.orders', 'order.changed', 'order:{id}')",
        )
        .await;
    fixture
}

async fn wait_for(what: &str, fixture: &Fixture, sql: &str, expected: &[&str]) {
    wait_until(what, PATIENCE, async || {
        let found = fixture.texts(sql).await;
        (found == expected).then_some(()).ok_or(format!("{found:?}"))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn rows_that_a_subscription_applies_are_events_of_the_copy_only_when_that_is_asked_for() {
    let server = TestServer::own().await;
    let source = watched(&server).await;
    let copy = watched(&server).await;
    source
        .sql(
            "insert into public.orders values (1, 'copied at first');
             create publication shop for table public.orders",
        )
        .await;
    // Within one server a subscription cannot make its slot itself.
    source.sql("select pg_create_logical_replication_slot('shop', 'pgoutput')").await;
    copy.sql(&format!(
        "create subscription shop connection '{}' publication shop with (create_slot = false)",
        source.db.url()
    ))
    .await;
    let rows = "select concat(id, ' ', state) from public.orders order by id";
    wait_for("the first rows are copied", &copy, rows, &["1 copied at first"]).await;
    source
        .sql("insert into public.orders values (2, 'new'); update public.orders set state = 'sent'")
        .await;
    wait_for("the changes are applied", &copy, rows, &["1 sent", "2 sent"]).await;
    let events = "select concat(data ->> 'op', ' ', subject) from postrider.event order by seq";
    let recorded = ["created order:1", "created order:2", "updated order:1", "updated order:2"];
    assert_eq!(source.texts(events).await, recorded);
    assert!(copy.texts(events).await.is_empty(), "they are events of the source alone");

    copy.sql(
        "alter table public.orders enable always trigger postrider_watch_1_rows;
         alter table public.orders enable always trigger postrider_watch_1_update",
    )
    .await;
    source
        .sql(
            "update public.orders set state = 'lost' where id = 1;
             delete from public.orders where id = 2",
        )
        .await;
    let asked_for = ["updated order:1", "deleted order:2"];
    wait_for("applied rows are events", &copy, events, &asked_for).await;
    assert_eq!(copy.count("select count(*) from postrider.owed").await, 2);
    copy.sql("drop subscription shop").await;
}
