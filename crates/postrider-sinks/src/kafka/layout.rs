//! Turns an event into a record's key, headers and value.

use std::borrow::Cow;

use postrider_core::cloudevents::{Envelope, FORMAT_SETTING, Format, SOURCE_SETTING};
use postrider_core::{Event, Invalid, Outgoing, Setting, SettingKind, Settings, TOMBSTONE_HEADER};
use rdkafka::message::{Header, Headers as _, OwnedHeaders};

use super::debezium::Converters;
use super::record_key::RecordKey;

pub(super) const TOMBSTONES: Setting = Setting::optional(
    "tombstones",
    SettingKind::Flag,
    "Sends a record without a value for an event whose data is null, and for each deletion that a \
     watch with tombstones records.",
);

/// The header in which Debezium's outbox router sends the event's id.
const ID_HEADER: &str = "id";
/// The header that marks an event from an adopted table.
const ADOPTION_HEADER: &str = "outbox-adoption";
/// The most bytes that a record takes besides its key, value and headers.
const RECORD_OVERHEAD: usize = 36;
/// The room to reserve for the content type and the attributes. The client adds more if needed.
const USUAL_HEADERS: usize = 12;

/// The form of a sink's records.
pub(super) struct Layout {
    pub(super) key: RecordKey,
    form: Form,
    pub(super) has_tombstones: bool,
}

enum Form {
    /// One of the formats that all sinks have.
    Standard {
        usual: Envelope,
        of_tombstones: Envelope,
    },
    Debezium(Converters),
}

/// What a record contains.
pub(super) struct Content<'a> {
    pub(super) key: Option<Cow<'a, [u8]>>,
    pub(super) headers: OwnedHeaders,
    /// `None` for a tombstone.
    pub(super) value: Option<Cow<'a, [u8]>>,
}

impl Layout {
    pub(super) fn of(settings: &Settings) -> Result<Self, Invalid> {
        let key = RecordKey::of(settings)?;
        let has_tombstones = settings.flag(TOMBSTONES.name);
        if has_tombstones && matches!(key, RecordKey::Absent) {
            let problem = "need records with a key; remove this setting or `record_key=none`";
            return Err(Invalid::new(TOMBSTONES.name, problem));
        }

        // A tombstone cannot contain a document, so its attributes are always headers.
        let usual = Envelope::of(settings)?;
        let of_tombstones = match settings.text(FORMAT_SETTING.name) {
            "structured" => Envelope::new(Format::Binary, settings.text(SOURCE_SETTING.name))?,
            _ => usual.clone(),
        };

        let standard = Form::Standard { usual, of_tombstones };
        let form = Converters::of(settings)?.map_or(standard, Form::Debezium);
        Ok(Self { key, form, has_tombstones })
    }

    pub(super) fn content<'a>(&self, outgoing: &'a Outgoing) -> Content<'a> {
        let event = &outgoing.event;
        let key = self.key.render(event);
        let is_tombstone = self.has_tombstones
            && (event.payload.as_json() == Some("null")
                || event.headers.contains_key(TOMBSTONE_HEADER));

        match &self.form {
            Form::Standard { usual, of_tombstones } => {
                let envelope = if is_tombstone { of_tombstones } else { usual };
                standard(envelope, outgoing, key, is_tombstone)
            }
            Form::Debezium(converters) => debezium(converters, event, key.as_deref(), is_tombstone),
        }
    }
}

impl Content<'_> {
    /// Returns the size that the client compares with `record_bytes_max`.
    pub(super) fn bytes(&self) -> usize {
        // A length is doubled for its sign, and then written with seven bits in each byte.
        let with_length = |bytes: usize| bytes + (bytes * 2).max(1).ilog2() as usize / 7 + 1;
        let of_header = |header: Header<'_, &[u8]>| {
            with_length(header.key.len()) + with_length(header.value.map_or(0, <[u8]>::len))
        };

        let headers: usize = self.headers.iter().map(of_header).sum();
        let key = self.key.as_ref().map_or(0, |key| key.len());
        RECORD_OVERHEAD + key + headers + self.value.as_ref().map_or(0, |value| value.len())
    }
}

fn standard<'a>(
    envelope: &Envelope,
    outgoing: &'a Outgoing,
    key: Option<Cow<'a, str>>,
    is_tombstone: bool,
) -> Content<'a> {
    let event = &outgoing.event;
    let (content_type, body) = envelope.body(event, outgoing.is_replay);
    let mut headers = OwnedHeaders::new_with_capacity(USUAL_HEADERS + event.headers.len());

    if !is_tombstone {
        headers = headers.insert(Header { key: "content-type", value: Some(content_type) });
    }
    for (name, value) in envelope.header_attributes(event, outgoing.is_replay) {
        headers = headers.insert(Header { key: name.with_underscore, value: Some(&*value) });
    }
    for (name, value) in &event.headers {
        // Prefix headers that could be mistaken for CloudEvents attributes.
        let key = if name.starts_with("ce_") { &format!("header-{name}") } else { name };
        headers = headers.insert(Header { key, value: Some(value) });
    }

    let key = key.map(|key| match key {
        Cow::Borrowed(key) => key.as_bytes().into(),
        Cow::Owned(key) => key.into_bytes().into(),
    });
    Content { key, headers, value: (!is_tombstone).then_some(body) }
}

fn debezium(
    converters: &Converters,
    event: &Event,
    key: Option<&str>,
    is_tombstone: bool,
) -> Content<'static> {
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

    let key = key.map(|key| converters.key(key).into());
    let value = if is_tombstone { None } else { converters.value(&event.payload) };
    Content { key, headers, value: value.map(Cow::Owned) }
}
