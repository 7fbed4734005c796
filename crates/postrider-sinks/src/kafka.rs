//! Apache Kafka: a record for each event, in the partition of its key.
//!
//! How it fails: a topic that is missing or takes nothing is an attempt that failed; a record over
//! the limit is discarded alone. Invariants: a record counts when all replicas that are in sync
//! have it; what the client sends again on the same connection the broker knows, so that a hiccup
//! neither doubles records nor puts them out of order.

mod records;
pub(crate) mod server;
mod sink;
mod topic;

use std::sync::Arc;

use postrider_core::cloudevents::{FORMAT_SETTING, SOURCE_SETTING};
use postrider_core::{Setting, SettingKind, SinkKind, SinkType};

use crate::certificates::{CA_FILE, CA_FILE_ONLY};
use sink::Kafka;

/// The most records that wait for their acknowledgements together.
const BATCH_MAX: usize = 500;

const URL: Setting = Setting::required(
    "url",
    SettingKind::Url(&["kafka", "kafkas"]),
    "The brokers to begin with, such as kafka://user:password@host:9092; kafkas for TLS. Several \
     are joined by commas.",
);
const TOPIC: Setting = Setting::required(
    "topic",
    SettingKind::Template,
    "The topic, such as events.{type}. The key of an event chooses the partition.",
);
const MECHANISM: Setting = Setting::with_default(
    "mechanism",
    SettingKind::Choice(&["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]),
    "PLAIN",
    "How the user of the URL proves who it is.",
);
const COMPRESSION: Setting = Setting::with_default(
    "compression",
    SettingKind::Choice(&["none", "lz4", "snappy"]),
    "none",
    "How records are compressed on their way and at the broker.",
);
const RECORD_BYTES_MAX: Setting = Setting::with_default(
    "record_bytes_max",
    SettingKind::Number(1_000, 1_000_000_000),
    "1000000",
    "The longest record in bytes; a longer one is discarded. The broker and the topic have limits \
     of their own.",
);

/// The sink for Apache Kafka.
#[must_use]
pub fn kafka() -> SinkType {
    let messages = [FORMAT_SETTING, SOURCE_SETTING];
    let settings = [URL, TOPIC].into_iter().chain(messages);
    let settings =
        settings.chain([MECHANISM, COMPRESSION, RECORD_BYTES_MAX, CA_FILE, CA_FILE_ONLY]).collect();
    let summary = "Adds a record to a topic of Apache Kafka.";
    SinkType::new(SinkKind::Kafka, summary, settings, BATCH_MAX, |settings| {
        Ok(Arc::new(Kafka::open(settings)?))
    })
}
