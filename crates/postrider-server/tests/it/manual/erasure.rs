//! Erasing a customer's data.

use nix::sys::signal::Signal;
use serde_json::json;

use super::{MASTER_KEY, Shell, blocks, page, receiver};
use crate::http::{Served, read_json};
use crate::program::Program;

/// Returns the database that `customers.sh` describes, with no engine running.
async fn customers() -> (Program, Shell) {
    let url = receiver().await;
    let secret = format!("whsec_{MASTER_KEY}");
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
#[ignore = "long tier: takes long"]
async fn a_dump_has_no_trace_of_erased_customers_and_all_of_the_others() {
    let [subject, tenant, check] = blocks(&page("docs/operating/erasure.md"), "sh");
    let (program, shell) = customers().await;
    shell.run(&tenant).await.code(2).complains("still has subscriptions: acme.export");
    shell.ok("postrider subscriptions delete acme.export").await;
    shell.run("postrider erase --tenant acme --check").await.code(1).says("not erased: 3 events");
    shell.ok(&check).await.says("secret_1").says("secret_7");
    let others = "grep -w -e acme2 -e secret_2 -e customer:70 -e secret_70 check.sql | sort";
    let before = shell.ok(others).await.says("secret_70").out;

    // Clearing leaves the envelopes, and the reason that an operator gave for pausing a key.
    shell.ok(&subject).await.says("would clear 3 events").says("cleared 3 events");
    shell.ok("postrider erase --tenant acme").await.says("cleared 3 events");
    shell.ok(&check).await.says("customer:7").says("customer:1");
    let left = shell.run("grep -w -e secret_1 -e secret_7 check.sql | grep -vw paused").await;
    assert_eq!(left.out, "");

    shell.ok(&tenant).await.says("deleted 3 events").says("2 endpoints");
    shell.ok("postrider erase --subject customer:7 --delete").await.says("deleted 3 events");
    assert_eq!(shell.run(&check).await.code(1).err, "");
    shell.run("grep -w -e secret_1 -e customer:1 -e secret_7 check.sql").await.code(1);
    assert_eq!(shell.ok(others).await.out, before);
    assert_eq!(program.count("select count(*) from postrider.record_key").await, 2);
    assert_eq!(program.count("select count(*) from postrider.unique_key").await, 2);
    shell.ok("postrider erase --subject \"o'brien %\"").await.says("found nothing");

    // The key that customer:7 had parked continues, and no owed row has lost its event.
    let tail = program.start(&["tail", "-s", "ledger"]);
    assert!(tail.wait_for("\"shared\"").await.contains("customer:70"));
    program.wait_for_count("nothing is owed", "select count(*) from postrider.owed", 0).await;
    assert_eq!(program.count("select count(*) from postrider.fanout_failure").await, 2);
}

#[tokio::test]
async fn the_api_and_the_panel_erase_and_an_erased_webhook_is_not_sent_again() {
    let served = Served::start().await;
    let program = &served.program;
    crate::endpoints::declare(&served).await;
    let endpoint = json!({"url": receiver().await, "types": ["order.*"]});
    served.post("/v1/endpoints", "", &endpoint).await;
    let record = "select postrider.record('order.placed', unnest('{api,panel}'::text[]), '7')";
    program.client.batch_execute(record).await.unwrap();
    let responses = "select count(output) from postrider.job_history";
    program.wait_for_count("the webhooks are delivered", responses, 2).await;

    let selection = json!({"subject": "api", "reference": "T-1"});
    for (path, events) in [("/preview", 1), ("", 1), ("/preview", 0)] {
        let response = served.post(&format!("/v1/erasures{path}"), "", &selection).await;
        let (_, erased) = read_json(response).await;
        assert_eq!(erased["counts"]["events"], events, "{erased}");
        assert_eq!(erased["receipt"].is_i64(), path.is_empty());
    }
    let proof = served.form_proof().await;
    for (step, subject, expected) in [
        ("erase", "", "subject or payload is required"),
        ("count", "panel", "Erase this data?"),
        ("erase", "panel", "The data was erased"),
        ("count", "panel", "Nothing to erase"),
    ] {
        let form = [("csrf", &*proof), ("step", step), ("subject", subject), ("delete", "false")];
        let request = served.client.post(format!("{}/erase", served.url)).form(&form);
        let text = request.send().await.unwrap().text().await.unwrap();
        assert!(text.contains(expected), "{step}: {text}");
    }
    assert_eq!(program.count(responses).await, 0);
    for (path, expected) in [("/events/1", "payload was erased"), ("/audit", "(T-1) cleared")] {
        assert!(served.get(path, "").await.text().await.unwrap().contains(expected), "{path}");
    }
    let job = program.count("select max(id) from postrider.job_history where key = '1'").await;
    program.run(&["deliveries", "redeliver", &job.to_string()]).await.code(1).complains("erased");
}

#[test]
fn the_page_accounts_for_every_table() {
    let schema = page("crates/postrider/sql/schema.sql");
    let text = page("docs/operating/erasure.md");
    let tables = schema.split("CREATE TABLE ").skip(1).filter_map(|rest| rest.split(' ').next());
    let (listed, missing): (Vec<_>, Vec<_>) =
        tables.partition(|table| text.contains(&format!("`{table}`")));
    assert!(listed.contains(&"event"));
    assert!(missing.is_empty(), "cover {missing:?} in docs/operating/erasure.md");
}
