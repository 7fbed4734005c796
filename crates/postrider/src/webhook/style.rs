//! An endpoint's style: the headers and the body that its receiver knows from another sender.
//!
//! The style's headers are sent beside those of Standard Webhooks and made with the same secrets.
//! So a receiver can change over at any time, and a rotation replaces a leaked secret in both.

use std::collections::BTreeMap;

use postrider_http_client::{HeaderMap, HeaderName, HeaderValue};
use postrider_webhook::{Encoding, HmacScheme, stripe_signature};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::endpoint::is_reserved;
use super::login::TOKEN_URL;
use super::{Content, SecretText, hmac, refused};
use crate::Error;
use crate::fields::{STYLE, Values};

/// The settings that describe a signature, each with the presets that take it.
const OF_SIGNATURE: [(&str, &[&str]); 7] = [
    ("signature_header", &["hmac", "stripe", "github"]),
    ("signature_prefix", &["hmac"]),
    ("signature_encoding", &["hmac"]),
    ("algorithm", &["hmac"]),
    ("signed_content", &["hmac"]),
    ("timestamp_header", &["hmac"]),
    ("timestamp_unit", &["hmac", "stripe"]),
];

/// The defaults of the presets: preset, key and value.
const DEFAULTS: [(&str, &str, &str); 8] = [
    ("svix", "signature_header", "svix-signature"),
    ("svix", "timestamp_header", "svix-timestamp"),
    ("svix", "id_header", "svix-id"),
    ("stripe", "signature_header", "stripe-signature"),
    ("github", "signature_header", "x-hub-signature-256"),
    ("github", "signature_prefix", "sha256="),
    ("github", "id_header", "x-github-delivery"),
    ("github", "type_header", "x-github-event"),
];

/// The settings of a style, by key. Empty for an endpoint without one.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct StyleSettings(BTreeMap<String, String>);

impl StyleSettings {
    /// Takes the style from an endpoint's settings.
    pub(crate) fn of(values: &Values) -> Self {
        let all = STYLE.fields().map(|field| (field.key, values.text(field.key)));
        let set = all.filter(|(_, text)| !text.is_empty());
        Self(set.map(|(key, text)| (key.to_owned(), text.to_owned())).collect())
    }

    /// Puts the style into an endpoint's settings.
    pub(crate) fn write_to(&self, values: &mut Values) {
        STYLE.fields().for_each(|field| values.set(field.key, self.0.get(field.key).cloned()));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn with_defaults(&self) -> Values {
        let mut values = Values::new(&STYLE);
        self.write_to(&mut values);
        for (preset, key, default) in DEFAULTS {
            if values.text("preset") == preset && values.get(key).is_null() {
                values.set(key, default);
            }
        }
        values
    }
}

/// A style, ready for requests. The default changes nothing.
#[derive(Debug, Default)]
pub(crate) struct Style {
    pub(crate) omits_envelope: bool,
    is_in_milliseconds: bool,
    headers: Vec<StyleHeader>,
}

#[derive(Debug)]
struct StyleHeader {
    /// The setting that names the header.
    key: &'static str,
    name: HeaderName,
    content: HeaderContent,
}

#[derive(Debug)]
enum HeaderContent {
    Id,
    Type,
    Timestamp,
    StandardSignatures,
    StripeSignatures,
    Hmac(HmacScheme, Encoding),
}

impl Style {
    pub(crate) fn new(settings: &StyleSettings) -> Result<Self, Error> {
        if settings.is_empty() {
            return Ok(Self::default());
        }

        let values = &settings.with_defaults();
        let is_base64 = values.text("signature_encoding") == "base64";
        let encoding = if is_base64 { Encoding::Base64 } else { Encoding::Hex };
        let signature = match values.text("preset") {
            "" | "svix" => HeaderContent::StandardSignatures,
            "stripe" => HeaderContent::StripeSignatures,
            "github" | "hmac" => HeaderContent::Hmac(hmac::scheme(values)?, encoding),
            _ => return Err(refused("preset", "is unknown to this version")),
        };

        let mut headers = Vec::new();
        for (key, content) in [
            ("signature_header", signature),
            ("timestamp_header", HeaderContent::Timestamp),
            ("id_header", HeaderContent::Id),
            ("type_header", HeaderContent::Type),
        ] {
            if let Some(name) = hmac::header_name(values, key)? {
                headers.push(StyleHeader { key, name, content });
            }
        }

        Ok(Self {
            omits_envelope: values.text("envelope") == "none",
            is_in_milliseconds: values.text("timestamp_unit") == "ms",
            headers,
        })
    }

    pub(super) fn header_names(&self) -> impl Iterator<Item = &str> {
        self.headers.iter().map(|header| header.name.as_str())
    }

    /// Returns whether a header has a signature that covers no time, and so stays valid for ever.
    pub(super) fn never_expires(&self, name: &str) -> bool {
        self.headers.iter().any(|header| match &header.content {
            HeaderContent::Hmac(scheme, _) => {
                header.name == name && scheme.timestamp_header.is_none()
            }
            _ => false,
        })
    }

