//! Encodes events as CloudEvents 1.0.
//!
//! A sink sends a message in one of three formats: with the attributes in headers (binary), as one
//! JSON document (structured), or as the payload alone (plain).
//!
//! JSON payloads are forwarded exactly as stored, and `sequence` sorts correctly as a string. The
//! event's headers become message headers in every format.

use std::borrow::Cow;
use std::fmt::Write as _;

use base64::Engine as _;
use serde::ser::{Serialize, SerializeMap as _, Serializer};
use time::OffsetDateTime;
use time::format_description::well_known::Rfc3339;
use uuid::Uuid;

use crate::{Event, Headers, Invalid, Payload, Setting, SettingKind, Settings, TraceContext};

/// The content type of a structured message.
pub const STRUCTURED_CONTENT_TYPE: &str = "application/cloudevents+json; charset=UTF-8";
/// The values of the `format` setting.
const FORMATS: &[&str] = &["binary", "structured", "plain"];

/// The `format` setting, shared by all sinks that send messages.
pub const FORMAT_SETTING: Setting = Setting::with_default(
    "format",
    SettingKind::Choice(FORMATS),
    "binary",
    "The message format: CloudEvents with the attributes in headers (binary) or as one JSON \
     document (structured), or only the payload (plain).",
);
/// The `source` setting, shared by all sinks that send messages.
pub const SOURCE_SETTING: Setting = Setting::with_default(
    "source",
    SettingKind::Text,
    "/postrider",
    "The `source` of the CloudEvents: a URI reference that names this instance.",
);

/// The message format of a sink.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Format {
    /// CloudEvents, with the attributes in headers and the data as the body.
    Binary,
    /// CloudEvents, as one JSON document.
    Structured,
    /// The payload alone, without attributes.
    Plain,
}

/// Converts events to messages.
#[derive(Debug, Clone)]
pub struct Envelope {
    format: Format,
    source: String,
}

/// A broker-independent message.
#[derive(Debug, Clone)]
pub struct Message<'a> {
    /// The CloudEvents attributes to send as headers, without a prefix. Excludes `datacontenttype`,
    /// which is sent as the content type.
    pub attributes: Vec<(&'static str, String)>,
    /// The event's own headers.
    pub headers: &'a Headers,
    /// The media type of the body.
    pub content_type: &'a str,
    /// The message body.
    pub body: Vec<u8>,
}

/// The name of a CloudEvents attribute, and of the headers that carry it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct AttributeName {
    /// The name in a structured message, such as `id`.
    pub bare: &'static str,
    /// The header in HTTP and NATS, such as `ce-id`.
    pub with_hyphen: &'static str,
    /// The header in Kafka, such as `ce_id`.
    pub with_underscore: &'static str,
}

/// Makes an [`AttributeName`] at compile time, so that no sink joins a prefix for each event.
macro_rules! name {
    ($bare:literal) => {
        &AttributeName {
            bare: $bare,
            with_hyphen: concat!("ce-", $bare),
            with_underscore: concat!("ce_", $bare),
        }
    };
}

impl Envelope {
    /// Creates an envelope. `source` is a URI reference that identifies the instance.
    ///
    /// # Errors
    /// [`Invalid`] if the source is empty or contains a character that URIs do not allow.
    pub fn new(format: Format, source: impl Into<String>) -> Result<Self, Invalid> {
        let source = source.into();
        let allowed = |c: char| c.is_ascii_graphic() && !"\"<>\\^`{|}".contains(c);
        if !source.is_empty() && source.chars().all(allowed) {
            Ok(Self { format, source })
        } else {
            Err(Invalid::new("source", "must be a URI reference such as /shop"))
        }
    }

    /// Creates an envelope from [`FORMAT_SETTING`] and [`SOURCE_SETTING`].
    ///
    /// # Errors
    /// [`Invalid`] if the source is not a URI reference.
    pub fn of(settings: &Settings) -> Result<Self, Invalid> {
        let format = match settings.text(FORMAT_SETTING.name) {
            "structured" => Format::Structured,
            "plain" => Format::Plain,
            _ => Format::Binary,
        };
        Self::new(format, settings.text(SOURCE_SETTING.name))
    }

    /// Returns the format of the messages.
    #[must_use]
    pub fn format(&self) -> Format {
        self.format
    }

