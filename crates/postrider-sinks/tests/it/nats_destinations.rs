//! A subject that is full, denied or without a stream holds up only its own events.

use std::sync::Arc;
use std::time::Duration;

use async_nats::jetstream::stream::{Config, DiscardPolicy};
use futures_util::StreamExt as _;
use postrider_core::{Settings, Sink};
use postrider_testkit::{Proxy, wait_until};

use crate::conformance::Rig as _;
use crate::nats::Nats;
use crate::server::{self, Server};
use crate::support::{TIMEOUT, answers, keyed, kinds, unique};

/// Opens a sink whose subjects are `prefix`, a dot and the event's key.
fn open(address: &str, prefix: &str) -> Arc<dyn Sink> {
    let url = format!("nats://{address}");
    let settings = Settings::from([("url", url), ("subject", format!("{prefix}.{{key}}"))]);
    postrider_sinks::nats().open(&settings).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_subject_is_named_and_is_no_outage() {
    let nats = Nats::new().await;
    let config = Config {
        name: nats.name.clone(),
        subjects: vec![format!("{}.>", nats.name)],
        discard: DiscardPolicy::New,
        discard_new_per_subject: true,
        max_messages_per_subject: 1,
        ..Config::default()
    };
    nats.context.update_stream(config).await.unwrap();
    let sink = open(&nats.address(), &nats.name);

    let found = answers(&*sink, &keyed(&["full", "full", "other"])).await;

    assert_eq!(kinds(&found), ["done", "unreachable", "done"]);
    assert!(found[1].contains(&format!("`{}.full`", nats.name)));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_denied_subject_uses_no_attempt_and_keeps_the_connection() {
    let users = "authorization { users: [ { user: app, password: app, \
                 permissions: { publish: { deny: \"*.denied\" } } } ] }\nno_auth_user: app\n";
    let server = Server::start(|directory, port| server::nats_with(directory, port, users)).await;
    let nats = Nats::on(&format!("nats://{}", server.address())).await;
    let proxy = Proxy::to(server.address()).await;
    let sink = open(&proxy.address().to_string(), &nats.name);

    for _ in 0..3 {
        let found = answers(&*sink, &keyed(&["denied", "other"])).await;
        assert_eq!(kinds(&found), ["unreachable", "done"]);
        assert!(found[0].contains(&format!("`{}.denied`", nats.name)));
    }
    assert_eq!(proxy.accepted(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_subject_with_only_a_plain_subscriber_is_answered_without_sending() {
    let nats = Nats::new().await;
    let client = nats.context.client();
    let prefix = unique("plain");
    let subject = format!("{prefix}.a");
    let mut subscriber = client.subscribe(subject.clone()).await.unwrap();
    // After a round trip the server has the subscription.
    nats.context.get_stream(&nats.name).await.unwrap();
    let sink = open(&nats.address(), &prefix);
    let expected = format!("unreachable: no stream covers the subject `{subject}`");

    // On a busy machine, the pause may run out between two batches.
    for _ in 0..3 {
        assert_eq!(answers(&*sink, &keyed(&["a"])).await, [expected.as_str()]);
    }

    client.publish(subject, "end".into()).await.unwrap();
    let mut copies = 0;
    while subscriber.next().await.unwrap().payload != "end" {
        copies += 1;
    }
    assert!(copies < 3, "{copies}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slow_stream_that_no_lookup_finds_gets_its_events() {
    let nats = Nats::new().await;
    let proxy = Proxy::to(nats.address()).await;
    let client = async_nats::connect(proxy.address().to_string()).await.unwrap();
    let prefix = unique("hidden");
    let mut messages = client.subscribe(format!("{prefix}.*")).await.unwrap();
    // After a round trip the server has the subscription.
    async_nats::jetstream::new(client.clone()).get_stream(&nats.name).await.unwrap();

    // The subscriber poses as a distant stream of another account.
    proxy.slow(Duration::from_millis(800));
    tokio::spawn(async move {
        while let Some(message) = messages.next().await {
            let ack = r#"{ "stream": "hidden", "seq": 1 }"#;
            client.publish(message.reply.unwrap(), ack.into()).await.unwrap();
        }
    });

    let sink = open(&nats.address(), &prefix);
    wait_until("the event is delivered", TIMEOUT, async || {
        let found = answers(&*sink, &keyed(&["a"])).await;
        (found == ["done"]).then_some(()).ok_or(format!("{found:?}"))
    })
    .await;
}
