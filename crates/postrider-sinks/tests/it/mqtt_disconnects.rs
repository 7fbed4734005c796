//! Topics that would make a broker disconnect, and half-open connections.

use postrider_testkit::{Proxy, wait_until};

use crate::conformance::Rig as _;
use crate::engine::Outbox;
use crate::mqtt::Mqtt;
use crate::support::{TIMEOUT, deliver, numbered};
use postrider::SinkKind;

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_topic_discards_only_its_event_and_values_are_escaped() {
    let mqtt = Mqtt::new().await;
    let mut settings = mqtt.settings(&mqtt.address());
    // A template can repeat a long field until the topic exceeds the limit.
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
    let topics = wait_until("the others arrived", TIMEOUT, async || {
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
async fn events_sent_on_a_half_open_connection_arrive_after_reconnecting() {
    let mqtt = Mqtt::new().await;
    let outbox = Outbox::new().await;
    let proxy = Proxy::to(mqtt.address()).await;
    let settings = mqtt.settings(&proxy.address().to_string());
    outbox.subscribe("out", SinkKind::Mqtt, settings).await;
    let engine = outbox.engine().start().await.unwrap();
    outbox.record(1..=1).await;
    outbox.wait_finished().await;
    // The connection silently drops all data, without a reset.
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

#[tokio::test(flavor = "multi_thread")]
async fn a_broker_that_hangs_up_on_every_message_uses_no_attempt() {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    const CONNACK: [u8; 5] = [0x20, 3, 0, 0, 0];
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("mqtt://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((mut client, _)) = listener.accept().await {
            let mut packet = [0; 1024];
            if client.read(&mut packet).await.is_ok() && client.write_all(&CONNACK).await.is_ok() {
                let _ = client.read(&mut packet).await;
            }
        }
    });
    let settings = postrider_core::Settings::from([("url", &*url), ("topic", "a")]);
    let sink = postrider_sinks::mqtt().open(&settings).unwrap();
    assert_eq!(crate::support::unreached(&*sink, &numbered(1)).await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_topic_on_which_the_broker_hangs_up_holds_up_no_other() {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    const PUBLISH: u8 = 3;

    async fn serve(mut client: tokio::net::TcpStream) -> std::io::Result<()> {
        loop {
            let kind = client.read_u8().await? >> 4;
            let mut length = 0;
            for shift in [0, 7, 14] {
                let byte = client.read_u8().await?;
                length |= usize::from(byte & 0x7f) << shift;
                if byte < 0x80 {
                    break;
                }
            }
            let mut packet = vec![0; length];
            client.read_exact(&mut packet).await?;

            if kind != PUBLISH {
                client.write_all(&[0x20, 3, 0, 0, 0]).await?;
                continue;
            }
            let (topic, id) = packet[2..].split_at(packet[1].into());
            if topic.starts_with(b"t/denied") {
                return Ok(());
            }
            client.write_all(&[0x40, 2, id[0], id[1]]).await?;
        }
    }

    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("mqtt://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            tokio::spawn(serve(client));
        }
    });
    let settings = postrider_core::Settings::from([("url", &*url), ("topic", "t/{key}")]);
    let sink = postrider_sinks::mqtt().open(&settings).unwrap();

    let keys = ["z", "denied", "a", "denied", "z"];
    let mut batch = numbered(5);
    for (outgoing, key) in batch.iter_mut().zip(keys) {
        outgoing.event.key = key.into();
    }
    for (outcome, key) in deliver(&*sink, &batch).await.iter().zip(keys) {
        let expected = if key == "denied" { "publish to the topic `t/denied`" } else { "done" };
        assert!(outcome.ends_with(expected), "{key}: {outcome}");
    }

    let mut batch = numbered(30);
    for (number, outgoing) in batch.iter_mut().enumerate() {
        outgoing.event.key = format!("denied{number}");
    }
    let outcomes = deliver(&*sink, &batch).await;
    assert_eq!(outcomes.iter().filter(|outcome| outcome.contains("not sent")).count(), 22);
}
