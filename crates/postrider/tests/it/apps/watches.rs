//! An app declares its watches, and a condition without one is reported.

use std::time::Duration;

use postrider::admin::Watch;
use postrider::{EngineBuilder, HandlerError, Job, Kind, Wait};
use serde_json::Value;

use super::versions::warnings;
use crate::fixture::{Fixture, event_type};
use crate::warnings::logged;

const TABLE: &str = "create table public.orders (order_id int primary key, state text, price int)";
const COLUMNS: &str = "select array_to_string(columns, ' ') from postrider.watch";

fn orders() -> Watch {
    Watch::new("orders", "changed", "order:{order_id}")
}

fn watching(fixture: &Fixture, version: i32, watch: Watch) -> EngineBuilder {
    fixture.engine().declare(event_type("changed").version(version)).watch(watch)
}

#[tokio::test]
async fn a_start_changes_and_repairs_a_watch_unless_its_type_is_older() {
    let fixture = Fixture::new().await;
    fixture.sql(TABLE).await;
    let declare = |version, column| watching(&fixture, version, orders().columns([column]));

    for (version, column, stored) in
        [(1, "state", "state"), (2, "price", "price"), (1, "state", "price")]
    {
        declare(version, column).declare_only().await.unwrap();
        assert_eq!(fixture.texts(COLUMNS).await, [stored]);
    }

    fixture.sql(&format!("drop table orders; {TABLE}")).await;
    declare(2, "price").declare_only().await.unwrap();
    fixture.sql("insert into orders values (7)").await;
    assert_eq!(fixture.texts("select subject from postrider.event").await, ["order:7"]);

    let error = declare(2, "prize").declare_only().await.unwrap_err().to_string();
    assert!(error.starts_with("the watch on orders for changed: ") && error.contains("prize"));
}

#[tokio::test]
async fn a_watch_that_is_as_declared_needs_no_lock() {
    let fixture = Fixture::new().await;
    fixture.sql(TABLE).await;
    watching(&fixture, 1, orders()).declare_only().await.unwrap();

    fixture.sql("begin; insert into orders values (7)").await;
    for table in ["orders", "Orders", r#""public"."orders""#] {
        let watch = Watch { table: table.to_owned(), ..orders() };
        watching(&fixture, 1, watch).declare_only().await.unwrap();
    }
}

#[tokio::test]
async fn a_condition_is_reported_until_something_can_wake_it() {
    let mut fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let waits = async |job: Job<Value>| {
        let wait = Wait::new("changed", "order:7", Duration::from_secs(3600));
        job.steps().wait_until("paid", wait, async { Ok(None::<()>) }).await?;
        Ok::<_, HandlerError>(())
    };
    let app =
        || fixture.engine().declare(event_type("changed")).handle(Kind::named("k").unwrap(), waits);

    app().declare_only().await.unwrap();
    fixture.sql(&format!("{TABLE}; select postrider.enqueue('k')")).await;
    app().run_due().await.unwrap();
    let problem = "no watch records changed, and no recent event has that type";
    let found = format!("nothing may wake the condition of job 1: {problem}");
    assert_eq!(fixture.found_by("conditions").await, [found]);
    assert!(admin.waiting(&[1]).await.unwrap()[&1].sentence.ends_with(problem));

    admin.watch(&Watch::new("orders", "changed", "orders:{order_id}")).await.unwrap();
    fixture.sql("insert into orders values (7)").await;
    let found = fixture.found_by("conditions").await.concat();
    assert!(found.ends_with("has other subjects, `orders:{order_id}`"), "{found}");

    admin.watch(&orders()).await.unwrap();
    assert!(fixture.found_by("conditions").await.is_empty());

    // The application may record the events itself.
    admin.unwatch("orders", "changed").await.unwrap();
    fixture.record("changed", "order:8").await;
    assert!(fixture.found_by("conditions").await.is_empty());
}

#[tokio::test]
async fn a_start_that_repairs_a_watch_says_that_changes_were_missed() {
    let fixture = Fixture::new().await;
    fixture.sql(TABLE).await;
    let start = || warnings("is repaired", watching(&fixture, 1, orders()));
    assert_eq!(start().await, [""; 0]);

    fixture.sql("drop trigger postrider_watch_1_update on orders").await;
    let advice = "postrider watch 'public.orders' changed --snapshot=again";
    let lines = start().await;
    assert!(matches!(&lines[..], [line] if line.contains(advice)), "{lines:?}");
    assert_eq!(start().await, [""; 0]);

    // New triggers do not cure this fault.
    let name = fixture.db.name();
    fixture.sql(&format!("alter database {name} set session_replication_role = replica")).await;
    assert_eq!(start().await, [""; 0]);
}

#[tokio::test]
async fn a_start_reports_tombstones_that_its_declaration_does_not_name() {
    let fixture = Fixture::new().await;
    fixture.sql(TABLE).await;

    for (tombstones, expected) in [(Some(true), 0), (None, 1), (Some(false), 0), (None, 0)] {
        let declared =
            tombstones.map_or_else(|| orders().into(), |is_on| orders().tombstones(is_on));
        let app = fixture.engine().declare(event_type("changed")).declare_watch(declared);
        assert_eq!(warnings("keeps its tombstones", app).await.len(), expected);
    }
}

#[tokio::test]
async fn a_watch_that_loses_named_only_says_so_and_its_app_still_starts() {
    let fixture = Fixture::new().await;
    fixture.sql(TABLE).await;
    let app = |watch: Watch| watching(&fixture, 1, watch.columns(["state"]));
    app(orders().named_only()).declare_only().await.unwrap();
    let changer = "create trigger same before update on orders for each row
        execute function suppress_redundant_updates_trigger()";
    fixture.sql(changer).await;

    let admin = fixture.admin().await;
    let rewatch = || async { _ = admin.rewatch("orders", None).await.unwrap() };
    assert_eq!(logged("named_only", rewatch()).await.len(), 1);
    assert_eq!(logged("named_only", rewatch()).await, [""; 0]);

    assert_eq!(warnings("named_only", app(orders().named_only())).await.len(), 1);
    assert_eq!(warnings("named_only", app(orders())).await, [""; 0]);
}
