//! Sinks of Postrider: where the events of a subscription go when no program of yours handles them.
//!
//! What it is: a module and a feature for each broker, all of the same shape. Its function gives a
//! [`SinkType`], which an engine serves and administration checks settings with.
//!
//! ```no_run
//! # fn example(builder: postrider::EngineBuilder) -> postrider::EngineBuilder {
//! postrider_sinks::all().into_iter().fold(builder, postrider::EngineBuilder::sink)
//! # }
//! ```
//!
//! How it fails: a broker that is away, or refuses an event, makes outcomes of attempts; the engine
//! tries again. Invariants: an event counts as delivered only when the broker has said that it took
//! it; nothing is connected before it is needed; clients underneath send nothing twice on their
//! own.

#[cfg(any(
    feature = "kafka",
    feature = "mqtt",
    feature = "nats",
    feature = "rabbitmq",
    feature = "redis"
))]
mod broker_url;
#[cfg(any(
    feature = "kafka",
    feature = "mqtt",
    feature = "nats",
    feature = "rabbitmq",
    feature = "redis"
))]
mod certificates;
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
mod sql;
#[cfg(feature = "trial")]
pub mod trial;

#[cfg(feature = "redis")]
pub use self::redis::redis;
#[cfg(feature = "kafka")]
pub use kafka::kafka;
#[cfg(feature = "mqtt")]
pub use mqtt::mqtt;
#[cfg(feature = "nats")]
pub use nats::nats;
use postrider_core::SinkType;
/// The seam, for whoever sends without an engine.
pub use postrider_core::{Answers, Outgoing, Sink};
#[cfg(feature = "rabbitmq")]
pub use rabbitmq::rabbitmq;
pub use sql::sql;

/// Every sink that was compiled in.
#[must_use]
pub fn all() -> Vec<SinkType> {
    vec![
        #[cfg(feature = "kafka")]
        kafka(),
        #[cfg(feature = "mqtt")]
        mqtt(),
        #[cfg(feature = "nats")]
        nats(),
        #[cfg(feature = "rabbitmq")]
        rabbitmq(),
        #[cfg(feature = "redis")]
        redis(),
        sql(),
    ]
}
