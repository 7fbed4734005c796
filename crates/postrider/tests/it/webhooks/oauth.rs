//! Access tokens: when they are fetched, and what a failing provider costs a delivery.

use postrider::fields::{ENDPOINT, Values};
use postrider::webhook::{Client, Guard};
use serde_json::{Value, json};

use super::receiver::Receiver;
use super::{Stage, endpoints_of};

fn response(status: u16, body: &Value) -> std::future::Ready<Vec<u8>> {
    let length = body.to_string().len();
    std::future::ready(
        format!("HTTP/1.1 {status} So\r\ncontent-length: {length}\r\n\r\n{body}").into(),
    )
}

/// Issues `opaque0`, `opaque1` and so on, without `token_type` and with a string as the lifetime.
async fn provider(seconds: &'static str) -> Receiver {
    let token = move |nth| json!({ "access_token": format!("opaque{nth}"), "expires_in": seconds });
    Receiver::with(move |nth, _| response(200, &token(nth))).await
}

async fn endpoint(stage: &Stage, receiver: &Receiver, token_url: &str) -> i64 {
    let mut values = Values::new(&ENDPOINT);
    values.set("url", receiver.url());
    values.set("types", json!(["**"]));
    values.set("running_max", 20);
    values.set("oauth_token_url", token_url);
    values.set("oauth_client_id", "shop");
    values.set("oauth_client_secret", "hush");
    values.set("oauth_audience", "api");
    stage.endpoints.create_from(&values, None).await.unwrap().endpoint.id
}

#[tokio::test]
async fn deliveries_share_a_token_and_its_replacement_after_a_401() {
    let stage = Stage::new().await;
    let provider = provider("3600").await;
    let receiver = Receiver::with(|_, request| {
        let token = request.header("authorization");
        response(if token == "Bearer opaque1" { 200 } else { 401 }, &json!(token))
    });
    endpoint(&stage, &receiver.await, &provider.url()).await;
    stage.fixture.record_many("a.b", "x", 40).await;
    let engine = stage.engine().await;
    stage.wait_settled().await;
    let at_once = "select count(*) from postrider.job_history
        where attempt = 1 and output ->> 'body' = '\"•••\"'";
    assert_eq!((stage.fixture.count(at_once).await, provider.seen().len()), (40, 2));
    assert_eq!(provider.seen()[0].body, b"grant_type=client_credentials&audience=api");
    engine.shutdown().await;
}

#[tokio::test]
async fn an_expired_token_is_not_sent_and_a_401_is_repeated_only_once() {
    let stage = Stage::new().await;
    let provider = provider("0").await;
    let receiver = Receiver::answering(|nth| if nth < 2 { 200 } else { 401 }).await;
    let id = endpoint(&stage, &receiver, &provider.url()).await;
    for status in [200, 200, 401] {
        assert_eq!(stage.endpoints.test(id).await.unwrap().status, Some(status));
    }
    let sent = Vec::from_iter(receiver.seen().iter().map(|r| r.header("authorization").to_owned()));
    assert_eq!(sent, [0, 1, 2, 3].map(|nth| format!("Bearer opaque{nth}")));
}

#[tokio::test]
async fn a_refused_client_costs_no_attempt_and_its_error_quotes_no_secret() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let refusal = json!({ "error": "invalid_client", "error_description": "hush is wrong" });
    let provider = Receiver::with(move |_, _| response(401, &refusal)).await;
    let id = endpoint(&stage, &receiver, &provider.url()).await;
    stage.fixture.record_many("a.b", "x", 1).await;
    let engine = stage.engine().await;
    stage.fixture.wait_count("select count(unreached_since) from postrider.job", 1).await;
    let error = stage.endpoints.of_portal(1).get(id).await.unwrap().last_error.unwrap();
    assert!(error.contains("check the client id") && !error.contains("hush"), "{error}");
    assert_eq!(receiver.seen(), []);
    engine.shutdown().await;
}

#[tokio::test]
async fn the_guard_of_the_sending_process_applies_to_the_token_url() {
    let narrow = super::webhooks();
    let wide = Client::new(Guard::default().allow("127.0.0.0/8").unwrap());
    let stage = Stage::with(narrow.clone().client(wide)).await;
    let receiver = Receiver::answering(|_| 200).await;
    let id = endpoint(&stage, &receiver, &receiver.url().replace("0.0.1", "0.0.2")).await;
    let failure = endpoints_of(&stage.fixture, &narrow).await.test(id).await.unwrap().failure;
    assert!(
        failure.unwrap().ends_with("token URL: the URL points to an address that is not allowed")
    );
}

#[tokio::test]
async fn a_token_is_renewed_after_a_403_and_early_but_outlives_a_failed_renewal() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|nth| if nth == 0 { 403 } else { 200 }).await;
    let token = |nth| json!({ "access_token": format!("opaque{nth}"), "expires_in": 120.5 });
    let provider =
        Receiver::with(move |nth, _| response(if nth < 2 { 200 } else { 503 }, &token(nth))).await;
    let id = endpoint(&stage, &receiver, &provider.url()).await;
    for (seconds, status, fetched) in
        [(0, Some(403), 1), (0, Some(200), 2), (61, Some(200), 3), (61, None, 4)]
    {
        tokio::time::pause();
        tokio::time::advance(std::time::Duration::from_secs(seconds)).await;
        tokio::time::resume();
        let sent = stage.endpoints.test(id).await.unwrap();
        assert_eq!((sent.status, provider.seen().len()), (status, fetched));
    }
}

#[tokio::test]
async fn refused_tokens_are_replaced_at_a_bounded_rate_and_a_revoked_one_soon() {
    let stage = Stage::new().await;
    let provider = provider("86400").await;
    let statuses = [403, 200, 403, 200, 403, 401, 200];
    let receiver = Receiver::answering(move |nth| statuses[nth]).await;
    let id = endpoint(&stage, &receiver, &provider.url()).await;
    for status in &statuses[..5] {
        assert_eq!(stage.endpoints.test(id).await.unwrap().status, Some(*status));
    }
    assert_eq!(provider.seen().len(), 2);

    tokio::time::pause();
    tokio::time::advance(std::time::Duration::from_secs(10)).await;
    tokio::time::resume();
    assert_eq!(stage.endpoints.test(id).await.unwrap().status, Some(200));
    assert_eq!(receiver.seen()[6].header("authorization"), "Bearer opaque2");
}

#[tokio::test]
async fn a_providers_error_names_its_code_or_its_size() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let padded = |kib: usize| json!({ "a": "a".repeat(kib << 10), "access_token": "opaque" });
    for (status, body, ending) in [
        (400, json!({ "error": "invalid_resource" }), Some("is registered at the provider")),
        (429, json!({ "error": "too_many_requests" }), Some("returned 429 (too_many_requests)")),
        (400, json!({ "error": "wrong_hush" }), Some("it returned 400")),
        (400, json!({ "error": "c2hvcDpodXNo" }), Some("it returned 400")),
        (200, padded(64), Some("larger than 64 KiB")),
        (200, padded(20), None),
    ] {
        let provider = Receiver::with(move |_, _| response(status, &body)).await;
        let id = endpoint(&stage, &receiver, &provider.url()).await;
        match (stage.endpoints.test(id).await.unwrap().failure, ending) {
            (Some(failure), Some(ending)) => assert!(failure.ends_with(ending), "{failure}"),
            (failure, ending) => assert_eq!(failure.as_deref(), ending),
        }
    }
}
