//! Which endpoints get an event.

use postrider::EventType;
use postrider::webhook::{EndpointSettings, Signing, WhyNot};

use super::Stage;
use super::receiver::Receiver;

#[tokio::test(flavor = "multi_thread")]
async fn endpoints_match_by_glob_subject_filter_and_tenant_and_mismatches_are_explained() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let wants =
        |types: &[&str]| EndpointSettings::new(receiver.url(), types.iter().copied()).unwrap();
    let mut settings = [wants(&["a.*", "**"]), wants(&["c.**"]), wants(&["a.b"]), wants(&["a.b"])];
    settings[2].subjects = vec!["order/*".into(), "100%".into()];
    settings[3].filter = Some("$.data.n > 5".into());
    let mut ids = Vec::new();
    for settings in &settings {
        let created = stage.endpoints.create("", settings, Signing::Hmac, None).await.unwrap();
        ids.push(created.endpoint.id);
    }
    let other = stage.endpoints.create("acme", &settings[0], Signing::Hmac, None).await.unwrap();
    let engine = stage.engine().await;
    let event = stage.fixture.record("a.b", "100x").await;
    stage.fixture.record("a.b", "order/1").await;
    stage.fixture.sql("select postrider.record('a.b', 'x', '{\"n\": 6}')").await;
    stage.fixture.wait_finished().await;
    let got = async |id: i64| {
        let sql =
            "select count(*) from postrider.job_history where key = $1 and state = 'completed'";
        stage.fixture.client.query_one(sql, &[&id.to_string()]).await.unwrap().get::<_, i64>(0)
    };
    let each = [got(ids[0]).await, got(ids[1]).await, got(ids[2]).await, got(ids[3]).await];
    assert_eq!(each, [3, 0, 1, 1], "overlapping globs match once");
    assert_eq!(got(other.endpoint.id).await, 0);
    let why = async |id| stage.endpoints.why_not(id, event).await.unwrap();
    assert!(matches!(why(ids[0]).await, WhyNot::ThereIsOne { .. }));
    assert_eq!(why(ids[1]).await, WhyNot::OtherType);
    assert_eq!(why(ids[2]).await, WhyNot::OtherSubject);
    assert_eq!(why(ids[3]).await, WhyNot::Filtered);
    assert_eq!(why(other.endpoint.id).await, WhyNot::OtherTenant);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_type_that_is_declared_later_reaches_endpoints_and_an_internal_one_never() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    stage.endpoint_with(&receiver, |_| ()).await;
    let engine = stage
        .fixture
        .engine()
        .webhooks(stage.webhooks.clone())
        .declare(EventType::new("c.d").unwrap().external())
        .declare(EventType::new("c.secret").unwrap())
        .start()
        .await
        .unwrap();
    stage.fixture.record("c.secret", "x").await;
    let event = stage.fixture.record("c.d", "x").await;
    stage.fixture.wait_finished().await;
    receiver.wait_for(1).await;
    engine.shutdown().await;
    let seen = receiver.seen();
    assert_eq!((seen.len(), seen[0].header("webhook-id")), (1, event.to_string().as_str()));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn an_event_that_more_endpoints_want_than_a_pass_takes_reaches_each_of_them_once() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    // A pass takes fifty endpoints of an event.
    let creating = (0..60).map(|_| stage.endpoint(&receiver));
    futures_util::future::join_all(creating).await;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 3).await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let pairs =
        "select count(distinct (event_seq, key)) from postrider.job_history where key is not null";
    assert_eq!(stage.fixture.count(pairs).await, 180);
    assert_eq!(receiver.seen().len(), 180);
    assert_eq!(stage.fixture.count("select count(*) from postrider.endpoint_fanout").await, 0);
}
