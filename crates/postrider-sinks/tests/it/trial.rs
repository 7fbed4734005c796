//! The temporary destinations of the demo and the benchmarks.

use postrider_embedded::{BrokerKind, PrivateBroker};
use postrider_sinks::{kafka, nats, rabbitmq, redis, trial};
use postrider_testkit::wait_until;

use crate::kafka_broker::Topic;
use crate::support::{TIMEOUT, broker_url, deliver, numbered, unique};

/// Waits for Kafka, which confirms a deletion before its broker has carried it out.
async fn wait_until_deleted(name: &str) {
    let topic = Topic { name: name.to_owned(), ..Topic::missing() };
    wait_until("the topic is deleted", TIMEOUT, async || {
        let described = topic.java("describe", serde_json::json!({})).await;
        described.map_or(Ok(()), |partitions| Err(partitions.to_string()))
    })
    .await;
}

#[tokio::test]
async fn the_private_kafka_broker_takes_events() {
    let broker = PrivateBroker::start(BrokerKind::Kafka).await.unwrap();
    let trial = trial::open(kafka().kind, &broker.url(), "trial").await.unwrap();
    let batch = numbered(1);

    assert_eq!(deliver(&*kafka().open(&trial.settings()).unwrap(), &batch).await, ["done"]);
    assert_eq!(trial.arrived().await.unwrap(), [batch[0].event.id]);
}

#[tokio::test]
async fn a_deleted_destination_is_gone_with_its_messages() {
    for sink in [kafka(), nats(), rabbitmq(), redis()] {
        let name = sink.kind.as_str();
        let url = broker_url(&format!("POSTRIDER_TEST_{}_URL", name.to_uppercase()));
        let trial = trial::open(sink.kind, &url, &unique("trial")).await.unwrap();
        let sink = sink.open(&trial.settings()).unwrap();
        assert_eq!(deliver(&*sink, &numbered(1)).await, ["done"], "{name}");
        assert_eq!(trial.arrived().await.unwrap().len(), 1, "{name}");
        assert_eq!(deliver(&*sink, &numbered(2)[1..]).await, ["done"], "{name}");
        trial.delete().await.unwrap();
        if name == "kafka" {
            wait_until_deleted(trial.settings().text("topic")).await;
        }
        // Redis reads a missing stream as empty; the other brokers report an error.
        assert!(trial.arrived().await.unwrap_or_default().is_empty(), "{name}");
    }
}
