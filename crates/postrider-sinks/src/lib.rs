//! Postrider's sinks deliver events to a broker or SQL function instead of to your own handler.
//!
//! Each broker has a Cargo feature and a function that returns its [`SinkType`]. The engine uses
//! that to deliver events, and the admin API uses it to validate settings.
//!
//! ```no_run
//! # fn example(builder: postrider::EngineBuilder) -> postrider::EngineBuilder {
//! postrider_sinks::all().into_iter().fold(builder, postrider::EngineBuilder::sink)
//! # }
//! ```
//!
//! An event counts as delivered only once the broker has acknowledged it. Outages and rejections
//! are reported as attempt outcomes, and the engine retries; the underlying clients never create
//! duplicates themselves. Sinks connect lazily.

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
/// The sink interface, for sending without an engine.
pub use postrider_core::{Answers, Outgoing, Sink};
#[cfg(feature = "rabbitmq")]
pub use rabbitmq::rabbitmq;
pub use sql::sql;

/// Returns every sink that was compiled in.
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
