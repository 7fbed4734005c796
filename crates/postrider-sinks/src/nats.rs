//! NATS JetStream: a message for each event, stored by a stream.
//!
//! How it fails: a subject that no stream covers reaches nobody, which is never a success; a
//! message over the server's limit is discarded alone. Invariants: only the acknowledgement of a
//! stream counts; a repeated publish has the same `Nats-Msg-Id`, and that of another subscription
//! has another, so a stream keeps one copy for each subscription within its window.

pub(crate) mod server;
mod sink;
mod subject;

use std::sync::Arc;

use postrider_core::cloudevents::{FORMAT_SETTING, SOURCE_SETTING};
use postrider_core::{Setting, SettingKind, SinkKind, SinkType};

use crate::certificates::{CA_FILE, CA_FILE_ONLY};
use sink::Nats;

/// The most messages that wait for their acknowledgements together.
const BATCH_MAX: usize = 500;

const URL: Setting = Setting::required(
    "url",
    SettingKind::Url(&["nats", "tls"]),
    "The servers, such as nats://user:password@host:4222, joined by commas; tls for TLS.",
);
const SUBJECT: Setting = Setting::required(
    "subject",
    SettingKind::Template,
    "Where to, such as events.{type}. A stream must cover it.",
);
const CREDENTIALS: Setting = Setting::optional(
    "credentials",
    SettingKind::Secret,
    "The content of a credentials file, where the server wants one.",
);

/// The sink for NATS JetStream.
#[must_use]
pub fn nats() -> SinkType {
    let settings =
        vec![URL, SUBJECT, FORMAT_SETTING, SOURCE_SETTING, CREDENTIALS, CA_FILE, CA_FILE_ONLY];
    let summary = "Publishes to a subject that a stream of NATS JetStream covers.";
    SinkType::new(SinkKind::Nats, summary, settings, BATCH_MAX, |settings| {
        Ok(Arc::new(Nats::open(settings)?))
    })
}
