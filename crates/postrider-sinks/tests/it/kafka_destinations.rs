//! A missing topic, or a partition that lacks a leader or replicas, holds up only its own events.

use postrider_core::{Outgoing, Settings, Sink};
use postrider_sinks::kafka;
use postrider_testkit::wait_until;
use rdkafka::ClientConfig;
use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::{BaseConsumer, Consumer as _};
use rdkafka::mocking::MockCluster;
use serde_json::json;

use crate::kafka_broker::Topic;
use crate::kafka_cluster;
use crate::kafka_gateway::advertised_proxy;
use crate::server::Server;
use crate::support::{TIMEOUT, answers, answers_to_series, keyed, with};

/// Keys for the partitions 0 and 1 of a topic that has two.
const KEYS: [&str; 2] = ["a", "d"];
const NO_LEADER: &str = "unreachable: partition 1 of the topic `orders` has no leader";
const TOO_FEW: &str =
    "unreachable: partition 1 of the topic `copied` has 1 of the 2 replicas in sync that it needs";

/// Sends a batch until it gets the expected answers.
async fn until_answered(sink: &dyn Sink, batch: &[Outgoing], expected: &[&str]) {
    wait_until("the sink gives the expected answers", TIMEOUT, async || {
        let found = answers(sink, batch).await;
        (found == expected).then_some(()).ok_or(format!("{found:?}"))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_partition_without_a_leader_is_no_outage_and_gets_no_record_late() {
    // Without this, OpenSSL can corrupt the heap as the process exits.
    openssl_sys::init();
    let cluster = MockCluster::new(1).unwrap();
    cluster.create_topic("orders", 2, 1).unwrap();
    cluster.partition_leader("orders", 1, None).unwrap();
    let url = format!("kafka://{}", cluster.bootstrap_servers());
    let settings = [("url", url.as_str()), ("topic", "orders"), ("timeout_ms", "60000")];
    let [plain, pipelined] = [(); 2].map(|()| kafka().open(&Settings::from(settings)).unwrap());
    let series = keyed(&KEYS.repeat(2));

    // The first batch finds the fault, and the second knows it.
    for _ in 0..2 {
        let found =
            tokio::join!(answers(&*plain, &series[..2]), answers_to_series(&*pipelined, &series));
        assert_eq!(found.0, ["done", NO_LEADER]);
        assert_eq!(found.1, ["done", NO_LEADER, "done", "None"]);
    }

    cluster.partition_leader("orders", 1, Some(1)).unwrap();
    assert_eq!(answers(&*plain, &series[..2]).await, ["done"; 2]);
    assert_eq!(answers_to_series(&*pipelined, &series).await, ["done"; 4]);

    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", cluster.bootstrap_servers());
    let consumer: BaseConsumer = config.create().unwrap();
    assert_eq!(consumer.fetch_watermarks("orders", 1, TIMEOUT).unwrap(), (0, 3));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_series_for_a_missing_topic_do_not_cost_each_batch_a_new_client() {
    let present = Topic::with_partitions(1).await;
    let missing = Topic::missing();
    let proxy = advertised_proxy(&present).await;
    let url = format!("kafka://{}", proxy.address());
    let settings = with(&present.plain_settings(), &[("url", &url), ("topic", "{key}")]);
    let sink = kafka().open(&settings).unwrap();
    let batch = keyed(&[missing.name.as_str(), &present.name].repeat(2));
    let error = format!("unreachable: the topic `{}` does not exist", missing.name);
    let expected = [&error, "done", "None", "done"];

    assert_eq!(answers_to_series(&*sink, &batch).await, expected);
    let before = proxy.accepted();
    for _ in 0..10 {
        assert_eq!(answers_to_series(&*sink, &batch).await, expected);
    }
    assert!(proxy.accepted() - before < 10, "{before}, then {}", proxy.accepted());

    missing.create(1, json!({})).await;
    until_answered(&*sink, &batch[..1], &["done"]).await;
    assert_eq!(missing.records().await.len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn only_the_partitions_that_need_a_dead_broker_wait_until_that_returns() {
    let mut nodes = kafka_cluster::start("kafka").await;
    let servers = nodes.iter().map(Server::address).collect::<Vec<_>>().join(",");
    let topic = Topic { name: "orders".into(), servers };

    // Without this, OpenSSL can corrupt the heap as the process exits.
    openssl_sys::init();
    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", &topic.servers);
    let admin: AdminClient<DefaultClientContext> = config.create().unwrap();
    let with_replicas = |name, replicas, needed| {
        let new = NewTopic::new(name, 2, TopicReplication::Variable(replicas));
        new.set("min.insync.replicas", needed)
    };
    let topics = [
        with_replicas("orders", &[&[0], &[1]], "1"),
        with_replicas("copied", &[&[0, 2], &[0, 1]], "2"),
    ];
    let options = AdminOptions::new().request_timeout(Some(TIMEOUT));
    for new in &topics {
        wait_until("the brokers have joined, and take the topic", TIMEOUT, async || {
            let created = admin.create_topics([new], &options).await.unwrap().remove(0);
            created.map_err(|error| format!("{error:?}"))
        })
        .await;
    }

    let [sink, copied] = ["orders", "copied"].map(|name| {
        let settings = with(&topic.plain_settings(), &[("topic", name), ("timeout_ms", "10000")]);
        kafka().open(&settings).unwrap()
    });
    let batch = keyed(&KEYS);
    until_answered(&*sink, &batch, &["done"; 2]).await;
    until_answered(&*copied, &batch, &["done"; 2]).await;

    nodes[1].end("KILL");
    until_answered(&*sink, &batch, &["done", NO_LEADER]).await;
    until_answered(&*copied, &batch, &["done", TOO_FEW]).await;
    let series = keyed(&KEYS.repeat(2));
    assert_eq!(answers_to_series(&*copied, &series).await, ["done", TOO_FEW, "done", "None"]);

    nodes[1].start_again().await;
    until_answered(&*sink, &batch, &["done"; 2]).await;
    until_answered(&*copied, &batch, &["done"; 2]).await;
}
