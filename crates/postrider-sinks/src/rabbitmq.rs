//! RabbitMQ: a persistent message for each event, published to an exchange with confirms.
//!
//! How it fails: a message that no queue gets is an attempt that failed, although RabbitMQ confirms
//! it, since every message is mandatory; an exchange that is missing ends a channel, and the next
//! batch gets another; a message over which RabbitMQ closes the channel is discarded alone.
//! Invariants: only a confirm without a return counts; the message id is the event's, also when it
//! is sent again.

mod confirms;
pub(crate) mod line;
mod sink;

use std::sync::Arc;

use postrider_core::cloudevents::{FORMAT_SETTING, SOURCE_SETTING};
use postrider_core::{Setting, SettingKind, SinkKind, SinkType};

use crate::certificates::{CA_FILE, CA_FILE_ONLY};
use sink::RabbitMq;

/// The most messages that wait for their confirms together.
const BATCH_MAX: usize = 500;

const URL: Setting = Setting::required(
    "url",
    SettingKind::Url(&["amqp", "amqps"]),
    "The server, such as amqp://user:password@host:5672/vhost; amqps for TLS.",
);
const EXCHANGE: Setting = Setting::optional(
    "exchange",
    SettingKind::Text,
    "The exchange, which must exist. Without one the routing key is the name of a queue.",
);
const ROUTING_KEY: Setting = Setting::with_default(
    "routing_key",
    SettingKind::Template,
    "{type}",
    "By what the exchange finds the queues.",
);
const MESSAGE_BYTES_MAX: Setting = Setting::with_default(
    "message_bytes_max",
    SettingKind::Number(1, 536_870_912),
    "16777216",
    "The longest message that the server takes, its `max_message_size`. A longer one is discarded \
     before it is sent.",
);

/// The sink for RabbitMQ.
#[must_use]
pub fn rabbitmq() -> SinkType {
    let settings = vec![
        URL,
        EXCHANGE,
        ROUTING_KEY,
        FORMAT_SETTING,
        SOURCE_SETTING,
        MESSAGE_BYTES_MAX,
        CA_FILE,
        CA_FILE_ONLY,
    ];
    let summary = "Publishes to an exchange of RabbitMQ, with confirms.";
    SinkType::new(SinkKind::Rabbitmq, summary, settings, BATCH_MAX, |settings| {
        Ok(Arc::new(RabbitMq::open(settings)?))
    })
}
