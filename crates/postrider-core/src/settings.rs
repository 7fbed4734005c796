//! The settings of a sink: named strings, which may contain secrets.
//!
//! [`SinkType`](crate::SinkType) validates them. `Debug` and `Serialize` print [`HIDDEN`] in place
//! of URL credentials and of values whose name matches [`is_secret`]. Use [`Settings::to_stored`]
//! to serialize them with their secrets.

use std::collections::BTreeMap;
use std::fmt;
use std::net::IpAddr;

use serde::de::{Deserializer, Error as _};
use serde::{Deserialize, Serialize, Serializer};

/// The prefix of a value that is encrypted with a master key.
pub const SEALED: &str = "sealed:";
/// The placeholder for a redacted secret.
pub const HIDDEN: &str = "***";
/// The maximum number of settings per subscription, and the maximum value length in bytes.
const SETTINGS_MAX: usize = 64;
const VALUE_BYTES_MAX: usize = 16 * 1024;

/// The settings of one subscription's sink.
///
/// ```
/// # use postrider_core::Settings;
/// let url = "nats://app:secret@broker:4222";
/// let settings = Settings::from([("url", url), ("subject", "orders")]);
/// assert_eq!(settings.text("subject"), "orders");
/// assert!(format!("{settings:?}").contains("nats://***@broker:4222"));
/// ```
#[derive(Clone, PartialEq, Eq, Default)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Settings(BTreeMap<String, String>);

/// Whether a setting of this name contains a secret.
#[must_use]
pub fn is_secret(name: &str) -> bool {
    ["password", "token", "secret", "credentials"].iter().any(|word| name.ends_with(word))
}

/// Whether a setting contains a secret, judging by its name or by credentials in a URL.
#[must_use]
pub fn holds_secret(name: &str, value: &str) -> bool {
    !value.is_empty() && (is_secret(name) || !logins(name, value).is_empty())
}

/// The login of one broker URL as it was typed, such as `app:secret`.
///
/// A password may contain unescaped delimiters, so the login ends at the last `@`, unless that `@`
/// belongs to an AMQP virtual host.
#[must_use]
pub fn broker_login(url: &str) -> Option<&str> {
    let (scheme, rest) = url.trim().split_once("://")?;

    let (authority, path) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    let has_virtual_host = matches!(scheme, "amqp" | "amqps") && is_virtual_host(authority, path);
    let searched = if has_virtual_host { authority } else { rest };
    searched.rsplit_once('@').map(|(login, _)| login)
}

/// Whether `path` is a virtual host, rather than the rest of a password followed by the server.
fn is_virtual_host(authority: &str, path: &str) -> bool {
    let server = authority.rsplit('@').next().unwrap_or_default();
    let with_port = server.rsplit_once(':').filter(|(_, port)| port.parse::<u16>().is_ok());
    let host = with_port.map_or(server, |(host, _)| host);

    let is_address = host == "localhost" || host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
    let is_name =
        !host.is_empty() && host.chars().all(|c| c.is_alphanumeric() || "-._".contains(c));
    let has_login_and_port = authority.contains('@') && with_port.is_some();

    let names_another_server = path.rsplit_once('@').is_some_and(|(before, after)| {
        let after = after.split('?').next().unwrap_or_default();
        before.contains(['?', '#']) || after.contains([':', '/'])
    });

    path.starts_with('/')
        && (is_address || is_name && (has_login_and_port || !names_another_server))
}

impl Settings {
    /// Sets a value and returns the previous one.
    pub fn set(&mut self, name: impl Into<String>, value: impl Into<String>) -> Option<String> {
        self.0.insert(name.into(), value.into())
    }

    /// The value of a setting; empty when it is not set.
    #[must_use]
    pub fn text(&self, name: &str) -> &str {
        self.0.get(name).map_or("", String::as_str)
    }

    /// The value of a validated numeric setting; 0 when it is not set.
    #[must_use]
    pub fn number(&self, name: &str) -> u64 {
        self.text(name).parse().unwrap_or(0)
    }

