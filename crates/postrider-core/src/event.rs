//! Events, before and after they are recorded.
//!
//! JSON payloads are kept as text, so numbers never lose precision.

use std::collections::BTreeMap;

use serde::de::DeserializeOwned;
use serde::ser::{SerializeMap, Serializer};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use time::OffsetDateTime;
use uuid::Uuid;

use crate::invalid::{check_optional_text, check_text};
use crate::json::check_json;
use crate::{Invalid, TypeName};

/// The maximum subject length in bytes.
pub const SUBJECT_BYTES_MAX: usize = 1024;
/// The maximum ordering key length in bytes. A subject must fit, since it is the default key.
pub const KEY_BYTES_MAX: usize = 1024;
/// The maximum tenant length in bytes.
pub const TENANT_BYTES_MAX: usize = 255;
/// The maximum total size of the headers in bytes. Brokers and proxies reject much larger ones.
pub const HEADERS_BYTES_MAX: usize = 8 * 1024;
/// The maximum payload size in bytes, unless the `data_bytes_max` setting overrides it.
pub const DATA_BYTES_MAX: usize = 256 * 1024;
/// The prefix of Postrider's headers. `webhook-*`, `ce-*` and `content-type` are also reserved.
pub const RESERVED_HEADER_PREFIX: &str = "postrider-";
/// The header that gives sinks the name of a fleet's database. Producers cannot set it.
pub const DATABASE_HEADER: &str = "postrider-database";
/// The header that gives sinks the id of a replay. Producers cannot set it.
pub const REPLAY_ID_HEADER: &str = "postrider-replay-id";
/// The name of a fleet's main database, and of the only one outside a fleet.
pub(crate) const MAIN_DATABASE: &str = "main";

/// The headers of an event or a job, by name. Together they may have 8 KiB.
pub type Headers = BTreeMap<String, String>;

/// The payload of an event: JSON, or bytes with a media type.
///
/// To read JSON as a type of your own, call [`Event::data`].
#[derive(Debug, Clone)]
pub enum Payload {
    /// A JSON document, as text.
    Json(Box<RawValue>),
    /// Anything else, with its media type.
    Bytes {
        /// The media type, such as `application/x-protobuf`.
        content_type: String,
        /// The bytes as they were recorded.
        body: Vec<u8>,
    },
}

impl Payload {
    /// Serializes `value` as a JSON payload.
    ///
    /// # Errors
    /// [`Invalid`] if `value` cannot be serialized as JSON, such as NaN or a map with non-string
    /// keys.
    pub fn json<T: Serialize + ?Sized>(value: &T) -> Result<Self, Invalid> {
        crate::exact_json(value)
            .map(Self::Json)
            .map_err(|error| Invalid::new("data", format!("cannot be written as JSON: {error}")))
    }

    /// The JSON text, or `None` for bytes.
    #[must_use]
    pub fn as_json(&self) -> Option<&str> {
        match self {
            Self::Json(text) => Some(text.get()),
            Self::Bytes { .. } => None,
        }
    }
}

/// An event to record with `Recorder::record`.
///
/// The type says what happened, and the subject says to what. Everything else is optional. The
/// methods validate their values at once. Fields that you assign directly are validated when the
/// event is recorded.
///
/// ```
/// # use postrider_core::NewEvent;
/// let event = NewEvent::new("order.placed", "order:42")?
///     .data(&serde_json::json!({"amount": 12}))?
///     .tenant("acme")?
///     .header("locale", "de")?;
/// # Ok::<(), postrider_core::Invalid>(())
/// ```
#[derive(Debug, Clone)]
pub struct NewEvent {
    /// What happened, such as `order.placed`. The type must be [declared](crate::EventType).
    pub event_type: TypeName,
    /// What the event is about, such as `order:42`: 1 to 1,024 bytes without control characters.
    pub subject: String,
    /// The payload. Defaults to an empty JSON object; see [`NewEvent::data`] for its limit.
    pub payload: Payload,
    /// The ordering key; see [`NewEvent::key()`]. Defaults to the subject.
    pub key: Option<String>,
    /// The customer who owns the event. Defaults to the empty string, which means no tenant.
    pub tenant: String,
    /// Headers for the receivers; see [`NewEvent::header`]. Defaults to none.
    pub headers: Headers,
    /// A caller-supplied id, which makes recording idempotent. By default the database generates
    /// the id.
    pub id: Option<Uuid>,
}

