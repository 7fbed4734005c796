//! MQTT 5: a message for each event, with QoS 1.
//!
//! How it fails: a topic that no broker would take ends its own event, and is never sent, since
//! brokers close the connection over it. Invariants: only a PUBACK counts; a message that has none
//! when the connection is lost is one to try again, by the engine and not by the client.

pub(crate) mod link;
mod sink;
mod topic;

use std::sync::Arc;

use postrider_core::cloudevents::{FORMAT_SETTING, SOURCE_SETTING};
use postrider_core::{Setting, SettingKind, SinkKind, SinkType};

use crate::certificates::{CA_FILE, CA_FILE_ONLY};
use sink::Mqtt;

/// The most messages that are handed over together.
const BATCH_MAX: usize = 500;

const URL: Setting = Setting::required(
    "url",
    SettingKind::Url(&["mqtt", "mqtts"]),
    "The broker, such as mqtt://user:password@host:1883; mqtts for TLS.",
);
const TOPIC: Setting =
    Setting::required("topic", SettingKind::Template, "Where to, such as events/{tenant}/{type}.");
const SUBSCRIBER_NEEDED: Setting = Setting::with_default(
    "subscriber_needed",
    SettingKind::Flag,
    "false",
    "Whether an event that the broker took for nobody, since no one subscribed, is tried again.",
);

/// The sink for MQTT 5.
#[must_use]
pub fn mqtt() -> SinkType {
    let settings =
        vec![URL, TOPIC, FORMAT_SETTING, SOURCE_SETTING, SUBSCRIBER_NEEDED, CA_FILE, CA_FILE_ONLY];
    let summary = "Publishes to a topic of an MQTT 5 broker, with QoS 1.";
    SinkType::new(SinkKind::Mqtt, summary, settings, BATCH_MAX, |settings| {
        Ok(Arc::new(Mqtt::open(settings)?))
    })
}
