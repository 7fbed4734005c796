//! Advice about the server, its logins, and a fleet. The doctor runs as the command here.

use postrider::Schema;
use postrider::admin::{Admin, ConcernKind};
use postrider_testkit::{Pooler, TestDatabase, TestServer, wait_until};
use serde_json::Value;

use crate::http::{Served, read_json};
use crate::program::{OPERATOR, PATIENCE, Program, command, end, url_as};

/// Returns the advice of one check, for a login.
async fn advice_at(url: &str, check: &str) -> Vec<String> {
    let mut doctor = command(&["doctor", "--json", "--held", "0"]);
    doctor.env("DATABASE_URL", url);
    let report = end(doctor).await.json();

    let findings = report["findings"].as_array().unwrap().iter();
    let own = findings.filter(|finding| finding["check"] == check);
    own.filter_map(|finding| Some(finding["advice"].as_str()?.to_owned())).collect()
}

/// Waits until a check has advice with these words, and returns it from there.
async fn advice_from(url: &str, check: &str, words: &str) -> String {
    wait_until(words, PATIENCE, async || {
        let all = advice_at(url, check).await;
        let found = all.iter().find_map(|advice| Some(advice[advice.find(words)?..].to_owned()));
        found.ok_or(format!("{all:?}"))
    })
    .await
}

async fn ends(url: &str, check: &str) {
    wait_until(&format!("`{check}` has no advice"), PATIENCE, async || {
        let advice = advice_at(url, check).await;
        advice.is_empty().then_some(()).ok_or(format!("{advice:?}"))
    })
    .await;
}

async fn migrated_on(server: &str) -> Program {
    let db = TestDatabase::create_on(server).await;
    let program = Program { client: db.client().await, db, has_operator: false };
    program.ok(&["migrate"]).await;
    program
}

async fn sql(program: &Program, statements: &str) {
    program.client.batch_execute(statements).await.unwrap();
}