impl NewEvent {
    /// Creates an event of `event_type`, such as `order.placed`, about `subject`, such as
    /// `order:42`. Its payload is an empty JSON object.
    ///
    /// # Errors
    /// [`Invalid`] if the type is not a valid [`TypeName`], or if the subject is empty, is longer
    /// than 1,024 bytes or contains control characters. Whether the type is declared is checked
    /// only when the event is recorded.
    pub fn new(event_type: impl Into<String>, subject: impl Into<String>) -> Result<Self, Invalid> {
        let subject = subject.into();
        check_text("subject", &subject, SUBJECT_BYTES_MAX)?;
        Ok(Self {
            event_type: TypeName::parse(event_type)?,
            subject,
            payload: Payload::json(&serde_json::Map::new())?,
            key: None,
            tenant: String::new(),
            headers: Headers::new(),
            id: None,
        })
    }

    /// Sets the payload to `value` as JSON. The default is `{}`.
    ///
    /// Recording refuses a payload above the database's setting `data_bytes_max`, which is 256 KiB
    /// by default. It also refuses one that violates the enforced schema of its type.
    ///
    /// # Errors
    /// [`Invalid`] if `value` cannot be written as JSON, for example because it contains NaN, an
    /// infinity, or a map whose keys are tuples.
    pub fn data<T: Serialize + ?Sized>(mut self, value: &T) -> Result<Self, Invalid> {
        self.payload = Payload::json(value)?;
        Ok(self)
    }

    /// Sets the payload to JSON that is already text, preserving the digits of its numbers. The
    /// limits of [`NewEvent::data`] apply.
    #[must_use]
    pub fn raw_json(mut self, text: Box<RawValue>) -> Self {
        self.payload = Payload::Json(text);
        self
    }

    /// Sets the payload to bytes with a media type, such as `application/x-protobuf`. A handler
    /// finds them in [`Payload::Bytes`].
    ///
    /// # Errors
    /// [`Invalid`] when the media type is empty, longer than 255 bytes or has no `/`.
    pub fn bytes(
        mut self,
        content_type: impl Into<String>,
        body: impl Into<Vec<u8>>,
    ) -> Result<Self, Invalid> {
        let content_type = content_type.into();
        check_content_type(&content_type)?;
        self.payload = Payload::Bytes { content_type, body: body.into() };
        Ok(self)
    }

    /// Sets the ordering key. The default is the subject.
    ///
    /// A subscription that is [in order](crate::Subscription::in_order) handles the events of one
    /// tenant and key one at a time. For example, give the events about `order:42` and `order:43`
    /// the key `customer:7` to order them with each other. The key alone orders nothing.
    ///
    /// # Errors
    /// [`Invalid`] if the key is empty, longer than 1,024 bytes or contains control characters.
    pub fn key(mut self, key: impl Into<String>) -> Result<Self, Invalid> {
        let key = key.into();
        check_text("key", &key, KEY_BYTES_MAX)?;
        self.key = Some(key);
        Ok(self)
    }

    /// Sets the customer who owns the event. The default is the empty string, which means no
    /// tenant.
    ///
    /// The event goes only to this tenant's webhook endpoints. A subscription receives the events
    /// of all tenants, unless it [names one](crate::Subscription::tenant()).
    ///
    /// # Errors
    /// [`Invalid`] if the tenant is longer than 255 bytes or contains control characters.
    pub fn tenant(mut self, tenant: impl Into<String>) -> Result<Self, Invalid> {
        let tenant = tenant.into();
        check_optional_text("tenant", &tenant, TENANT_BYTES_MAX)?;
        self.tenant = tenant;
        Ok(self)
    }

