//! An endpoint's event types are ticked in a catalogue.

use serde_json::json;

use crate::browser::Browser;
use crate::endpoints::receiver;
use crate::http::Served;
use crate::portal::link;
use crate::portal_content::set_schema;

/// Serves 300 external types, and returns the path of a portal.
async fn catalogue() -> (Served, String) {
    let served = Served::start().await;
    let external =
        |name: &str, text| json!({ "name": name, "exposure": "external", "description": text });
    let mut types = Vec::from_iter((0..298).map(|n| external(&format!("item.n{n}"), "")));
    types.extend([external("order.placed", "After checkout"), external("order.paid", "")]);
    types.push(json!({ "name": "fraud.found" }));
    assert_eq!(served.post("/v1/types", "", &json!(types)).await.status(), 200);
    let schema = json!({ "examples": [{ "total": 1250, "$comment": "ask Eve" }] });
    set_schema(&served, "order.placed", &schema).await;
    let base = link(&served, "acme").await;
    (served, base)
}

async fn stored(served: &Served) -> String {
    let sql = "select string_agg(g, ' ' order by g collate \"C\")
        from postrider.endpoint, unnest(globs) g";
    served.program.client.query_one(sql, &[]).await.unwrap().get(0)
}

#[tokio::test]
async fn ticks_and_patterns_are_saved_together_or_refused_with_the_input_kept() {
    let (served, base) = catalogue().await;
    let (_receiver, url) = receiver(&served, &[]).await;
    let form = served.get(&format!("{base}/new"), "").await.text().await.unwrap();
    assert!(form.contains("After checkout") && form.contains(": 1250"), "{form}");
    for absent in [" checked", "fraud", "ask Eve", "glob"] {
        assert!(!form.contains(absent), "{absent}");
    }
    let many: String = (0..101).map(|n| format!("&type:item.n{n}=on")).collect();
    for (path, body, status, shown, expected) in [
        // The forms of earlier releases have no checkboxes.
        ("new", &*format!("url={url}&types=order.*"), 200, "whsec_", "order.*"),
        ("1/edit", "label=Shop", 303, "", "order.*"),
        ("1/edit", "types=", 400, "select at least one", "order.*"),
        ("1/edit", "types=ord*&type:order.paid=on", 400, "order.paid\" checked", "order.*"),
        ("1/edit", &format!("types={many}"), 400, "101 are selected", "order.*"),
        ("1/edit", &format!("types=a.*{many}&type:item.**=on"), 303, "", "a.* item.**"),
    ] {
        let request = served.client.post(format!("{}{base}/{path}", served.url));
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        let response = request.body(body.to_owned()).send().await.unwrap();
        assert_eq!(response.status(), status, "{body}");
        assert!(response.text().await.unwrap().contains(shown), "{body}");
        assert_eq!(stored(&served).await, expected);
    }
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn a_tenant_finds_and_ticks_types_and_an_edit_keeps_every_pattern() {
    let (served, base) = catalogue().await;
    let (_receiver, url) = receiver(&served, &[]).await;
    let browser = Browser::start(&served.url).await;
    let tick = async |name: &str| browser.click(&format!("//input[@name='type:{name}']")).await;
    browser.open(&format!("{base}/new")).await;
    browser.fill("url", &url).await;
    browser.press("Create").await;
    assert!(browser.text(".refused").await.contains("select at least one"));
    browser.click("//input[@type='search']").await;
    for key in ["c", "h", "e"] {
        browser.key(key).await;
    }
    browser.click("//summary[.='Example']").await;
    let shown = browser.text(".choices").await;
    assert!(shown.contains("1250") && !shown.contains("item") && !shown.contains("paid"));
    tick("order.placed").await;
    assert_eq!(browser.text(".find span").await, "1 selected");
    browser.fill("types", "*.n1 item.** old.name").await;
    browser.press("Create").await;
    browser.click("//button[.='Copy']").await;
    assert_eq!(browser.run("return `${getSelection()}`.slice(0, 6)").await, "whsec_");
    browser.open(&format!("{base}/1/edit")).await;
    browser.press("Save").await;
    assert_eq!(stored(&served).await, "*.n1 item.** old.name order.placed");
    browser.follow("Edit…").await;
    browser.text(".picker").await;
    tick("item.**").await;
    tick("order.paid").await;
    browser.press("Save").await;
    assert_eq!(stored(&served).await, "*.n1 old.name order.paid order.placed");
    browser.close().await;
}
