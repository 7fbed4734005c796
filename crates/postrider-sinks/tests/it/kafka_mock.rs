//! Answers that the shared Apache Kafka does not give on demand, from the client's mock cluster.

use std::sync::Arc;
use std::time::{Duration, Instant};

use postrider_core::{Settings, Sink};
use rdkafka::consumer::{BaseConsumer, Consumer as _};
use rdkafka::mocking::MockCluster;
use rdkafka::producer::DefaultProducerContext;
use rdkafka::types::{RDKafkaApiKey, RDKafkaRespErr};
use rdkafka::{ClientConfig, Message as _, Offset, TopicPartitionList};

use crate::support::{TIMEOUT, answers_to_series, deliver, numbered, unreached};

/// Starts a cluster that creates topics on first use, and a sink for the topic `orders`.
fn start() -> (MockCluster<'static, DefaultProducerContext>, Arc<dyn Sink>) {
    // As the sink does, and for its reason: otherwise the process can crash as it exits.
    openssl_sys::init();
    let cluster = MockCluster::new(1).unwrap();

    let url = format!("kafka://{}", cluster.bootstrap_servers());
    let settings =
        Settings::from([("url", url.as_str()), ("topic", "orders"), ("timeout_ms", "120000")]);
    (cluster, postrider_sinks::kafka().open(&settings).unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn client_retries_are_stored_once_and_in_order() {
    let (cluster, sink) = start();
    cluster.create_topic("orders", 1, 1).unwrap();
    let troubles = [
        RDKafkaRespErr::RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION,
        RDKafkaRespErr::RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS,
        RDKafkaRespErr::RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT,
    ];
    cluster.request_errors(RDKafkaApiKey::Produce, &troubles);

    assert_eq!(deliver(&*sink, &numbered(300)).await, vec!["done"; 300]);

    let mut config = ClientConfig::new();
    config.set("bootstrap.servers", cluster.bootstrap_servers()).set("group.id", "tests");
    let consumer: BaseConsumer = config.create().unwrap();
    let mut partitions = TopicPartitionList::new();
    partitions.add_partition_offset("orders", 0, Offset::Beginning).unwrap();
    consumer.assign(&partitions).unwrap();

    assert_eq!(consumer.fetch_watermarks("orders", 0, TIMEOUT).unwrap(), (0, 300));
    for number in 1..=300 {
        let record = consumer.poll(TIMEOUT).unwrap().unwrap();
        assert_eq!(record.payload(), Some(number.to_string().as_bytes()));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_throttling_of_event_hubs_uses_no_attempt() {
    let (cluster, sink) = start();
    let throttled = RDKafkaRespErr::RD_KAFKA_RESP_ERR_POLICY_VIOLATION;
    cluster.request_errors(RDKafkaApiKey::Produce, &[throttled]);

    assert_eq!(unreached(&*sink, &numbered(1)).await, 1);
    assert_eq!(deliver(&*sink, &numbered(1)).await, ["done"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_outage_ends_the_resending_of_a_refused_batch() {
    let (cluster, sink) = start();
    let too_large = RDKafkaRespErr::RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE;
    let throttled = RDKafkaRespErr::RD_KAFKA_RESP_ERR_POLICY_VIOLATION;
    cluster.request_errors(RDKafkaApiKey::Produce, &[too_large, throttled]);
    // All records are queued while the client connects, and so share its first request.
    cluster.broker_round_trip_time(1, Duration::from_millis(500)).unwrap();

    assert_eq!(unreached(&*sink, &numbered(5)).await, 5);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_series_does_not_wait_for_each_acknowledgement() {
    let (cluster, sink) = start();
    cluster.create_topic("orders", 1, 1).unwrap();
    let round_trip = Duration::from_millis(200);
    cluster.broker_round_trip_time(1, round_trip).unwrap();

    let began = Instant::now();
    assert_eq!(answers_to_series(&*sink, &numbered(500)).await, vec!["done"; 500]);
    assert!(began.elapsed() < round_trip * 250, "{:?}", began.elapsed());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_check_does_not_create_its_topic() {
    let (_cluster, sink) = start();
    for _ in 0..2 {
        assert!(sink.check().await.unwrap_err().to_string().contains("orders"));
    }
}
