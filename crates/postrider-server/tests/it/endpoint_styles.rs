//! Endpoints that send in another sender's style.

use postrider::fields::STYLE;
use reqwest::Method;
use serde_json::{Value, json};

use crate::endpoints::declare;
use crate::http::{Served, read_json};
use crate::logins::{patch, peer};
use crate::portal::link;
use crate::program::Running;
use crate::settings::{page, run, submit};

const URL: &str = "http://127.0.0.1:8787/";

async fn post(served: &Served, path: &str, body: Value) -> Value {
    let (status, answer) = read_json(served.post(path, "", &body).await).await;
    assert!(status.is_success(), "{path}: {answer}");
    answer
}

/// Creates an endpoint without an envelope. That of `hmac` has the example of every setting.
async fn create(served: &Served, url: &str, preset: &str, secret: &str) {
    let mut endpoint = json!({
        "url": url, "types": ["**"], "tenant": "acme", "preset": preset, "secret": secret,
        "envelope": "none",
    });
    for field in STYLE.fields().filter(|_| preset == "hmac") {
        endpoint[field.key] = json!(field.example);
    }
    post(served, "/v1/endpoints", endpoint).await;
}

#[tokio::test]
#[ignore = "full tier: needs Node"]
async fn each_senders_library_verifies_its_preset_also_during_a_rotation() {
    let receiver = Running::spawn(peer("verifiers.mjs", ""));
    let origin = receiver.wait_for("http://127.0.0.1:").await;
    let served = Served::start().await;
    declare(&served).await;

    let long_key = format!("whsec_{}", "aB3d".repeat(25));
    let presets = [
        ("svix", long_key.as_str()),
        ("stripe", "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"),
        ("github", " It's a Secret to Éverybody"),
        ("hmac", "whsec_no-base64"),
    ];
    for (preset, secret) in presets {
        create(&served, &format!("{origin}/{preset}?{secret}"), preset, secret).await;
    }

    let data = r#"{"a":[1.50,"é \" \\"],"b":" "}"#;
    run(&served, &["record", "order.placed", "1", "--tenant", "acme", "--data", data]).await;
    for (preset, _) in presets {
        let line = receiver.wait_for(&format!("/{preset} ")).await;
        assert_eq!(line, format!("/{preset} application/json {data}"));
    }

    for (id, (preset, old)) in (1..).zip(presets) {
        let path = format!("/v1/endpoints/{id}");
        let verifies = async |library: &str, secret: &str| {
            let change = json!({ "url": format!("{origin}/{library}?{secret}") });
            served.send(Method::PATCH, &path, "", &change).await.error_for_status().unwrap();
            let sent = post(&served, &format!("{path}/test"), json!({})).await;
            assert!(!sent.to_string().contains("x-hub-signature"), "it never expires: {sent}");
            sent["delivered"] == true
        };
        let rotate = async |seconds: u32| {
            let rotated =
                post(&served, &format!("{path}/rotate"), json!({ "overlap_s": seconds })).await;
            rotated["secret"].as_str().unwrap().to_owned()
        };

        let new = rotate(3600).await;
        assert!(verifies(preset, old).await && verifies("standard", &new).await, "{preset}");
        assert_eq!(verifies(preset, &new).await, matches!(preset, "svix" | "stripe"), "{preset}");

        let newest = rotate(0).await;
        assert!(verifies(preset, &newest).await && !verifies(preset, old).await, "{preset}");
    }

    let bytes = "select postrider.record('order.placed', '2', tenant => 'acme', body => 'a, b',
        content_type => 'text/csv')";
    create(&served, &format!("{origin}/github?key"), "github", "key").await;
    served.program.client.batch_execute(bytes).await.unwrap();
    receiver.wait_for("/github text/csv a, b").await;
}

#[tokio::test]
async fn a_style_is_checked_shown_kept_from_tenants_and_removed_after_a_rotation() {
    let served = Served::start().await;
    create(&served, URL, "hmac", "a hidden phrase").await;
    let before = patch(&served, &json!({})).await;

    for (change, expected) in [
        (json!({ "preset": "stripe" }), "signature_prefix: is only for the preset hmac"),
        (json!({ "preset": null }), "preset: is needed while"),
        (json!({ "signature_header": null }), "is required"),
        (json!({ "signature_header": "Content-Length" }), "is set by Postrider"),
        (json!({ "id_header": "webhook-signature" }), "is set by Postrider"),
        (json!({ "signature_prefix": "a\nb" }), "must be printable"),
        (json!({ "signed_content": "{body}" }), "need each other"),
        (json!({ "id_header": "X-Signature" }), "also sends `x-signature`"),
        (json!({ "headers": { "x-signature": "a" } }), "also sends `x-signature`"),
        (json!({ "format": "structured" }), "must be `standard`"),
    ] {
        let refused = patch(&served, &change).await;
        assert!(refused["status"] == 400 && refused.to_string().contains(expected), "{refused}");
    }

    let portal = link(&served, "acme").await;
    submit(&served, &format!("{portal}/1/edit"), vec![("envelope".into(), "")]).await;
    assert_eq!(patch(&served, &json!({})).await, before);
    for text in [
        before.to_string(),
        run(&served, &["endpoints", "show", "1"]).await,
        page(&served, "/endpoints/1/edit").await,
        page(&served, &format!("{portal}/1")).await,
    ] {
        assert!(STYLE.fields().all(|field| text.contains(field.example)), "{text}");
        assert!(!text.contains("hidden phrase"), "{text}");
    }

    run(&served, &["endpoints", "rotate", "1"]).await;
    let again = served.post("/v1/endpoints/1/rotate", "", &json!({ "overlap_s": 60 })).await;
    assert!(again.text().await.unwrap().contains("still signs with an earlier secret"));

    run(&served, &["endpoints", "rotate", "1", "--overlap", "0s"]).await;
    submit(&served, "/endpoints/1/edit", vec![("preset".into(), "")]).await;
    let after = patch(&served, &json!({})).await;
    assert!(after["signature_header"].is_null() && after["envelope"] == "none", "{after}");
}
