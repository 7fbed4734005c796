//! Secrets at rest: encryption, rotation and rewrapping.

use std::time::Duration;

use postrider::ErrorKind;
use postrider::webhook::{
    Client, EndpointSettings, EndpointState, Guard, MasterKeys, Signing, Webhooks,
};

use super::receiver::Receiver;
use super::{Stage, endpoints_of, webhooks};

#[tokio::test(flavor = "multi_thread")]
async fn nothing_of_a_secret_or_header_is_stored_in_the_clear_and_without_a_key_nothing_is_stored()
{
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let created = stage
        .endpoint_with(&receiver, |settings| {
            settings.headers.insert("authorization".into(), "Bearer of-good-news".into());
        })
        .await;
    let rows = "select e::text || s::text from postrider.endpoint e, postrider.endpoint_secret s";
    let stored = stage.fixture.texts(rows).await.remove(0);
    for clear in [&created.secret[6..], "of-good-news"] {
        let hex: String = clear.bytes().map(|byte| format!("{byte:02x}")).collect();
        assert!(!stored.contains(clear) && !stored.contains(&hex));
    }
    let keyless =
        endpoints_of(&stage.fixture, &Webhooks::new(None, Client::new(Guard::default()))).await;
    let settings = EndpointSettings::new("https://example.com/", ["**"]).unwrap();
    let refused = keyless.create("", &settings, Signing::Hmac, None).await.unwrap_err();
    assert_eq!((refused.kind(), refused.field()), (ErrorKind::Configuration, Some("master_key")));
    assert_eq!(keyless.list(None, 10).await.unwrap().items.len(), 1, "looking needs no key");
}

#[tokio::test(flavor = "multi_thread")]
async fn during_a_rotation_both_secrets_sign_and_after_it_the_new_one_alone() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let created = stage.endpoint(&receiver).await;
    let id = created.endpoint.id;
    let old = created.secret;
    let engine = stage.engine().await;
    let overlap = Duration::from_secs(3600);
    let new = stage.endpoints.rotate_secret(id, overlap, None).await.unwrap();
    stage.fixture.record("a.b", "x").await;
    stage.fixture.wait_finished().await;
    engine.advance_clock(overlap + Duration::from_secs(1));
    stage.fixture.record("a.b", "y").await;
    receiver.wait_for(2).await;
    engine.shutdown().await;
    let [during, after] = receiver.seen().try_into().unwrap();
    assert!(during.verifies(&old) && during.verifies(&new));
    assert_eq!(during.header("webhook-signature").split(' ').count(), 2);
    assert!(!after.verifies(&old) && after.verifies(&new));
    assert!(stage.endpoints.get(id).await.unwrap().old_secret_expires_at.is_some());
}

