//! What the panel accepts from a provider, and what it does not.

use std::time::Instant;

use postrider_testkit::wait_until;
use reqwest::Url;
use serde_json::{Value, json};

use super::keys::Key;
use super::provider::{CLIENT, Provider, SECRET, now};
use super::visitor::Visitor;
use super::{SESSIONS, serve, start};
use crate::program::PATIENCE;

const UNKNOWN: &str = "began in another browser";
const UNSIGNED: &str = "keys signed the ID token";

/// Replaces a query parameter, or removes it if `value` is empty.
pub(super) fn with(url: &Url, name: &str, value: &str) -> Url {
    let others = url.query_pairs().into_owned().filter(|(other, _)| other != name);
    let pairs = others.chain([(name.to_owned(), value.to_owned())]);
    let mut changed = url.clone();
    changed.query_pairs_mut().clear().extend_pairs(pairs.filter(|(_, value)| !value.is_empty()));
    changed
}

#[tokio::test]
async fn an_id_token_with_a_wrong_or_missing_claim_signs_nobody_in() {
    let (provider, served) = start(&[]).await;
    let mut visitor = Visitor::of(&served);
    let later = now() + 7200;
    for (claims, words) in [
        (json!({ "iss": "https://other.example" }), "another issuer"),
        (json!({ "iss": [provider.issuer] }), "another issuer"),
        (json!({ "iss": null }), "<code>iss</code>"),
        (json!({ "aud": "shop" }), "another client"),
        (json!({ "aud": null }), "<code>aud</code>"),
        (json!({ "aud": [CLIENT, "shop"] }), "another client"),
        (json!({ "azp": "shop" }), "another client"),
        (json!({ "exp": now() - 120 }), "has expired"),
        (json!({ "exp": null }), "<code>exp</code>"),
        (json!({ "nbf": later }), "not valid yet"),
        (json!({ "iat": later }), "not valid yet"),
        (json!({ "iat": null }), "<code>iat</code>"),
        (json!({ "nonce": "other" }), "another sign-in"),
        (json!({ "nonce": null }), "another sign-in"),
        (json!({ "sub": "" }), "<code>sub</code>"),
        (json!({ "sub": null }), "<code>sub</code>"),
    ] {
        provider.behavior().claims = claims;
        visitor.sign_in(&provider).await.refuses(403, words);
    }
    assert_eq!(served.program.count(SESSIONS).await, 0);
    // The provider's clock is ahead by less than the leeway.
    let ahead = now() + 50;
    provider.behavior().claims =
        json!({ "aud": [CLIENT, "shop"], "azp": CLIENT, "iat": ahead, "nbf": ahead });
    Visitor::signed_in(&served, &provider).await;
}

#[tokio::test]
#[ignore = "full tier: needs OpenSSL"]
async fn only_a_published_asymmetric_key_can_sign() {
    let (provider, served) = start(&[]).await;
    let mut visitor = Visitor::of(&served);
    let algorithms = "RS256 RS384 RS512 PS256 PS384 PS512 ES256 ES384 EdDSA".split(' ');
    let keys: Vec<Key> = algorithms.map(|name| Key::generate(name, name)).collect();
    let shared = Key::generate("HS256", "shared");
    let sealing = Key::generate("ES256", "sealing");
    let mut for_encryption = sealing.jwk();
    for_encryption["use"] = json!("enc");
    let unusable = [shared.jwk(), for_encryption, json!({ "kty": "new" })];
    provider.behavior().published.extend(keys.iter().map(Key::jwk).chain(unusable));

    provider.behavior().header = json!({ "alg": "none" });
    visitor.sign_in(&provider).await.refuses(403, "not signed with one of RS256");
    provider.behavior().header = json!({ "crit": ["unknown"], "unknown": 1 });
    visitor.sign_in(&provider).await.refuses(403, "malformed");
    let unpublished = Key::generate("ES256", "first");
    for (header, signer, words) in [
        (Value::Null, shared, "not signed with one of RS256"),
        (Value::Null, sealing, UNSIGNED),
        (json!({ "jwk": unpublished.jwk() }), unpublished, UNSIGNED),
        (json!({ "kid": "RS256" }), Key::generate("PS256", ""), UNSIGNED),
    ] {
        provider.behavior().header = header;
        provider.behavior().signer = signer;
        visitor.sign_in(&provider).await.refuses(403, words);
    }
    provider.behavior().header = Value::Null;
    for (tokens, words) in [(json!(null), "no ID token"), (json!("a.b"), "not signed")] {
        provider.behavior().tokens = json!({ "id_token": tokens });
        visitor.sign_in(&provider).await.refuses(403, words);
    }
    assert_eq!(served.program.count(SESSIONS).await, 0);

    provider.behavior().tokens = Value::Null;
    for key in keys {
        provider.behavior().signer = key;
        Visitor::signed_in(&served, &provider).await;
    }
    provider.behavior().header = json!({ "kid": null });
    Visitor::signed_in(&served, &provider).await;
}

