//! Restarts brokers while events are in flight. Covers the brokers whose persistence is opt-in.

use std::collections::BTreeSet;

use postrider::SinkKind;
use postrider_testkit::wait_until;

use crate::conformance::{Received, Rig as _};
use crate::engine::Outbox;
use crate::mqtt::Mqtt;
use crate::redis::Redis;
use crate::server::{self, Server};
use crate::support::{TIMEOUT, unique};

/// How many events [`ride_through`] records.
const EVENTS: usize = 300;

/// Records events, numbered from 1, while the server is stopped by `signal` and restarted. None may
/// be lost, although each has only one attempt.
pub(crate) async fn ride_through(outbox: &Outbox, server: &mut Server, signal: &str) {
    let engine = outbox.engine().start().await.unwrap();
    outbox.record(1..=100).await;
    outbox.wait_finished().await;
    // Stop the server with some events in flight and more to come.
    outbox.record(101..=200).await;
    server.end(signal);
    outbox.record(201..=300).await;
    outbox.wait_count("select least(count(*), 1) from postrider.job_attempt", 1).await;
    server.start_again().await;
    outbox.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(outbox.ended("completed").await, 300);
}

/// Counts the distinct events received.
fn count(received: &[Received]) -> usize {
    received.iter().map(|message| &message.body).collect::<BTreeSet<_>>().len()
}

#[tokio::test(flavor = "multi_thread")]
async fn redis_keeps_acknowledged_events_after_a_kill() {
    let mut server = Server::start(server::redis).await;
    let url = format!("redis://{}", server.address());
    let redis = Redis::on(&url, unique("test")).await;
    let outbox = Outbox::new().await;
    outbox.subscribe_once("out", SinkKind::Redis, redis.settings(&redis.address())).await;
    ride_through(&outbox, &mut server, "KILL").await;
    let again = Redis::on(&url, redis.stream.clone()).await;
    assert_eq!(count(&again.received().await), EVENTS);
}

/// Mosquitto saves its sessions on a graceful shutdown. A kill loses everything since the last
/// save; see `docs/application/sinks/mqtt.md`.
#[tokio::test(flavor = "multi_thread")]
async fn mosquitto_keeps_events_for_an_offline_subscriber_after_a_restart() {
    let mut server = Server::start(server::mosquitto).await;
    let address = server.address();
    let name = unique("test");
    let mqtt = Mqtt::on(address.clone(), name.clone(), true).await;
    let settings = mqtt.settings(&address);
    drop(mqtt);
    let outbox = Outbox::new().await;
    outbox.subscribe_once("out", SinkKind::Mqtt, settings).await;
    ride_through(&outbox, &mut server, "TERM").await;
    let mqtt = Mqtt::on(address, name, true).await;
    wait_until("all events arrived", TIMEOUT, async || {
        let found = count(&mqtt.received().await);
        (found == EVENTS).then_some(()).ok_or(format!("{found} of {EVENTS}"))
    })
    .await;
}
