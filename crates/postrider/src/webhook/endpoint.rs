//! Webhook endpoints and their settings.
//!
//! Settings are validated before they are stored, and an [`Error`] names the invalid field. A valid
//! endpoint has an allowed URL and no reserved headers.

use std::collections::BTreeMap;

use postrider_core::Rate;
use postrider_http_client::{HeaderName, HeaderValue};
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use crate::{Error, ErrorKind, Globs};

/// The maximum number of custom headers, and their maximum total size.
const HEADERS_MAX: usize = 20;
const HEADERS_BYTES_MAX: usize = 8192;
/// Headers reserved for Postrider or the HTTP connection.
const RESERVED: [&str; 15] = [
    "accept-encoding",
    "connection",
    "date",
    "expect",
    "host",
    "keep-alive",
    "proxy-authenticate",
    "proxy-authorization",
    "proxy-connection",
    "te",
    "traceparent",
    "tracestate",
    "trailer",
    "transfer-encoding",
    "upgrade",
];
/// Prefixes of reserved headers.
const RESERVED_PREFIXES: [&str; 4] = ["webhook-", "content-", "ce-", "postrider-"];

/// The format of a webhook's body.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum BodyFormat {
    /// Standard Webhooks: `type`, `timestamp` and `data`.
    #[default]
    Standard,
    /// CloudEvents with the attributes in headers and the data as the body.
    Binary,
    /// CloudEvents as one JSON document.
    Structured,
}

postrider_core::names!(pub BodyFormat {
    Standard = "standard",
    Binary = "binary",
    Structured = "structured",
});

impl std::str::FromStr for BodyFormat {
    type Err = String;

    fn from_str(word: &str) -> Result<Self, String> {
        Self::from_name(word).ok_or_else(|| {
            format!("`{word}` is not one of {}", Self::VARIANTS.map(Self::as_str).join(", "))
        })
    }
}

/// How webhooks are signed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Signing {
    /// `v1`: HMAC-SHA256, with a secret that both sides know.
    #[default]
    Hmac,
    /// `v1a`: ed25519. The receiver has a public key and cannot sign.
    Ed25519,
}

/// The settings of an endpoint.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndpointSettings {
    /// The destination URL: http or https.
    pub url: String,
    /// A note for operators, of at most 1,024 bytes. The portal does not show it.
    pub description: String,
    /// The event types to receive, 1 to 100 globs.
    pub types: Globs,
    /// Up to 100 subject patterns, in which `*` matches any text; empty for all subjects.
    pub subjects: Vec<String>,
    /// A PostgreSQL JSON path over the event, like a subscription's filter.
    pub filter: Option<String>,
    /// Up to 20 custom headers sent with each request. Their values are encrypted like secrets.
    pub headers: BTreeMap<String, String>,
    /// The body format.
    pub format: BodyFormat,
    /// Statuses besides 410 that discard a delivery immediately. Defaults to none, since even a 404
    /// can be temporary while the receiver is being deployed.
    pub permanent_statuses: Vec<i16>,
    /// The concurrency limit across all processes, 1 to 50. Defaults to 1.
    pub running_max: i32,
    /// The rate limit. Defaults to none.
    pub rate: Option<Rate>,
}

impl EndpointSettings {
    /// Creates settings for an endpoint at `url` that receives the event types matching `types`.
    ///
    /// ```
    /// use postrider::webhook::EndpointSettings;
    /// let settings = EndpointSettings::new("https://example.com/hooks", ["order.**"])?;
    /// assert_eq!(settings.running_max, 1);
    /// # Ok::<(), postrider::Error>(())
    /// ```
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for an invalid glob. Other fields are validated when they are stored.
    pub fn new<T: Into<String>>(
        url: impl Into<String>,
        types: impl IntoIterator<Item = T>,
    ) -> Result<Self, Error> {
        Ok(Self {
            url: url.into(),
            description: String::new(),
            types: Globs::parse(types)?,
            subjects: Vec::new(),
            filter: None,
            headers: BTreeMap::new(),
            format: BodyFormat::Standard,
            permanent_statuses: Vec::new(),
            running_max: 1,
            rate: None,
        })
    }

    /// Validates the globs and headers. The limits of other fields are in their description.
    pub(crate) fn check(&self) -> Result<(), Error> {
        if self.types.is_empty() || self.types.len() > 100 {
            return Err(refused("types", "must have 1 to 100 globs"));
        }
        check_headers(&self.headers)
    }

    /// Converts the subjects to LIKE patterns.
    pub(crate) fn subject_patterns(&self) -> Vec<String> {
        let escaped = |subject: &String| {
            let plain = subject.replace('\\', "\\\\").replace('%', "\\%").replace('_', "\\_");
            plain.replace('*', "%")
        };
        self.subjects.iter().map(escaped).collect()
    }
}

fn check_headers(headers: &BTreeMap<String, String>) -> Result<(), Error> {
    if headers.len() > HEADERS_MAX {
        return Err(refused("headers", "at most 20 are allowed"));
    }
    let bytes: usize = headers.iter().map(|(name, value)| name.len() + value.len()).sum();
    if bytes > HEADERS_BYTES_MAX {
        return Err(refused("headers", "must be at most 8,192 bytes in total"));
    }

    for (name, value) in headers {
        let lower = name.to_ascii_lowercase();
        if HeaderName::from_bytes(lower.as_bytes()).is_err() {
            return Err(refused("headers", "a header name is invalid"));
        }

        if is_reserved(&lower) {
            return Err(refused("headers", &format!("`{lower}` is set by Postrider")));
        }

        // The value may be a credential, so the error omits it. As bytes, it may be any UTF-8.
        if HeaderValue::from_bytes(value.as_bytes()).is_err() {
            return Err(refused(
                "headers",
                &format!("the value of `{lower}` has a control character"),
            ));
        }
    }
    Ok(())
}

