//! Deleting a customer's data.

use nix::sys::signal::Signal;

use super::{MASTER_KEY, Shell, blocks, page, receiver};
use crate::http::Served;
use crate::program::Program;

const ERASE: &str = r#"psql "$DATABASE_URL" -f deploy/erase.sql -v commit=yes"#;

/// Returns the database that `customers.sh` describes, with no engine running.
async fn customers() -> (Program, Shell) {
    let (url, secret) = (receiver().await, format!("whsec_{MASTER_KEY}"));
    let alerts = ["--alert-webhook", &url, "--alert-webhook-secret", &secret];
    let Served { program, running, .. } = Served::serve(Program::migrated().await, &alerts).await;
    let shell = Shell::on(&program.db.url()).with("RECEIVER", &url);
    shell.ok(include_str!("customers.sh")).await;
    let tail = program.start(&["tail", "-s", "ledger", "--exec", "cat >&2; exit 65"]);
    let parked = "select count(*) from postrider.lane where held = 'parked'";
    program.wait_for_count("each tenant's key is parked", parked, 3).await;
    let failed = "select count(distinct job_id) from postrider.job_attempt where outcome = 'retry'";
    program.wait_for_count("webhooks fail", failed, 4).await;
    for mut process in [tail, running] {
        process.signal(Signal::SIGTERM);
        assert_eq!(process.exit_code().await, 0);
    }
    program.client.batch_execute(include_str!("leftovers.sql")).await.unwrap();
    (program, shell)
}

#[tokio::test]
async fn a_dump_has_no_trace_of_erased_customers_and_all_of_the_others() {
    let [count, tenant, subject, check] = blocks(&page("docs/erasure.md"), "sh");
    let (program, shell) = customers().await;
    shell.run(&count).await.code(3).complains("still has subscriptions: acme.export");
    shell.ok("postrider subscriptions delete acme.export").await;
    shell.ok(&count).await.says("would delete events: 3");
    shell.ok(&check).await.says("secret_1").says("secret_7");
    let others = "grep -w -e acme2 -e secret_2 -e customer:70 -e secret_70 check.sql | sort";
    let before = shell.ok(others).await.says("secret_70").out;

    shell.ok(&tenant).await.says("deleted events: 3").says("endpoints: 2");
    shell.ok(&subject).await.says("deleted events: 3").says("endpoints: 0");
    assert_eq!(shell.run(&check).await.code(1).err, "");
    shell.run("grep -w -e secret_1 -e customer:1 -e secret_7 check.sql").await.code(1);
    assert_eq!(shell.ok(others).await.out, before);
    assert_eq!(program.count("select count(*) from postrider.record_key").await, 2);
    assert_eq!(program.count("select count(*) from postrider.unique_key").await, 2);
    shell.ok(&subject).await.says("events: 0, jobs: 0");

    // The key that customer:7 had parked continues, and no owed row has lost its event.
    let tail = program.start(&["tail", "-s", "ledger"]);
    assert!(tail.wait_for("\"shared\"").await.contains("customer:70"));
    program.wait_for_count("nothing is owed", "select count(*) from postrider.owed", 0).await;
    assert_eq!(program.count("select count(*) from postrider.fanout_failure").await, 2);
}

#[tokio::test]
async fn an_empty_selection_or_a_running_job_changes_nothing() {
    let program = Program::migrated().await;
    let shell = Shell::on(&program.db.url());
    shell.ok("postrider types declare a; postrider record a customer:7").await;
    let _tail = program.start(&["tail", "-s", "slow", "--type", "a", "--exec", "sleep 600"]);
    let running = "select count(*) from postrider.job where state = 'running'";
    program.wait_for_count("the job runs", running, 1).await;
    for (variables, error) in [
        ("", "missing or empty"),
        ("-v tenant=", "missing or empty"),
        ("-v tenant= -v subject=customer:7", "missing or empty"),
        ("-v tenant=acme -v subject=", "missing or empty"),
        ("-v payload={}", "identifying value"),
        (r#"-v payload='{"customer": {"name": ""}}'"#, "identifying value"),
        ("-v subject=customer:7", "still running"),
    ] {
        shell.run(&format!("{ERASE} {variables}")).await.code(3).complains(error);
    }
    shell.ok(&format!("{ERASE} -v \"subject=o'brien %\"")).await.says("events: 0");
    assert_eq!(program.count("select count(*) from postrider.event").await, 1);
    assert_eq!(program.count(running).await, 1);
}

#[test]
fn the_page_accounts_for_every_table() {
    let (schema, text) = (page("crates/postrider/sql/schema.sql"), page("docs/erasure.md"));
    let tables = schema.split("CREATE TABLE ").skip(1).filter_map(|rest| rest.split(' ').next());
    let (listed, missing): (Vec<_>, Vec<_>) =
        tables.partition(|table| text.contains(&format!("`{table}`")));
    assert!(listed.contains(&"event"));
    assert!(missing.is_empty(), "cover {missing:?} in deploy/erase.sql and docs/erasure.md");
}
