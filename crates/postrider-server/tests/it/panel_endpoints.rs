//! Endpoints in the panel, in a real browser: each button does what it says.

use serde_json::json;

use crate::browser::Browser;
use crate::endpoints::{declare, deliveries, receiver};
use crate::http::{Served, read_json};

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn an_endpoint_is_made_changed_tested_disabled_and_deleted_by_hand() {
    let served = Served::start().await;
    let browser = Browser::start(&served.url).await;
    let (receiver, url) = receiver(&served, &[]).await;
    declare(&served).await;
    let count = async |sql: &str| served.program.count(sql).await;
    browser.open("/endpoints").await;
    assert!(browser.text("#endpoints").await.contains("No endpoints yet"));
    browser.follow("New endpoint").await;
    // What is refused comes back with all that was typed.
    browser.fill("url", "http://10.1.1.1/").await;
    browser.fill("description", "the shop").await;
    browser.fill("types", "order.*").await;
    browser.press("Create").await;
    assert!(browser.text(".refused").await.contains("is not allowed"));
    browser.fill("url", &url).await;
    browser.press("Create").await;
    assert!(browser.text("#secret").await.starts_with("whsec_"));
    browser.follow("Go to the endpoint").await;
    let made = "select count(*) from postrider.endpoint where description = 'the shop'";
    assert_eq!(count(made).await, 1);
    browser.press("Send a test").await;
    assert_eq!(browser.text("h1").await, "The receiver returned 200");
    assert!(receiver.out().iter().any(|line| line.contains("postrider.endpoint.test")));
    browser.follow("Back to the endpoint").await;
    browser.follow("Edit…").await;
    browser.fill("types", "order.* invoice.**").await;
    browser.press("Save").await;
    assert!(browser.text(".said").await.contains("updated"));
    let changed = "select count(*) from postrider.endpoint where globs <@ '{invoice.**,order.*}'
        and cardinality(globs) = 2";
    assert_eq!(count(changed).await, 1);
    browser.follow("Rotate secret…").await;
    browser.press("Rotate secret").await;
    assert!(browser.text("#secret").await.starts_with("whsec_"));
    assert_eq!(count("select count(*) from postrider.endpoint_secret").await, 2);
    browser.follow("Go to the endpoint").await;
    browser.press("Disable").await;
    assert!(browser.text(".said").await.contains("was disabled"));
    assert!(browser.text("#trouble").await.contains("by a person"));
    let disabled = "select count(*) from postrider.endpoint where disabled_at is not null";
    assert_eq!(count(disabled).await, 1);
    browser.press("Enable").await;
    assert!(browser.text(".said").await.contains("was enabled"));
    assert_eq!(count(disabled).await, 0);
    browser.follow("Delete…").await;
    browser.press("Delete the endpoint").await;
    assert!(browser.text(".said").await.contains("deleted"));
    assert_eq!(count("select count(*) from postrider.endpoint").await, 0);
    browser.close().await;
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn a_failed_delivery_is_found_from_its_event_and_sent_again_by_hand() {
    let served = Served::start().await;
    let browser = Browser::start(&served.url).await;
    // Fails once, with a body that must stay text.
    let (_receiver, url) = receiver(&served, &["--answer", "404", "--times", "1"]).await;
    declare(&served).await;
    let new = json!({ "url": url, "types": ["**"], "permanent_statuses": [404] });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    let id = &made["id"];
    served.program.ok(&["record", "order.placed", "order:1"]).await;
    let failed = deliveries(&served, id, "discarded", 1).await;
    browser.open("/events/1").await;
    browser.follow(&failed[0]["id"].to_string()).await;
    assert!(browser.text("#attempts").await.contains("returned 404"));
    browser.press("Send again").await;
    assert!(browser.text(".said").await.contains("due now"));
    deliveries(&served, id, "completed", 1).await;
    // Everything once more, with the count first.
    browser.open(&format!("/endpoints/{id}")).await;
    browser.follow("Send again…").await;
    assert_eq!(browser.text("h1").await, "Send 0 events again");
    browser.open(&format!("/endpoints/{id}/again?which=all")).await;
    browser.press("Send 1 event").await;
    assert_eq!(browser.text("h1").await, "1 event will be sent again");
    deliveries(&served, id, "completed", 2).await;
    for path in ["", "/new", "/1", "/1/edit", "/1/secret", "/1/delete", "/1/again"] {
        let barriers = browser.barriers(&format!("/endpoints{path}")).await;
        assert!(barriers.is_empty(), "{barriers:#?}");
    }
    browser.close().await;
}

#[tokio::test]
async fn a_viewer_sees_endpoints_without_their_buttons() {
    let served = Served::start().await;
    let new = json!({ "url": "https://example.com/hooks", "types": ["**"] });
    let made = served.post("/v1/endpoints", "", &new).await;
    assert_eq!(made.status().as_u16(), 201);
    let token = served.token("viewer", "viewer").await;
    let page = served.get("/endpoints/1", &token).await.text().await.unwrap();
    assert!(
        page.contains("example.com/hooks")
            && !page.contains(
                "<form class=\"plain\" method=\"post\" \
        action=\"/endpoints"
            ),
        "{page}"
    );
    for path in ["/new", "/1/edit", "/1/secret", "/1/delete", "/1/again"] {
        let refused = served.get(&format!("/endpoints{path}"), &token).await;
        assert_eq!(refused.status().as_u16(), 403, "{path}");
    }
}

#[tokio::test]
async fn a_delivery_has_a_button_to_send_it_again_while_its_event_is_there() {
    let served = Served::start().await;
    let (_receiver, url) = receiver(&served, &[]).await;
    declare(&served).await;
    let new = json!({ "url": url, "types": ["**"] });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    served.program.ok(&["record", "order.placed", "order:1"]).await;
    let sent = deliveries(&served, &made["id"], "completed", 1).await;
    let path = format!("/endpoints/{}/deliveries/{}", made["id"], sent[0]["id"]);
    let button = format!("action=\"{path}/again\"");
    let page = async || served.get(&path, "").await.text().await.unwrap();
    let before = page().await;
    assert!(before.contains(&button), "{before}");
    served.program.client.execute("delete from postrider.event", &[]).await.unwrap();
    let after = page().await;
    assert!(after.contains("Expired event") && !after.contains(&button), "{after}");
}
