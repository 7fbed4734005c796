//! Following an event to its recipients in the panel, on the command line and over the API.

use reqwest::{Method, StatusCode};
use serde_json::json;

use crate::browser::Browser;
use crate::endpoints::{declare, deliveries, receiver};
use crate::http::{Served, read_json};
use crate::program::Program;

/// Records event 1 while its type is internal, and event 2, whose webhook is rejected. Returns the
/// server, the endpoint's URL and the delivery's id.
async fn two_orders(arguments: &[&str]) -> (Served, String, String) {
    let served = Served::serve(Program::migrated().await, arguments).await;
    let (_receiver, url) = receiver(&served, &["--answer", "404"]).await;
    served.program.ok(&["types", "declare", "order.placed"]).await;
    let new = json!({ "url": url, "types": ["order.*"], "permanent_statuses": [404] });
    let created = served.post("/v1/endpoints", "", &new).await;
    let warning = created.headers()["postrider-warning"].to_str().unwrap();
    assert!(warning.contains("order.placed is internal"), "{warning}");
    let data = json!({ "email": "a@b.example" });
    let order = |subject: &str| json!({ "type": "order.placed", "subject": subject, "data": data });
    served.post("/v1/events?wait=30", "", &order("order:42")).await;
    declare(&served).await;
    let subscribe = ["subscriptions", "create", "billing", "--type", "order.*"];
    served.program.ok(&subscribe).await.says("earlier events do not reach it");
    served.post("/v1/events", "", &order("order:43")).await;
    let delivery = deliveries(&served, &json!(1), "discarded", 1).await[0]["id"].to_string();
    (served, url, delivery)
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn the_event_page_shows_what_became_of_an_event_and_why() {
    let (served, url, delivery) = two_orders(&[]).await;
    let browser = Browser::start(&served.url).await;
    let shows = async |css: &str, words: &str| {
        let text = browser.text(css).await;
        assert!(text.contains(words), "no {words:?} in {css}: {text}");
    };
    browser.open("/events").await;
    browser.fill("error", "404").await;
    browser.press("Filter").await;
    assert!(!browser.text("#events").await.contains("order:42"));
    browser.follow("order.placed").await;
    shows("#state", "failed").await;
    for words in [url.as_str(), "discarded", "404"] {
        shows("#fanout tbody tr:first-child", words).await;
    }
    shows("#fanout", "No running process handles billing").await;
    assert_eq!(browser.barriers_in_view("event").await, Vec::<String>::new());
    shows("#fanout tbody tr:first-child button", "Send again").await;
    browser.follow(&delivery).await;
    shows("#attempts", "returned 404").await;

    browser.open("/events").await;
    browser.fill("id", "1").await;
    browser.press("Filter").await;
    shows("#state", "not sent").await;
    shows("#fanout", "The type was internal at the time").await;
    shows("#fanout", "earlier events do not reach it").await;
    browser.follow(&url).await;
    browser.fill("subject", "order:43").await;
    browser.press("Find").await;
    shows("#deliveries", "discarded").await;
    browser.fill("event", "1").await;
    browser.press("Find").await;
    shows("#deliveries", "The type was internal at the time").await;
    browser.follow("Edit…").await;
    browser.fill("types", "ordr.*").await;
    browser.press("Save").await;
    shows("#unmatched", "No external type matches ordr.*").await;

    // As programs could before schema 45.
    let delete = "alter table postrider.subscription disable trigger keep_reserved;
        update postrider.subscription set deleted_at = now() where source = 'enqueue'";
    served.program.client.batch_execute(delete).await.unwrap();
    browser.open(&format!("/endpoints/1/deliveries/{delivery}")).await;
    browser.press("Send again").await;
    shows(".said", "kind of this delivery was deleted").await;
    served.program.run(&["deliveries", "redeliver", &delivery]).await.code(1).complains("deleted");
    browser.close().await;
}

#[tokio::test]
async fn the_commands_show_what_became_of_an_event_and_why() {
    let (served, url, delivery) = two_orders(&[]).await;
    let program = &served.program;
    let shown = program.ok(&["events", "show", "2"]).await.says("failed: 1 discarded, 1 pending");
    shown.says(&url).says("404").says("no running process handles billing");
    program.ok(&["endpoints", "why", "1", "1"]).await.says("the type was internal at the time");
    let why = program.ok(&["endpoints", "why", "1", "1", "--json"]).await.json();
    assert_eq!(why["answer"], "internal");
    let shown = program.ok(&["deliveries", "show", &delivery]).await.says(&format!("> POST {url}"));
    shown.says("> webhook-signature: v1,").says("< 404");
    program.ok(&["events", "list", "--error", "404", "--key", "order:43"]).await.says("order:43");
    program.ok(&["deliveries", "list", "1", "--event", "1"]).await.says("endpoints why 1 1");
    let since = |span: &'static str| {
        ["deliveries", "redeliver", "--endpoint", "1", "--dry-run", "--since", span]
    };
    program.run(&since("9999999d")).await.code(2).complains("too long");
    program.ok(&since("3000000d")).await.says("2 events");
    let typo = json!({ "types": ["order.*", "ordr.*"] });
    let changed = served.send(Method::PATCH, "/v1/endpoints/1", "", &typo).await;
    assert!(changed.headers().contains_key("postrider-warning"));
    program.ok(&["endpoints", "show", "1"]).await.complains("no external type matches `ordr.*`;");
}

#[tokio::test]
async fn a_trail_is_redacted_and_viewers_cannot_search_redacted_errors() {
    let (served, ..) = two_orders(&["--redact", "email"]).await;
    let fail = "update postrider.job set last_error = 'cannot bill a@b.example'";
    served.program.client.execute(fail, &[]).await.unwrap();
    let viewer = served.token("eve", "viewer").await;
    for base in ["/v1/events", "/events"] {
        let searched = served.get(&format!("{base}?error=example"), &viewer).await;
        assert_eq!(searched.status(), StatusCode::FORBIDDEN);
    }
    for path in ["/v1/events/2/trail", "/events/2"] {
        let text = served.get(path, &viewer).await.text().await.unwrap();
        assert!(!text.contains("cannot bill") && !text.contains("a@b.example"), "{text}");
    }
    let (_, trail) = read_json(served.get("/v1/events/1/trail", &viewer).await).await;
    assert_eq!(trail["endpoints"][0]["why"]["reason"], "internal");
    assert_eq!(trail["subscriptions"][0]["why"]["reason"], "created_later");
}
