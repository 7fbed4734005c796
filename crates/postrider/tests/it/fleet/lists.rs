//! Reading the list, and tracking it.

use std::time::Duration;

use postrider::admin::DatabaseState;
use postrider::{Database, Delivery, ErrorKind, Fleet, FleetDatabase, Part, Schema, migrate};
use postrider_testkit::{Proxy, TestDatabase};

use super::{COMPLETED, Stage, mail};
use crate::fixture::Fixture;

#[tokio::test]
async fn an_invalid_line_is_named_without_its_password_and_holds_up_no_other() {
    let path = std::env::temp_dir().join(format!("fleet-{}", uuid::Uuid::new_v4()));
    let text = "\u{feff}# tenants\r\nb\thost=db.test dbname=b\r\n\r\n  a postgres://db.test/a \r\n\
        postgres://u:Geheim@db.test/c\npassword=Geheim host=db.test\na postgres://db.test/d\n\
        e postgres://db.test/a\nf postgres://db.test/main\nmain postgres://db.test/g\n\
        h mysql://u:Geheim@db.test/h";
    std::fs::write(&path, text).unwrap();
    let main = Database::new("postgres://db.test/main").unwrap();
    let list = Fleet::file(&path).list(&main).await.unwrap();
    std::fs::remove_file(&path).unwrap();
    assert_eq!(Vec::from_iter(list.databases.iter().map(FleetDatabase::name)), ["a", "b"]);
    let expected = [
        "line 5: expected a name and a URL",
        "line 6: invalid name",
        "line 7: `a` is listed twice",
        "line 8: `e` is the same database as `a`",
        "line 9: `f` is the same database as `main`",
        "line 10: invalid name",
        "line 11: ",
    ];
    assert_eq!(list.problems.len(), expected.len());
    for (problem, expected) in list.problems.iter().zip(expected) {
        assert!(problem.to_string().contains(expected), "{problem}");
    }
    assert!(!format!("{list:?}").contains("Geheim"));
    assert_eq!(Fleet::file(&path).list(&main).await.unwrap_err().kind(), ErrorKind::Configuration);
}

#[tokio::test]
async fn a_query_may_give_only_what_differs_from_the_main_database_and_cannot_write() {
    let main = Fixture::new().await;
    let other = TestDatabase::create().await.temporary();
    let list = async |query: &str| Fleet::query(query).list(&main.database()).await;
    let found = list(&format!("select 7 as name, '{}' as dbname -- one", other.name())).await;
    let client = found.unwrap().databases[0].database().connect().await.unwrap();
    let row = client.query_one("select current_database()::text", &[]).await.unwrap();
    assert_eq!(row.get::<_, &str>(0), other.name());
    for (query, expected) in [
        ("select 1 as name, 2 as database where false", "it returns `name`, `database`"),
        ("select 1 as name, 'postgres://u:Geheim@h/d as url", "error 42601, whose text may hold"),
        ("select nextval('postrider.event_seq') as name, 1 as port", "read-only"),
        ("select n as name, n as dbname from generate_series(1, 9999) n", "more than 5000"),
    ] {
        let error = list(query).await.unwrap_err();
        assert!(error.to_string().contains(expected), "{error}");
        assert_eq!(error.kind(), ErrorKind::Configuration);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unreachable_or_unmigrated_database_blocks_nothing_and_raises_an_alert() {
    let stage = Stage::new(1).await;
    let away = Fixture::new().await;
    let new = TestDatabase::create().await.temporary();
    let proxy = Proxy::to_database(&away.db.url()).await;
    proxy.cut();
    stage.list("away", &proxy.url_through(&away.db.url())).await;
    let engine = stage.engine().subscribe(mail(), async |_: Delivery| ()).start().await.unwrap();
    stage.list("new", &new.url()).await;
    stage.until_asleep().await;
    stage.listed[0].record_many("order.placed", "order:", 1).await;
    stage.listed[0].wait_count(COMPLETED, 1).await;
    stage.until_problem("postrider migrate").await;
    engine.advance_clock(Duration::from_secs(61));
    stage.until(|fleet| fleet.databases[..2].iter().all(|one| one.unserved_ms > 60_000)).await;
    assert!(engine.health().is_in_trouble(Part::Fleet));
    engine.maintain().await.unwrap();
    let alerts = "select count(*) from postrider.alert
        where cleared_at is null and about in ('database away', 'database new')";
    stage.main.wait_count(alerts, 2).await;

    proxy.restore();
    migrate::apply(&mut new.client().await, &Schema::default()).await.unwrap();
    stage.until(|fleet| fleet.databases.iter().all(|one| one.state.is_served())).await;
    engine.advance_clock(Duration::from_secs(600));
    engine.maintain().await.unwrap();
    stage.main.wait_count(alerts, 0).await;
    engine.shutdown().await;
    stage.until_state("d0", DatabaseState::Unserved).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_last_list_holds_while_it_cannot_be_read_and_a_database_that_leaves_is_let_go() {
    let stage = Stage::new(1).await;
    let engine = stage.engine().subscribe(mail(), async |_: Delivery| ()).start().await.unwrap();
    stage.until_asleep().await;
    stage.main.sql("alter table registry rename to hidden").await;
    stage.until(|fleet| fleet.processes.iter().any(|one| one.list_problem.is_some())).await;
    let database = &stage.listed[0];
    database.record_many("order.placed", "order:", 1).await;
    database.wait_count(COMPLETED, 1).await;
    stage.main.sql("create table registry (like hidden)").await;
    stage.until(|fleet| fleet.databases.is_empty()).await;
    database.wait_count("select count(*) from postrider.session where ended_at is null", 0).await;
    database.wait_for_statistics().await;
    engine.shutdown().await;
}
