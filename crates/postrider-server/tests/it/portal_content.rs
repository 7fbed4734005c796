//! The portal shows tenants the external event types, and nothing that is meant for the operator.

use serde_json::json;

use crate::endpoints::{declare, deliveries, receiver};
use crate::http::Served;
use crate::portal::link;

async fn text(served: &Served, path: &str) -> String {
    served.get(path, "").await.text().await.unwrap()
}

#[tokio::test]
async fn the_catalogue_describes_external_types_only() {
    let served = Served::start().await;
    let external =
        |name: &str, text| json!({ "name": name, "exposure": "external", "description": text });
    let mut types: Vec<_> = (10..60).map(|n| external(&format!("item.n{n}"), "")).collect();
    types.extend([external("order.placed", "After <Checkout>"), json!({ "name": "fraud.found" })]);
    assert_eq!(served.post("/v1/types", "", &json!(types)).await.status(), 200);
    let sku = json!({ "type": ["string", "null"], "$comment": "ask Eve" });
    let line = json!({ "required": ["sku"], "properties": { "sku": sku } });
    set_schema(&served, "order.placed", &json!({ "properties": { "lines": { "items": line } } }))
        .await;
    let path = link(&served, "acme").await.replace("/endpoints", "/types");
    let page = async |rest: &str| text(&served, &format!("{path}{rest}")).await;
    let first = page("").await;
    assert!(first.contains("?after=item.n59") && !first.contains("fraud"), "{first}");
    for query in ["?after=item.n59", "?search=checkOUT", "?search=order."] {
        let list = page(query).await;
        assert!(list.contains("After &lt;Checkout&gt;") && !list.contains("item.n"), "{list}");
    }
    assert!(page("?search=fraud").await.contains("No matching event types"));
    let detail = page("/order.placed").await;
    for part in ["lines[].sku", "string or null", ">yes<"] {
        assert!(detail.contains(part) && !detail.contains("ask Eve"), "{part}: {detail}");
    }
    assert_eq!(page("/fraud.found").await, page("/never.declared").await);
    assert_eq!(served.get(&format!("{path}?search=%00"), "").await.status(), 400);
    assert_eq!(served.get("/portal/x/types", "").await.status(), 403);
}

#[tokio::test]
async fn the_operators_notes_and_internal_errors_stay_in_the_panel() {
    let served = Served::start().await;
    declare(&served).await;
    let (_receiver, url) = receiver(&served, &["--answer", "404"]).await;
    let new = json!({ "url": url, "types": ["**"], "permanent_statuses": [404] });
    served.post("/v1/endpoints", "", &new).await;
    served.post("/v1/events", "", &json!({ "type": "order.placed", "subject": "o:1" })).await;
    let job = &deliveries(&served, &json!(1), "discarded", 1).await[0]["id"];
    let base = link(&served, "").await;
    let delivery = format!("/1/deliveries/{job}");
    let check = async |expected: &str, in_portal: bool| {
        for path in ["", "/1", &delivery] {
            let panel = text(&served, &format!("/endpoints{path}")).await;
            assert!(panel.contains(expected), "{expected} in {panel}");
            let portal = text(&served, &format!("{base}{path}")).await;
            assert!(portal.contains(&url) && !portal.contains("postrider "), "{portal}");
            assert_eq!(portal.contains(expected), in_portal, "{expected} in {portal}");
        }
    };
    check("receiver returned 404", true).await;
    let internal = "update postrider.endpoint set last_error = 'not sent: PRIVATE';
        update postrider.job_history set last_error = 'not sent: PRIVATE' where state = 'discarded';
        update postrider.job_attempt set error = 'not sent: PRIVATE', report = null";
    served.program.client.batch_execute(internal).await.unwrap();
    check("PRIVATE", false).await;
    let note = json!({ "reason": "PRIVATE: unpaid bills" });
    assert_eq!(served.post("/v1/endpoints/1/disable", "", &note).await.status(), 200);
    check("PRIVATE", false).await;
}

/// Gives a type a schema, without validating its events.
pub(crate) async fn set_schema(served: &Served, name: &str, schema: &serde_json::Value) {
    let set = "update postrider.event_type set schema = $2::text::jsonb where type = $1";
    served.program.client.execute(set, &[&name, &schema.to_string()]).await.unwrap();
}
