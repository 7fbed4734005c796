//! An endpoint's settings as [`Values`], and the rule for updating its headers.
//!
//! Only a caller who knows the header values can direct them to a new URL. On a shared host,
//! another path may be somebody else's.

use std::collections::BTreeMap;

use postrider_http_client::{Guard, Target};
use serde_json::{Value, json};

use super::endpoint::{Endpoint, EndpointSettings, Signing, refused};
use crate::Error;
use crate::fields::{Described, Description, ENDPOINT, ENDPOINT_UPDATE, FieldKind, Values};

/// The keys of [`EndpointSettings`], a released struct that cannot gain fields.
const TYPED: [&str; 10] = [
    "url",
    "description",
    "types",
    "subjects",
    "filter",
    "headers",
    "format",
    "permanent_statuses",
    "running_max",
    "rate",
];

/// Whether the caller of an update knows the header values that the endpoint will have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Headers {
    /// The caller may read them, or has replaced them.
    Known,
    /// The caller does not know them, so they stay tied to their URL.
    Sealed,
}

impl Headers {
    /// Rejects an update that would send header values unknown to the caller to another URL.
    pub(crate) fn check(self, before: &Values, after: &Values, guard: &Guard) -> Result<(), Error> {
        let (from, to) = (before.text("url"), after.text("url"));
        let url = |url| Target::parse(url, guard).ok().map(|target| target.as_str().to_owned());
        let names = FieldKind::Headers.format(after.get("headers")).join(", ");
        if self == Self::Known || names.is_empty() || from == to || url(from) == url(to) {
            return Ok(());
        }
        let problem = format!("the URL has changed: re-enter all headers ({names}) or remove them");
        Err(refused("headers", &problem))
    }
}

impl Endpoint {
    /// Returns the settings for display. Each header's value is null.
    #[doc(hidden)]
    #[must_use]
    pub fn values(&self) -> Values {
        let mut values = Values::of(&ENDPOINT, &json!(self));
        let signing = if self.public_key.is_some() { Signing::Ed25519 } else { Signing::Hmac };
        values.set("signing", json!(signing));
        values.set("rate", json!(self.own_rate));
        values.set("headers", Value::from_iter(self.header_names.iter().map(|name| (name, ()))));
        values
    }

    /// Returns the label, which the tenant can see and set in the portal.
    #[must_use]
    pub fn label(&self) -> Option<&str> {
        self.other_settings.get("label")?.as_str()
    }

    /// Returns the text about the endpoint that the tenant can see and set in the portal.
    #[must_use]
    pub fn tenant_description(&self) -> Option<&str> {
        self.other_settings.get("tenant_description")?.as_str()
    }

    /// Formats the receiver's own rate limit if it is the stricter one, and is empty otherwise.
    #[doc(hidden)]
    #[must_use]
    pub fn receiver_rate(&self) -> String {
        FieldKind::Rate.format(&json!(self.rate.filter(|_| self.rate != self.own_rate))).concat()
    }

    /// Returns the settings that an update starts from.
    pub(crate) fn values_with(&self, headers: &BTreeMap<String, String>) -> Values {
        let mut values = self.values();
        values.set("headers", json!(headers));
        // An endpoint that predates a limit is clamped to it by its next update.
        for field in ENDPOINT.fields() {
            if let FieldKind::Number(_, max) = field.kind {
                values.set(field.key, values.get(field.key).as_i64().map(|number| number.min(max)));
            }
        }
        values
    }

    /// Takes the settings without a struct field from a table row in JSON.
    pub(crate) fn other_settings(row: &Value) -> BTreeMap<String, Value> {
        let others = ENDPOINT_UPDATE.fields().filter(|field| !TYPED.contains(&field.key));
        others.map(|field| (field.key.to_owned(), row[field.key].clone())).collect()
    }
}

impl EndpointSettings {
    /// Converts a complete set of values.
    pub(crate) fn of(values: &Values) -> Result<Self, Error> {
        serde_json::from_value(values.to_json()).map_err(|e| refused("settings", &e.to_string()))
    }

    pub(crate) fn values(&self) -> Values {
        Values::of(&ENDPOINT, &json!(self))
    }
}

impl Described for Endpoint {
    const DESCRIPTION: &'static Description = &ENDPOINT;
}

impl Described for EndpointSettings {
    const DESCRIPTION: &'static Description = &ENDPOINT_UPDATE;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_update_preserves_concurrent_changes_to_other_fields() {
        let before = EndpointSettings::new("https://a.example/", ["**"]).expect("valid");
        let after = EndpointSettings { running_max: 5, filter: None, ..before.clone() };
        let current = EndpointSettings {
            url: "https://b.example/".to_owned(),
            filter: Some("$.data".to_owned()),
            running_max: 2,
            ..before.clone()
        };
        let merged = current.values().with(&after.values().changed_from(&before.values()));
        let expected = EndpointSettings { running_max: 5, ..current };
        assert_eq!(EndpointSettings::of(&merged).unwrap(), expected);
    }

    #[test]
    fn hidden_headers_stay_with_their_url() {
        let guard = Guard::default();
        let at = |url: &str| {
            Values::of(&ENDPOINT, &json!({ "url": url, "headers": { "authorization": "x" } }))
        };
        let before = at("https://a.example/hooks");
        let check = |access: Headers, url: &str| access.check(&before, &at(url), &guard);
        for same in ["https://a.example/hooks", "https://A.example:443/hooks"] {
            assert!(check(Headers::Sealed, same).is_ok(), "{same}");
        }
        for other in [
            "https://b.example/hooks",
            "http://a.example/hooks",
            "https://a.example/v2",
            "https://a.example/hooks?to=me",
        ] {
            let refused = check(Headers::Sealed, other).expect_err(other);
            assert!(refused.to_string().contains("authorization"), "{refused}");
            assert!(check(Headers::Known, other).is_ok());
        }
        let mut bare = at("https://b.example/");
        bare.set("headers", json!({}));
        assert!(Headers::Sealed.check(&before, &bare, &guard).is_ok());
    }
}
