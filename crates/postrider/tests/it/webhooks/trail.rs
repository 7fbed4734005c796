//! An event's trail explains each recipient by the settings at the time of the fan-out.

use std::time::Duration;

use postrider::admin::{
    Admin, EventFilter, EventOutcome, EventRef, EventSearch, EventTrail, Explanation,
    NoJobReason as Reason, WaitReason,
};
use postrider::webhook::{DeliveryFilter, DeliverySearch, FANOUT, WhyNot};
use postrider::{Globs, SinkKind, Subscription};

use super::Stage;
use super::receiver::Receiver;
use crate::fixture::{Fixture, event_type};

async fn trail(admin: &Admin, seq: i64) -> EventTrail {
    admin.event_trail(EventRef::Seq(seq)).await.unwrap().unwrap()
}

async fn why(stage: &Stage, endpoint: i64, event: EventRef) -> Explanation {
    stage.endpoints.trail(endpoint, event).await.unwrap().recipient.why.unwrap()
}

fn subscription(name: &str) -> Subscription {
    Subscription::new(name, ["a.*"]).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_type_that_was_internal_remains_the_reason_after_it_is_made_external() {
    let mut stage = Stage::new().await;
    let admin = stage.fixture.admin().await;
    let receiver = Receiver::answering(|_| 200).await;
    admin.declare_types(&[event_type("a.b")]).await.unwrap();
    let endpoint = stage.endpoint(&receiver).await.endpoint;
    let warning = stage.endpoints.type_warning(&endpoint).await.unwrap().unwrap();
    assert!(warning.contains("receives nothing; a.b is internal"), "{warning}");
    let own = stage.endpoints.of_tenant("").type_warning(&endpoint).await.unwrap().unwrap();
    assert!(!own.contains("a.b"), "{own}");
    let engine = stage.engine().await;
    let event = stage.fixture.record("a.b", "order:42").await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    admin.declare_types(&[event_type("a.b").external()]).await.unwrap();
    assert_eq!(stage.endpoints.type_warning(&endpoint).await.unwrap(), None);
    assert_eq!(stage.endpoints.why_not(endpoint.id, event).await.unwrap(), WhyNot::Internal);
    assert!(stage.endpoints.of_tenant("").trail(endpoint.id, EventRef::Seq(1)).await.is_err());
    // The missing webhook job proves it even without a history.
    let forget = "delete from postrider.routing_history;
        update postrider.routing set history_since = now()";
    stage.fixture.sql(forget).await;
    let why = why(&stage, endpoint.id, EventRef::Id(event)).await;
    assert_eq!((why.reason, why.is_certain, why.has_changed), (Reason::Internal, true, true));
}

#[tokio::test(flavor = "multi_thread")]
async fn endpoints_are_judged_by_their_settings_at_the_time_until_those_expire() {
    let mut stage = Stage::new().await;
    let admin = stage.fixture.admin().await;
    let receiver = Receiver::answering(|_| 200).await;
    stage.endpoint_with(&receiver, |new| new.types = Globs::parse(["c.*"]).unwrap()).await;
    stage.endpoint_with(&receiver, |new| new.subjects = vec!["y*".into()]).await;
    stage.endpoint_with(&receiver, |new| new.filter = Some("$.data.n > 5".into())).await;
    for _ in 4..=6 {
        stage.endpoint(&receiver).await;
    }
    stage.endpoints.disable(4, "a holiday").await.unwrap();
    let engine = stage.engine().await;
    let event = EventRef::Id(stage.fixture.record("a.b", "x").await);
    stage.fixture.wait_finished().await;
    for id in 1..=4 {
        let widened = stage.endpoints.update(id, |now| {
            now.types = Globs::parse(["**"]).unwrap();
            now.subjects = vec![];
            now.filter = None;
        });
        widened.await.unwrap();
    }
    stage.endpoints.enable(4).await.unwrap();
    stage.endpoints.disable(5, "too late to matter").await.unwrap();
    stage.endpoints.delete(6).await.unwrap();
    stage.endpoint(&receiver).await;
    let reasons = [Reason::OtherType, Reason::OtherSubject, Reason::Filtered, Reason::Disabled];
    for (id, reason) in (1..).zip(reasons).chain([(7, Reason::CreatedLater)]) {
        let why = why(&stage, id, event).await;
        assert_eq!((why.reason, why.is_certain), (reason, true), "{id}: {why:?}");
    }
    let found = admin.event_trail(event).await.unwrap().unwrap();
    assert_eq!(found.summary, "2 completed, 5 not sent");
    assert_eq!((found.endpoints[1].endpoint_id, found.endpoints[1].is_deleted), (Some(6), true));

    stage.fixture.sql("delete from postrider.job_history").await;
    let disabled = why(&stage, 4, event).await;
    assert!(!disabled.is_certain && disabled.sentence.contains("a holiday"), "{disabled:?}");
    assert_eq!(why(&stage, 5, event).await.reason, Reason::NoRecord);
    assert_eq!(admin.event_trail(event).await.unwrap().unwrap().outcome, EventOutcome::Unknown);

    let entries = "select count(*) from postrider.routing_history";
    engine.maintain().await.unwrap();
    assert_eq!(stage.fixture.count(entries).await, 7);
    engine.advance_clock(Duration::from_secs(9 * 24 * 60 * 60));
    engine.maintain().await.unwrap();
    assert_eq!(stage.fixture.count(entries).await, 0);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn subscriptions_are_judged_by_their_settings_at_the_time_until_the_history_is_full() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    admin.declare_types(&[event_type("a.b"), event_type("c.d").external()]).await.unwrap();
    let mut pulled = Subscription::new("pulled", ["**"]).unwrap();
    pulled.sink = SinkKind::Pull;
    let before = [
        subscription("coalesced").coalesce(),
        subscription("filtered").filter("$.data.n > 5"),
        pulled,
        subscription("tenant").tenant("acme"),
        Subscription::new("type", ["c.*"]).unwrap(),
    ];
    admin.declare_subscriptions(&before).await.unwrap();
    fixture.sql("select postrider.record('a.b', 'x') from generate_series(1, 2)").await;
    let owed = trail(&admin, 1).await;
    assert!(owed.summary.contains("no relay is running"), "{owed:?}");
    assert_eq!(owed.subscriptions[0].reason(), Some(Reason::NotFannedOut));
    let engine = fixture.engine().start().await.unwrap();
    fixture.wait_fanned_out().await;
    let after = ["filtered", "later", "tenant", "type"].map(subscription);
    admin.declare_subscriptions(&after).await.unwrap();
    admin.declare_types(&[event_type("a.b").external()]).await.unwrap();
    let reasons = async || -> Vec<(Reason, bool)> {
        let all = trail(&admin, 1).await.subscriptions.into_iter().filter_map(|one| one.why);
        all.map(|why| (why.reason, why.is_certain)).collect()
    };
    let known = [
        Reason::Filtered,
        Reason::CreatedLater,
        Reason::Internal,
        Reason::OtherTenant,
        Reason::OtherType,
    ];
    assert_eq!(reasons().await, known.map(|reason| (reason, true)));
    let coalesced = trail(&admin, 1).await.subscriptions.remove(0);
    assert_eq!(coalesced.coalesced_into, Some(2));
    assert_eq!(coalesced.job.unwrap().waiting.unwrap().reason, WaitReason::NoHandler);

    fixture.sql("alter table postrider.routing_history alter id restart with 200000").await;
    admin.declare_types(&[event_type("c.d")]).await.unwrap();
    engine.maintain().await.unwrap();
    let unknown = (Reason::Unknown, false);
    assert_eq!(reasons().await, [unknown, (Reason::CreatedLater, true), unknown, unknown, unknown]);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn endpoints_are_chosen_when_the_webhook_fan_out_runs() {
    let stage = Stage::new().await;
    let admin = stage.fixture.admin().await;
    let receiver = Receiver::answering(|_| 200).await;
    let id = stage.endpoint(&receiver).await.endpoint.id;
    admin.pause_subscription(FANOUT).await.unwrap();
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 2).await;
    stage.fixture.wait_fanned_out().await;
    let waiting = why(&stage, id, EventRef::Seq(1)).await;
    assert!(waiting.sentence.contains("paused until webhook.fanout"), "{waiting:?}");
    admin.cancel_job(trail(&admin, 2).await.detail.jobs[0].job_id).await.unwrap();
    stage.endpoints.disable(id, "in between").await.unwrap();
    admin.resume_subscription(FANOUT).await.unwrap();
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    stage.endpoints.enable(id).await.unwrap();
    assert_eq!(why(&stage, id, EventRef::Seq(1)).await.reason, Reason::Disabled);
    assert_eq!(why(&stage, id, EventRef::Seq(2)).await.reason, Reason::FanoutCancelled);
}

#[tokio::test(flavor = "multi_thread")]
async fn events_are_found_by_key_and_error_and_deliveries_by_event_and_subject() {
    let mut stage = Stage::new().await;
    let admin = stage.fixture.admin().await;
    let receiver = Receiver::answering(|_| 404).await;
    let created = stage.endpoint_with(&receiver, |new| {
        new.permanent_statuses = vec![404];
        new.subjects = vec!["x*".into()];
    });
    let id = created.await.endpoint.id;
    let engine = stage.engine().await;
    let first = stage.fixture.record("a.b", "x1").await;
    stage.fixture.record("a.b", "x2").await;
    stage.fixture.sql("select postrider.record('a.b', 'y', key => 'x1')").await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(trail(&admin, 1).await.outcome, EventOutcome::Failed);
    let text = |text: &str| Some(text.to_owned());
    for look_max in [None, Some(10)] {
        for (key, error, expected) in [
            (text("x1"), None, vec![3, 1]),
            (None, text("404"), vec![2, 1]),
            (text("x1"), text("404"), vec![1]),
            (None, text("%"), vec![]),
        ] {
            let search = EventSearch::default().key(key).error(error);
            let filter = EventFilter { look_max, ..EventFilter::default() };
            let found = admin.search_events(&filter, &search).await.unwrap().items;
            assert_eq!(found.iter().map(|event| event.seq).collect::<Vec<_>>(), expected);
        }
    }
    for (event, subject, expected) in [
        (Some(EventRef::Id(first)), None, vec![1]),
        (None, text("x2"), vec![2]),
        (Some(EventRef::Seq(1)), text("x2"), vec![]),
        (Some(EventRef::Id(postrider::Uuid::nil())), None, vec![]),
    ] {
        let filter = DeliveryFilter::default();
        let search = DeliverySearch::default().event(event).subject(subject);
        let found = stage.endpoints.search_deliveries(id, &filter, &search).await.unwrap().items;
        assert_eq!(found.iter().map(|item| item.event_seq).collect::<Vec<_>>(), expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_behind_a_failed_one_says_so() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.record("a.b", "x").await;
    let set_aside = "with o as (delete from postrider.owed returning *)
        insert into postrider.fanout_failure (seq, occurred_at, tenant, key, retry_at, is_behind)
        select seq, occurred_at, '', 'x', 'infinity', true from o";
    fixture.sql(set_aside).await;
    let found = trail(&fixture.admin().await, 1).await;
    assert!(found.summary.starts_with("waiting behind an earlier event"), "{found:?}");
}
