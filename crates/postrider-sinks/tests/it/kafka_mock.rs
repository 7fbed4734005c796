//! Answers that the shared Apache Kafka does not give on demand, from the client's mock cluster.

use std::sync::Arc;

use postrider_core::{Settings, Sink};
use rdkafka::mocking::MockCluster;
use rdkafka::producer::DefaultProducerContext;
use rdkafka::types::{RDKafkaApiKey, RDKafkaRespErr};

use crate::support::{deliver, numbered, unreached};

/// Starts a cluster that creates topics on first use, and a sink for the topic `orders`.
fn start() -> (MockCluster<'static, DefaultProducerContext>, Arc<dyn Sink>) {
    // As the sink does, and for its reason: otherwise the process can crash as it exits.
    openssl_sys::init();
    let cluster = MockCluster::new(1).unwrap();

    let url = format!("kafka://{}", cluster.bootstrap_servers());
    let settings = Settings::from([("url", url.as_str()), ("topic", "orders")]);
    (cluster, postrider_sinks::kafka().open(&settings).unwrap())
}

#[tokio::test(flavor = "multi_thread")]
async fn the_errors_of_a_leader_change_are_retried_within_the_attempt() {
    let (cluster, sink) = start();
    let troubles = [
        RDKafkaRespErr::RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION,
        RDKafkaRespErr::RD_KAFKA_RESP_ERR_NOT_ENOUGH_REPLICAS,
        RDKafkaRespErr::RD_KAFKA_RESP_ERR_REQUEST_TIMED_OUT,
    ];
    cluster.request_errors(RDKafkaApiKey::Produce, &troubles);

    assert_eq!(deliver(&*sink, &numbered(300)).await, vec!["done"; 300]);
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

    assert_eq!(unreached(&*sink, &numbered(5)).await, 5);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_check_does_not_create_its_topic() {
    let (_cluster, sink) = start();
    for _ in 0..2 {
        assert!(sink.check().await.unwrap_err().to_string().contains("orders"));
    }
}