    /// Builds the message for an event. `is_replay` adds the attributes `replay` and `replayid`.
    ///
    /// [`Envelope::header_attributes`] and [`Envelope::body`] return its parts with fewer copies.
    #[must_use]
    pub fn message<'a>(&self, event: &'a Event, is_replay: bool) -> Message<'a> {
        let attributes = owned(self.header_attributes(event, is_replay));
        let (content_type, body) = self.body(event, is_replay);
        Message { attributes, headers: &event.headers, content_type, body: body.into_owned() }
    }

    /// Returns the attributes to send as headers, except `datacontenttype`. Only the binary format
    /// has any.
    pub fn header_attributes<'a>(
        &'a self,
        event: &'a Event,
        is_replay: bool,
    ) -> impl Iterator<Item = (&'static AttributeName, Cow<'a, str>)> {
        let is_binary = self.format == Format::Binary;
        is_binary.then(|| borrowed_attributes(event, &self.source, is_replay)).into_iter().flatten()
    }

    /// Returns the media type and the body of an event's message.
    #[must_use]
    pub fn body<'a>(&self, event: &'a Event, is_replay: bool) -> (&'a str, Cow<'a, [u8]>) {
        if self.format == Format::Structured {
            let document = Document { event, source: &self.source, is_replay };
            // Strings and validated JSON always serialize.
            let body = serde_json::to_vec(&document).unwrap_or_default();
            return (STRUCTURED_CONTENT_TYPE, body.into());
        }

        match &event.payload {
            Payload::Json(text) => ("application/json", text.get().as_bytes().into()),
            Payload::Bytes { content_type, body } => (content_type, body.into()),
        }
    }
}

/// Returns the CloudEvents attributes of an event, except `datacontenttype`.
#[must_use]
pub fn attributes(event: &Event, source: &str, is_replay: bool) -> Vec<(&'static str, String)> {
    owned(borrowed_attributes(event, source, is_replay))
}

/// Copies attributes into the form of [`Message::attributes`].
fn owned<'a>(
    attributes: impl Iterator<Item = (&'static AttributeName, Cow<'a, str>)>,
) -> Vec<(&'static str, String)> {
    attributes.map(|(name, value)| (name.bare, value.into_owned())).collect()
}

/// Returns the attributes that have a value, and borrows each value that the event has as text.
fn borrowed_attributes<'a>(
    event: &'a Event,
    source: &'a str,
    is_replay: bool,
) -> impl Iterator<Item = (&'static AttributeName, Cow<'a, str>)> {
    let trace = |name: &str| {
        let header = event.headers.iter().find(|(header, _)| header.eq_ignore_ascii_case(name));
        header.map(|(_, value)| TraceContext::state(value)).unwrap_or_default()
    };
    let replay = if is_replay { "true" } else { "" };
    let replay_id = event.headers.get(crate::REPLAY_ID_HEADER).filter(|_| is_replay);

    let attributes: [(_, Cow<'a, str>); _] = [
        (name!("specversion"), "1.0".into()),
        (name!("id"), id_text(event.id).into()),
        (name!("source"), source.into()),
        (name!("type"), event.event_type.as_str().into()),
        (name!("subject"), event.subject.as_str().into()),
        // RFC 3339 cannot represent years after 9999, so such a time is omitted.
        (name!("time"), time_text(event.occurred_at).unwrap_or_default().into()),
        (name!("partitionkey"), event.key.as_str().into()),
        (name!("sequence"), sequence_text(event.seq).into()),
        (name!("tenant"), event.tenant.as_str().into()),
        (name!("database"), event.database().unwrap_or_default().into()),
        (name!("traceparent"), trace(TraceContext::HEADER).into()),
        (name!("tracestate"), trace(TraceContext::STATE_HEADER).into()),
        (name!("replay"), replay.into()),
        (name!("replayid"), replay_id.map_or("", String::as_str).into()),
    ];
    attributes.into_iter().filter(|(_, value)| !value.is_empty())
}

fn id_text(id: Uuid) -> String {
    id.hyphenated().encode_lower(&mut Uuid::encode_buffer()).to_owned()
}

/// Writes a time as RFC 3339, into a buffer that never has to grow.
fn time_text(time: OffsetDateTime) -> Option<String> {
    let mut text = Vec::with_capacity("2000-01-01T00:00:00.123456789+01:00".len());
    time.format_into(&mut text, &Rfc3339).ok()?;
    String::from_utf8(text).ok()
}

/// Pads a sequence number with zeros to the 19 digits of the largest. `format!` would add the zeros
/// one at a time, to a string that grows.
fn sequence_text(seq: i64) -> String {
    let Ok(mut rest) = u64::try_from(seq) else { return format!("{seq:019}") };

    let mut digits = vec![b'0'; 19];
    for digit in digits.iter_mut().rev() {
        *digit += (rest % 10) as u8;
        rest /= 10;
    }
    String::from_utf8(digits).unwrap_or_default()
}

/// Percent-encodes spaces, double quotes, percent signs and every byte that is not printable ASCII,
/// for use in a header.
#[must_use]
pub fn header_value(text: &str) -> String {
    into_header_value(text.into())
}

/// Encodes a text like [`header_value`], but returns an owned text itself if it needs no change.
#[must_use]
pub fn into_header_value(text: Cow<'_, str>) -> String {
    let is_allowed = |byte: u8| byte.is_ascii_graphic() && !matches!(byte, b'"' | b'%');
    if text.bytes().all(is_allowed) {
        return text.into_owned();
    }

    text.bytes().fold(String::with_capacity(text.len()), |mut value, byte| {
        if is_allowed(byte) {
            value.push(char::from(byte));
        } else {
            // Writing to a String cannot fail.
            let _ = write!(value, "%{byte:02X}");
        }
        value
    })
}

/// An event as a structured CloudEvent.
struct Document<'a> {
    event: &'a Event,
    source: &'a str,
    is_replay: bool,
}

