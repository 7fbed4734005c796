//! `postrider check` on sound and damaged installations.

mod batches;
mod moves;
mod schedules;
mod steps;
mod timers;

use nix::sys::signal::Signal;
use postrider_testkit::{Pooler, TestDatabase, TestServer};
use serde_json::{Value, json};

use crate::program::{Program, Running};

const SLOTS: &str = "select count(*) from pg_replication_slots";

/// Asserts that the report has exactly these findings, each given by its rule and some words.
#[track_caller]
fn expect(report: &Value, expected: &[(&str, &str)]) {
    let findings = report["findings"].as_array().unwrap();
    assert_eq!(findings.len(), expected.len(), "{report:#}");
    assert_eq!(report["failed_checks"], 0, "{report:#}");
    for (rule, words) in expected {
        let matches = |found: &Value| {
            found["rule"] == *rule && found["summary"].as_str().unwrap().contains(words)
        };
        assert!(findings.iter().any(matches), "no {rule}: {words} in {report:#}");
    }
}

#[tokio::test]
async fn each_kind_of_damage_to_the_tables_is_found_and_a_failed_check_does_not_pass() {
    let program = Program::migrated().await;
    let rename = "alter table postrider.audit rename action to other";
    program.client.batch_execute(rename).await.unwrap();
    let ended = program.run(&["check"]).await.code(1);
    ended.says("not all checks could run").says("needs --wal").says("needs --history");
    let restore = "alter table postrider.audit rename other to action";
    program.client.batch_execute(restore).await.unwrap();

    program.client.batch_execute(include_str!("check/damage.sql")).await.unwrap();
    let report = program.run(&["check", "--json"]).await.code(1).json();
    let expected = [
        ("lost", "event 1 is neither owed nor fanned out"),
        ("lost", "event 2 was fanned out without a job for mail"),
        ("lost", "job 3 of event 3"),
        ("lost", "event 4 is gone"),
        ("duplicate", "event 5 was fanned out and is owed again"),
        ("duplicate", "event 6 has 2 jobs for mail"),
        ("order", "job 8 is running before job 7"),
        ("stale", "job 30 after losing its lease"),
        ("limit", "job 8 of ledger"),
        ("stuck", "no relay is running"),
        ("stuck", "job 8 is running without a lease"),
        ("stuck", "job 20 of ledger waits"),
        ("stuck", "idle runs none"),
    ];
    expect(&report, &expected);
    assert_eq!(report["findings"][0]["timeline"][0]["by"], "event");
}

#[tokio::test]
async fn the_database_resolves_the_ambiguous_commits_of_a_history() {
    let program = Program::migrated().await;
    let declare = "insert into postrider.event_type (type) values ('a')";
    program.client.batch_execute(declare).await.unwrap();
    let now = "select (extract(epoch from clock_timestamp()) * 1000000)::bigint";
    let mut history = String::new();
    for (item, label, end) in
        [("kept", "kept", "commit"), ("gone", "", "commit"), ("undone", "undone", "rollback")]
    {
        let data = json!({"new": {"it's": label}}).to_string();
        let record = format!("begin; select postrider.record('a', 's', $${data}$$)");
        program.client.batch_execute(&record).await.unwrap();
        let xid = program.count("select pg_current_xact_id()::text::bigint").await;
        program.client.batch_execute(end).await.unwrap();
        let produced = json!({"transaction": item, "xid": xid, "items": [{"item": item}]});
        let entry = json!({"at": program.count(now).await, "by": "shop", "produced": produced});
        history += &format!("{entry}\n");
    }
    history += r#"{"at": 1, "by": "mailer", "received": {"item": "undone", "recipient": "mail"}}"#;
    let path = std::env::temp_dir().join(format!("{}.jsonl", program.db.name()));
    std::fs::write(&path, history).unwrap();
    let file = path.to_str().unwrap();
    let arguments = ["check", "--json", "--history", file, "--at-rest", "--item-field", "it's"];
    let expected = [
        ("stuck", "kept is still owed"),
        ("lost", "gone was committed"),
        ("phantom", "undone, which was rolled back"),
    ];
    expect(&program.run(&arguments).await.code(1).json(), &expected);

    std::fs::write(&path, "").unwrap();
    program.run(&arguments).await.code(2).complains("no entries");
    std::fs::remove_file(&path).unwrap();
}

/// On a server of its own, because a new slot waits for the transactions of all other tests.
#[tokio::test]
#[ignore = "full tier: needs PgBouncer"]
async fn the_wal_shows_a_loss_among_legal_work_and_no_slot_is_left_behind() {
    let server = TestServer::own().await;
    let db = TestDatabase::create_on(&server.url()).await;
    let program = Program { client: db.client().await, db, has_operator: false };
    program.ok(&["migrate"]).await;
    program.ok(&["types", "declare", "a"]).await;
    program.ok(&["subscriptions", "create", "ledger", "--type", "a", "--in-order", "park"]).await;
    let mut check = program.start(&["check", "--wal", "1h"]);
    check.wait_for("following the WAL").await;

    let record = "select postrider.record('a', 'it''s ' || n % 3) from generate_series(1, 13) n";
    program.client.batch_execute(record).await.unwrap();
    // Afterwards the tables show no trace of the event.
    let lose =
        "delete from postrider.owed where seq = 1; delete from postrider.event where seq = 1";
    program.client.batch_execute(lose).await.unwrap();
    let _tail = program.start(&["tail", "--subscription", "ledger"]);
    let done = "select count(*) from postrider.job_history";
    program.wait_for_count("the deliveries", done, 12).await;
    // A synchronous commit flushes the earlier ones, and other tables are ignored.
    let flush = "set synchronous_commit = on; create table public.job as select 1 as id";
    program.client.batch_execute(flush).await.unwrap();
    check.signal(Signal::SIGINT);
    assert_eq!(check.wait_for(" violation").await, "1 violation", "{:#?}", check.out());
    check.wait_for("lost: event 1 is no longer owed, but was not fanned out").await;
    let order = check.wait_for("keys stay in order").await;
    let claims: u32 = order.split_whitespace().nth_back(1).unwrap().parse().unwrap();
    assert!(claims >= 12, "{order}");
    assert_eq!((check.exit_code().await, program.count(SLOTS).await), (1, 0));
    program.ok(&["check"]).await.says("no violation found");

    // A pooler would keep the server connection, and with it the slot.
    let pooler = Pooler::start(&server.url(), 2, 100).await;
    let mut command = program.command(&["check", "--wal", "1h"]);
    command.env("DATABASE_URL", pooler.url_through(&program.db.url()));
    let check = Running::spawn(command);
    check.wait_for("following the WAL").await;
    assert_eq!(program.count(SLOTS).await, 1);
    check.signal(Signal::SIGKILL);
    program.wait_for_count("the slot to be dropped", SLOTS, 0).await;
}