#[tokio::test]
async fn a_new_key_is_fetched_at_once_and_unknown_keys_do_not_cause_a_fetch_each() {
    let (provider, served) = start(&[]).await;
    Visitor::signed_in(&served, &provider).await;
    let mut visitor = Visitor::signed_in(&served, &provider).await;
    assert_eq!(provider.requests("/keys"), 1);
    let second = Key::generate("ES256", "second");
    let rotated_at = Instant::now();
    provider.behavior().published = vec![second.jwk()];
    let first = std::mem::replace(&mut provider.behavior().signer, second);
    Visitor::signed_in(&served, &provider).await;
    assert_eq!(provider.requests("/keys"), 2);
    provider.behavior().signer = first;
    for _ in 0..5 {
        visitor.sign_in(&provider).await.refuses(403, UNSIGNED);
    }
    // On a slow machine, the pause between two fetches may have passed.
    let pauses = usize::try_from(rotated_at.elapsed().as_secs() / 10).unwrap();
    assert!(provider.requests("/keys") <= 2 + pauses);
}

#[tokio::test]
async fn a_sign_in_is_finished_once_and_only_by_the_browser_that_began_it() {
    let (provider, served) = start(&[]).await;
    let mut alice = Visitor::of(&served);
    let mut other = Visitor::of(&served);
    let back = alice.begin(&provider, "/events").await;
    other.finish(&back).await.refuses(400, UNKNOWN);
    let own = other.begin(&provider, "/").await;
    other.finish(&back).await.refuses(400, UNKNOWN);
    alice.finish(&with(&back, "state", "")).await.refuses(400, UNKNOWN);
    assert_eq!(provider.requests("/token"), 0);

    // PKCE: a code is useless in another sign-in.
    let code = |url: &Url| url.query_pairs().next().unwrap().1.into_owned();
    let second_tab = alice.begin(&provider, "/jobs").await;
    other.finish(&with(&own, "code", &code(&second_tab))).await.refuses(403, "did not confirm");
    assert_eq!(served.program.count(SESSIONS).await, 0);

    assert_eq!(alice.finish(&back).await.location, "/events", "the first tab still works");
    alice.finish(&back).await.refuses(400, UNKNOWN);
    assert_eq!(served.program.count(SESSIONS).await, 1);
}

#[tokio::test]
async fn a_redirect_with_an_error_or_from_another_issuer_is_explained() {
    let (provider, served) = start(&[]).await;
    let mut visitor = Visitor::of(&served);
    for (name, value, words) in [
        ("error", "<b>access_denied", "refused the sign-in: &lt;b&gt;access_denied"),
        ("iss", "https://other.example", "expected issuer"),
        ("iss", "", "expected issuer"),
        ("code", "", "no code"),
    ] {
        let back = visitor.begin(&provider, "/events").await;
        let page = visitor.finish(&with(&back, name, value)).await;
        page.refuses(403, words);
        assert!(page.text.contains("href=\"/sign-in?next=%2Fevents\""), "{page:?}");
    }
    assert_eq!(provider.requests("/token"), 0);
    let unasked = visitor.get("/sign-in/oidc/callback?error=call+this+number").await;
    unasked.refuses(400, UNKNOWN);
    assert!(!unasked.text.contains("this number"));
}

#[tokio::test]
async fn a_sign_in_ends_on_a_page_of_the_panel() {
    let (provider, served) = start(&[]).await;
    let mut visitor = Visitor::of(&served);
    for (next, expected) in [
        ("/jobs%3Fstate%3Dpending%26tenant%3Da", "/jobs?state=pending&tenant=a"),
        ("https://other.example", "/"),
        ("//other.example", "/"),
        ("/%5Cother.example", "/"),
    ] {
        let back = visitor.begin(&provider, next).await;
        assert_eq!(visitor.finish(&back).await.location, expected);
    }
}

#[tokio::test]
async fn the_server_starts_and_tokens_work_while_the_provider_is_down() {
    let provider = Provider::start().await;
    provider.behavior().is_down = true;
    let served = serve(&provider, &[]).await;
    let mut visitor = Visitor::of(&served);
    assert_eq!(served.get("/v1/me", "").await.status(), 401, "localhost is no longer trusted");
    assert_eq!(visitor.role().await, "nobody");
    let page = visitor.get("/sign-in/oidc").await;
    page.refuses(503, "sign in with a token");
    assert!(!page.text.contains(&provider.issuer));
    served.running.wait_for("responded with status 502").await;
    let form = [("csrf", served.form_proof().await), ("token", served.token("a", "admin").await)];
    let with_token = served.client.post(format!("{}/sign-in", served.url)).form(&form);
    assert_eq!(with_token.send().await.unwrap().status(), 303);

    provider.behavior().is_down = false;
    wait_until("the provider is asked again", PATIENCE, async || {
        let status = Visitor::of(&served).get("/sign-in/oidc").await.status;
        (status == 303).then_some(()).ok_or(status.to_string())
    })
    .await;
    let mut alice = Visitor::signed_in(&served, &provider).await;
    provider.behavior().is_down = true;
    visitor.sign_in(&provider).await.refuses(503, "not responding");
    assert_eq!(alice.role().await, "operator", "open sessions need no provider");
}

#[tokio::test]
async fn a_rejected_client_is_logged_without_its_secret() {
    let (provider, served) = start(&[]).await;
    provider.behavior().client_login = "none";
    let page = Visitor::of(&served).sign_in(&provider).await;
    page.refuses(503, "postrider doctor");
    let line = served.running.wait_for("invalid_client").await;
    assert!(!line.contains(SECRET) && !page.text.contains(SECRET), "{line}");
}