    /// Adds a header, replacing one of the same name. Headers carry what is not part of the
    /// payload, such as a language or a trace. Recording refuses more than 8 KiB of them.
    ///
    /// # Errors
    /// [`Invalid`] if the name is not an HTTP token of 1 to 128 bytes, or is reserved:
    /// `content-type`, and names that begin with `postrider-`, `webhook-` or `ce-`. Also if the
    /// value contains control characters or is longer than 8 KiB.
    pub fn header(
        mut self,
        name: impl Into<String>,
        value: impl Into<String>,
    ) -> Result<Self, Invalid> {
        let name = name.into();
        let value = value.into();
        check_header(&name, &value)?;
        self.headers.insert(name, value);
        Ok(self)
    }

    /// Sets the id, so that a repeated call records the event only once. By default the database
    /// generates a UUIDv7.
    ///
    /// Within the database's `idempotency_window`, which is 7 days by default, recording the same
    /// event with the same id changes nothing. Recording other content with that id fails with
    /// `ErrorKind::IdTaken`; only the headers `traceparent` and `tracestate` may differ.
    ///
    /// If you supply a UUIDv7, its timestamp must be current, because an inbox derives the event's
    /// age from it.
    #[must_use]
    pub fn id(mut self, id: Uuid) -> Self {
        self.id = Some(id);
        self
    }

    /// Validates every field, including those assigned directly. Recording calls this first, so an
    /// invalid event costs no round trip and leaves the transaction usable.
    ///
    /// # Errors
    /// [`Invalid`] for the first invalid field. This includes JSON that PostgreSQL cannot store:
    /// NUL characters and unpaired surrogates.
    pub fn check(&self) -> Result<(), Invalid> {
        check_text("subject", &self.subject, SUBJECT_BYTES_MAX)?;
        if let Some(key) = &self.key {
            check_text("key", key, KEY_BYTES_MAX)?;
        }
        check_optional_text("tenant", &self.tenant, TENANT_BYTES_MAX)?;

        for (name, value) in &self.headers {
            check_header(name, value)?;
        }
        match &self.payload {
            Payload::Json(text) => check_json("data", text.get()),
            Payload::Bytes { content_type, .. } => check_content_type(content_type),
        }
    }
}

/// Validates a media type.
fn check_content_type(content_type: &str) -> Result<(), Invalid> {
    check_text("content_type", content_type, 255)?;
    match content_type.split_once('/') {
        Some((kind, rest)) if !kind.is_empty() && !rest.is_empty() && !rest.contains('/') => Ok(()),
        _ => Err(Invalid::new("content_type", "must be a media type such as `image/png`")),
    }
}

/// Rejects a malformed or reserved header.
///
/// # Errors
/// [`Invalid`] for the field `headers`.
pub fn check_header(name: &str, value: &str) -> Result<(), Invalid> {
    check_text("headers", name, 128)?;
    let token = |c: char| c.is_ascii_alphanumeric() || "!#$%&'*+-.^_`|~".contains(c);
    if !name.chars().all(token) {
        return Err(Invalid::new("headers", format!("`{name}` is not a valid header name")));
    }

    let lower = name.to_ascii_lowercase();
    let reserved = [RESERVED_HEADER_PREFIX, "webhook-", "ce-"];
    if lower == "content-type" || reserved.iter().any(|prefix| lower.starts_with(prefix)) {
        return Err(Invalid::new("headers", format!("`{name}` is reserved")));
    }
    check_optional_text("headers", value, HEADERS_BYTES_MAX)
}