#[tokio::test]
#[ignore = "full tier: takes seconds"]
async fn what_holds_vacuum_back_is_ended_by_the_statement_in_its_advice() {
    let server = TestServer::own().await;
    let program = migrated_on(&server.url()).await;
    let url = program.db.url();
    sql(&program, "update postrider.setting set alert_held_max_s = 0").await;

    let holder = program.db.client().await;
    holder
        .batch_execute("begin; create table t (); prepare transaction 'it''s left'")
        .await
        .unwrap();
    holder.batch_execute("begin isolation level repeatable read; select 1").await.unwrap();

    let database = postrider::Database::new(&url).unwrap();
    let admin = Admin::connect(&database, &Schema::default()).await.unwrap();
    let holders = async || {
        let concerns = admin.attention().await.unwrap().items.into_iter();
        concerns.filter(|concern| concern.kind == ConcernKind::HeldSnapshot).count()
    };
    assert!(holders().await >= 2);

    for words in ["select pg_terminate_backend", "rollback prepared"] {
        let advice = advice_from(&url, "vacuum horizon", words).await;
        sql(&program, advice.split(';').next().unwrap()).await;
    }
    ends(&url, "vacuum horizon").await;
    wait_until("no concern is left", PATIENCE, async || match holders().await {
        0 => Ok(()),
        left => Err(format!("{left} are left")),
    })
    .await;
    program.ok(&["check"]).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_settings_of_a_server_are_mended_by_their_advice() {
    let mut server = TestServer::own().await;
    let mut program = migrated_on(&server.url()).await;
    let url = program.db.url();

    sql(&program, "alter system set autovacuum = off").await;
    sql(&program, "select pg_reload_conf()").await;
    advice_from(&url, "autovacuum", "set autovacuum and track_counts to on and reload").await;
    sql(&program, "alter system set autovacuum = on").await;
    sql(&program, "select pg_reload_conf()").await;
    ends(&url, "autovacuum").await;

    let database = format!("alter database {}", program.db.name());
    sql(&program, &format!("{database} set default_transaction_read_only = on")).await;
    advice_from(&url, "server", "default_transaction_read_only is on").await;
    sql(&program, &format!("{database} reset default_transaction_read_only")).await;
    ends(&url, "server").await;

    // Each partition takes several locks, and the smallest lock table has ten for a connection.
    let many_days = "do $$ begin for day in 400..700 loop
        execute format('create table public.day_%s partition of postrider.event
          for values from (%L) to (%L)', day, current_date + day, current_date + day + 1);
        end loop; end $$";
    sql(&program, many_days).await;
    for (locks, is_enough) in [(10, false), (64, true)] {
        sql(&program, &format!("alter system set max_locks_per_transaction = {locks}")).await;
        server.restart().await.unwrap();
        program.client = program.db.client().await;
        assert_eq!(advice_at(&url, "locks").await.is_empty(), is_enough);
    }
}

#[tokio::test]
#[ignore = "full tier: needs PgBouncer"]
async fn a_login_that_lacks_everything_gets_it_by_the_advice() {
    let server = TestServer::own().await;
    let program = migrated_on(&server.url()).await;
    sql(&program, r#"create role "shop-App" login password 'secret' connection limit 1"#).await;
    let url = url_as(&program.db.url(), "shop-App", "secret");

    advice_from(&url, "connections", "limit").await;
    sql(&program, r#"alter role "shop-App" connection limit 20"#).await;
    ends(&url, "connections").await;

    sql(&program, &advice_from(&url, "sight", "grant pg_monitor").await).await;
    ends(&url, "sight").await;

    let pooler = Pooler::start(&url, 5, 0).await;
    let pooled = pooler.url_through(&url);
    advice_from(&pooled, "plans", "connect as an `engine` role").await;
    advice_from(&url, "inside", "connect as a role that can read the tables").await;

    program.ok(&["roles", "engine", "shop-App", "--make"]).await;
    for (url, check) in [(&pooled, "plans"), (&url, "inside"), (&url, "privileges")] {
        ends(url, check).await;
    }
}

/// Waits until the concerns about a fleet are those of `expected`.
async fn fleet_reports(served: &Served, expected: &[&str]) {
    wait_until("the fleet's concerns are as expected", PATIENCE, async || {
        let (_, attention) = read_json(served.get("/v1/attention", "").await).await;
        let kinds = attention["items"].as_array().unwrap().iter().map(|item| &item["kind"]);
        let kinds = kinds.filter_map(Value::as_str).filter(|kind| kind.contains("database"));
        (Vec::from_iter(kinds) == expected).then_some(()).ok_or(attention.to_string())
    })
    .await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_concerns_of_a_fleet_end_with_a_correct_list_and_the_alerts_of_its_database() {
    let main = Program::migrated().await;
    let acme = Program::migrated().await;
    acme.ok(&["jobs", "declare", "mail"]).await;
    acme.ok(&["jobs", "enqueue", "mail"]).await;
    sql(&acme, "update postrider.setting set alert_owed_age_max_s = 0").await;

    let url = url_as(&acme.db.url(), OPERATOR, OPERATOR);
    let list = std::env::temp_dir().join(format!("{}.fleet", main.db.name()));
    std::fs::write(&list, format!("acme {url}_misspelled")).unwrap();
    let served = Served::serve(main, &["--fleet", list.to_str().unwrap()]).await;
    fleet_reports(&served, &["unserved_database"]).await;
    advice_from(&served.program.db.url(), "fleet", "correct the fleet's list").await;

    std::fs::write(&list, format!("acme {url}")).unwrap();
    fleet_reports(&served, &["database_alerts"]).await;
    acme.ok(&["alerts", "list"]).await.says("or pause or cancel them");

    // An alert is cleared when its cause has been gone for a minute.
    acme.ok(&["subscriptions", "pause", "mail"]).await;
    wait_until("the alert is cleared", PATIENCE, async || {
        sql(&acme, "update postrider.alert set raised_at = '2001-01-01', seen_at = '2001-01-01'")
            .await;
        match acme.count("select count(*) from postrider.alert where cleared_at is null").await {
            0 => Ok(()),
            left => Err(format!("{left} are left")),
        }
    })
    .await;
    fleet_reports(&served, &[]).await;
    std::fs::remove_file(list).unwrap();
}