    /// The value of a validated boolean setting.
    #[must_use]
    pub fn flag(&self, name: &str) -> bool {
        self.text(name) == "true"
    }

    /// Whether there are no settings.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Iterates over the settings in name order, including secrets.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value.as_str()))
    }

    /// Iterates over the settings in name order, with secrets redacted.
    pub fn shown(&self) -> impl Iterator<Item = (&str, String)> {
        let is_hidden =
            |name, value: &str| is_secret(name) && !value.is_empty() || value.starts_with(SEALED);
        self.iter().map(move |(name, value)| {
            if is_hidden(name, value) {
                (name, HIDDEN.to_owned())
            } else {
                (name, redact(value, &logins(name, value)))
            }
        })
    }

    /// Returns the settings for storage, including secrets.
    #[must_use]
    pub fn to_stored(&self) -> BTreeMap<String, String> {
        self.0.clone()
    }

    /// Redacts the secrets of these settings from `text`. Use it on errors from client libraries,
    /// which may echo their configuration.
    #[must_use]
    pub fn scrub(&self, text: &str) -> String {
        let mut secrets: Vec<&str> = Vec::new();
        for (name, value) in self.iter() {
            secrets.extend(is_secret(name).then_some(value));
            for login in logins(name, value) {
                secrets.push(login);
                secrets.extend(login.split_once(':').map(|(_, password)| password));
            }
        }

        // Longest first, so that no secret is left partly visible.
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        redact(text, &secrets)
    }
}

/// The user and password of each URL in a text, such as `app:secret`.
fn logins<'a>(name: &str, text: &'a str) -> Vec<&'a str> {
    let login = |(at, mark): (usize, &str)| {
        let rest = &text[at + mark.len()..];
        if name != "url" {
            let authority = rest.split(['/', '?', '#', ',', ' ']).next()?;
            return authority.rsplit_once('@').map(|(login, _)| login);
        }

        // A comma may be part of a password, unless another URL follows.
        let start = text[..at].rfind(',').map_or(0, |comma| comma + 1);
        let length = rest.find("://").and_then(|next| rest[..next].rfind(','));
        broker_login(&text[start..at + mark.len() + length.unwrap_or(rest.len())])
    };
    text.match_indices("://").filter_map(login).collect()
}

fn redact(text: &str, secrets: &[&str]) -> String {
    let hidden = |text: String, secret: &&str| {
        if secret.is_empty() { text } else { text.replace(secret, HIDDEN) }
    };
    secrets.iter().fold(text.to_owned(), hidden)
}

impl<N: Into<String>, V: Into<String>, const COUNT: usize> From<[(N, V); COUNT]> for Settings {
    fn from(pairs: [(N, V); COUNT]) -> Self {
        pairs.into_iter().collect()
    }
}

impl<N: Into<String>, V: Into<String>> FromIterator<(N, V)> for Settings {
    fn from_iter<I: IntoIterator<Item = (N, V)>>(pairs: I) -> Self {
        Self(pairs.into_iter().map(|(name, value)| (name.into(), value.into())).collect())
    }
}

impl fmt::Debug for Settings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_map().entries(self.shown()).finish()
    }
}

impl Serialize for Settings {
    /// Serializes the settings with secrets redacted.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.shown())
    }
}

impl<'de> Deserialize<'de> for Settings {
    /// Accepts strings, numbers and booleans, and converts them all to strings.
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        #[derive(Deserialize)]
        #[serde(untagged, expecting = "expected a string, a number, true or false")]
        enum Value {
            Text(String),
            Number(serde_json::Number),
            Flag(bool),
        }

        let values = BTreeMap::<String, Value>::deserialize(deserializer)?;
        if values.len() > SETTINGS_MAX {
            return Err(D::Error::custom(format!("there are more than {SETTINGS_MAX} settings")));
        }

