//! Turns an event into a record's key, headers and value.

use std::borrow::Cow;

use postrider_core::cloudevents::Envelope;
use postrider_core::{Event, Invalid, Outgoing, Settings};
use rdkafka::message::{Header, OwnedHeaders};

use super::debezium::Converters;

/// The header in which Debezium's outbox router sends the event's id.
const ID_HEADER: &str = "id";
/// The header that marks an event from an adopted table.
const ADOPTION_HEADER: &str = "outbox-adoption";

/// The form of a sink's records.
pub(super) enum Layout {
    /// One of the formats that all sinks have.
    Standard(Envelope),
    Debezium(Converters),
}

/// What a record holds.
pub(super) struct Content<'a> {
    pub(super) key: Cow<'a, [u8]>,
    pub(super) headers: OwnedHeaders,
    /// `None` for a tombstone.
    pub(super) value: Option<Vec<u8>>,
}

impl Layout {
    pub(super) fn of(settings: &Settings) -> Result<Self, Invalid> {
        let envelope = Envelope::of(settings)?;
        Ok(Converters::of(settings)?.map_or(Self::Standard(envelope), Self::Debezium))
    }

    pub(super) fn content<'a>(&self, outgoing: &'a Outgoing) -> Content<'a> {
        match self {
            Self::Standard(envelope) => standard(envelope, outgoing),
            Self::Debezium(converters) => debezium(converters, &outgoing.event),
        }
    }
}

fn standard<'a>(envelope: &Envelope, outgoing: &'a Outgoing) -> Content<'a> {
    let message = envelope.message(&outgoing.event, outgoing.is_replay);
    let count = message.attributes.len() + message.headers.len() + 1;
    let mut headers = OwnedHeaders::new_with_capacity(count)
        .insert(Header { key: "content-type", value: Some(message.content_type) });

    for (name, value) in &message.attributes {
        headers = headers.insert(Header { key: &format!("ce_{name}"), value: Some(value) });
    }
    for (name, value) in message.headers {
        // Prefix headers that could be mistaken for CloudEvents attributes.
        let prefix = if name.starts_with("ce_") { "header-" } else { "" };
        headers = headers.insert(Header { key: &format!("{prefix}{name}"), value: Some(value) });
    }

    Content { key: outgoing.event.key.as_bytes().into(), headers, value: Some(message.body) }
}

fn debezium(converters: &Converters, event: &Event) -> Content<'static> {
    let mut headers = OwnedHeaders::new_with_capacity(event.headers.len() + 1);

    // An adopted row brings this header along, with an id that need not be a UUID.
    let has_row_id =
        [ID_HEADER, ADOPTION_HEADER].iter().all(|name| event.headers.contains_key(*name));
    if !has_row_id {
        headers = headers.insert(Header { key: ID_HEADER, value: Some(&event.id.to_string()) });
    }
    for (name, value) in &event.headers {
        // Consumers deduplicate by the id, so no other header may pass for it.
        let key = if name == ID_HEADER && !has_row_id { "header-id" } else { name };
        headers = headers.insert(Header { key, value: Some(value) });
    }

    let key = converters.key(&event.key).into();
    Content { key, headers, value: converters.value(&event.payload) }
}
