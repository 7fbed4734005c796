//! Apache Kafka: one record per event, partitioned by the record's key.
//!
//! A record is delivered once all in-sync replicas have it, which its offset proves. The producer
//! is idempotent, so its internal retries neither duplicate nor reorder records. Events for a
//! missing or unavailable topic are retried. An oversized record is discarded without affecting the
//! rest of its batch.
//! `series` explains how a pipelined subscription sends many records of a key at once.

mod clients;
mod compaction;
mod debezium;
mod destinations;
mod diagnosis;
mod layout;
mod msk;
mod oauth;
mod partitions;
mod record_key;
mod records;
mod replicas;
mod series;
pub(crate) mod server;
mod sink;
mod token;
mod tokens;
mod topic;

use std::sync::Arc;

use postrider_core::cloudevents::{FORMAT_SETTING, SOURCE_SETTING};
use postrider_core::{Setting, SettingKind, SinkKind, SinkType};

use crate::certificates::{CA_FILE, CA_FILE_ONLY};
use crate::client_certificate::{CLIENT_CERT_FILE, CLIENT_KEY_FILE};
use sink::Kafka;

/// The maximum number of records awaiting acknowledgement.
const BATCH_MAX: usize = 500;

const URL: Setting = Setting::required(
    "url",
    SettingKind::Url(&["kafka", "kafkas"]),
    "Comma-separated bootstrap brokers, such as kafka://user:password@host:9092; kafkas for TLS.",
);
const TOPIC: Setting = Setting::required(
    "topic",
    SettingKind::Template,
    "The topic, such as events.{type}. The record's key determines the partition.",
);
const MECHANISM: Setting = Setting::with_default(
    "mechanism",
    SettingKind::Choice(&[
        "PLAIN",
        "SCRAM-SHA-256",
        "SCRAM-SHA-512",
        oauth::MECHANISM,
        msk::MECHANISM,
    ]),
    "PLAIN",
    "How to log in: with the user in the URL, with an OAuth token, or with AWS credentials.",
);
const PASSWORD: Setting = Setting::optional(
    "password",
    SettingKind::Secret,
    "The password of the user in the URL, if it is not there. It needs no escapes.",
);
const TIMEOUT_MS: Setting = Setting::optional(
    "timeout_ms",
    SettingKind::Number(1_000, 300_000),
    "How long to wait for an acknowledgement, if not 10 seconds. Keep it below the subscription's \
     timeout.",
);
const COMPRESSION: Setting = Setting::with_default(
    "compression",
    SettingKind::Choice(&["none", "lz4", "snappy", "gzip", "zstd"]),
    "none",
    "How records are compressed in transit and on the broker.",
);
const RECORD_BYTES_MAX: Setting = Setting::with_default(
    "record_bytes_max",
    SettingKind::Number(1_000, 1_000_000_000),
    "1000000",
    "The maximum record size in bytes; a larger record fails permanently. Broker and topic limits \
     also apply.",
);

/// Returns the Apache Kafka sink, which publishes one record for each event. The event's key
/// determines the partition, unless the setting `record_key` gives the record another.
///
/// It needs the settings `url`, such as `kafka://host:9092`, and `topic`, such as `events.{type}`.
/// An event is delivered once all in-sync replicas have it. A missing topic causes retries, and an
/// oversized record is discarded.
#[must_use]
pub fn kafka() -> SinkType {
    let messages = [FORMAT_SETTING, SOURCE_SETTING, debezium::SETTING];
    let compaction = [record_key::SETTING, layout::TOMBSTONES];
    let settings = [URL, TOPIC].into_iter().chain(messages).chain(compaction);
    let settings = settings.chain([MECHANISM, PASSWORD, COMPRESSION, RECORD_BYTES_MAX, TIMEOUT_MS]);
    let settings = settings.chain([CA_FILE, CA_FILE_ONLY, CLIENT_CERT_FILE, CLIENT_KEY_FILE]);
    let settings = settings.chain(oauth::SETTINGS).chain(msk::SETTINGS).collect();
    let summary = "Publishes to an Apache Kafka topic.";
    SinkType::new(SinkKind::Kafka, summary, settings, BATCH_MAX, |settings| {
        Ok(Arc::new(Kafka::open(settings)?))
    })
}
