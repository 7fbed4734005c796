//! Postrider's sinks deliver events to a broker or SQL function instead of to your own handler.
//!
//! Each broker has a Cargo feature and a function of the same name that returns its [`SinkType`].
//! The features `mqtt`, `nats`, `rabbitmq` and `redis` are on by default, and `kafka`, `pubsub`,
//! `sns` and `sqs` are off. [`sql()`] is always there, and [`all`] returns every sink of the build.
//!
//! Give a sink to `EngineBuilder::sink`, which delivers its events, and declare a subscription that
//! uses it with `EngineBuilder::forward`. To create such subscriptions through `Admin` instead,
//! give the sink to `Admin::with_sinks`, which validates their settings.
//!
//! A broker receives only the event types that are declared as external. The settings of each sink
//! are listed in [the manual][settings]. If one is a secret, the engine needs
//! `EngineBuilder::master_keys`.
//!
//! An event counts as delivered only once the broker has acknowledged it. Outages and rejections
//! are reported as attempt outcomes, and the engine retries; the underlying clients never create
//! duplicates themselves. Sinks connect lazily.
//!
//! [settings]: https://github.com/postrider/postrider/blob/main/docs/reference/sink-settings.md
//!
//! ```no_run
//! # #[cfg(feature = "nats")]
//! # fn example(builder: postrider::EngineBuilder) -> Result<(), postrider::Error> {
//! use postrider::prelude::*;
//! use postrider::sink::SinkKind;
//!
//! let settings = [("url", "nats://localhost:4222"), ("subject", "events.{type}")];
//! let orders = Subscription::new("orders.out", ["order.*"])?.sink(SinkKind::Nats, settings);
//! let builder = builder
//!     .declare(EventType::new("order.placed")?.external())
//!     .sink(postrider_sinks::nats())
//!     .forward(orders.pipelined());
//! # Ok(())
//! # }
//! ```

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
