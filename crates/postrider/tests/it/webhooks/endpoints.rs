//! Creating, updating and validating endpoints.

use std::time::Duration;

use postrider::admin::Via;
use postrider::webhook::{EndpointSettings, Signing};
use postrider::{ErrorKind, Rate};

use super::Stage;
use super::receiver::Receiver;

#[tokio::test(flavor = "multi_thread")]
async fn invalid_input_is_rejected_by_field_and_changes_nothing() {
    let stage = Stage::new().await;
    let good = || EndpointSettings::new("https://example.com/hooks", ["a.*"]).unwrap();
    let url = |url: &str| EndpointSettings { url: url.into(), ..good() };
    for (settings, field) in [
        (url("https://10.1/"), "url"),
        (url("https://user:pass@example.com/"), "url"),
        (url("example.com"), "url"),
        (url(&format!("https://example.com/{}", "a".repeat(5000))), "url"),
        (EndpointSettings { filter: Some("$.data >".into()), ..good() }, "filter"),
        (EndpointSettings { running_max: 0, ..good() }, "running_max"),
        (EndpointSettings { headers: [("host".into(), "x".into())].into(), ..good() }, "headers"),
        (
            EndpointSettings { headers: [("x-a".into(), "b\r\nx-c: d".into())].into(), ..good() },
            "headers",
        ),
    ] {
        let refused = stage.endpoints.create("", &settings, Signing::Hmac, None).await.unwrap_err();
        assert_eq!(
            (refused.kind(), refused.field()),
            (ErrorKind::Invalid, Some(field)),
            "{refused}"
        );
    }
    let long = format!("whsec_{}", "A".repeat(88));
    for secret in ["whsec_c2hvcnQ=", "v1,abc", "whsk_AAAA", "whsec_", &long] {
        let refused = stage.endpoints.create("", &good(), Signing::Hmac, Some(secret)).await;
        assert_eq!(refused.unwrap_err().field(), Some("secret"), "{secret}");
    }
    assert_eq!(stage.fixture.count("select count(*) from postrider.endpoint").await, 0);
    let long = url(&format!("https://example.com/{}", "a".repeat(2000)));
    assert!(stage.endpoints.create("", &long, Signing::Hmac, None).await.is_ok());
}

#[tokio::test(flavor = "multi_thread")]
async fn an_update_keeps_omitted_fields_and_pending_deliveries_use_the_new_url() {
    let mut stage = Stage::new().await;
    let [before, after] = [Receiver::answering(|_| 500).await, Receiver::answering(|_| 200).await];
    let created = stage
        .endpoint_with(&before, |settings| {
            settings.headers.insert("x-mine".into(), "yes".into());
            settings.rate = Some(Rate { jobs: 100, per_ms: 1000 });
        })
        .await;
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    before.wait_for(1).await;
    stage.wait_settled().await;
    let id = created.endpoint.id;
    let changed = stage.endpoints.update(id, |settings| settings.url = after.url()).await.unwrap();
    assert_eq!((changed.url, changed.rate), (after.url(), created.endpoint.rate));
    engine.advance_clock(Duration::from_secs(6));
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(after.seen()[0].header("x-mine"), "yes");
    assert!(after.seen()[0].verifies(&created.secret));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_header_beyond_ascii_arrives_as_utf_8() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let with_header = |settings: &mut EndpointSettings| {
        settings.headers.insert("x-shop".into(), "Café Müller".into());
    };
    stage.endpoint_with(&receiver, with_header).await;

    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;

    assert_eq!(receiver.seen()[0].header("x-shop"), "Café Müller");
}

