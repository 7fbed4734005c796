//! Publishes that RabbitMQ never confirms.
//!
//! A connection to the shared server is blackholed and cut. A dedicated server rejects a message,
//! raises a memory alarm and is killed. For a missing virtual host, see `rabbitmq.rs`.

use std::collections::BTreeSet;
use std::time::Duration;

use postrider::{Settings, SinkKind};
use postrider_testkit::Proxy;

use crate::conformance::Rig as _;
use crate::engine::Outbox;
use crate::nats::Nats;
use crate::rabbitmq::{RabbitMq, create_durable_queue, take_all};
use crate::restarts::ride_through;
use crate::server::{self, Server};
use crate::support::{deliver, numbered, outgoing};

/// Counts the events that the other sink has delivered.
const OF_OTHER: &str = "select count(*) from postrider.job_history h
    join postrider.subscription s on s.id = h.subscription_id where s.name = 'other'";

#[tokio::test(flavor = "multi_thread")]
async fn a_silent_broker_times_out_without_blocking_other_sinks_and_recovers() {
    let rabbitmq = RabbitMq::new().await;
    let nats = Nats::new().await;
    let proxy = Proxy::to(rabbitmq.address()).await;
    let outbox = Outbox::new().await;
    let settings = rabbitmq.settings(&proxy.address().to_string());
    outbox.subscribe("out", SinkKind::Rabbitmq, settings).await;
    outbox.subscribe("other", SinkKind::Nats, nats.settings(&nats.address())).await;
    let engine = outbox.engine().drain_limit(Duration::from_secs(1)).start().await.unwrap();
    outbox.record(1..=10).await;
    outbox.wait_finished().await;

    proxy.blackhole();
    outbox.record(11..=20).await;
    outbox.wait_count(OF_OTHER, 20).await;
    outbox.wait_all_failed("no confirm within 10 s").await;
    proxy.cut();
    proxy.restore();
    outbox.wait_finished().await;

    // A graceful shutdown waits for a silent broker only up to the drain limit.
    proxy.blackhole();
    outbox.record(21..=22).await;
    outbox.wait_count("select count(*) from postrider.job where state = 'running'", 2).await;
    engine.shutdown().await;
    outbox.wait_count("select count(*) from postrider.job where state = 'pending'", 2).await;
    assert!(rabbitmq.received().await.len() >= 20, "at least once");
}

/// Drains the queue and returns the distinct bodies in order of first arrival.
async fn bodies(server: &Server) -> Vec<Vec<u8>> {
    let mut bodies = take_all(&server.address(), "events").await;
    let mut seen = BTreeSet::new();
    bodies.retain(|body| seen.insert(body.clone()));
    bodies
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: runs alone"]
async fn a_rejection_an_alarm_and_a_kill_lose_no_valid_message() {
    let mut server = Server::start(server::rabbitmq).await;
    create_durable_queue(&server.address(), "events").await;
    let url = format!("amqp://{}", server.address());
    let settings = Settings::from([("url", url), ("routing_key", "events".to_owned())]);

    // An oversized message makes the server close the channel.
    let sink = postrider_sinks::rabbitmq().open(&settings).unwrap();
    let mut batch = numbered(200);
    batch[100] = outgoing(101, &format!("\"{}\"", "x".repeat(200_000)));
    let outcomes = deliver(&*sink, &batch).await;
    let refused: Vec<&String> = outcomes.iter().filter(|outcome| *outcome != "done").collect();
    assert_eq!(refused, [&outcomes[100]]);
    assert!(refused[0].starts_with("discard: RabbitMQ closed the channel"), "{refused:?}");
    let others = (1..=200).filter(|n: &i32| *n != 101).map(|n| n.to_string().into_bytes());
    assert_eq!(bodies(&server).await, others.collect::<Vec<_>>(), "in the order of their key");

    // During an alarm, the server silently stops reading from publishers.
    let nats = Nats::new().await;
    let outbox = Outbox::new().await;
    outbox.subscribe_once("out", SinkKind::Rabbitmq, settings.clone()).await;
    outbox.subscribe("other", SinkKind::Nats, nats.settings(&nats.address())).await;
    let engine = outbox.engine().start().await.unwrap();
    server.control(&["set_vm_memory_high_watermark", "0"]);
    outbox.record(1..=20).await;
    outbox.wait_count(OF_OTHER, 20).await;
    outbox.wait_all_failed("no confirm within 10 s").await;
    assert!(outbox.ended("completed").await < 40, "the alarm held some back");
    server.control(&["set_vm_memory_high_watermark", "0.4"]);
    outbox.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(bodies(&server).await.len(), 20);

    let outbox = Outbox::new().await;
    outbox.subscribe_once("out", SinkKind::Rabbitmq, settings).await;
    ride_through(&outbox, &mut server, "KILL").await;
    assert_eq!(bodies(&server).await.len(), 300);
}
