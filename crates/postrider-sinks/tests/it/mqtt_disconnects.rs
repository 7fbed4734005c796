//! Topics that a broker closes the connection over, and a connection that is gone
//! unnoticed.

use postrider_testkit::{Proxy, wait_until};

use crate::conformance::Rig as _;
use crate::engine::Outbox;
use crate::mqtt::Mqtt;
use crate::support::{PATIENCE, deliver, numbered};
use postrider::SinkKind;

#[tokio::test(flavor = "multi_thread")]
async fn an_event_without_a_topic_ends_alone_and_odd_values_stay_in_their_level() {
    let mqtt = Mqtt::new().await;
    let mut settings = mqtt.settings(&mqtt.address());
    // Fields can be as long as an event allows, and there may be many.
    let long = "{subject}".repeat(70);
    settings.set("topic", format!("{}/{{key}}/{long}", mqtt.name));
    let sink = mqtt.sink().open(&settings).unwrap();
    let mut batch = numbered(9);
    for (outgoing, key) in batch.iter_mut().zip(["a/#", "+", "$SYS", "", "a\0b", "a//b", "ok"]) {
        outgoing.event.key = key.into();
    }
    batch[7].event.subject = "x".repeat(1_000);
    let outcomes = deliver(&*sink, &batch).await;
    for (index, outcome) in outcomes.iter().enumerate() {
        match index {
            7 => assert!(
                outcome.starts_with("discard: ") && outcome.contains("bytes long"),
                "{outcome}"
            ),
            _ => assert_eq!(outcome, "done", "{index}"),
        }
    }
    let topics = wait_until("the others arrived", PATIENCE, async || {
        let topics = mqtt.topics();
        if topics.len() == 8 { Ok(topics) } else { Err(format!("{}", topics.len())) }
    })
    .await;
    let levels: Vec<&str> = topics.iter().map(|topic| topic.split('/').nth(1).unwrap()).collect();
    let expected = ["a%2F%23", "%2B", "%24SYS", "-", "a%00b", "a%2F%2Fb", "ok", "customer%207"];
    assert_eq!(levels, expected);
    for topic in ["a/#", "a/+/b", "$SYS/{key}", "a//b", "a\0b"] {
        settings.set("topic", topic);
        assert!(mqtt.sink().open(&settings).is_err(), "{topic:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn events_of_a_connection_that_is_gone_unnoticed_arrive_after_the_next_one() {
    let (mqtt, outbox) = (Mqtt::new().await, Outbox::new().await);
    let proxy = Proxy::to(mqtt.address()).await;
    let settings = mqtt.settings(&proxy.address().to_string());
    outbox.subscribe("out", SinkKind::Mqtt, settings).await;
    let engine = outbox.engine().start().await.unwrap();
    outbox.record(1..=1).await;
    outbox.wait_finished().await;
    // The line falls silent without a reset, and what is sent into it is lost.
    proxy.strand();
    outbox.record(2..=6).await;
    outbox.wait_all_failed("").await;
    assert_eq!(outbox.ended("completed").await, 1, "none without its PUBACK");
    proxy.restore();
    outbox.wait_finished().await;
    assert_eq!(outbox.ended("completed").await, 6);
    engine.shutdown().await;
    let bodies: std::collections::BTreeSet<Vec<u8>> =
        mqtt.received().await.into_iter().map(|message| message.body).collect();
    assert_eq!(bodies.len(), 6);
}
