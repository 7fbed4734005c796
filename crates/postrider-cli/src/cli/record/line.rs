//! Parses NDJSON lines into events. Errors name the invalid field, and numbers keep their digits.

use std::collections::BTreeMap;

use postrider::input::{self, JsonRecord};
use postrider::{Error, ImportedEvent, Invalid, NewEvent, Recorder, Transaction};
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use uuid::Uuid;

use crate::cli::failure::Failure;
use crate::cli::ndjson::Item;

/// One line.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Line {
    r#type: String,
    subject: String,
    #[serde(default, deserialize_with = "input::keep_null")]
    data: Option<Box<RawValue>>,
    body: Option<String>,
    content_type: Option<String>,
    key: Option<String>,
    tenant: Option<String>,
    headers: Option<BTreeMap<String, String>>,
    #[serde(default, deserialize_with = "id")]
    id: Option<Uuid>,
    seq: Option<i64>,
    occurred_at: Option<String>,
    // `tail` adds these to a replayed event.
    #[serde(rename = "is_replay")]
    _is_replay: Option<bool>,
    #[serde(rename = "replay_id")]
    _replay_id: Option<i64>,
    // `tail` adds this in a fleet.
    #[serde(rename = "database")]
    _database: Option<String>,
}

/// An event wrapped with its state or receipt, as returned by `events show` or a pull.
#[derive(Debug, Deserialize)]
struct Wrapped {
    event: Line,
}

/// Reads an event, either handwritten or printed by Postrider.
pub(super) fn read(record: &JsonRecord<'_>) -> Result<ImportedEvent, Failure> {
    let line = record.parse().or_else(|error| match record.parse() {
        Ok(Wrapped { event }) if event.seq.is_some() => Ok(event),
        _ if matches!(error.field(), Some("items" | "state")) => Err(Failure::operation(error)
            .hint("`events list` prints no data; record the output of `tail` or `events show`")),
        _ => Err(Failure::operation(error)),
    })?;
    event(line).map_err(Failure::operation)
}

/// Reads an event and drops its id, so that the database assigns a new one.
pub(super) fn read_without_id(record: &JsonRecord<'_>) -> Result<ImportedEvent, Failure> {
    let mut imported = read(record)?;
    imported.event.id = None;
    Ok(imported)
}

impl Item for ImportedEvent {
    const NAME: &'static str = "event";
    const DONE: &'static str = "recorded";

    async fn write<T: Transaction>(
        recorder: &Recorder,
        to: &mut T,
        chunk: &[Self],
    ) -> Result<usize, Error> {
        Ok(recorder.import(to, chunk).await?.len())
    }
}

/// Deserializes an id, with an example UUID in the error message.
fn id<'de, D: Deserializer<'de>>(from: D) -> Result<Option<Uuid>, D::Error> {
    let text = Option::<String>::deserialize(from)?;
    let id = text.map(|text| super::parse_id(&text)).transpose();
    id.map_err(serde::de::Error::custom)
}

fn event(line: Line) -> Result<ImportedEvent, Invalid> {
    let invalid = |field, problem: &str| Err(Invalid::new(field, problem));
    let is_copy = input::is_printed_event(line.seq, line.occurred_at.as_deref())?;

    let mut event = NewEvent::new(line.r#type, line.subject)?;
    event = match (line.data, line.body, line.content_type) {
        (Some(_), Some(_), _) => return invalid("data", "an event has data or a body, not both"),
        (Some(data), None, None) => event.raw_json(data),
        (None, Some(body), Some(content_type)) => match unhex(&body) {
            Some(body) => event.bytes(content_type, body)?,
            None => return invalid("body", "is not valid hex"),
        },
        (None, Some(_), None) => return invalid("content_type", "is required with body"),
        (_, None, Some(_)) => return invalid("body", "is required with content_type"),
        (None, None, None) => event,
    };

    if let Some(key) = line.key {
        event = event.key(key)?;
    }
    if let Some(tenant) = line.tenant {
        event = event.tenant(tenant)?;
    }

    let mut headers = line.headers.unwrap_or_default();
    if is_copy {
        input::remove_own_headers(&mut headers);
    }
    for (name, value) in headers {
        event = event.header(name, value)?;
    }

    event.id = line.id;
    Ok(ImportedEvent { event, is_copy })
}

fn unhex(text: &str) -> Option<Vec<u8>> {
    let (pairs, []) = text.as_bytes().as_chunks() else { return None };
    let digit = |byte: u8| char::from(byte).to_digit(16);
    pairs.iter().map(|&[high, low]| u8::try_from(digit(high)? * 16 + digit(low)?).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &[u8]) -> Result<NewEvent, Failure> {
        let mut records = input::JsonRecords::default();
        records.push(line);
        records.push(&[]);
        let record = records.next_record().map_err(Failure::operation)?.expect("a record");
        Ok(read(&record)?.event)
    }

    fn error_for(line: &str) -> String {
        parse(line.as_bytes()).expect_err(line).message().to_owned()
    }

    #[test]
    fn a_bad_line_says_what_is_wrong_with_it() {
        assert_eq!(error_for(r#"{"type":"a.b"}"#), "missing field `subject`");
        assert!(error_for(r#"{"type":"a.b","subject":"s","x":1}"#).contains("unknown field `x`"));
        for other in ["5", r#"["a.b", "s"]"#] {
            assert!(error_for(other).starts_with("expected a JSON object"));
        }
        let id = error_for(r#"{"type":"a.b","subject":"s","id":"7"}"#);
        assert!(id.starts_with("id: a UUID looks like"), "{id}");
        let dated = r#"{"type":"a","subject":"s","occurred_at":"2020-01-01T00:00:00Z"}"#;
        assert!(error_for(dated).starts_with("occurred_at: is always the time of recording"));
        assert!(error_for(r#"{"type":"a..b","subject":"s"}"#).contains("empty segment"));
        assert!(error_for(r#"{"type":"a","subject":"s","body":"ff"}"#).contains("content_type"));
        let odd = r#"{"type":"a","subject":"s","body":"f","content_type":"a/b"}"#;
        assert!(error_for(odd).contains("valid hex"));
    }

    #[test]
    fn data_keeps_its_digits_and_null_is_data() {
        let event: NewEvent =
            parse(br#"{"type":"a","subject":"s","data":{"n":1.10}}"#).expect("valid");
        assert_eq!(event.payload.as_json(), Some(r#"{"n":1.10}"#));
        let event: NewEvent = parse(br#"{"type":"a","subject":"s","data":null}"#).expect("valid");
        assert_eq!(event.payload.as_json(), Some("null"));
        let event: NewEvent = parse(br#"{"type":"a","subject":"s"}"#).expect("valid");
        assert_eq!(event.payload.as_json(), Some("{}"));
    }

    #[test]
    fn fuzzed_lines_give_events_or_a_message() {
        let examples: [&[u8]; _] = [
            br#"{"type":"a","subject":"s","data":[1],"headers":{"A":"b"}}"#,
            br#"{"event":{"type":"a","subject":"s","body":"00ff","content_type":"a/b"}}"#,
        ];
        postrider_fuzz::bytes(&examples, &|bytes| {
            let mut records = input::JsonRecords::default();
            records.push(bytes);
            records.push(&[]);
            while let Ok(Some(record)) = records.next_record() {
                if let Err(failure) = read(&record) {
                    assert!(!failure.message().is_empty());
                }
            }
        });
    }
}
