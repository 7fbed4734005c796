//! Builds and signs webhook messages. The signed bytes are exactly the bytes sent.
//!
//! An event's body is the same on every attempt and replay. An endpoint's custom headers never
//! override Postrider's.

use std::time::{SystemTime, UNIX_EPOCH};

use postrider_core::cloudevents::{Envelope, Format, header_value};
use postrider_core::{DATABASE_HEADER, Event, Payload, TraceContext};
use postrider_http_client::{Bytes, HeaderMap, HeaderName, HeaderValue};
use postrider_webhook::{Message, SigningSecret};
use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;

use super::endpoint::BodyFormat;

/// The default `User-Agent` header.
const USER_AGENT: &str = concat!("Postrider/", env!("CARGO_PKG_VERSION"));

/// A message before it is signed.
#[derive(Debug, Clone)]
pub(crate) struct Content {
    /// The id of the event: the same on every attempt.
    pub(crate) id: String,
    pub(crate) message_type: String,
    /// Headers that describe the body.
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
}

/// The body that Standard Webhooks recommends.
#[derive(Serialize)]
struct StandardBody<'a> {
    r#type: &'a str,
    #[serde(with = "time::serde::rfc3339")]
    timestamp: OffsetDateTime,
    data: &'a RawValue,
}

impl Content {
    /// Builds the message for an event. `source` identifies this instance in CloudEvents. Without
    /// a `format`, the body is the payload alone.
    pub(crate) fn of(
        event: &Event,
        format: Option<BodyFormat>,
        source: &Envelopes,
        is_replay: bool,
    ) -> Self {
        let (mut headers, body) = match (&event.payload, format) {
            (Payload::Json(data), None) => (HeaderMap::new(), compact(data)),
            (_, None) => {
                let (mut all, body) = cloud_event(event, &source.binary);
                let name = HeaderName::from_static("content-type");
                (HeaderMap::from_iter(all.remove(&name).map(|value| (name, value))), body)
            }
            (Payload::Json(data), Some(BodyFormat::Standard)) => {
                (HeaderMap::new(), standard_body(&event.event_type, event.occurred_at, data))
            }
            // A binary payload cannot carry the event type, so the type goes into a header.
            (_, Some(BodyFormat::Standard | BodyFormat::Binary)) => {
                cloud_event(event, &source.binary)
            }
            (_, Some(BodyFormat::Structured)) => cloud_event(event, &source.structured),
        };

        if !headers.contains_key("content-type") {
            headers.insert("content-type", HeaderValue::from_static("application/json"));
        }

        for name in ["traceparent", "tracestate"] {
            let header = event.headers.iter().find(|(header, _)| header.eq_ignore_ascii_case(name));
            let value = header.map(|(_, value)| TraceContext::state(value));
            if let Some(value) =
                value.and_then(|text| HeaderValue::from_bytes(text.as_bytes()).ok())
            {
                headers.insert(name, value);
            }
        }

        if let Some(name) = event.database().and_then(|name| HeaderValue::try_from(name).ok()) {
            headers.insert(DATABASE_HEADER, name);
        }
        if is_replay {
            headers.insert("postrider-replay", HeaderValue::from_static("true"));
        }
        Self { id: event.id.to_string(), message_type: event.event_type.clone(), headers, body }
    }

    /// Builds a message without an event, such as a test or an alert.
    pub(crate) fn plain(
        id: String,
        message_type: &str,
        at: OffsetDateTime,
        data: &RawValue,
    ) -> Self {
        let mut headers = HeaderMap::new();
        headers.insert("content-type", HeaderValue::from_static("application/json"));
        Self {
            id,
            message_type: message_type.to_owned(),
            headers,
            body: standard_body(message_type, at, data),
        }
    }

    /// Returns the headers for one attempt: the endpoint's custom headers, overridden by
    /// Postrider's, plus the attempt's timestamp and signatures.
    pub(crate) fn signed(&self, secrets: &[SigningSecret], custom: &HeaderMap) -> HeaderMap {
        let mut headers = custom.clone();
        for (name, value) in &self.headers {
            headers.insert(name, value.clone());
        }
        headers.entry("user-agent").or_insert(HeaderValue::from_static(USER_AGENT));

        // A clock before 1970 yields timestamp 0, which every receiver rightly rejects.
        let now = SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs());
        let message = Message::new(&self.id, now, &self.body);
        let message = message.expect("generated ids contain no dot");
        let signatures: Vec<String> = secrets.iter().map(|secret| secret.sign(&message)).collect();

