//! Brokers that end while events are on their way to them, and come again with what they have on
//! disk: here those that keep nothing unless told to.

use std::collections::BTreeSet;

use postrider::SinkKind;
use postrider_testkit::wait_until;

use crate::conformance::{Received, Rig as _};
use crate::engine::Outbox;
use crate::mqtt::Mqtt;
use crate::redis::Redis;
use crate::server::{self, Server};
use crate::support::{PATIENCE, unique};

/// How many events [`ride_through`] records.
const EVENTS: usize = 300;

/// Records events, numbered from 1, while a server ends by a signal and comes again. None may be
/// lost, though the subscription gives each a single attempt.
pub(crate) async fn ride_through(outbox: &Outbox, server: &mut Server, signal: &str) {
    let engine = outbox.engine().start().await.unwrap();
    outbox.record(1..=100).await;
    outbox.wait_finished().await;
    // Some are on their way, some are still to be recorded.
    outbox.record(101..=200).await;
    server.end(signal);
    outbox.record(201..=300).await;
    outbox.wait_count("select least(count(*), 1) from postrider.job_attempt", 1).await;
    server.start_again().await;
    outbox.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(outbox.ended("completed").await, 300);
}

/// How many of the events arrived, at least once.
fn count(received: &[Received]) -> usize {
    received.iter().map(|message| &message.body).collect::<BTreeSet<_>>().len()
}

#[tokio::test(flavor = "multi_thread")]
async fn redis_that_is_killed_has_every_event_that_it_acknowledged() {
    let mut server = Server::start(server::redis).await;
    let url = format!("redis://{}", server.address());
    let redis = Redis::on(&url, unique("test")).await;
    let outbox = Outbox::new().await;
    outbox.subscribe_once("out", SinkKind::Redis, redis.settings(&redis.address())).await;
    ride_through(&outbox, &mut server, "KILL").await;
    let again = Redis::on(&url, redis.stream.clone()).await;
    assert_eq!(count(&again.received().await), EVENTS);
}

/// Mosquitto writes its sessions down when it is told to end: one that is killed has lost what came
/// since it last did, see `docs/sinks/mqtt.md`.
#[tokio::test(flavor = "multi_thread")]
async fn mosquitto_that_is_started_anew_has_every_event_for_who_was_away() {
    let mut server = Server::start(server::mosquitto).await;
    let (address, name) = (server.address(), unique("test"));
    let mqtt = Mqtt::on(address.clone(), name.clone(), true).await;
    let settings = mqtt.settings(&address);
    drop(mqtt);
    let outbox = Outbox::new().await;
    outbox.subscribe_once("out", SinkKind::Mqtt, settings).await;
    ride_through(&outbox, &mut server, "TERM").await;
    let mqtt = Mqtt::on(address, name, true).await;
    wait_until("all events arrived", PATIENCE, async || {
        let found = count(&mqtt.received().await);
        (found == EVENTS).then_some(()).ok_or(format!("{found} of {EVENTS}"))
    })
    .await;
}
