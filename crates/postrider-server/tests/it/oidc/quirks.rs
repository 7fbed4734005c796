//! What providers send beyond or against the standard, and what must not prevent a sign-in.

use serde_json::json;

use super::keys::Key;
use super::refusals::with;
use super::start;
use super::visitor::Visitor;

#[tokio::test]
async fn fields_that_a_sign_in_does_not_need_may_have_any_type() {
    let (provider, served) = start(&[]).await;
    provider.behavior().metadata = json!({ "op_tos_uri": "", "claims_parameter_supported": "yes" });
    provider.behavior().header = json!({ "typ": "id_token+jwt", "cty": "JWT" });
    provider.behavior().tokens = json!({ "expires_in": "3599", "scope": ["openid"] });
    provider.behavior().claims = json!({
        "amr": "pwd", "acr": 1, "auth_time": "1800000000", "updated_at": "2026-01-02T03:04:05Z",
        "email_verified": "true", "address": "1 Main Street", "phone_number": 5_550_100,
    });
    assert_eq!(Visitor::signed_in(&served, &provider).await.role().await, "operator");
    provider.behavior().claims = json!({ "email": ["a@example.com", "b@example.com"] });
    provider.behavior().tokens = json!({ "access_token": null });
    assert_eq!(Visitor::signed_in(&served, &provider).await.role().await, "operator");

    provider.behavior().tokens = json!({ "id_token": ["hidden"] });
    Visitor::of(&served).sign_in(&provider).await.refuses(503, "not set up correctly");
    let line = served.running.wait_for("lacks the expected fields").await;
    assert!(!line.contains("hidden"), "{line}");
}

#[tokio::test]
async fn an_issuer_may_end_in_a_slash_and_keys_need_no_id() {
    let (provider, served) = start(&[]).await;
    let issuer = format!("{}/", provider.issuer);
    provider.behavior().metadata = json!({ "issuer": issuer });
    provider.behavior().claims = json!({ "iss": issuer });
    provider.behavior().published.insert(0, Key::generate("ES256", "retired").jwk());
    for key in &mut provider.behavior().published {
        key.as_object_mut().unwrap().remove("kid");
    }
    for id in [json!("first"), json!(null)] {
        provider.behavior().header = json!({ "kid": id });
        let mut visitor = Visitor::of(&served);
        let back = visitor.begin(&provider, "/jobs").await;
        let page = visitor.finish(&with(&back, "iss", &issuer)).await;
        assert_eq!(page.location, "/jobs", "{page:?}");
    }
}
