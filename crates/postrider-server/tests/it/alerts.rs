//! Alerts in the command line, the API and the panel.

use postrider_testkit::wait_until;
use serde_json::Value;

use crate::http::{Served, read_json};
use crate::program::{PATIENCE, Program, end};

/// An event whose fan-out keeps failing.
const POISONED: &str = "
    insert into postrider.fanout_failure (seq, occurred_at, tenant, key, poisoned_at, last_error)
      values (1, now(), '', 'k', now(), 'boom')";

#[tokio::test]
async fn the_command_line_the_api_and_the_panel_report_the_same_alerts() {
    let served = Served::start().await;
    served.program.client.batch_execute(POISONED).await.unwrap();
    let alert = wait_until("the alert is raised", PATIENCE, async || {
        let (_, page) = read_json(served.get("/v1/alerts", "").await).await;
        let mut items = page["items"].as_array().into_iter().flatten();
        let found = items.find(|alert| alert["cause"] == "poisoned_events").cloned();
        found.ok_or_else(|| page.to_string())
    })
    .await;
    let found = "1 event is poisoned: the fan-out keeps failing";
    assert_eq!((&alert["found"], &alert["cleared_at"]), (&found.into(), &Value::Null));
    let advice = alert["advice"].as_str().unwrap();
    let listed = served.program.ok(&["alerts", "list"]).await;
    listed.says(found).says(&format!("-> {advice}"));
    let listed = served.program.ok(&["alerts", "list", "--json"]).await.json();
    let mut listed = listed.as_array().into_iter().flatten();
    assert!(listed.any(|listed| listed["id"] == alert["id"] && listed["found"] == found));
    for path in ["/", "/alerts"] {
        let page = served.get(path, "").await.text().await.unwrap();
        assert!(page.contains(found) && page.contains("/events?state=poisoned"), "{path}: {page}");
    }
}

#[tokio::test]
async fn the_doctor_warns_of_an_alert_webhook_until_its_address_is_allowed() {
    let program = Program::migrated().await;
    let receiver = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/", receiver.local_addr().unwrap());

    for allowed in ["", "127.0.0.1"] {
        let mut doctor = program.command(&["doctor"]);
        doctor.env("POSTRIDER_ALERT_WEBHOOK", &url).env("POSTRIDER_WEBHOOK_ALLOW", allowed);
        doctor.env("POSTRIDER_ALERT_WEBHOOK_SECRET", format!("whsec_{}", "abcd".repeat(8)));
        let out = end(doctor).await.code(0).out;
        assert_eq!(out.contains("warning  alert webhook"), allowed.is_empty(), "{out}");
    }
}
