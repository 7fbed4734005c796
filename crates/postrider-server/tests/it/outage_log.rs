//! What a server logs while its database is away.

use std::collections::BTreeSet;

use postrider_testkit::wait_until;
use serde_json::Value;

use crate::program::{OPERATOR, PATIENCE, Program};

#[tokio::test]
async fn an_outage_logs_each_warning_once_and_its_repeats_only_for_debugging() {
    let program = Program::migrated().await;
    let serve = program.start(&["serve", "--log-format", "json", "--log", "info,postrider=debug"]);
    serve.wait_for("ready").await;

    let name = program.db.name();
    let refuse = format!("revoke connect on database {name} from public, {OPERATOR}");
    program.client.batch_execute(&refuse).await.unwrap();
    let disconnect = "select pg_terminate_backend(pid) from pg_stat_activity
        where datname = current_database() and application_name like 'postrider%'
          and pid <> pg_backend_pid()";
    program.client.batch_execute(disconnect).await.unwrap();

    let lines = wait_until("the loops have failed several times", PATIENCE, async || {
        let lines = serve.err().into_iter().filter_map(|line| serde_json::from_str(&line).ok());
        let lines: Vec<Value> = lines.collect();
        let failures = lines.iter().filter(|line| line["error"].is_string()).count();
        (failures >= 25).then_some(lines).ok_or(format!("{failures} failures"))
    })
    .await;

    let mut seen = BTreeSet::new();
    for line in lines.iter().filter(|line| line["level"] == "WARN" && line["repeats"].is_null()) {
        let words = format!("{} {} {}", line["target"], line["message"], line["error"]);
        assert!(seen.insert(words), "logged again: {line}");
    }
    assert!(!seen.is_empty());
    assert!(lines.iter().any(|line| line["level"] == "DEBUG" && line["is_repeat"] == true));
}
