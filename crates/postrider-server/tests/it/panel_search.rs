//! The panel's search for an id, a subject, a key or a name.

use serde_json::json;

use crate::browser::Browser;
use crate::http::Served;

const ID: &str = "0b0e7c1e-5a3f-4d0a-9c55-3f1d2a7e8b90";

/// Serves event 1, and jobs 1 and 2.
async fn shop() -> Served {
    let served = Served::start().await;
    served.program.ok(&["jobs", "declare", "order.mail"]).await;
    served.program.ok(&["types", "declare", "order.placed"]).await;
    let event = json!({ "id": ID, "type": "order.placed", "subject": "order:2", "key": "eve" });
    let keyed = json!({ "kind": "order.mail", "key": "eve" });
    let unique = json!({ "kind": "order.mail", "arguments": { "n": 7 }, "unique_by": ["n"] });
    for (path, body) in [("/v1/events", event), ("/v1/jobs", keyed), ("/v1/jobs", unique)] {
        assert!(served.post(path, "", &body).await.status().is_success(), "{body}");
    }
    served
}

/// Returns where a search redirects to, or the links in its results.
async fn search(served: &Served, token: &str, text: &str) -> String {
    let response = served.get(&format!("/search?q={text}"), token).await;
    if let Some(next) = response.headers().get("location") {
        return format!("to {}", next.to_str().unwrap());
    }
    assert_eq!(response.status(), 200, "{text}");
    let page = response.text().await.unwrap();
    let links = page.split_once("<main").unwrap().1.split("href=\"").skip(1);
    Vec::from_iter(links.filter_map(|rest| rest.split('"').next())).join(" ")
}

#[tokio::test]
async fn one_text_finds_ids_subjects_keys_and_names_and_says_what_was_left_out() {
    let served = shop().await;
    let app = served.token("app", "producer").await;
    let viewer = served.token("v", "viewer").await;
    let event = json!({ "type": "order.placed", "subject": "s" });
    for (path, body) in [("events", event), ("jobs", json!({ "kind": "order.mail" }))] {
        let request = served.client.post(format!("{}/v1/{path}", served.url)).bearer_auth(&app);
        request.header("idempotency-key", "once").json(&body).send().await.unwrap();
    }
    for (text, expected) in [
        (ID, "to /events/1"),
        ("+3+", "to /jobs/3"),
        ("1", "/events/1 /jobs/1"),
        ("order:2", "/events/1"),
        ("eve", "/jobs/1 /events/1"),
        ("once", "/events/2 /jobs/3"),
        (r#"{"n":7}"#, "/jobs/2"),
        ("ORDER", "/subscriptions/order.mail /events?type=order.placed"),
        ("%25", ""),
        ("", ""),
    ] {
        assert_eq!(search(&served, &viewer, text).await, expected, "{text}");
    }
    for text in ["%00", r#"{"n":"\u0000"}"#, &"x".repeat(1025)] {
        assert_eq!(served.get(&format!("/search?q={text}"), &viewer).await.status(), 400);
    }
    let more = "select count(postrider.enqueue('order.mail')) from generate_series(1, 5001)";
    served.program.count(more).await;
    assert_eq!(search(&served, &viewer, "eve").await, "/jobs?subject=eve /jobs/1 /events/1");
    assert_eq!(search(&served, &viewer, "1,000").await, "to /jobs/1000");
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn the_slash_key_starts_a_search() {
    let served = shop().await;
    let browser = Browser::start(&served.url).await;
    browser.open("/periodic").await;
    for key in ["/", "e", "v", "e"] {
        browser.key(key).await;
    }
    browser.enter().await;
    assert!(browser.text("#events").await.contains("order:2"));
    assert_eq!(browser.barriers_in_view("/search").await, [""; 0]);
    browser.fill("q", "a/b").await;
    browser.press("Find").await;
    assert_eq!(browser.run("return location.search").await, "?q=a%2Fb");
    browser.fill("q", ID).await;
    browser.press("Find").await;
    assert_eq!(browser.run("return location.pathname").await, "/events/1");
    browser.close().await;
}
