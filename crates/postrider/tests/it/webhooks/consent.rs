//! The consent handshake with receivers, on instances that enable it.

use postrider::webhook::{EndpointSettings, Signing};
use postrider::{ErrorKind, Rate};

use super::receiver::{Receiver, with_headers};
use super::{Stage, webhooks};
use crate::gate::Gate;

/// Agrees to everything.
const ALL: &str = "webhook-allowed-origin: *\r\nwebhook-allowed-rate: *\r\n";
/// Agrees to two requests a second.
const SOME: &str = "webhook-allowed-origin: *\r\nwebhook-allowed-rate: 120\r\n";

#[tokio::test(flavor = "multi_thread")]
async fn only_a_receiver_that_names_this_origin_consents_and_its_rate_is_kept_to() {
    let stage = Stage::with(webhooks().ask_for_consent("hooks.example")).await;
    let receiver = Receiver::with(async |nth, _| match nth {
        0 => with_headers(200, ""),
        1 => with_headers(200, "WebHook-Allowed-Origin: other.example\r\n"),
        2 => with_headers(
            200,
            "WebHook-Allowed-Origin: hooks.example\r\nWebHook-Allowed-Rate: 120\r\n",
        ),
        _ => with_headers(204, "webhook-allowed-origin: *\r\nwebhook-allowed-rate: *\r\n"),
    })
    .await;
    let settings = EndpointSettings::new(receiver.url(), ["**"]).unwrap();
    let create = async || stage.endpoints.create("", &settings, Signing::Hmac, None).await;
    for _ in 0..2 {
        let refused = create().await.unwrap_err();
        assert!(refused.to_string().contains("does not consent"), "{refused}");
    }
    let created = create().await.unwrap().endpoint;
    assert!(created.consented_at.is_some());
    assert_eq!(created.rate, Some(Rate { jobs: 120, per_ms: 60_000 }));
    let created = create().await.unwrap().endpoint;
    assert_eq!((created.consented_at.is_some(), created.rate), (true, None));
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 1).await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let seen = receiver.seen();
    assert_eq!(
        (seen[0].method.as_str(), seen.last().unwrap().method.as_str()),
        ("OPTIONS", "POST")
    );
    for request in seen {
        assert_eq!(request.header("webhook-request-origin"), "hooks.example", "{request:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_rate_that_a_receiver_allows_holds_whatever_is_changed_until_the_url_is_another() {
    let stage = Stage::with(webhooks().ask_for_consent("hooks.example")).await;
    let strict = Receiver::with(async |_, _| with_headers(200, SOME)).await;
    let easy = Receiver::with(async |_, _| with_headers(200, ALL)).await;
    let id = stage.endpoint(&strict).await.endpoint.id;
    let rate = |jobs, per_ms| Some(Rate { jobs, per_ms });
    let fast = rate(1_000, 1_000);
    let allowed = rate(120, 60_000);
    let slow = rate(1, 60_000);
    for (asked, given) in [(None, allowed), (fast, allowed), (slow, slow), (fast, allowed)] {
        let changed = stage.endpoints.update(id, |settings| settings.rate = asked).await.unwrap();
        assert_eq!(changed.rate, given, "{asked:?}");
    }
    let in_lane = "select max(rate_jobs)::bigint from postrider.lane";
    assert_eq!(stage.fixture.count(in_lane).await, 120);
    // What was asked for is not forgotten.
    let moved = stage.endpoints.update(id, |settings| settings.url = easy.url()).await.unwrap();
    assert_eq!(moved.rate, fast);
    assert_eq!(stage.fixture.count(in_lane).await, 1_000);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_that_waits_for_consent_brings_no_deleted_endpoint_back_and_undoes_no_other() {
    let stage = Stage::with(webhooks().ask_for_consent("hooks.example")).await;
    let prompt = Receiver::with(async |_, _| with_headers(200, ALL)).await;
    let gate = Gate::closed();
    let passes = gate.clone();
    let slow = Receiver::with(move |_, _| {
        let gate = passes.clone();
        async move {
            gate.pass().await;
            with_headers(200, ALL)
        }
    })
    .await;
    let deleted = stage.endpoint(&prompt).await.endpoint.id;
    let changed = stage.endpoint(&prompt).await.endpoint.id;
    let [gone, moved] = [deleted, changed].map(|id| {
        let endpoints = stage.endpoints.clone();
        let url = slow.url();
        tokio::spawn(async move { endpoints.update(id, |settings| settings.url = url).await })
    });
    slow.wait_for(2).await;
    stage.endpoints.delete(deleted).await.unwrap();
    let describe = stage.endpoints.update(changed, |settings| settings.description = "mine".into());
    describe.await.unwrap();
    gate.open();
    assert_eq!(gone.await.unwrap().unwrap_err().kind(), ErrorKind::NotFound);
    let moved = moved.await.unwrap().unwrap();
    assert_eq!((moved.url, moved.description.as_str()), (slow.url(), "mine"));
    assert_eq!(stage.fixture.count("select count(*) from postrider.endpoint").await, 1);
}
