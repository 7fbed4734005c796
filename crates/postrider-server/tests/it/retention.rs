//! Retention rules through commands, plan files, the API and the panel.

use reqwest::Method;
use serde_json::json;

use crate::http::{Served, read_json};
use crate::program::Program;

const RULES: &str = "select count(*) from postrider.retention_rule";

#[tokio::test]
async fn commands_and_plan_files_set_rules_and_the_doctor_reports_their_storage() {
    let program = Program::migrated().await;
    let record = "insert into postrider.event_type (type) values ('order.paid');
        select postrider.record('order.paid', 's')";
    program.client.batch_execute(record).await.unwrap();
    program.ok(&["retention", "set", "order.*", "90d", "--dry-run"]).await.says("will take about");
    program.run(&["retention", "set", "a", "1h"]).await.code(2).complains("between 1 and 3650");
    assert_eq!(program.count(RULES).await, 0);
    program.ok(&["retention", "set", "typo", "9d"]).await.says("no declared type follows");

    let path = std::env::temp_dir().join(format!("{}.toml", program.db.name()));
    let file = path.to_str().unwrap();
    std::fs::write(file, "[retention]\n'order.*' = '2160h'\n'**' = '3d'").unwrap();
    program.ok(&["apply", file]).await.says("+ retention order.*").says("\"7d\" -> \"3d\"");
    program.ok(&["plan", file, "--check"]).await;
    program.run(&["doctor"]).await.says("order.* 90 days: ").says("follows the rule `typo`");
    std::fs::write(file, "").unwrap();
    program.ok(&["apply", file, "--delete"]).await.says("- retention order.*");
    std::fs::remove_file(file).unwrap();
    program.ok(&["retention", "delete", "typo"]).await.says("deleted typo");
    program.ok(&["retention", "list"]).await.says("** (default)  3d");
    assert_eq!(program.count(RULES).await, 0);
}

#[tokio::test]
async fn the_api_and_the_panel_preview_set_and_delete_rules_with_an_audit_entry() {
    let served = Served::start().await;
    let proof = served.form_proof().await;
    let token = served.token("root", "admin").await;
    let path = "/v1/retention/order.**";
    for (dry_run, result) in [(true, json!(null)), (false, json!("created"))] {
        let body = json!({ "retention_ms": 86_400_000, "dry_run": dry_run });
        let (_, answer) = read_json(served.send(Method::PUT, path, &token, &body).await).await;
        assert_eq!(answer["result"], result, "{answer}");
        assert_eq!(answer["retention"]["rules"][0]["glob"], "order.**");
    }
    for (query, words) in [
        ("glob=a&retention=30d", "Save rule"),
        ("glob=a&retention=soon", "a duration such as"),
        ("delete=order.**", "Delete rule"),
    ] {
        let page = served.get(&format!("/retention?{query}"), &token).await.text().await.unwrap();
        assert!(page.contains(words), "{page}");
    }
    for (action, rules) in [("set", 2), ("delete", 1)] {
        let request = served.client.post(format!("{}/retention/{action}", served.url));
        let request = request.bearer_auth(&token).header("x-csrf-token", &proof);
        request.form(&[("glob", "a"), ("retention", "30d"), ("delete", "a")]).send().await.unwrap();
        assert_eq!(served.program.count(RULES).await, rules);
    }
    for (path, status) in [(path, 204), (path, 404), ("/v1/retention/**", 400)] {
        let answer = served.send(Method::DELETE, path, &token, &json!(null)).await;
        assert_eq!(answer.status().as_u16(), status);
    }
    let audited = "select count(*) from postrider.audit where action like 'retention.%'";
    assert_eq!(served.program.count(audited).await, 4);
}

#[tokio::test]
async fn a_change_that_lets_stored_events_expire_sooner_says_so() {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "order.paid", "page.viewed"]).await;
    let path = std::env::temp_dir().join(format!("{}.toml", program.db.name()));
    let file = path.to_str().unwrap();
    std::fs::write(file, "[retention]\n'order.*' = '180d'").unwrap();
    assert_eq!(program.ok(&["apply", file]).await.err, "", "a longer retention loses nothing");

    let loss = "of order.paid drops from 180d to 7d";
    program.ok(&["retention", "set", "order.*", "7d", "--dry-run"]).await.says(loss);
    program.ok(&["retention", "delete", "order.*", "--dry-run"]).await.complains(loss);
    program.run(&["retention", "delete", "typo", "--dry-run"]).await.code(1);
    for (text, start) in [("[retention]\n'order.*' = '7d'", ""), ("", "with --delete, ")] {
        std::fs::write(file, text).unwrap();
        let warning = format!("warning: {start}the retention {loss}");
        program.ok(&["plan", file]).await.complains(&warning);
    }
    std::fs::remove_file(file).unwrap();
    assert_eq!(program.count(RULES).await, 1);

    program.ok(&["retention", "delete", "order.*"]).await.complains(loss);
    assert!(!program.ok(&["retention", "list"]).await.out.contains("warning"));
}
