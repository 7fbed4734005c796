//! Builds the messages for SQS and SNS, which allow ten attributes and only the text of XML.
//!
//! A fixed few attributes are message attributes, so that filters and consumers can rely on them.
//! All others, and the event's headers, share one attribute as a JSON object. A body that is not
//! allowed text is sent in Base64.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use postrider_core::Outgoing;
use postrider_core::cloudevents::{Envelope, header_value};

use crate::login::sha256_hex;

/// The largest message that a queue or topic can be configured to take.
const BYTES_MAX: usize = 1024 * 1024;
/// The maximum length of a message group id.
const GROUP_BYTES_MAX: usize = 128;
/// The data type of every attribute. It counts towards the size.
const DATA_TYPE: &str = "String";
/// The attribute that marks a body in Base64.
const ENCODING: &str = "content-transfer-encoding";
/// The attribute that contains all attributes and headers that are not in [`SEPARATE`].
const OTHERS: &str = "postrider-attributes";
/// The attributes that are sent separately. With [`OTHERS`], they are the ten allowed.
const SEPARATE: [&str; 9] = [
    "content-type",
    ENCODING,
    "ce-specversion",
    "ce-id",
    "ce-source",
    "ce-type",
    "ce-subject",
    "ce-tenant",
    "traceparent",
];

/// One entry of a request.
pub(crate) struct Message {
    pub(crate) body: String,
    /// The attributes, all of the type `String`.
    pub(crate) attributes: Vec<(&'static str, String)>,
    /// The message group id and the deduplication id, for a FIFO destination.
    pub(crate) fifo: Option<(String, String)>,
}

impl Message {
    /// Builds an event's message, or explains why it can never be sent.
    pub(super) fn of(
        outgoing: &Outgoing,
        envelope: &Envelope,
        is_fifo: bool,
    ) -> Result<Self, String> {
        let message = envelope.message(&outgoing.event, outgoing.is_replay);
        if message.body.is_empty() {
            return Err("the payload is empty, which AWS refuses; use format=structured".to_owned());
        }

        let mut all = BTreeMap::from([("content-type".to_owned(), message.content_type)]);
        for (name, value) in message.headers {
            // Prefix headers that could be mistaken for attributes.
            let is_taken = name.starts_with("ce-") || name == "content-type" || name == ENCODING;
            all.insert(format!("{}{name}", if is_taken { "header-" } else { "" }), value);
        }
        all.extend(message.attributes.iter().map(|(name, value)| (format!("ce-{name}"), &**value)));

        let body = match std::str::from_utf8(&message.body) {
            Ok(text) if is_allowed(text) => text.to_owned(),
            _ => {
                all.insert(ENCODING.to_owned(), "base64");
                BASE64_STANDARD.encode(&message.body)
            }
        };

        let mut attributes = Vec::new();
        for name in SEPARATE {
            if all.get(name).is_some_and(|value| is_allowed(value)) {
                attributes.extend(all.remove(name).map(|value| (name, value.to_owned())));
            }
        }

        if !all.is_empty() {
            // JSON escapes all other characters that are not allowed.
            let json = serde_json::json!(all).to_string();
            let json = json.replace('\u{FFFE}', "\\ufffe").replace('\u{FFFF}', "\\uffff");
            attributes.push((OTHERS, json));
        }

        let fifo = is_fifo.then(|| (group_id(&outgoing.event.key), deduplication_id(outgoing)));
        let message = Self { body, attributes, fifo };
        match message.bytes() {
            ..=BYTES_MAX => Ok(message),
            bytes => Err(format!("the message has {bytes} bytes; AWS allows {BYTES_MAX}")),
        }
    }

    /// Returns the size as AWS counts it.
    pub(super) fn bytes(&self) -> usize {
        let sizes = self.attributes.iter().map(|(name, value)| name.len() + value.len());
        self.body.len() + sizes.sum::<usize>() + self.attributes.len() * DATA_TYPE.len()
    }
}

/// Returns whether a body or an attribute may have this value.
fn is_allowed(text: &str) -> bool {
    let is_xml = |c| matches!(c, '\t' | '\n' | '\r' | ' '..='\u{FFFD}' | '\u{10000}'..);
    !text.is_empty() && text.chars().all(is_xml)
}

/// Returns the key with the characters escaped that a group id cannot have, or else its hash.
fn group_id(key: &str) -> String {
    let escaped = header_value(key);
    if (1..=GROUP_BYTES_MAX).contains(&escaped.len()) {
        escaped
    } else {
        sha256_hex(key.as_bytes())
    }
}

/// Returns an id that is the same for the attempts of a delivery, and differs between deliveries.
fn deduplication_id(outgoing: &Outgoing) -> String {
    let occasion = match (outgoing.is_replay, outgoing.replay_id()) {
        (false, _) => String::new(),
        (true, Some(id)) => id.to_string(),
        // Nothing tells two manual redeliveries apart, and a duplicate is better than a loss.
        (true, None) => uuid::Uuid::new_v4().to_string(),
    };
    sha256_hex(format!("{}:{occasion}:{}", outgoing.event.id, outgoing.sender()).as_bytes())
}
