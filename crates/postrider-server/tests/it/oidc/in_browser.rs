//! A sign-in in a real browser, which enforces the rules for cookies, forms and other sites.

use postrider_testkit::wait_until;
use serde_json::json;

use super::provider::Provider;
use super::{SESSIONS, serve};
use crate::browser::Browser;
use crate::program::PATIENCE;

const OVERFLOWS: &str = "return document.documentElement.scrollWidth > innerWidth";

/// Checks the open page for accessibility, and that it fits a phone.
async fn examine(browser: &Browser, label: &str) {
    assert_eq!(browser.barriers_in_view(label).await, [""; 0]);
    browser.resize(390, 800).await;
    assert_eq!(browser.run(OVERFLOWS).await, false, "{label}");
    browser.resize(1280, 900).await;
}

async fn sign_in(browser: &Browser) {
    browser.follow("Sign in with Example ID").await;
    browser.text("#login").await;
    browser.press("Continue as Alice").await;
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn a_person_is_refused_then_signs_in_reaches_the_page_asked_for_and_signs_out() {
    let provider = Provider::start().await;
    let logout = format!("{}/logout", provider.issuer);
    let more = ["--oidc-name", "Example ID", "--oidc-sign-out-address", &logout];
    let served = serve(&provider, &more).await;
    let browser = Browser::start(&served.url).await;
    browser.open("/jobs?state=discarded").await;
    assert_eq!(browser.text("h1").await, "Sign in");
    examine(&browser, "sign-in").await;

    provider.behavior().claims = json!({ "groups": ["sales"] });
    sign_in(&browser).await;
    assert_eq!(browser.text("h1").await, "Sign-in failed");
    assert!(browser.text("main").await.contains("alice@example.com has no access"));
    examine(&browser, "refusal").await;

    provider.behavior().claims = json!({ "groups": ["owners"] });
    browser.follow("Back to sign-in").await;
    browser.text(".provider").await;
    sign_in(&browser).await;
    let address = browser.run("return location.href").await;
    assert_eq!(address, format!("{}/jobs?state=discarded", served.url));
    assert!(browser.text(".who").await.contains("Signed in as oidc:alice@example.com"));

    browser.open("/audit").await;
    browser.follow("People").await;
    assert!(browser.text("button.grave").await.contains("oidc:alice@example.com"));
    examine(&browser, "people").await;

    browser.click("//button[.='Sign out']").await;
    wait_until("the browser opens the provider's sign-out page", PATIENCE, async || {
        (provider.requests("/logout") > 0).then_some(()).ok_or("it has not".to_owned())
    })
    .await;
    assert_eq!(served.program.count(SESSIONS).await, 0);
    browser.close().await;
}
