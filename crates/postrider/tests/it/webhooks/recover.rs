//! Resending single deliveries, discarded deliveries and missed events.

use std::time::Duration;

use postrider::admin::{BulkAction, JobSelection, RequestKey, Retried};
use postrider::webhook::{DeliveryFilter, Recalled, Recovered, Recovery, WhyNot};
use time::OffsetDateTime;

use super::Stage;
use super::receiver::Receiver;

#[tokio::test(flavor = "multi_thread")]
async fn what_an_endpoint_missed_is_counted_first_and_then_sent_at_the_rate_that_was_asked_for() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let id = stage.endpoint(&receiver).await.endpoint.id;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "had", 2).await;
    stage.fixture.wait_finished().await;
    stage.endpoints.disable(id, "a holiday").await.unwrap();
    let event = stage.fixture.record("a.b", "missed").await;
    stage.fixture.record_many("a.b", "missed", 4).await;
    stage.fixture.wait_finished().await;
    let why = stage.endpoints.why_not(id, event).await.unwrap();
    assert_eq!(why, WhyNot::Disabled("a holiday".into()));
    let since = OffsetDateTime::now_utc() - Duration::from_secs(3600);
    let recover = async |which, per_second, dry_run| {
        let recovery = Recovery { per_second, dry_run, ..Recovery::new(which, since) };
        let recovered = stage.endpoints.recover(id, &recovery, |_| ()).await;
        recovered.map(|recovered| recovered.events)
    };
    assert!(recover(Recovered::Missing, 0, true).await.is_err(), "it is disabled");
    stage.endpoints.enable(id).await.unwrap();
    assert_eq!(recover(Recovered::Discarded, 0, true).await.unwrap(), 0);
    assert_eq!(recover(Recovered::All, 0, true).await.unwrap(), 7);
    assert_eq!(recover(Recovered::Missing, 0, true).await.unwrap(), 5);
    assert_eq!(receiver.seen().len(), 2, "so far they were only counted");
    assert_eq!(recover(Recovered::Missing, 1, false).await.unwrap(), 5);
    assert_eq!(recover(Recovered::Missing, 1, false).await.unwrap(), 0, "they wait already");
    let spread = "select extract(epoch from max(due_at) - min(due_at))::bigint from postrider.job
        where origin = 'redeliver'";
    assert!((2..=4).contains(&stage.fixture.count(spread).await));
    engine.advance_clock(Duration::from_secs(10));
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let seen = receiver.seen();
    assert_eq!(seen.len(), 7);
    assert!(seen[2..].iter().all(|request| request.header("postrider-replay") == "true"));
    assert!(seen.iter().any(|request| request.header("webhook-id") == event.to_string()));
}