/// A recorded event, as handlers and sinks receive it.
#[derive(Debug, Clone)]
pub struct Event {
    /// The id: a UUIDv7 unless the caller supplied one.
    pub id: Uuid,
    /// The sequence number, in recording order; gaps are normal.
    pub seq: i64,
    /// The tenant; empty in a single-tenant application.
    pub tenant: String,
    /// What happened, such as `order.placed`.
    pub event_type: String,
    /// What the event is about, such as `order:42`.
    pub subject: String,
    /// The ordering key, which is the subject unless the event was recorded with another.
    pub key: String,
    /// When it was recorded, by the database's clock.
    pub occurred_at: OffsetDateTime,
    /// The payload. Read JSON with [`Event::data`].
    pub payload: Payload,
    /// The headers that were recorded with it.
    pub headers: Headers,
}

impl Event {
    /// Deserializes the JSON payload, as in `let order: Order = delivery.event.data()?`.
    ///
    /// In a handler, `?` turns a mismatch into a retry. That is usually right, because during a
    /// deployment a newer worker may understand the payload.
    ///
    /// # Errors
    /// A [`serde_json::Error`] when the payload is bytes or does not fit `T`.
    pub fn data<T: DeserializeOwned>(&self) -> Result<T, serde_json::Error> {
        match &self.payload {
            Payload::Json(text) => serde_json::from_str(text.get()),
            Payload::Bytes { content_type, .. } => Err(serde::de::Error::custom(format!(
                "the event carries bytes of type {content_type}, not JSON"
            ))),
        }
    }

    /// Returns the name of the fleet's database from which a sink got this event, or `None` outside
    /// a fleet. The event carries it in the header `postrider-database`.
    ///
    /// A handler's event has no such header. Ask its `Delivery` instead.
    #[must_use]
    pub fn database(&self) -> Option<&str> {
        self.headers.get(DATABASE_HEADER).map(String::as_str)
    }
}

impl Serialize for Event {
    /// Writes the format used by `tail`, `events show` and the API: a JSON payload as `data`, any
    /// other payload as a hex-encoded `body` with its `content_type`.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("id", &self.id)?;
        map.serialize_entry("seq", &self.seq)?;
        map.serialize_entry("tenant", &self.tenant)?;
        map.serialize_entry("type", &self.event_type)?;
        map.serialize_entry("subject", &self.subject)?;
        map.serialize_entry("key", &self.key)?;
        map.serialize_entry("occurred_at", &Rfc3339(self.occurred_at))?;

        match &self.payload {
            Payload::Json(text) => map.serialize_entry("data", text)?,
            Payload::Bytes { content_type, body } => {
                map.serialize_entry("content_type", content_type)?;
                map.serialize_entry("body", &hex(body))?;
            }
        }
        map.serialize_entry("headers", &self.headers)?;
        map.end()
    }
}

/// The JSON representation of an event.
#[cfg(feature = "openapi")]
#[derive(utoipa::ToSchema)]
#[schema(as = Event)]
#[expect(dead_code, reason = "only the schema generator reads the fields")]
struct EventShape {
    /// The id: a UUIDv7 unless the caller supplied one.
    id: Uuid,
    /// The sequence number, in recording order; gaps are normal.
    seq: i64,
    /// The tenant; empty in a single-tenant application.
    tenant: String,
    /// The type.
    #[schema(example = "order.placed")]
    r#type: String,
    /// What the event is about.
    subject: String,
    /// The ordering key.
    key: String,
    /// When it was recorded, by the database's clock.
    occurred_at: OffsetDateTime,
    /// The payload, if it is JSON.
    #[schema(required = false)]
    data: serde_json::Value,
    /// The media type of a non-JSON payload.
    #[schema(required = false, nullable = false)]
    content_type: Option<String>,
    /// A non-JSON payload, hex-encoded.
    #[schema(required = false, nullable = false)]
    body: Option<String>,
    /// Extra headers.
    headers: std::collections::BTreeMap<String, String>,
}