impl Serialize for Document<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        for (name, value) in borrowed_attributes(self.event, self.source, self.is_replay) {
            map.serialize_entry(name.bare, &value)?;
        }

        match &self.event.payload {
            Payload::Json(text) => {
                map.serialize_entry("datacontenttype", "application/json")?;
                map.serialize_entry("data", text)?;
            }
            Payload::Bytes { content_type, body } => {
                map.serialize_entry("datacontenttype", content_type)?;
                let text = base64::engine::general_purpose::STANDARD.encode(body);
                map.serialize_entry("data_base64", &text)?;
            }
        }
        map.end()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::tests::{json, sample};

    fn envelope(format: Format) -> Envelope {
        Envelope::new(format, "/shop").expect("valid")
    }

    #[test]
    fn the_digits_of_numbers_are_the_same_in_every_format() {
        let numbers = r#"{"n":18446744073709551615,"d":0.1234567890123456789,"e":1E400}"#;
        let event = Event { payload: json(numbers), ..sample() };
        for format in [Format::Binary, Format::Structured, Format::Plain] {
            let message = envelope(format).message(&event, false);
            let body = String::from_utf8(message.body).expect("text");
            assert!(body.contains(numbers), "{format:?}: {body}");
            assert_eq!(body == numbers, format != Format::Structured, "{format:?}");
            assert_eq!(message.attributes.is_empty(), format != Format::Binary);
        }
    }

    #[test]
    fn attributes_include_sequence_key_trace_and_replay() {
        let mut event = Event { seq: 42, tenant: "acme".into(), ..sample() };
        event.headers.insert("Traceparent".into(), "00-1-2-01".into());
        let attributes = attributes(&event, "/shop", true);
        let value = |name| attributes.iter().find(|(known, _)| *known == name).map(|(_, v)| &**v);
        assert_eq!(value("sequence"), Some("0000000000000000042"));
        assert_eq!(value("partitionkey"), Some("order:1"));
        assert_eq!(value("tenant"), Some("acme"));
        assert_eq!(value("traceparent"), Some("00-1-2-01"));
        assert_eq!(value("replay"), Some("true"));
        assert_eq!(value("tracestate"), None);
        let legal = |name: &str| name.bytes().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit());
        assert!(attributes.iter().all(|(name, _)| legal(name)), "{attributes:?}");
    }

    #[test]
    fn ids_times_and_sequences_have_their_standard_text() {
        let id = Uuid::from_u128(0x01a2_e42a_a0e2_70cd_9c57_7264_9986_359c);
        assert_eq!(id_text(id), id.to_string());

        for text in ["1970-01-01T00:00:00Z", "9999-12-31T23:59:59.123456789-01:30"] {
            let time = OffsetDateTime::parse(text, &Rfc3339).expect(text);
            assert_eq!(time_text(time).as_deref(), Some(text));
        }
        let before_year_zero = OffsetDateTime::UNIX_EPOCH.replace_year(-1).expect("valid");
        assert_eq!(time_text(before_year_zero), None);

        for seq in [0, 9, 10, 1_234_567_890, i64::MAX, -1, i64::MIN] {
            assert_eq!(sequence_text(seq), format!("{seq:019}"));
        }
    }

    #[test]
    fn every_format_names_the_database_of_a_fleet_and_no_own_header_does() {
        let mut event = sample();
        event.headers.insert("database".into(), "own".into());
        assert!(attributes(&event, "/shop", false).iter().all(|(name, _)| *name != "database"));

        event.headers.insert(crate::DATABASE_HEADER.into(), "acme".into());
        let [binary, structured, plain] = [Format::Binary, Format::Structured, Format::Plain]
            .map(|format| envelope(format).message(&event, true));
        let document: serde_json::Value = serde_json::from_slice(&structured.body).expect("JSON");
        assert!(binary.attributes.contains(&("database", "acme".to_owned())));
        assert_eq!(document["database"], "acme");
        assert_eq!(plain.headers["postrider-database"], "acme");
    }

    #[test]
    fn bytes_are_base64_encoded_only_in_the_structured_format() {
        let payload = Payload::Bytes { content_type: "image/png".into(), body: vec![0, 255] };
        let event = Event { payload, ..sample() };
        let message = envelope(Format::Structured).message(&event, false);
        let document: serde_json::Value = serde_json::from_slice(&message.body).expect("JSON");
        assert_eq!(document["data_base64"], "AP8=");
        assert_eq!(document["datacontenttype"], "image/png");
        let message = envelope(Format::Binary).message(&event, false);
        assert_eq!((message.content_type, message.body), ("image/png", vec![0, 255]));
    }

    #[test]
    fn header_values_are_printable_ascii() {
        assert_eq!(header_value("Euro € 100%"), "Euro%20%E2%82%AC%20100%25");
        assert!(Envelope::new(Format::Binary, "a b").is_err());
    }
}
