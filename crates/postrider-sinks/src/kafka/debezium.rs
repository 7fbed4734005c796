//! Writes keys and values as Debezium's outbox router does through Kafka Connect's converters.
//!
//! The bytes must be the same, not only their meaning, because a key's bytes choose its partition.
//! The tests compare them with the router's own output.

use std::fmt::Write as _;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use postrider_core::cloudevents::FORMAT_SETTING;
use postrider_core::{Invalid, Payload, Setting, SettingKind, Settings};

pub(super) const SETTING: Setting = Setting::optional(
    "debezium",
    SettingKind::Text,
    "Writes records as Debezium's outbox router does, instead of `format`. Names the converter: \
     plain, json or json-schema, or one each for key and value, as in plain,json.",
);

/// Kafka Connect's schemas of the router's default columns, and of `text` and `bytea` payloads.
const KEY_SCHEMA: &str = r#"{"type":"string","optional":false}"#;
const JSON_SCHEMA: &str =
    r#"{"type":"string","optional":true,"name":"io.debezium.data.Json","version":1}"#;
const TEXT_SCHEMA: &str = r#"{"type":"string","optional":true}"#;
const BYTES_SCHEMA: &str = r#"{"type":"bytes","optional":true}"#;

/// The converters of the connector that the sink replaces.
pub(super) struct Converters {
    key: Converter,
    value: Converter,
}

#[derive(Clone, Copy)]
enum Converter {
    /// `StringConverter` or `ByteArrayConverter`.
    Plain,
    /// `JsonConverter` with `schemas.enable=false`.
    Json,
    /// `JsonConverter` with its defaults.
    JsonSchema,
}

/// The content of a column of an outbox table.
#[derive(Clone, Copy)]
enum Column<'a> {
    Null,
    Text(&'a str),
    Bytes(&'a [u8]),
}

impl Converters {
    /// Returns `None` if the setting is absent.
    pub(super) fn of(settings: &Settings) -> Result<Option<Self>, Invalid> {
        let names = settings.text(SETTING.name).trim();
        if names.is_empty() {
            return Ok(None);
        }
        if settings.text(FORMAT_SETTING.name) == "structured" {
            let problem = "cannot be combined with `format=structured`; remove one of them";
            return Err(Invalid::new(SETTING.name, problem));
        }

        let (key, value) = names.split_once(',').unwrap_or((names, names));
        Ok(Some(Self { key: Converter::parse(key)?, value: Converter::parse(value)? }))
    }

    pub(super) fn key(&self, key: &str) -> Vec<u8> {
        self.key.write(KEY_SCHEMA, Column::Text(key)).unwrap_or_default()
    }

    /// Returns the record's value, or `None` for a tombstone.
    pub(super) fn value(&self, payload: &Payload) -> Option<Vec<u8>> {
        let (schema, column) = match payload {
            // An adopted table records SQL's null as JSON's.
            Payload::Json(json) if json.get() == "null" => (JSON_SCHEMA, Column::Null),
            Payload::Json(json) => (JSON_SCHEMA, Column::Text(json.get())),
            Payload::Bytes { content_type, body } => match std::str::from_utf8(body) {
                Ok(text) if is_text(content_type) => (TEXT_SCHEMA, Column::Text(text)),
                _ => (BYTES_SCHEMA, Column::Bytes(body)),
            },
        };
        self.value.write(schema, column)
    }
}

impl Converter {
    fn parse(name: &str) -> Result<Self, Invalid> {
        match name.trim() {
            "plain" => Ok(Self::Plain),
            "json" => Ok(Self::Json),
            "json-schema" => Ok(Self::JsonSchema),
            _ => Err(Invalid::new(
                SETTING.name,
                "must be plain, json or json-schema, or two of them for key and value, such as \
                 plain,json",
            )),
        }
    }

    fn write(self, schema: &str, column: Column<'_>) -> Option<Vec<u8>> {
        match (self, column) {
            (Self::Plain, Column::Null) => None,
            (Self::Plain, Column::Text(text)) => Some(text.into()),
            (Self::Plain, Column::Bytes(bytes)) => Some(bytes.into()),
            (Self::Json, _) => Some(column.json().into()),
            (Self::JsonSchema, _) => {
                Some(format!(r#"{{"schema":{schema},"payload":{}}}"#, column.json()).into())
            }
        }
    }
}

impl Column<'_> {
    fn json(self) -> String {
        match self {
            Self::Null => "null".to_owned(),
            Self::Text(text) => quoted(text),
            Self::Bytes(bytes) => quoted(&BASE64_STANDARD.encode(bytes)),
        }
    }
}

/// Returns whether the media type is one that an adopted text column gets.
fn is_text(content_type: &str) -> bool {
    content_type.starts_with("text/") || content_type.starts_with("application/json")
}

/// Writes a JSON string as Jackson does. Unlike `serde_json`, it escapes characters beyond 16 bits,
/// and writes hex digits in upper case.
fn quoted(text: &str) -> String {
    let mut json = String::with_capacity(text.len() + 2);
    json.push('"');

    for character in text.chars() {
        match character {
            '"' => json.push_str("\\\""),
            '\\' => json.push_str("\\\\"),
            '\u{8}' => json.push_str("\\b"),
            '\t' => json.push_str("\\t"),
            '\n' => json.push_str("\\n"),
            '\u{c}' => json.push_str("\\f"),
            '\r' => json.push_str("\\r"),
            _ if (' '..='\u{ffff}').contains(&character) => json.push(character),
            _ => {
                for unit in character.encode_utf16(&mut [0; 2]) {
                    // Writing to a String cannot fail.
                    let _ = write!(json, "\\u{unit:04X}");
                }
            }
        }
    }

    json.push('"');
    json
}