        let texts = values.into_iter().map(|(name, value)| match value {
            // An encrypted value is longer than its plaintext.
            Value::Text(text)
                if text.len() > VALUE_BYTES_MAX * if text.starts_with(SEALED) { 2 } else { 1 } =>
            {
                Err(D::Error::custom(format!("`{name}` is longer than {VALUE_BYTES_MAX} bytes")))
            }
            Value::Text(text) => Ok((name, text)),
            Value::Number(number) => Ok((name, number.to_string())),
            Value::Flag(flag) => Ok((name, flag.to_string())),
        });
        texts.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_secrets() -> Settings {
        Settings::from([
            ("url", "amqp://app:s3cr3t@a:5672/%2f,amqp://token@b"),
            ("sasl_password", "hunter2"),
            ("topic", "orders@home"),
        ])
    }

    #[test]
    fn no_way_of_printing_settings_shows_a_secret() {
        let settings = with_secrets();
        let json = serde_json::to_string(&settings).expect("serializes");
        for text in [format!("{settings:?}"), json] {
            for secret in ["s3cr3t", "token", "hunter2", "app:"] {
                assert!(!text.contains(secret), "{text}");
            }
            assert!(text.contains("amqp://***@a:5672/%2f,amqp://***@b"), "{text}");
            assert!(text.contains("orders@home"), "{text}");
        }
        assert_eq!(settings.to_stored()["sasl_password"], "hunter2");
    }

    #[test]
    fn scrub_redacts_secrets_from_client_errors() {
        let error = "login of app:s3cr3t refused: s3cr3t is not hunter2";
        assert_eq!(with_secrets().scrub(error), "login of *** refused: *** is not ***");
    }

    #[test]
    fn numbers_and_booleans_become_strings() {
        let read: Settings = serde_json::from_str(r#"{"a":"x","b":12,"c":true}"#).expect("valid");
        assert_eq!(read, Settings::from([("a", "x"), ("b", "12"), ("c", "true")]));
        assert_eq!((read.number("b"), read.flag("c"), read.text("d")), (12, true, ""));
        assert!(serde_json::from_str::<Settings>(r#"{"a":["x"]}"#).is_err());
    }

    #[test]
    fn a_password_with_unescaped_delimiters_is_treated_as_a_secret() {
        for password in ["a b", "1/b", "a@b/c", "a?b", "a#b", "a,b", "a://b"] {
            let url = format!("nats://app:{password}@one, nats://two");
            assert!(holds_secret("url", &url), "{url}");
            let shown = format!("{:?}", Settings::from([("url", url)]));
            assert_eq!(shown, r#"{"url": "nats://***@one, nats://two"}"#);
        }
        assert!(!holds_secret("source", "https://example.com:8443/@shop"));
    }

    #[test]
    fn an_at_sign_in_a_virtual_host_does_not_end_the_login() {
        for (url, shown) in [
            ("amqp://localhost:5672/team@shop", None),
            ("amqp://127.0.0.1:5672/team@shop", None),
            ("amqp://[::1]/team@shop:eu", None),
            ("amqp://rabbit:5672/team@shop.example", None),
            ("amqps://rabbit/team@shop?heartbeat=5", None),
            ("amqp://app:pw@rabbit/team@shop", Some("amqp://***@rabbit/team@shop")),
            ("amqp://app:pw@rabbit:1/team@shop/eu", Some("amqp://***@rabbit:1/team@shop/eu")),
            ("amqp://app:p/w@rabbit", Some("amqp://***@rabbit")),
            ("amqp://app:1/w@rabbit/shop", Some("amqp://***@rabbit/shop")),
            ("amqp://app:p@ss/w@rabbit:5672", Some("amqp://***@rabbit:5672")),
            ("nats://to/ken@broker", Some("nats://***@broker")),
        ] {
            let settings = Settings::from([("url", url)]);
            assert_eq!(settings.shown().next(), Some(("url", shown.unwrap_or(url).to_owned())));
            assert_eq!(holds_secret("url", url), shown.is_some(), "{url}");
        }
    }
}
