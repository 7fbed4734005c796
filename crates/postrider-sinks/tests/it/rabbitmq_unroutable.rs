//! RabbitMQ confirms a message that no queue gets.

use postrider::SinkKind;

use crate::conformance::Rig as _;
use crate::engine::Outbox;
use crate::rabbitmq::RabbitMq;

#[tokio::test(flavor = "multi_thread")]
async fn what_no_queue_gets_is_not_delivered_and_arrives_once_one_is_bound() {
    let rabbitmq = RabbitMq::unbound().await;
    let outbox = Outbox::new().await;
    outbox.subscribe("out", SinkKind::Rabbitmq, rabbitmq.settings(&rabbitmq.address())).await;
    outbox.record(1..=10).await;
    let engine = outbox.engine().start().await.unwrap();
    outbox.wait_all_failed("no queue gets messages with the routing key `a.b`").await;
    assert_eq!(outbox.ended("completed").await, 0);
    rabbitmq.bind().await;
    outbox.wait_finished().await;
    assert_eq!(rabbitmq.received().await.len(), 10);

    // The queue goes while the sink has its line, and comes again.
    rabbitmq.delete_queue().await;
    outbox.record(11..=20).await;
    outbox.wait_all_failed("no queue gets messages").await;
    rabbitmq.bind().await;
    outbox.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(rabbitmq.received().await.len(), 20);
    assert_eq!(outbox.ended("completed").await, 20);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_exchange_that_is_missing_fails_until_it_is_there() {
    let rabbitmq = RabbitMq::new().await;
    let outbox = Outbox::new().await;
    let mut settings = rabbitmq.settings(&rabbitmq.address());
    let name = crate::support::unique("later");
    settings.set("exchange", &name);
    outbox.subscribe("out", SinkKind::Rabbitmq, settings).await;
    outbox.record(1..=10).await;
    let engine = outbox.engine().start().await.unwrap();
    outbox.wait_all_failed("no exchange").await;
    assert!(outbox.admin.check_sink("out").await.is_err());
    let later = RabbitMq::named(name).await;
    later.bind().await;
    outbox.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(later.received().await.len(), 10);
}