    /// Adds the style's headers to those of a signed request. The current secret comes first.
    pub(super) fn add_to(
        &self,
        headers: &mut HeaderMap,
        content: &Content,
        secrets: &[SecretText],
    ) {
        if self.headers.is_empty() {
            return;
        }

        let standard = |name: &str| String::from_utf8_lossy(headers[name].as_bytes()).into_owned();
        let signatures = standard("webhook-signature");
        let zeros = if self.is_in_milliseconds { "000" } else { "" };
        let timestamp = standard("webhook-timestamp") + zeros;

        let secrets = Vec::from_iter(secrets.iter().map(|secret| secret.0.as_str()));
        // A header with room for one signature keeps the secret that the receiver already has,
        // until the overlap of a rotation ends.
        let oldest = secrets.last().expect("a loaded endpoint has a secret");

        let body = &content.body;
        for header in &self.headers {
            let text = match &header.content {
                HeaderContent::Id => content.id.clone(),
                HeaderContent::Type => content.message_type.clone(),
                HeaderContent::Timestamp => timestamp.clone(),
                HeaderContent::StandardSignatures => signatures.clone(),
                HeaderContent::StripeSignatures => stripe_signature(&secrets, &timestamp, body),
                HeaderContent::Hmac(scheme, encoding) => {
                    scheme.sign(oldest, &timestamp, body, *encoding)
                }
            };
            let value =
                HeaderValue::try_from(text.into_bytes()).expect("types and prefixes are printable");
            headers.insert(&header.name, value);
        }
    }
}

/// Validates the style among an endpoint's settings, and normalizes it.
pub(crate) fn check(values: &mut Values) -> Result<(), Error> {
    let settings = StyleSettings::of(values);
    settings.write_to(values);

    check_preset(values)?;
    match problem(values) {
        Some((key, problem)) => Err(refused(key, problem)),
        None => check_header_names(&Style::new(&settings)?, values),
    }
}

/// Rejects a setting of the signature that the preset does not take.
pub(super) fn check_preset(values: &Values) -> Result<(), Error> {
    for (key, presets) in OF_SIGNATURE {
        if !values.get(key).is_null() && !presets.contains(&values.text("preset")) {
            return Err(refused(key, &format!("is only for the preset {}", presets.join(" or "))));
        }
    }
    Ok(())
}

/// Returns the first setting that does not fit the others, and what is wrong with it.
fn problem(values: &Values) -> Option<(&'static str, &'static str)> {
    let has = |key| !values.get(key).is_null();
    let preset = values.text("preset");
    let prefix = values.text("signature_prefix");

    if values.text("signing") == "ed25519" && !matches!(preset, "" | "svix") {
        Some(("preset", "needs a shared secret, but the endpoint signs with ed25519"))
    } else if has("envelope") && values.text("format") != "standard" {
        Some(("format", "must be `standard` while the envelope is `none`"))
    } else if preset == "svix" && has("id_header") {
        Some(("id_header", "is always svix-id with the preset svix"))
    } else if preset == "hmac" && has("timestamp_unit") && !has("timestamp_header") {
        Some(("timestamp_unit", "needs a timestamp header"))
    } else if prefix.starts_with(' ') || !prefix.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
        Some(("signature_prefix", "must be printable ASCII, and not begin with a space"))
    } else if prefix.contains("{timestamp}") {
        Some(("signature_prefix", "is sent as it is; for `t=…,v1=…` use the preset stripe"))
    } else {
        None
    }
}

/// Rejects a header that would replace another one, or be replaced.
fn check_header_names(style: &Style, values: &Values) -> Result<(), Error> {
    let custom = values.get("headers").as_object().into_iter().flatten();
    let mut taken = Vec::from_iter(custom.map(|(name, _)| name.as_str()));
    if !values.text(TOKEN_URL).is_empty() {
        taken.push("authorization");
    }

    for header in &style.headers {
        let name = header.name.as_str();
        // Senders had names such as `webhook-signature` before the standard took them.
        let is_in_its_role = name.strip_prefix("webhook-") == header.key.strip_suffix("_header");
        if is_reserved(name) && !is_in_its_role {
            return Err(refused(header.key, &format!("`{name}` is set by Postrider")));
        }
        if taken.iter().any(|other| other.eq_ignore_ascii_case(name)) {
            return Err(refused(header.key, &format!("another setting also sends `{name}`")));
        }
        taken.push(name);
    }
    Ok(())
}

/// Completes an update that removes the preset, by removing the description of its signature.
pub(crate) fn with_removals(mut given: Values) -> Values {
    let ends_preset = given.has("preset") && given.get("preset").is_null();
    for (key, _) in OF_SIGNATURE {
        if ends_preset && !given.has(key) {
            given.set(key, Value::Null);
        }
    }
    given
}