        for (name, value) in [
            ("webhook-id", self.id.clone()),
            ("webhook-timestamp", now.to_string()),
            ("webhook-signature", signatures.join(" ")),
        ] {
            let value = HeaderValue::from_str(&value).expect("ids, numbers and base 64 are ASCII");
            headers.insert(name, value);
        }
        headers
    }
}

/// The CloudEvents encoders of this instance.
#[derive(Debug, Clone)]
pub(crate) struct Envelopes {
    binary: Envelope,
    structured: Envelope,
}

impl Envelopes {
    pub(crate) fn new(source: &str) -> Result<Self, postrider_core::Invalid> {
        let envelope = |format| Envelope::new(format, source);
        Ok(Self { binary: envelope(Format::Binary)?, structured: envelope(Format::Structured)? })
    }
}

fn standard_body(message_type: &str, timestamp: OffsetDateTime, data: &RawValue) -> Bytes {
    let body = StandardBody { r#type: message_type, timestamp, data };
    // Strings, a present-day timestamp and validated JSON always serialize.
    serde_json::to_vec(&body).unwrap_or_default().into()
}

/// Removes the spaces that PostgreSQL puts between the tokens of JSON, and keeps all digits. Many
/// receivers verify a body that they have parsed and written again, which has no spaces.
fn compact(data: &RawValue) -> Bytes {
    let mut is_in_string = false;
    let mut is_escaped = false;

    let mut body = Vec::from(data.get());
    body.retain(|byte| {
        is_in_string ^= *byte == b'"' && !is_escaped;
        is_escaped = *byte == b'\\' && !is_escaped;
        is_in_string || !byte.is_ascii_whitespace()
    });
    body.into()
}

/// Encodes a CloudEvent for HTTP. Replays are not marked here, so that the body stays identical.
fn cloud_event(event: &Event, envelope: &Envelope) -> (HeaderMap, Bytes) {
    let message = envelope.message(event, false);
    let mut headers = HeaderMap::new();
    let mut put = |name: &str, value: &str| {
        let name = HeaderName::from_bytes(name.as_bytes());
        if let (Ok(name), Ok(value)) = (name, HeaderValue::from_str(value)) {
            headers.insert(name, value);
        }
    };

    for (name, value) in &message.attributes {
        put(&format!("ce-{name}"), &header_value(value));
    }
    put("content-type", message.content_type);
    (headers, message.body.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn event() -> Event {
        let data = RawValue::from_string(r#"{"n":  1.50}"#.to_owned()).expect("JSON");
        Event {
            id: uuid::Uuid::from_u128(7),
            seq: 1,
            tenant: String::new(),
            event_type: "a.b".to_owned(),
            subject: "x".to_owned(),
            key: "x".to_owned(),
            occurred_at: OffsetDateTime::UNIX_EPOCH,
            payload: Payload::Json(data),
            headers: [("Traceparent".to_owned(), "ours".to_owned())].into(),
        }
    }

    #[test]
    fn custom_headers_never_override_ours_and_the_timestamp_is_per_attempt() {
        let source = Envelopes::new("/x").expect("a URI reference");
        let content = Content::of(&event(), Some(BodyFormat::Standard), &source, true);
        let ours = [
            "webhook-id",
            "webhook-timestamp",
            "webhook-signature",
            "content-type",
            "postrider-replay",
            "traceparent",
        ];
        let theirs = ["authorization", "user-agent"];
        let all = ours.iter().chain(&theirs);
        let custom = all
            .map(|name| (HeaderName::from_static(name), HeaderValue::from_static("theirs")))
            .collect();
        let secret = SigningSecret::parse(&SigningSecret::generate_hmac()).expect("a secret");
        let signed = content.signed(&[secret], &custom);
        assert!(ours.iter().all(|name| signed[*name] != "theirs"), "{signed:?}");
        assert!(theirs.iter().all(|name| signed[*name] == "theirs"), "{signed:?}");
        let at: u64 = signed["webhook-timestamp"].to_str().expect("ASCII").parse().expect("whole");
        let now = SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_secs();
        assert!(now - at < 60, "not when the event was recorded");
    }

    #[test]
    fn the_body_keeps_the_digits_of_the_event_and_is_the_same_each_time() {
        let source = Envelopes::new("/x").expect("a URI reference");
        let body =
            |is_replay| Content::of(&event(), Some(BodyFormat::Standard), &source, is_replay).body;
        let expected = r#"{"type":"a.b","timestamp":"1970-01-01T00:00:00Z","data":{"n":  1.50}}"#;
        assert_eq!(body(false), expected);
        assert_eq!(body(true), expected);
    }
}
