//! Redis Streams: an entry for each event.
//!
//! How it fails: whatever the server refuses is an attempt that failed, since a person can change
//! the server; only an event that is over the server's limit is discarded. Invariants: nothing is
//! trimmed that nobody asked to trim; an entry counts when the server has answered with its id.

mod groups;
pub(crate) mod server;
mod sink;

use std::sync::Arc;

use postrider_core::cloudevents::{FORMAT_SETTING, SOURCE_SETTING};
use postrider_core::{Setting, SettingKind, SinkKind, SinkType};

use crate::certificates::{CA_FILE, CA_FILE_ONLY};
use sink::Redis;

/// The most entries of one pipeline.
const BATCH_MAX: usize = 500;

const URL: Setting = Setting::required(
    "url",
    SettingKind::Url(&["redis", "rediss"]),
    "The server, such as redis://user:password@host:6379/0; rediss for TLS.",
);
const STREAM: Setting = Setting::required(
    "stream",
    SettingKind::Template,
    "The key of the stream, such as events.{type}. It is made when there is none.",
);
const LENGTH_MAX: Setting = Setting::with_default(
    "length_max",
    SettingKind::Number(0, 1_000_000_000_000),
    "0",
    "About how many entries a stream keeps. Older ones go, read or not; 0 keeps all.",
);

/// The sink for Redis Streams.
#[must_use]
pub fn redis() -> SinkType {
    let settings =
        vec![URL, STREAM, FORMAT_SETTING, SOURCE_SETTING, LENGTH_MAX, CA_FILE, CA_FILE_ONLY];
    let summary = "Adds an entry to a stream of Redis.";
    SinkType::new(SinkKind::Redis, summary, settings, BATCH_MAX, |settings| {
        Ok(Arc::new(Redis::open(settings)?))
    })
}
