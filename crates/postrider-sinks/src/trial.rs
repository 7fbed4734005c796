//! Temporary broker destinations, from which the demo and the benchmarks read events back as a
//! consumer would.
//!
//! Each destination is created under a unique name. Nothing else on the broker is touched.

#[cfg(feature = "kafka")]
mod kafka;
#[cfg(feature = "mqtt")]
mod mqtt;
#[cfg(feature = "nats")]
mod nats;
#[cfg(feature = "rabbitmq")]
mod rabbitmq;
#[cfg(feature = "redis")]
mod redis;

use postrider_core::{BoxFuture, HandlerError, Settings, SinkKind, Uuid};

/// A temporary destination on a broker, with a consumer.
pub trait Trial: Send + Sync {
    /// Returns the sink settings that publish to this destination.
    fn settings(&self) -> Settings;

    /// Returns the ids of the events received since the last call, in order.
    fn arrived(&self) -> BoxFuture<'_, Result<Vec<Uuid>, HandlerError>>;

    /// Deletes the destination. The default does nothing, which suits a destination that ends with
    /// its connection.
    fn delete(&self) -> BoxFuture<'_, Result<(), HandlerError>> {
        Box::pin(async { Ok(()) })
    }
}

/// Creates a destination called `name` on the broker at `url`.
///
/// # Errors
/// Fails if the broker is unreachable or this build does not support `kind`.
#[cfg_attr(not(feature = "_broker"), expect(unused_variables, reason = "no broker is built in"))]
pub async fn open(kind: SinkKind, url: &str, name: &str) -> Result<Box<dyn Trial>, HandlerError> {
    match kind {
        #[cfg(feature = "kafka")]
        SinkKind::Kafka => Ok(Box::new(kafka::Topic::create(url, name).await?)),
        #[cfg(feature = "mqtt")]
        SinkKind::Mqtt => Ok(Box::new(mqtt::Subscriber::create(url, name).await?)),
        #[cfg(feature = "nats")]
        SinkKind::Nats => Ok(Box::new(nats::Stream::create(url, name).await?)),
        #[cfg(feature = "rabbitmq")]
        SinkKind::Rabbitmq => Ok(Box::new(rabbitmq::Queue::create(url, name).await?)),
        #[cfg(feature = "redis")]
        SinkKind::Redis => Ok(Box::new(redis::Stream::create(url, name).await?)),
        _ => Err(format!("this build does not support the broker `{}`", kind.as_str()).into()),
    }
}

/// Parses the event id from a message header.
#[cfg(feature = "_broker")]
fn id(text: Option<&str>) -> Result<Uuid, HandlerError> {
    text.and_then(|text| text.parse().ok()).ok_or_else(|| "a message has no valid event id".into())
}
