//! Watched tables written by PostgreSQL logical replication.

use postrider::Schema;
use postrider::admin::{self, Level, Limits};
use postrider_embedded::PrivateServer;
use postrider_testkit::{TestServer, wait_until};

use crate::fixture::{Fixture, PATIENCE};
use crate::watch::orders;

const WATCH: &str = "select postrider.watch('orders', 'order.changed', 'order:{id}')";
const ALWAYS: &str = "alter table orders enable always trigger postrider_watch_1_rows,
    enable always trigger postrider_watch_1_update";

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

#[tokio::test]
async fn triggers_that_fire_always_still_do_after_they_are_made_anew() {
    let fixture = orders().await;
    fixture.sql(&format!("{WATCH}; {ALWAYS}")).await;
    let as_replica = "set session_replication_role = replica;
        insert into orders values (1, 'new'); update orders set state = 'paid'; delete from orders;
        reset session_replication_role";
    let swap = "create table next (like orders including all) partition by hash (id);
        create table part partition of next for values with (modulus 1, remainder 0);
        alter table orders rename to retired; alter table next rename to orders";

    let mut events = 0;
    for change in [
        WATCH,
        "select postrider.watch('orders', 'order.changed', 'order:{id}', '{state,note}')",
        "select postrider.rewatch('orders')",
        "alter table orders drop note cascade; select postrider.rewatch('orders')",
        &format!("{swap}; select postrider.rewatch('orders')"),
        "select postrider.rewatch('orders')",
    ] {
        fixture.sql(change).await;
        fixture.sql(as_replica).await;
        events += 3;
        assert_eq!(fixture.count("select count(*) from postrider.event").await, events, "{change}");
    }

    let ordinary = ALWAYS.replace(" always", "");
    fixture.sql(&format!("{ordinary}; select postrider.rewatch('orders'); {as_replica}")).await;
    assert_eq!(fixture.count("select count(*) from postrider.event").await, events);
}

#[tokio::test]
async fn the_doctor_reports_a_replicated_table_until_its_triggers_fire_always() {
    let fixture = orders().await;
    fixture.sql(WATCH).await;
    // This row is all that a subscription leaves in the catalog of its database.
    fixture.sql("insert into pg_subscription_rel values (1, 'orders'::regclass, 'r')").await;
    let doctor = async || {
        let report =
            admin::examine(&fixture.database(), &Schema::default(), Limits::default()).await;
        report.unwrap().findings.into_iter().find(|finding| finding.check == "watches").unwrap()
    };

    let finding = doctor().await;
    assert_eq!(finding.level, Level::Warning, "{finding:?}");
    fixture.sql(finding.advice.unwrap().split_once("run: ").unwrap().1).await;
    assert_eq!(doctor().await.level, Level::Ok);
}