#[cfg(feature = "openapi")]
impl utoipa::PartialSchema for Event {
    fn schema() -> utoipa::openapi::RefOr<utoipa::openapi::Schema> {
        EventShape::schema()
    }
}

#[cfg(feature = "openapi")]
impl utoipa::ToSchema for Event {}

#[derive(Serialize, Deserialize)]
struct Rfc3339(#[serde(with = "time::serde::rfc3339")] OffsetDateTime);

fn hex(bytes: &[u8]) -> String {
    use std::fmt::Write as _;
    bytes.iter().fold(String::with_capacity(bytes.len() * 2), |mut text, byte| {
        // Writing to a String cannot fail.
        let _ = write!(text, "{byte:02x}");
        text
    })
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    /// An event about an order.
    pub(crate) fn sample() -> Event {
        Event {
            id: Uuid::nil(),
            seq: 1,
            tenant: String::new(),
            event_type: "order.placed".into(),
            subject: "order:1".into(),
            key: "order:1".into(),
            occurred_at: OffsetDateTime::UNIX_EPOCH,
            payload: json("{}"),
            headers: Headers::new(),
        }
    }

    /// Wraps JSON text in a payload.
    pub(crate) fn json(text: &str) -> Payload {
        Payload::Json(RawValue::from_string(text.to_owned()).expect("JSON"))
    }

    #[test]
    fn errors_name_the_invalid_field() {
        let event = || NewEvent::new("a.b", "s").expect("valid");
        assert_eq!(NewEvent::new("a.b", "").unwrap_err().field(), "subject");
        assert_eq!(NewEvent::new("a.b", "x\0").unwrap_err().field(), "subject");
        assert_eq!(NewEvent::new("a.b", "x".repeat(1025)).unwrap_err().field(), "subject");
        assert_eq!(event().key("").unwrap_err().field(), "key");
        assert_eq!(event().tenant("t\n").unwrap_err().field(), "tenant");
        for name in ["Webhook-Id", "ce-id", "postrider-x", "Content-Type", "a b", ""] {
            assert_eq!(event().header(name, "v").unwrap_err().field(), "headers", "{name}");
        }
        assert!(event().header("x", "a\r\nb: c").is_err());
        for media_type in ["png", "image/", "/png", "a/b/c", ""] {
            let rejected = event().bytes(media_type, vec![1]).unwrap_err();
            assert_eq!(rejected.field(), "content_type", "{media_type}");
        }
    }

    #[test]
    fn check_validates_directly_assigned_fields() {
        let rejected = |change: fn(&mut NewEvent)| {
            let mut event = NewEvent::new("a.b", "s").expect("valid");
            assert!(event.check().is_ok());
            change(&mut event);
            event.check().expect_err("the field is invalid").field()
        };
        assert_eq!(rejected(|event| event.subject.clear()), "subject");
        assert_eq!(rejected(|event| event.key = Some(String::new())), "key");
        assert_eq!(rejected(|event| event.tenant = "\n".into()), "tenant");
        assert_eq!(
            rejected(|event| drop(event.headers.insert("ce-id".into(), "1".into()))),
            "headers"
        );
        let bytes = |event: &mut NewEvent| {
            event.payload = Payload::Bytes { content_type: "png".into(), body: vec![] };
        };
        assert_eq!(rejected(bytes), "content_type");
        let nul = |event: &mut NewEvent| event.payload = Payload::json("\0").expect("JSON");
        assert_eq!(rejected(nul), "data");
    }

    #[test]
    fn the_digits_of_json_numbers_survive_serializing_an_event() {
        let text = r#"{"n":18446744073709551617,"d":0.1234567890123456789}"#;
        let event = Event { payload: json(text), ..sample() };
        let line = serde_json::to_string(&event).expect("serializes");
        assert!(line.contains(text), "{line}");
    }
}
