//! An endpoint's settings as [`Values`], and the rule for updating its secrets.
//!
//! Only a caller who knows the header values and the login's secrets can direct them to a new URL.
//! A new path counts as a new URL too, because on a shared host it may be somebody else's.

use std::collections::BTreeMap;

use postrider_http_client::{Guard, Target};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::endpoint::{Endpoint, EndpointSettings, Signing, refused};
use super::login::{LoginSettings, TOKEN_URL};
use super::style::StyleSettings;
use crate::Error;
use crate::fields::{
    Described, Description, ENDPOINT, ENDPOINT_UPDATE, Field, FieldKind, LOGIN, Values,
};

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

/// The part of an endpoint's settings that is stored as one encrypted document.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct SealedSettings {
    /// Stored beside the headers, under a key that no header can have.
    #[serde(rename = ":login", default, skip_serializing_if = "LoginSettings::is_empty")]
    pub(crate) login: LoginSettings,
    /// Not secret, but stored endpoints have it here, and the previous release sends by it.
    #[serde(rename = ":style", default, skip_serializing_if = "StyleSettings::is_empty")]
    pub(crate) style: StyleSettings,
    #[serde(flatten)]
    pub(crate) headers: BTreeMap<String, String>,
}

impl SealedSettings {
    pub(crate) fn of(values: &Values) -> Result<Self, Error> {
        Ok(Self {
            login: LoginSettings::of(values),
            style: StyleSettings::of(values),
            headers: values.typed("headers")?,
        })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.login.is_empty() && self.style.is_empty() && self.headers.is_empty()
    }
}

/// Which of an endpoint's secrets the caller of an update knows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SecretAccess {
    /// The caller has the master key, and may read them all.
    Known,
    /// The caller knows only those in the update. The others stay tied to their URLs.
    Sealed,
}

impl SecretAccess {
    /// Rejects an update that would use secrets unknown to the caller at another URL.
    pub(crate) fn check(
        self,
        before: &Values,
        changes: &Values,
        guard: &Guard,
    ) -> Result<(), Error> {
        if self == Self::Known {
            return Ok(());
        }

        let url = |url| Target::parse(url, guard).ok();
        let moves = |key| {
            let from = before.text(key);
            let to = changes.text(key);
            !to.is_empty() && from != to && url(from) != url(to)
        };

        let is_unknown = |field: &&Field| field.kind.is_sealed() && !changes.has(field.key);
        for field in ENDPOINT_UPDATE.fields().filter(is_unknown) {
            let names = field.kind.format(before.get(field.key)).join(", ");
            let problem = match field.kind {
                _ if names.is_empty() => continue,
                FieldKind::Headers if moves("url") => {
                    &format!("the URL has changed: re-enter all headers ({names}) or remove them")
                }
                FieldKind::Headers => continue,
                _ if moves("url") => "the URL has changed: enter it again, or remove the login",
                _ if moves(TOKEN_URL) => "the token URL has changed: enter it again",
                _ => continue,
            };
            return Err(refused(field.key, problem));
        }
        Ok(())
    }
}

impl Endpoint {
    /// Returns the settings for display. Each header's value is null, and a secret is `true`.
    #[doc(hidden)]
    #[must_use]
    pub fn values(&self) -> Values {
        let mut values = Values::of(&ENDPOINT, &json!(self));
        let signing = if self.public_key.is_some() { Signing::Ed25519 } else { Signing::Hmac };
        values.set("signing", json!(signing));
        values.set("rate", json!(self.own_rate));
        values.set("headers", Value::from_iter(self.header_names.iter().map(|name| (name, ()))));
        for field in LOGIN.fields().filter(|f| self.login_secrets.iter().any(|key| key == f.key)) {
            values.set(field.key, true);
        }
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

    /// Returns whether the preset's header has room for only one signature, which during a rotation
    /// is that of the old secret.
    #[doc(hidden)]
    #[must_use]
    pub fn has_single_signature(&self) -> bool {
        matches!(self.values().text("preset"), "github" | "hmac")
    }

    /// Formats the receiver's own rate limit if it is the stricter one, and is empty otherwise.
    #[doc(hidden)]
    #[must_use]
    pub fn receiver_rate(&self) -> String {
        FieldKind::Rate.format(&json!(self.rate.filter(|_| self.rate != self.own_rate))).concat()
    }

    /// Returns the settings that the update `given` starts from. If the master key of the `sealed`
    /// ones is missing, the update must give or reset each secret. The row has all the rest.
    pub(crate) fn values_before(
        &self,
        sealed: Result<SealedSettings, Error>,
        given: &Values,
    ) -> Result<Values, Error> {
        let error = match sealed {
            Err(error) if error.field() == Some("master_key") => error,
            sealed => return Ok(self.values_with(&sealed?)),
        };

        let headers = (!self.header_names.is_empty()).then_some("headers");
        let lost = Vec::from_iter(
            headers.into_iter().chain(self.login_secrets.iter().map(String::as_str)),
        );
        if !lost.iter().all(|key| given.has(key)) {
            let lost = lost.join(", ");
            return Err(error.with_hint(format!(
                "add the missing key; if it is lost, give or reset these in one update: {lost}"
            )));
        }

        let shown = self.values();
        Ok(self.values_with(&SealedSettings {
            login: LoginSettings::of(&shown),
            style: StyleSettings::of(&shown),
            headers: BTreeMap::new(),
        }))
    }

    /// Returns the settings, including the `sealed` ones.
    pub(crate) fn values_with(&self, sealed: &SealedSettings) -> Values {
        let mut values = self.values();
        values.set("headers", json!(sealed.headers));
        sealed.login.write_to(&mut values);
        sealed.style.write_to(&mut values);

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
        let is_other = |field: &&Field| !TYPED.contains(&field.key) && !field.kind.is_sealed();
        let others = ENDPOINT_UPDATE.fields().filter(is_other);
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
        let at = |url: &str| Values::of(&ENDPOINT, &json!({ "url": url }));
        let mut before = at("https://a.example/hooks");
        before.set("headers", json!({ "authorization": "x" }));
        let check = |access: SecretAccess, url: &str| access.check(&before, &at(url), &guard);
        for same in ["https://a.example/hooks", "https://A.example:443/hooks"] {
            assert!(check(SecretAccess::Sealed, same).is_ok(), "{same}");
        }
        for other in [
            "https://b.example/hooks",
            "http://a.example/hooks",
            "https://a.example/v2",
            "https://a.example/hooks?to=me",
        ] {
            let refused = check(SecretAccess::Sealed, other).expect_err(other);
            assert!(refused.to_string().contains("authorization"), "{refused}");
            assert!(check(SecretAccess::Known, other).is_ok());
        }
        let mut bare = at("https://b.example/");
        bare.set("headers", json!({}));
        assert!(SecretAccess::Sealed.check(&before, &bare, &guard).is_ok());
    }
}
