//! Series of a key on Apache Kafka: nothing is stored after a refused record of its tenant and key.

use std::collections::BTreeMap;

use postrider::OnFailure;
use postrider_core::{Outgoing, SinkKind};
use postrider_sinks::kafka;
use serde_json::json;

use crate::engine::{Outbox, eager, skewed_key};
use crate::kafka_broker::Topic;
use crate::kafka_gateway::advertised_proxy;
use crate::support::{answers_to_series, kinds, numbered, outgoing, with};

type ByKey = BTreeMap<String, Vec<i64>>;

/// Creates a topic that refuses the payload of [`large`].
async fn narrow_topic(partitions: u32) -> Topic {
    let topic = Topic::missing();
    topic.create(partitions, json!({ "max.message.bytes": "20000" })).await;
    topic
}

fn large(n: i64) -> Outgoing {
    outgoing(n, &format!("{:?}", "x".repeat(30_000)))
}

/// Builds events with skewed keys, of which those with the numbers `refused` are large.
fn skewed(count: i64, refused: &[i64]) -> Vec<Outgoing> {
    let event = |n| {
        let mut sent = if refused.contains(&n) { large(n) } else { outgoing(n, &n.to_string()) };
        sent.event.key = skewed_key(n);
        sent
    };
    (1..=count).map(event).collect()
}

fn is_behind(n: i64, refused: &[i64]) -> bool {
    refused.iter().any(|&large| large < n && skewed_key(large) == skewed_key(n))
}

fn by_key(numbers: impl Iterator<Item = i64>) -> ByKey {
    let mut all = ByKey::new();
    for n in numbers {
        all.entry(skewed_key(n)).or_default().push(n);
    }
    all
}

async fn stored(topic: &Topic) -> Vec<i64> {
    topic.records().await.iter().map(|record| record.json().as_i64().unwrap()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_record_holds_back_only_the_rest_of_its_key() {
    // The first limit refuses a large record in the client. The second lets it go almost alone, so
    // that the next request is in flight when the broker refuses it. With the third, all share one.
    for limit in ["10000", "30700", "1000000"] {
        // The key of 1 has half of the events, and 1 is the first that a new client sends.
        for refused in [&[1][..], &[3], &[41, 22]] {
            let topic = narrow_topic(2).await;
            let sink = kafka().open(&with(&topic.plain_settings(), &[("record_bytes_max", limit)]));

            let found = answers_to_series(&*sink.unwrap(), &skewed(80, refused)).await;

            let expected = (1..=80).map(|n| match n {
                _ if refused.contains(&n) => "discard",
                _ if is_behind(n, refused) => "None",
                _ => "done",
            });
            assert_eq!(kinds(&found), Vec::from_iter(expected), "{limit}, {refused:?}");
            let done = (1..=80).filter(|n| !refused.contains(n) && !is_behind(*n, refused));
            let stored = stored(&topic).await;
            assert_eq!(by_key(stored.into_iter()), by_key(done), "{limit}, {refused:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_series_that_is_too_large_only_as_a_whole_arrives_once_and_in_order() {
    let topic = narrow_topic(1).await;
    let sink = kafka().open(&topic.plain_settings()).unwrap();
    let padding = "x".repeat(5000);
    let mut batch = numbered(40);
    for sent in &mut batch {
        sent.event.headers.insert("padding".to_owned(), padding.clone());
    }

    for half in batch.chunks(20) {
        assert_eq!(answers_to_series(&*sink, half).await, ["done"; 20]);
    }
    assert_eq!(stored(&topic).await, Vec::from_iter(1..=40));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refusal_holds_back_the_key_in_other_topics_but_not_in_other_tenants() {
    let narrow = narrow_topic(1).await;
    let other = Topic::with_partitions(1).await;
    let missing = Topic::missing();
    let sink = kafka().open(&with(&other.plain_settings(), &[("topic", "{subject}")])).unwrap();

    let events = [
        ("acme", &other, "done"),
        ("acme", &narrow, "done"),
        ("acme", &narrow, "discard"),
        ("acme", &other, "None"),
        ("bolt", &other, "done"),
        ("bolt", &narrow, "done"),
        ("bolt", &other, "done"),
        ("cork", &missing, "unreachable"),
        ("cork", &other, "None"),
    ];
    let mut batch = numbered(9);
    batch[2] = large(3);
    for (sent, (tenant, topic, _)) in batch.iter_mut().zip(events) {
        sent.event.tenant = tenant.into();
        sent.event.subject.clone_from(&topic.name);
    }

    assert_eq!(kinds(&answers_to_series(&*sink, &batch).await), events.map(|event| event.2));
    assert_eq!(stored(&narrow).await, [2, 6]);
    assert_eq!(stored(&other).await, [1, 5, 7]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_silent_broker_is_an_outage_after_which_no_record_of_the_series_is_sent() {
    let topic = Topic::with_partitions(1).await;
    let proxy = advertised_proxy(&topic).await;
    let url = format!("kafka://{}", proxy.address());
    let sink =
        kafka().open(&with(&topic.plain_settings(), &[("url", &url), ("timeout_ms", "8000")]));
    let sink = sink.unwrap();
    let batch = numbered(9);
    assert_eq!(answers_to_series(&*sink, &batch[..3]).await, ["done"; 3]);

    proxy.blackhole();
    assert_eq!(kinds(&answers_to_series(&*sink, &batch[3..6]).await), ["outage"; 3]);
    proxy.cut();
    proxy.restore();

    assert_eq!(answers_to_series(&*sink, &batch[6..]).await, ["done"; 3]);
    assert_eq!(stored(&topic).await, [1, 2, 3, 7, 8, 9]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_is_parked_in_the_middle_of_its_series_and_the_others_need_one_attempt() {
    let topic = narrow_topic(2).await;
    let outbox = Outbox::new().await;
    let mut subscription = eager("out", SinkKind::Kafka, topic.plain_settings());
    subscription.policy.max_attempts = 1;
    let subscription = subscription.in_order(OnFailure::Park).pipelined();
    outbox.admin.create_subscription(&subscription).await.unwrap();

    outbox.record_skewed(1..=100).await;
    let record =
        "select postrider.record('a.b', 'x', to_jsonb(repeat('x', 30000)), key => 'key-1')";
    outbox.client.batch_execute(record).await.unwrap();
    outbox.record_skewed(102..=200).await;

    let done = || (1..=200).filter(|n| *n != 101 && !is_behind(*n, &[101]));
    let finished = "select coalesce(sum(coalesce(batch_size, 1)), 0) from postrider.job_history";
    let engine = outbox.engine().start().await.unwrap();
    outbox.wait_count(finished, i64::try_from(done().count()).unwrap() + 1).await;
    engine.shutdown().await;

    assert_eq!(outbox.ended("discarded").await, 1);
    assert_eq!(by_key(stored(&topic).await.into_iter()), by_key(done()));
}
