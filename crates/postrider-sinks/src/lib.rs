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

#[cfg(feature = "_aws")]
mod aws;
#[cfg(feature = "_broker")]
mod broker_url;
#[cfg(feature = "_broker")]
mod certificates;
#[cfg(feature = "_client_certificate")]
mod client_certificate;
#[cfg(feature = "_cloud")]
mod cloud;
pub mod cloud_password;
#[cfg(feature = "kafka")]
mod kafka;
#[cfg(feature = "_login")]
mod login;
#[cfg(feature = "mqtt")]
mod mqtt;
#[cfg(feature = "nats")]
mod nats;
#[cfg(feature = "pubsub")]
mod pubsub;
#[cfg(feature = "rabbitmq")]
mod rabbitmq;
#[cfg(feature = "redis")]
mod redis;
#[cfg(feature = "sns")]
mod sns;
mod sql;
#[cfg(feature = "sqs")]
mod sqs;
#[cfg(feature = "trial")]
pub mod trial;

/// The sink interface, for sending without an engine.
pub use postrider_core::{Answers, Outgoing, Sink};
use postrider_core::{SinkKind, SinkType};
pub use sql::sql;

/// Exports the function `NAME::NAME` of each enabled sink, and defines [`all`] and [`omitted`]. The
/// modules are declared above, because rustfmt skips modules that a macro declares.
macro_rules! optional_sinks {
    ($($feature:literal => $name:ident,)+) => {
        $(#[cfg(feature = $feature)] pub use self::$name::$name;)+

        /// Returns every sink that was compiled in.
        #[must_use]
        pub fn all() -> Vec<SinkType> {
            vec![$(#[cfg(feature = $feature)] $name(),)+ sql()]
        }

        /// Returns the sinks that were not compiled in, and registers their names so that they can
        /// be parsed. The Cargo feature of each has the sink's name.
        #[must_use]
        pub fn omitted() -> Vec<SinkKind> {
            let sinks = [$(($feature, cfg!(feature = $feature)),)+];
            let names = sinks.into_iter().filter(|(_, is_on)| !is_on).map(|(name, _)| name);
            names.filter_map(|name| name.parse().or_else(|_| SinkKind::custom(name)).ok()).collect()
        }
    };
}

optional_sinks! {
    "kafka" => kafka,
    "mqtt" => mqtt,
    "nats" => nats,
    "pubsub" => pubsub,
    "rabbitmq" => rabbitmq,
    "redis" => redis,
    "sns" => sns,
    "sqs" => sqs,
}