#[tokio::test(flavor = "multi_thread")]
async fn encrypted_headers_go_to_another_url_only_if_supplied_again() {
    let mut stage = Stage::new().await;
    let [own, other] = [Receiver::answering(|_| 200).await, Receiver::answering(|_| 200).await];
    let secret = |settings: &mut EndpointSettings| {
        settings.headers.insert("x-secret".into(), "of-the-operator".into());
    };
    let id = stage.endpoint_with(&own, secret).await.endpoint.id;
    let away = other.url();
    let beside = format!("{}v2", own.url());
    let endpoints = &stage.endpoints;
    let moved = |url: &str| {
        let url = url.to_owned();
        move |settings: &mut EndpointSettings| {
            assert!(settings.headers.is_empty(), "nobody is told their values");
            settings.url = url;
        }
    };
    let refused = endpoints.update_sealed(id, None, moved(&away)).await.unwrap_err();
    assert_eq!((refused.kind(), refused.field()), (ErrorKind::Invalid, Some("headers")));
    assert!(!refused.to_string().contains("of-the-operator"), "{refused}");
    assert!(endpoints.update_sealed(id, None, moved(&beside)).await.is_err());
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    stage.fixture.wait_finished().await;
    assert_eq!(own.seen()[0].header("x-secret"), "of-the-operator");
    let mine = [("x-mine".to_owned(), "yes".to_owned())].into();
    let changed = stage.endpoints.update_sealed(id, Some(mine), moved(&away)).await.unwrap();
    assert_eq!(changed.header_names, ["x-mine"]);
    stage.fixture.record("a.b", "y").await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let request = other.seen().remove(0);
    assert_eq!((request.header("x-mine"), request.headers.get("x-secret")), ("yes", None));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_portal_makes_no_more_endpoints_than_it_may_however_many_ask_at_once() {
    let stage = Stage::new().await;
    let settings = EndpointSettings::new("https://example.com/hooks", ["**"]).unwrap();
    for _ in 0..3 {
        stage.endpoints.create("acme", &settings, Signing::Hmac, None).await.unwrap();
    }
    let guest = stage.fixture.admin().await.on_behalf_of("tenant acme", Via::Portal);
    let portal = guest.endpoints(&stage.webhooks).of_tenant("acme").of_portal(4);
    let create = || {
        let portal = portal.clone();
        let settings = settings.clone();
        tokio::spawn(async move { portal.create("acme", &settings, Signing::Hmac, None).await })
    };
    let all = Vec::from_iter((0..16).map(|_| create()));
    let mut made = Vec::new();
    for one in all {
        match one.await.unwrap() {
            Ok(created) => made.push(created.endpoint.id),
            Err(refused) => assert_eq!(refused.kind(), ErrorKind::Conflict, "{refused}"),
        }
    }
    assert_eq!(made.len(), 4);
    // One that is gone makes room.
    portal.delete(made[0]).await.unwrap();
    create().await.unwrap().unwrap();
    create().await.unwrap().unwrap_err();
}

#[tokio::test(flavor = "multi_thread")]
async fn the_limits_of_an_endpoint_are_those_of_its_lane_until_they_are_taken_back() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let created = stage.endpoint_with(&receiver, |settings| settings.running_max = 5).await;
    let limit = "select coalesce(max(running_max), 0)::bigint from postrider.lane";
    assert_eq!(stage.fixture.count(limit).await, 5);
    let id = created.endpoint.id;
    stage.endpoints.update(id, |settings| settings.running_max = 1).await.unwrap();
    assert_eq!(stage.fixture.count(limit).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_endpoint_deleted_while_on_hold_leaves_no_lane_behind() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 503).await;
    let settings = |settings: &mut EndpointSettings| {
        settings.running_max = 5;
        settings.rate = Some(Rate { jobs: 100, per_ms: 86_400_000 });
    };
    let created = stage.endpoint_with(&receiver, settings).await;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 20).await;
    let held = "select count(*) from postrider.lane where held is not null";
    stage.fixture.wait_count(held, 1).await;
    stage.endpoints.delete(created.endpoint.id).await.unwrap();
    assert_eq!(stage.fixture.count(held).await, 0);
    stage.fixture.wait_finished().await;
    stage.fixture.wait_count("select count(*) from postrider.lane", 0).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_endpoint_may_be_signed_for_with_a_key_that_its_receiver_does_not_have() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let settings = EndpointSettings::new(receiver.url(), ["**"]).unwrap();
    let created = stage.endpoints.create("", &settings, Signing::Ed25519, None).await.unwrap();
    assert!(created.secret.starts_with("whpk_"));
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let request = receiver.seen().remove(0);
    let key = postrider_webhook::VerifyingSecret::parse(&created.secret).unwrap();
    let [id, at, signature] = ["webhook-id", "webhook-timestamp", "webhook-signature"]
        .map(|name| request.header(name).to_owned());
    let now = postrider_webhook::Now::AnyTime;
    postrider_webhook::verify(&[key], &id, &at, &signature, &request.body, now).unwrap();
}
