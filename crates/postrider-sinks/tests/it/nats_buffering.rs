//! A publish that was only buffered must not count as delivered.
//!
//! Covers a server restart, a subject without a stream, and an oversized message.

use postrider::SinkKind;

use crate::conformance::Rig as _;
use crate::engine::Outbox;
use crate::nats::Nats;
use crate::server::{self, Server};

#[tokio::test(flavor = "multi_thread")]
async fn only_acknowledged_events_count_as_delivered() {
    let mut server = Server::start(server::nats).await;
    let nats = Nats::on(&format!("nats://{}", server.address())).await;
    let outbox = Outbox::new().await;
    outbox.subscribe("out", SinkKind::Nats, nats.settings(&nats.address())).await;
    let engine = outbox.engine().lease(std::time::Duration::from_secs(1)).start().await.unwrap();
    // Make sure that the sink is connected before the outage.
    outbox.record(1..=1).await;
    outbox.wait_finished().await;
    server.end("KILL");
    outbox.record(2..=20).await;
    outbox.wait_all_failed("").await;
    assert_eq!(outbox.ended("completed").await, 1);
    // Simulate a kill: no jobs are released, and the client's buffer is lost.
    drop(engine);

    server.start_again().await;
    let engine = outbox.engine().start().await.unwrap();
    outbox.wait_finished().await;
    assert_eq!(outbox.ended("completed").await, 20);
    let mut bodies: Vec<Vec<u8>> =
        nats.received().await.into_iter().map(|message| message.body).collect();
    bodies.sort_by_key(|body| (body.len(), body.clone()));
    let expected: Vec<Vec<u8>> = (1..=20).map(|n: i32| n.to_string().into_bytes()).collect();
    assert_eq!(bodies, expected, "the stream has each of them once");

    // Only the oversized message is discarded, and the others need no new connection.
    let large = "select postrider.record('a.b', 'large', to_jsonb(repeat('x', 70000)))";
    outbox.client.execute(large, &[]).await.unwrap();
    outbox.record(21..=40).await;
    outbox.wait_finished().await;
    assert_eq!((outbox.ended("completed").await, outbox.ended("discarded").await), (40, 1));
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subject_that_no_stream_covers_is_a_failure_until_one_does() {
    let nats = Nats::new().await;
    let outbox = Outbox::new().await;
    let mut settings = nats.settings(&nats.address());
    let name = crate::support::unique("later");
    settings.set("subject", format!("{name}.{{type}}"));
    outbox.subscribe("out", SinkKind::Nats, settings).await;
    outbox.record(1..=10).await;
    let engine = outbox.engine().start().await.unwrap();
    outbox.wait_all_failed("no stream covers the subject").await;
    assert_eq!(outbox.ended("completed").await, 0);
    let config = async_nats::jetstream::stream::Config {
        subjects: vec![format!("{name}.>")],
        name: name.clone(),
        ..Default::default()
    };
    let mut stream = nats.context.create_stream(config).await.unwrap();
    outbox.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(outbox.ended("completed").await, 10);
    assert_eq!(stream.info().await.unwrap().state.messages, 10);
}
