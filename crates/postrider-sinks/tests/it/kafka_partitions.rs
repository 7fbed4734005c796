//! A topic whose number of partitions changes under a sink with several producers.

use std::collections::BTreeMap;
use std::sync::Arc;

use postrider_core::{Outgoing, Sink};
use postrider_sinks::kafka;
use postrider_testkit::wait_until;
use rdkafka::ClientConfig;
use rdkafka::admin::{AdminClient, AdminOptions, NewPartitions};
use rdkafka::client::DefaultClientContext;
use serde_json::json;

use crate::kafka_broker::Topic;
use crate::support::{TIMEOUT, answers, answers_to_series, outgoing};

const KEYS: [&str; 6] = ["a", "b", "c", "d", "e", "f"];

/// A sink, and the number of its last event.
struct Sender {
    sink: Arc<dyn Sink>,
    last: i64,
}

impl Sender {
    fn new(topic: &Topic) -> Self {
        Self { sink: kafka().open(&topic.plain_settings()).unwrap(), last: 0 }
    }

    /// Sends `count` events of each key. Several go through another producer than one does.
    async fn send(&mut self, count: usize) {
        let batch = self.batch(count);
        assert_eq!(answers_to_series(&*self.sink, &batch).await, vec!["done"; batch.len()]);
    }

    fn batch(&mut self, count: usize) -> Vec<Outgoing> {
        let event = |key: &str| {
            self.last += 1;
            let mut sent = outgoing(self.last, &self.last.to_string());
            sent.event.key = key.to_owned();
            sent
        };
        KEYS.repeat(count).into_iter().map(event).collect()
    }
}

fn admin(topic: &Topic) -> (AdminClient<DefaultClientContext>, AdminOptions) {
    // As the sink does, and for its reason: otherwise the process can crash as it exits.
    openssl_sys::init();
    let client = ClientConfig::new().set("bootstrap.servers", &topic.servers).create().unwrap();
    (client, AdminOptions::new().request_timeout(Some(TIMEOUT)))
}

async fn wait_for_partitions(topic: &Topic, expected: Option<usize>) {
    wait_until("the broker knows of the change", TIMEOUT, async || {
        let described = topic.java("describe", json!({})).await.ok();
        let count = described.and_then(|partitions| partitions.as_array().map(Vec::len));
        (count == expected).then_some(()).ok_or(format!("{count:?} partitions"))
    })
    .await;
}

/// Returns the partitions through which each key has gone, in the order of its events.
async fn paths(topic: &Topic) -> Vec<Vec<u32>> {
    let mut records = topic.records().await;
    records.sort_by_key(|record| record.json().as_i64());

    let mut paths: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for record in records {
        paths.entry(record.key).or_default().push(record.partition);
    }
    paths.values_mut().for_each(Vec::dedup);
    paths.into_values().collect()
}

async fn chosen_by_java(topic: &Topic) -> Vec<u32> {
    serde_json::from_value(topic.java("produce", json!({ "keys": KEYS })).await.unwrap()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn after_partitions_are_added_a_key_moves_once() {
    for (earlier, later) in [(1, 3), (3, 1)] {
        let topic = Topic::with_partitions(2).await;
        let mut sender = Sender::new(&topic);
        sender.send(earlier).await;

        let (admin, options) = admin(&topic);
        let grown = admin.create_partitions(&[NewPartitions::new(&topic.name, 5)], &options).await;
        grown.unwrap().remove(0).unwrap();
        wait_for_partitions(&topic, Some(5)).await;

        // The later producer is new, so it knows of the partitions long before the earlier one.
        for count in [later, earlier, later, earlier] {
            sender.send(count).await;
        }

        let paths = paths(&topic).await;
        assert!(paths.iter().all(|path| path.len() <= 2), "{paths:?}");
        let ends = Vec::from_iter(paths.iter().map(|path| *path.last().unwrap()));
        assert_eq!(ends, chosen_by_java(&topic).await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_topic_that_is_made_again_with_fewer_partitions_gets_its_keys_where_they_belong() {
    let topic = Topic::with_partitions(5).await;
    let mut sender = Sender::new(&topic);
    sender.send(3).await;

    let (admin, options) = admin(&topic);
    admin.delete_topics(&[&topic.name], &options).await.unwrap().remove(0).unwrap();
    wait_for_partitions(&topic, None).await;
    topic.create(2, json!({})).await;

    let batch = sender.batch(1);
    wait_until("the sink accepts the lower count", TIMEOUT, async || {
        let answers = answers(&*sender.sink, &batch).await;
        let uses_no_attempt = |answer: &String| !answer.starts_with("retry");
        assert!(answers.iter().all(uses_no_attempt), "{answers:?}");
        (answers == ["done"; 6]).then_some(()).ok_or(answers.concat())
    })
    .await;
    sender.send(3).await;

    assert_eq!(paths(&topic).await.concat(), chosen_by_java(&topic).await);
}
