//! With long texts everywhere, no page of the panel or the portal overflows or cuts text off.
//!
//! The test follows links, so it covers new pages without being changed.

use std::collections::HashSet;

use serde_json::{Value, json};

use crate::browser::Browser;
use crate::endpoints::{deliveries, receiver};
use crate::http::Served;
use crate::panel::{FILL, PAGES};
use crate::portal::link;
use crate::portal_content::set_schema;
use crate::program::Program;

/// Returns the elements whose content is wider than they are, whether it scrolls, is clipped or
/// runs over a neighbour. Text for screen readers is in boxes of one pixel.
const OVERFLOWING: &str = "
    for (const details of document.querySelectorAll('details')) details.open = true;
    return [...document.querySelectorAll('html, body, body :not(input, textarea, select, svg *)')]
      .filter(box => box.clientWidth > 1 && box.scrollWidth > box.clientWidth + 1)
      .map(box => `${box.localName}.${box.className}: ${box.scrollWidth} in ${box.clientWidth}`)";

const LINKS: &str = "return [...document.links].filter(link => link.origin === location.origin)
    .map(link => link.pathname + link.search)";

/// Fills the instance with names and errors that have no place for a line break.
async fn fill(served: &Served, long: &str) {
    let mut sql = FILL.replace("''", &format!("'{long}'"));
    for text in ["mail", "report", "nightly", "order.placed", "order:", "<full>", "bad filter"] {
        sql = sql.replace(&format!("{text}'"), &format!("{text}{long}'"));
    }
    served.program.client.batch_execute(&sql).await.unwrap();
    let post = async |path: &str, body: Value| {
        let response = served.post(path, "", &body).await;
        assert!(response.status().is_success(), "{path}: {:?}", response.text().await);
    };
    let (_receiver, url) = receiver(served, &["--answer", "404"]).await;
    let name = format!("invoice.{long}");
    post("/v1/types", json!([{ "name": name, "exposure": "external", "description": long }])).await;
    let endpoint = json!({ "url": format!("{url}{long}"), "types": [name], "tenant": long,
        "description": long, "subjects": [long], "permanent_statuses": [404] });
    post("/v1/endpoints", endpoint).await;
    let event = json!({ "type": name, "subject": long, "tenant": long, "data": { long: long } });
    post("/v1/events", event).await;
    deliveries(served, &json!(1), "discarded", 1).await;
    set_schema(served, &name, &json!({ "properties": { long: { "description": long } } })).await;
    let audit = "update postrider.audit set actor = $1";
    served.program.client.execute(audit, &[&long]).await.unwrap();
}

/// Identifies a kind of page: its path without ids.
fn kind_of(path: &str) -> String {
    path.chars().take_while(|c| *c != '?').filter(|c| !c.is_ascii_digit()).collect()
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn long_texts_fit_every_page_at_every_width() {
    let long = "unbreakable".repeat(9);
    let served = Served::serve(Program::migrated().await, &["--portal-name", &long]).await;
    let browser = Browser::start(&served.url).await;
    fill(&served, &long).await;
    let mut pending = PAGES.map(|path| path.replace("mail", &format!("mail{long}"))).to_vec();
    pending.extend(["/events/5".to_owned(), format!("/jobs/{long}"), link(&served, &long).await]);
    pending.extend([format!("/search?q={long}"), "/search?q=1".to_owned()]);
    let mut seen: HashSet<String> = pending.iter().map(|path| kind_of(path)).collect();
    let mut found = Vec::new();
    while let Some(path) = pending.pop() {
        browser.open(&path).await;
        for width in [390, 820, 1440] {
            browser.resize(width, 900).await;
            let boxes = browser.run(OVERFLOWING).await;
            if boxes != json!([]) {
                found.push(format!("{path} at {width}: {boxes}"));
            }
        }
        let links: Vec<String> = serde_json::from_value(browser.run(LINKS).await).unwrap();
        pending.extend(links.into_iter().filter(|link| seen.insert(kind_of(link))));
    }
    browser.open("/jobs").await;
    browser.resize(390, 900).await;
    assert_eq!(browser.text(".sift").await, "Show filters");
    browser.run("document.querySelector('.unfold').click()").await;
    assert!(browser.text(".sift").await.contains("Tenant"));
    browser.close().await;
    assert!(found.is_empty(), "{found:#?}");
    for part in ["/deliveries/", "/types/invoice", "/edit", "/sinks/"] {
        assert!(seen.iter().any(|kind| kind.contains(part)), "no {part} in {seen:#?}");
    }
}

#[tokio::test]
async fn endpoints_are_shown_by_name_and_special_states_are_explained() {
    let served = Served::start().await;
    fill(&served, "shop").await;
    let job = &deliveries(&served, &json!(1), "discarded", 1).await[0]["id"];
    let named = r#"<a href="/endpoints/1">http://127.0.0.1:"#;
    for (path, expected) in [
        ("/audit", named),
        ("/endpoints/1/edit", named),
        (&format!("/endpoints/1/deliveries/{job}"), named),
        (&format!("/jobs/{job}"), named),
        ("/alerts", "<dfn>owed</dfn>"),
        ("/events", "<dfn>poisoned</dfn>"),
    ] {
        let page = served.get(path, "").await.text().await.unwrap();
        assert!(page.contains(expected), "{path}: {page}");
    }
}