#[tokio::test(flavor = "multi_thread")]
async fn one_delivery_is_sent_again_whatever_became_of_it() {
    let stage = Stage::new().await;
    // Gives up the first, takes the rest.
    let receiver = Receiver::answering(|nth| if nth == 0 { 404 } else { 200 }).await;
    let created =
        stage.endpoint_with(&receiver, |settings| settings.permanent_statuses = vec![404]);
    let id = created.await.endpoint.id;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 1).await;
    stage.fixture.wait_finished().await;
    let deliveries =
        async || stage.endpoints.deliveries(id, &DeliveryFilter::default()).await.unwrap().items;
    let discarded = deliveries().await.remove(0);
    assert_eq!(discarded.last_error.as_deref(), Some("the receiver returned 404"));
    let result = stage.endpoints.redeliver(discarded.id).await.unwrap();
    assert_eq!(result, Recalled::Retried(Retried::Revived));
    stage.fixture.wait_finished().await;
    assert_eq!(stage.endpoints.redeliver(discarded.id).await.unwrap(), Recalled::SentAgain);
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let seen = receiver.seen();
    assert_eq!((seen.len(), deliveries().await.len()), (3, 2));
    assert!(seen.iter().all(|request| request.body == seen[0].body));
    assert!(
        seen.iter().all(|request| request.header("webhook-id") == seen[0].header("webhook-id"))
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn why_a_delivery_cannot_be_sent_again_is_the_same_with_a_key_and_without() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 404).await;
    let created =
        stage.endpoint_with(&receiver, |settings| settings.permanent_statuses = vec![404]);
    let id = created.await.endpoint.id;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 1).await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let log = stage.endpoints.deliveries(id, &DeliveryFilter::default()).await.unwrap().items;
    // As programs could before schema 45.
    let delete = "alter table postrider.subscription disable trigger keep_reserved;
        update postrider.subscription set deleted_at = now() where name = 'webhook.delivery'";
    stage.fixture.sql(delete).await;
    let expected = Recalled::Retried(Retried::SubscriptionDeleted);
    assert_eq!(stage.endpoints.redeliver(log[0].id).await.unwrap(), expected);
    let key = RequestKey { hash: [1; 32], request: [2; 32] };
    assert_eq!(stage.endpoints.redeliver_once(log[0].id, &key).await.unwrap(), expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_redelivery_counts_what_it_cannot_verify_and_leaves_out_what_a_replay_would() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let id = stage.endpoint(&receiver).await.endpoint.id;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "had", 4).await;
    stage.wait_settled().await;
    engine.shutdown().await;
    // Two records have expired, one event was missed today, one skipped, and one is still owed.
    let history = "delete from postrider.job_history;
        update postrider.fanout set fanned_out_at = now() - interval '3 days' where seq <= 2;
        update postrider.fanout set skipped = true, job_ids = '{}', subscription_ids = '{}',
          coalesced_into = null where seq = 4;
        select postrider.record('a.b', 'owed')";
    stage.fixture.sql(history).await;
    let since = OffsetDateTime::now_utc() - Duration::from_secs(3600);
    let recovery = Recovery::new(Recovered::Missing, since);
    let resent = stage.endpoints.resend(id, &recovery, |_| ()).await.unwrap();
    assert_eq!((resent.events, resent.unverified), (3, 2));
    assert!(resent.warning().unwrap().starts_with("2 of them"));
    let behind_live = "select count(*) from postrider.job where priority = 4";
    assert_eq!(stage.fixture.count(behind_live).await, 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_discarded_delivery_whose_event_is_sent_again_is_neither_reported_nor_retried_in_bulk() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|nth| if nth == 0 { 404 } else { 200 }).await;
    let created =
        stage.endpoint_with(&receiver, |settings| settings.permanent_statuses = vec![404]);
    let id = created.await.endpoint.id;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 1).await;
    stage.fixture.wait_finished().await;

    let admin = stage.fixture.admin().await;
    let since = OffsetDateTime::now_utc() - Duration::from_secs(3600);
    for dry_run in [true, false] {
        let recovery = Recovery { dry_run, ..Recovery::new(Recovered::Discarded, since) };
        assert_eq!(stage.endpoints.recover(id, &recovery, |_| ()).await.unwrap().events, 1);
        let discarded = admin.attention().await.unwrap().discarded("webhook.delivery");
        assert_eq!(discarded.is_some(), dry_run);
    }
    stage.fixture.wait_finished().await;
    engine.shutdown().await;

    for error in [None, Some("the receiver returned 404".to_owned())] {
        let selection = JobSelection { error, ..JobSelection::default() };
        admin.change_jobs(BulkAction::Retry, &selection, |_, _| ()).await.unwrap();
        assert_eq!(stage.fixture.count("select count(*) from postrider.job").await, 0);
    }

    // The record of the completed delivery expires first.
    stage.fixture.sql("delete from postrider.job_history where state = 'completed'").await;
    let recovery = Recovery::new(Recovered::Discarded, since);
    assert_eq!(stage.endpoints.recover(id, &recovery, |_| ()).await.unwrap().events, 0);
}
