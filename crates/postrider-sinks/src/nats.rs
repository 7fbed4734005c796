//! NATS JetStream: one message per event, stored in a stream.
//!
//! A message is delivered only once a stream has given it a sequence number, so a subject without a
//! stream never succeeds. An oversized message is discarded without affecting its batch.
//! `Nats-Msg-Id` is stable across retries but differs between subscriptions, so a stream keeps one
//! copy per subscription within its deduplication window.

mod answer;
pub(crate) mod server;
mod silence;
mod sink;
mod subject;

use std::sync::Arc;

use postrider_core::cloudevents::{FORMAT_SETTING, SOURCE_SETTING};
use postrider_core::{Setting, SettingKind, SinkKind, SinkType};

use crate::certificates::{CA_FILE, CA_FILE_ONLY};
use crate::client_certificate::{CLIENT_CERT_FILE, CLIENT_KEY_FILE};
use sink::Nats;

/// The maximum number of messages awaiting acknowledgement.
const BATCH_MAX: usize = 500;

const URL: Setting = Setting::required(
    "url",
    SettingKind::Url(&["nats", "tls"]),
    "Comma-separated servers, such as nats://user:password@host:4222; tls for TLS.",
);
const SUBJECT: Setting = Setting::required(
    "subject",
    SettingKind::Template,
    "The subject, such as events.{type}. A stream must cover it.",
);
const CREDENTIALS: Setting = Setting::optional(
    "credentials",
    SettingKind::Secret,
    "The contents of a .creds file, if the server requires one.",
);
const RAW_HEADERS: Setting = Setting::with_default(
    "raw_headers",
    SettingKind::Flag,
    "false",
    "Whether the event's own headers are sent unchanged, instead of percent-encoded.",
);

/// Returns the NATS JetStream sink, which publishes one message for each event.
///
/// It needs the settings `url`, such as `nats://host:4222`, and `subject`, such as `events.{type}`.
/// An event is delivered once a stream acknowledges it, so a stream must cover the subject. An
/// oversized message is discarded.
#[must_use]
pub fn nats() -> SinkType {
    let settings = vec![
        URL,
        SUBJECT,
        FORMAT_SETTING,
        SOURCE_SETTING,
        RAW_HEADERS,
        CREDENTIALS,
        CA_FILE,
        CA_FILE_ONLY,
        CLIENT_CERT_FILE,
        CLIENT_KEY_FILE,
    ];
    let summary = "Publishes to a subject covered by a NATS JetStream stream.";
    SinkType::new(SinkKind::Nats, summary, settings, BATCH_MAX, |settings| {
        Ok(Arc::new(Nats::open(settings)?))
    })
}
