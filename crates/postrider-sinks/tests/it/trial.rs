//! The temporary destinations of the demo and the benchmarks.

use postrider_sinks::{kafka, nats, rabbitmq, redis, trial};

use crate::support::{broker_url, deliver, numbered, unique};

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
        // Redis reads a missing stream as empty; the other brokers report an error.
        assert!(trial.arrived().await.unwrap_or_default().is_empty(), "{name}");
    }
}
