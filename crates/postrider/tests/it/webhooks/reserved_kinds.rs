//! Webhook job kinds are reserved: users cannot declare, handle, enqueue or delete them.

use postrider::admin::{self, Level, Limits};
use postrider::{Delivery, ErrorKind, Job, Kind, NewJob, Periodic, Schema, Subscription};

use super::Stage;
use super::receiver::Receiver;

const OWN: [&str; 3] = ["webhook.alert", "webhook.delivery", "webhook.fanout"];

#[tokio::test(flavor = "multi_thread")]
async fn a_reserved_kind_is_rejected_through_every_interface() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    // So that the kinds are there.
    stage.endpoint(&receiver).await;
    let admin = stage.fixture.admin().await;
    let before = stage.fixture.texts("select s::text from postrider.subscription s").await;
    for name in OWN {
        let is_own = |error: postrider::Error| {
            assert_eq!(error.kind(), ErrorKind::Invalid, "{name}: {error}");
            assert!(error.to_string().contains("Postrider's own"), "{name}: {error}");
        };
        let job = NewJob::new(name).unwrap().key("1");
        let client = &mut stage.fixture.client;
        is_own(stage.fixture.recorder.enqueue(client, &job).await.unwrap_err());
        let jobs = [job.clone(), job.clone()];
        is_own(stage.fixture.recorder.enqueue_many(client, &jobs).await.unwrap_err());
        let kind = || Kind::<()>::named(name).unwrap().version(9);
        is_own(admin.declare_kind(kind()).await.unwrap_err());
        let subscription = || Subscription::new(name, ["a.b"]).unwrap().version(9);
        is_own(admin.create_subscription(&subscription()).await.unwrap_err());
        is_own(admin.declare_subscriptions(&[subscription()]).await.unwrap_err());
        is_own(admin.delete_subscription(name).await.unwrap_err());
        let nightly = Periodic::new("nightly", name, "0 0 1 1 *").unwrap();
        is_own(admin.declare_periodic(&nightly).await.unwrap_err());
        let engine = stage.fixture.engine().handle(kind(), async |_: Job<()>| ());
        is_own(engine.start().await.err().unwrap());
        let engine = stage.fixture.engine().subscribe(subscription(), async |_: Delivery| ());
        is_own(engine.start().await.err().unwrap());
    }
    // Older programs do not check.
    for change in ["deleted_at = now()", "name = 'mine'", "tenant = 't'", "sink = 'pull'"] {
        let sql = format!("update postrider.subscription set {change} where id = 1");
        let error = stage.fixture.client.batch_execute(&sql).await.unwrap_err();
        assert!(format!("{error:?}").contains("webhook.fanout is Postrider's own"), "{error:?}");
    }
    assert_eq!(stage.fixture.count("select count(*) from postrider.job").await, 0);
    let after = stage.fixture.texts("select s::text from postrider.subscription s").await;
    assert_eq!(after, before);
    // A name like these is anybody's.
    admin.declare_kind(Kind::<()>::named("webhook.mine").unwrap()).await.unwrap();
    admin.enqueue(&NewJob::new("webhook.mine").unwrap()).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delivery_without_an_event_ends_with_its_first_attempt() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    stage.endpoint(&receiver).await;
    // As earlier releases let anybody enqueue it.
    let enqueue = "with job as (
          insert into postrider.job
            (due_at, created_at, subscription_id, origin, priority, tenant, arguments, key, lane_id)
          select now(), now(), s.id, 'enqueue', 2, '', '{}', '1',
            postrider.lane_of(s.id, s.lane_by, '', '1')
          from postrider.subscription s where s.name = 'webhook.delivery'
          returning subscription_id, lane_id, due_at)
        insert into postrider.lane_call (subscription_id, lane_id, due_at) select * from job";
    stage.fixture.sql(enqueue).await;
    let engine = stage.engine().await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let ended = "select state || ' ' || attempt || ' ' || last_error from postrider.job_history";
    let expected = "discarded 1 the job has no event to send";
    assert_eq!(stage.fixture.texts(ended).await, [expected]);
    assert!(receiver.seen().is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fan_out_that_was_deleted_earlier_is_reported_and_restored() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    stage.endpoint(&receiver).await;
    let database = stage.fixture.database();
    let levels = async || {
        let report = admin::examine(&database, &Schema::default(), Limits::default()).await;
        let findings = report.unwrap().findings.into_iter();
        findings.filter(|f| f.check == "webhooks").map(|f| f.level).collect::<Vec<_>>()
    };
    let deleted = "alter table postrider.subscription disable trigger keep_reserved;
        update postrider.subscription set deleted_at = now() where name = 'webhook.fanout';
        delete from postrider.route";
    stage.fixture.sql(deleted).await;
    assert_eq!(levels().await, [Level::Problem]);
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    receiver.wait_for(1).await;
    engine.shutdown().await;
    assert_eq!(levels().await, []);
    stage.fixture.admin().await.pause_subscription("webhook.delivery").await.unwrap();
    assert_eq!(levels().await, [Level::Warning]);
}
