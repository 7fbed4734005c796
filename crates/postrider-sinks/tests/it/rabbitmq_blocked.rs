//! A publish to RabbitMQ that never returns.
//!
//! A line to the server that all tests share is cut, as when the server closes the connection, and
//! falls silent. A server of its own refuses a message, has a memory alarm, and is killed. For a
//! virtual host that is not there see `rabbitmq.rs`.

use std::collections::BTreeSet;
use std::time::Duration;

use postrider::{Settings, SinkKind};
use postrider_testkit::Proxy;

use crate::conformance::Rig as _;
use crate::engine::Outbox;
use crate::nats::Nats;
use crate::rabbitmq::{RabbitMq, make_durable_queue, take_all};
use crate::restarts::ride_through;
use crate::server::{self, Server};
use crate::support::{deliver, numbered, outgoing};

/// How many events the sink beside has taken.
const OF_OTHER: &str = "select count(*) from postrider.job_history h
    join postrider.subscription s on s.id = h.subscription_id where s.name = 'other'";

#[tokio::test(flavor = "multi_thread")]
async fn attempts_end_others_go_on_and_nothing_needs_a_restart() {
    let (rabbitmq, nats) = (RabbitMq::new().await, Nats::new().await);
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

    // A graceful stop does not wait for a broker that is silent for longer than it may.
    proxy.blackhole();
    outbox.record(21..=22).await;
    outbox.wait_count("select count(*) from postrider.job where state = 'running'", 2).await;
    engine.shutdown().await;
    outbox.wait_count("select count(*) from postrider.job where state = 'pending'", 2).await;
    assert!(rabbitmq.received().await.len() >= 20, "at least once");
}

/// The bodies in a queue, each once, where it came first.
async fn bodies(server: &Server) -> Vec<Vec<u8>> {
    let (mut bodies, mut seen) = (take_all(&server.address(), "events").await, BTreeSet::new());
    bodies.retain(|body| seen.insert(body.clone()));
    bodies
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_message_costs_no_other_and_neither_an_alarm_nor_a_kill_loses_any() {
    let mut server = Server::start(server::rabbitmq).await;
    make_durable_queue(&server.address(), "events").await;
    let url = format!("amqp://{}", server.address());
    let settings = Settings::from([("url", url), ("routing_key", "events".to_owned())]);

    // The server closes the channel over a message that is larger than it takes.
    let sink = postrider_sinks::rabbitmq().open(&settings).unwrap();
    let mut batch = numbered(200);
    batch[100] = outgoing(101, &format!("\"{}\"", "x".repeat(200_000)));
    let outcomes = deliver(&*sink, &batch).await;
    let refused: Vec<&String> = outcomes.iter().filter(|outcome| *outcome != "done").collect();
    assert_eq!(refused, [&outcomes[100]]);
    assert!(refused[0].starts_with("discard: RabbitMQ closed the channel"), "{refused:?}");
    let others = (1..=200).filter(|n: &i32| *n != 101).map(|n| n.to_string().into_bytes());
    assert_eq!(bodies(&server).await, others.collect::<Vec<_>>(), "in the order of their key");

    // In an alarm it reads nothing more from whoever publishes, and does not say so.
    let (nats, outbox) = (Nats::new().await, Outbox::new().await);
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