#[tokio::test(flavor = "multi_thread")]
async fn secrets_are_rewrapped_while_in_use_and_the_old_key_can_be_removed() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let client = || Client::new(Guard::default().allow("127.0.0.1").unwrap());
    let old = MasterKeys::generate();
    let new = MasterKeys::generate();
    let with = |keys: &str| Webhooks::new(Some(MasterKeys::parse(keys).unwrap()), client());
    stage.endpoints = endpoints_of(&stage.fixture, &with(&old)).await;
    let created = stage
        .endpoint_with(&receiver, |settings| {
            settings.headers.insert("x-mine".into(), "yes".into());
        })
        .await;
    let both = endpoints_of(&stage.fixture, &with(&format!("{} {}", *new, *old))).await;
    let only_new = endpoints_of(&stage.fixture, &with(&new)).await;
    assert_eq!(only_new.rewrap().await.unwrap_err().kind(), ErrorKind::Configuration);
    assert_eq!(both.rewrap().await.unwrap(), 2, "a secret and the headers");
    assert_eq!(both.rewrap().await.unwrap(), 0);
    let sent = only_new.test(created.endpoint.id).await.unwrap();
    assert!(sent.delivered, "{sent:?}");
    let request = receiver.seen().remove(0);
    assert!(request.verifies(&created.secret));
    assert_eq!(request.header("x-mine"), "yes");
    // A secret that somebody moved to another endpoint opens nowhere.
    let settings = EndpointSettings::new(receiver.url(), ["**"]).unwrap();
    let other = both.create("", &settings, Signing::Hmac, None);
    let other = other.await.unwrap().endpoint.id;
    stage
        .fixture
        .sql(
            "update postrider.endpoint_secret s set sealed = (
               select sealed from postrider.endpoint_secret order by id limit 1)",
        )
        .await;
    assert_eq!(only_new.test(other).await.unwrap_err().kind(), ErrorKind::Conflict);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_endpoint_whose_master_key_is_missing_is_seen_to_fail_and_goes_on_when_it_is_back() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let id = stage.endpoint(&receiver).await.endpoint.id;
    let right = std::mem::replace(&mut stage.webhooks, webhooks());
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    let held = "select count(*) from postrider.lane where held = 'failing'";
    stage.fixture.wait_count(held, 1).await;
    engine.shutdown().await;
    let endpoint = stage.endpoints.get(id).await.unwrap();
    assert_eq!(endpoint.state, EndpointState::Failing);
    let error = endpoint.last_error.unwrap();
    assert!(error.contains("encrypted with the master key"), "{error}");
    stage.webhooks = right;
    let engine = stage.engine().await;
    engine.advance_clock(Duration::from_secs(301));
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(receiver.seen().len(), 1);
    assert_eq!(stage.endpoints.get(id).await.unwrap().state, EndpointState::Healthy);
    let attempt = "select attempt::bigint from postrider.job_history where key is not null";
    assert_eq!(stage.fixture.count(attempt).await, 1, "nothing was sent before");
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_encrypted_with_a_key_that_neither_engines_nor_stored_secrets_use() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let settings = EndpointSettings::new(receiver.url(), ["**"]).unwrap();
    let wrong = endpoints_of(&stage.fixture, &webhooks()).await;
    let engine = stage.engine().await;
    let first = wrong.create("", &settings, Signing::Hmac, None).await.unwrap_err();
    let id = stage.endpoint(&receiver).await.endpoint.id;
    let headers = [("x-a".to_owned(), "b".to_owned())];
    for error in [
        first,
        wrong.rotate_secret(id, Duration::ZERO, None).await.unwrap_err(),
        wrong.update(id, |settings| settings.headers = headers.into()).await.unwrap_err(),
        wrong.rewrap().await.unwrap_err(),
    ] {
        assert!(error.to_string().contains("the running servers use"), "{error}");
    }
    engine.shutdown().await;
    let error = wrong.create("", &settings, Signing::Hmac, None).await.unwrap_err();
    assert!(error.to_string().contains("the stored secrets use"), "{error}");
    let error = wrong.rotate_secret(id, Duration::ZERO, None).await.unwrap_err();
    assert!(error.to_string().contains("the stored secrets use"), "{error}");
    assert_eq!(stage.fixture.count("select count(*) from postrider.endpoint_secret").await, 1);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn a_rotation_replaces_a_secret_whose_master_key_is_lost() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let id = stage.endpoint(&receiver).await.endpoint.id;
    stage.webhooks = webhooks();
    let endpoints = endpoints_of(&stage.fixture, &stage.webhooks).await;
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    stage.fixture.wait_count("select count(*) from postrider.lane where held = 'failing'", 1).await;
    let secret = endpoints.rotate_secret(id, Duration::from_secs(3600), None).await.unwrap();
    receiver.wait_for(1).await;
    assert!(receiver.seen()[0].verifies(&secret));
    endpoints.rotate_secret(id, Duration::ZERO, None).await.unwrap();
    assert_eq!(endpoints.rewrap().await.unwrap(), 0, "nothing needs the lost key any more");
    engine.shutdown().await;
}