/// Returns whether Postrider or the connection sets a header, given its name in lower case.
pub(super) fn is_reserved(name: &str) -> bool {
    RESERVED.contains(&name) || RESERVED_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
}

pub(crate) fn refused(field: &'static str, problem: &str) -> Error {
    Error::new(ErrorKind::Invalid, format!("{field}: {problem}")).with_field(field)
}

/// An endpoint and its status. Contains no secrets or header values.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Endpoint {
    /// The id.
    pub id: i64,
    /// The tenant; empty in a single-tenant setup.
    pub tenant: String,
    /// The destination URL.
    pub url: String,
    /// The operator's note.
    pub description: String,
    /// The event types to receive.
    pub types: Globs,
    /// The subjects to receive; empty for all.
    pub subjects: Vec<String>,
    /// The filter.
    pub filter: Option<String>,
    /// The names of the custom headers.
    pub header_names: Vec<String>,
    /// The secret settings of the login that are set, such as `oauth_client_secret`.
    pub login_secrets: Vec<String>,
    /// When the client certificate expires.
    #[serde(with = "time::serde::rfc3339::option")]
    pub client_certificate_expires_at: Option<OffsetDateTime>,
    /// The body format.
    pub format: BodyFormat,
    /// Statuses that discard a delivery immediately.
    pub permanent_statuses: Vec<i16>,
    /// The concurrency limit.
    pub running_max: i32,
    /// The effective rate limit.
    pub rate: Option<Rate>,
    /// The configured rate limit, before the receiver's limit is applied.
    #[serde(skip)]
    pub(crate) own_rate: Option<Rate>,
    /// The settings that have no field of their own.
    #[serde(flatten)]
    pub(crate) other_settings: BTreeMap<String, serde_json::Value>,
    /// The state.
    pub state: EndpointState,
    /// Why it is disabled.
    pub disabled_reason: Option<String>,
    /// When it was disabled, while it is.
    #[serde(with = "time::serde::rfc3339::option")]
    pub disabled_at: Option<OffsetDateTime>,
    /// When the current streak of failures began.
    #[serde(with = "time::serde::rfc3339::option")]
    pub failing_since: Option<OffsetDateTime>,
    /// The last warning raised, as a percentage of the time until it is disabled: 0, 50 or 90.
    pub warned_percent: i16,
    /// The last error, while the endpoint is failing.
    pub last_error: Option<String>,
    /// The key that verifies its signatures, when they are ed25519.
    pub public_key: Option<String>,
    /// When the previous secret stops signing, during a rotation.
    #[serde(with = "time::serde::rfc3339::option")]
    pub old_secret_expires_at: Option<OffsetDateTime>,
    /// When the receiver consented to webhooks, if it was asked.
    #[serde(with = "time::serde::rfc3339::option")]
    pub consented_at: Option<OffsetDateTime>,
    /// When it was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
}

/// The health of an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum EndpointState {
    /// Its last attempt succeeded, or there was none.
    Healthy,
    /// Its last attempt failed; deliveries keep being retried.
    Failing,
    /// It receives no webhooks.
    Disabled,
}

postrider_core::names!(pub EndpointState {
    Healthy = "healthy",
    Failing = "failing",
    Disabled = "disabled",
});

#[cfg(test)]
mod tests {
    use super::*;

    fn settings() -> EndpointSettings {
        EndpointSettings::new("https://example.com", ["**"]).expect("valid")
    }

    #[test]
    fn reserved_and_malformed_headers_are_rejected() {
        let with = |name: &str, value: &str| {
            let headers = BTreeMap::from([(name.to_owned(), value.to_owned())]);
            EndpointSettings { headers, ..settings() }.check()
        };
        for name in [
            "Webhook-Id",
            "webhook-signature",
            "Content-Type",
            "content-length",
            "HOST",
            "Connection",
            "transfer-encoding",
            "ce-id",
            "",
            "a b",
            "a:b",
            "a\r\nb",
            "é",
        ] {
            assert!(with(name, "x").is_err(), "{name:?}");
        }
        for value in ["a\r\nX: y", "a\nb", "a\0b"] {
            let refused = with("authorization", value).expect_err(value).to_string();
            assert!(!refused.contains(value), "{refused}");
        }
        assert!(with("Authorization", "Bearer abc").is_ok());
        assert!(with("x-long", &"a".repeat(9000)).is_err());
    }

    #[test]
    fn out_of_range_errors_name_the_field() {
        let refused = |settings: EndpointSettings| {
            settings.values().check().expect_err("out of range").field()
        };
        for (settings, field) in [
            (EndpointSettings { running_max: 0, ..settings() }, "running_max"),
            (EndpointSettings { running_max: 51, ..settings() }, "running_max"),
            (
                EndpointSettings { permanent_statuses: vec![200], ..settings() },
                "permanent_statuses",
            ),
            (EndpointSettings { subjects: vec![String::new()], ..settings() }, "subjects"),
            (EndpointSettings { description: "a".repeat(2000), ..settings() }, "description"),
            (EndpointSettings { rate: Some(Rate { jobs: 0, per_ms: 1 }), ..settings() }, "rate"),
        ] {
            assert_eq!(refused(settings), field);
        }
        assert!(settings().values().check().is_ok());
    }

    #[test]
    fn a_star_in_a_subject_is_any_text_and_nothing_else_is_special() {
        let subjects = vec!["order/*".to_owned(), "100%_\\".to_owned()];
        let patterns = EndpointSettings { subjects, ..settings() }.subject_patterns();
        assert_eq!(patterns, ["order/%", "100\\%\\_\\\\"]);
    }
}
