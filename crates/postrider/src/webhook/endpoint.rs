//! Endpoints: who gets webhooks, and what they may ask for.
//!
//! How it fails: [`Error`] that names the field, before anything is stored. Invariant: a checked
//! endpoint can be called: its URL is admitted, its headers are none of ours.

use std::collections::BTreeMap;

use postrider_core::Rate;
use postrider_http_client::{HeaderName, HeaderValue};
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use crate::{Error, ErrorKind, Globs};

/// The most headers, and the most bytes of all their values.
const HEADERS_MAX: usize = 20;
const HEADERS_BYTES_MAX: usize = 8192;
/// The most requests to an endpoint that are open at once: a quarter of the places that a process
/// has, so that one which answers slowly leaves room for the others.
pub(super) const RUNNING_MAX: i32 = 50;
/// Headers that are ours, or that the connection needs.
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
/// Families of such headers.
const RESERVED_PREFIXES: [&str; 4] = ["webhook-", "content-", "ce-", "postrider-"];

/// What the body of a webhook looks like.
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

impl BodyFormat {
    /// The word used in SQL, JSON and on the command line.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Standard => "standard",
            Self::Binary => "binary",
            Self::Structured => "structured",
        }
    }
}

impl std::str::FromStr for BodyFormat {
    type Err = String;

    fn from_str(word: &str) -> Result<Self, String> {
        [Self::Standard, Self::Binary, Self::Structured]
            .into_iter()
            .find(|format| format.as_str().eq_ignore_ascii_case(word))
            .ok_or_else(|| format!("`{word}` is none of standard, binary, structured"))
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

/// What an endpoint asks for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EndpointSettings {
    /// Where the webhooks go: http or https.
    pub url: String,
    /// What it is, for people; at most 1,024 bytes.
    pub description: String,
    /// The types it wants, 1 to 100 globs.
    pub types: Globs,
    /// The subjects it wants, in which `*` stands for any text; empty for all. At most 100.
    pub subjects: Vec<String>,
    /// A PostgreSQL JSON path over the event, as a subscription has one.
    pub filter: Option<String>,
    /// Headers that go along with each request, at most 20. Their values are sealed like secrets.
    pub headers: BTreeMap<String, String>,
    /// What the body looks like.
    pub format: BodyFormat,
    /// Statuses after which a delivery is given up at once, besides 410. Defaults to none: a 404
    /// may be a deployment of the receiver.
    pub permanent_statuses: Vec<i16>,
    /// How many requests are open at once across all processes, 1 to 50. Defaults to 1.
    pub running_max: i32,
    /// How many requests start within a time. Defaults to no limit.
    pub rate: Option<Rate>,
}

impl EndpointSettings {
    /// An endpoint at `url` that gets the types that `types` match.
    ///
    /// ```
    /// use postrider::webhook::EndpointSettings;
    /// let settings = EndpointSettings::new("https://example.com/hooks", ["order.**"])?;
    /// assert_eq!(settings.running_max, 1);
    /// # Ok::<(), postrider::Error>(())
    /// ```
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a glob that breaks its rules. The rest is checked when it is
    /// stored.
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

    /// Checks everything but the URL, which the guard judges.
    pub(crate) fn check(&self) -> Result<(), Error> {
        if self.types.is_empty() || self.types.len() > 100 {
            return Err(refused("types", "an endpoint has 1 to 100 globs"));
        }
        if self.description.len() > 1024 || self.description.contains('\0') {
            return Err(refused("description", "is over 1,024 bytes or holds NUL"));
        }
        let odd =
            |subject: &String| subject.is_empty() || subject.len() > 1024 || subject.contains('\0');
        if self.subjects.len() > 100 || self.subjects.iter().any(odd) {
            return Err(refused("subjects", "there may be 100, of 1 to 1,024 bytes each"));
        }
        if self.filter.as_ref().is_some_and(|filter| filter.len() > 4096 || filter.contains('\0')) {
            return Err(refused("filter", "is over 4,096 bytes or holds NUL"));
        }
        if self.permanent_statuses.len() > 50
            || self.permanent_statuses.iter().any(|status| !(300..=599).contains(status))
        {
            return Err(refused("permanent_statuses", "are statuses from 300 to 599, at most 50"));
        }
        if !(1..=RUNNING_MAX).contains(&self.running_max) {
            return Err(refused("running_max", "is out of range; 1 to 50 are possible"));
        }
        let in_range = |rate: Rate| {
            (1..=1_000_000).contains(&rate.jobs) && (1..=86_400_000).contains(&rate.per_ms)
        };
        if !self.rate.is_none_or(in_range) {
            return Err(refused("rate", "is 1 to 1,000,000 requests within up to 24 hours"));
        }
        check_headers(&self.headers)
    }

    /// The subjects as LIKE takes them.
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
        return Err(refused("headers", "are over 20"));
    }
    let bytes: usize = headers.iter().map(|(name, value)| name.len() + value.len()).sum();
    if bytes > HEADERS_BYTES_MAX {
        return Err(refused("headers", "are over 8,192 bytes together"));
    }
    for (name, value) in headers {
        let lower = name.to_ascii_lowercase();
        if HeaderName::from_bytes(lower.as_bytes()).is_err() {
            return Err(refused("headers", "a name holds what no header name may"));
        }
        let is_ours = RESERVED.contains(&lower.as_str())
            || RESERVED_PREFIXES.iter().any(|prefix| lower.starts_with(prefix));
        if is_ours {
            return Err(refused("headers", &format!("`{lower}` is set by Postrider")));
        }
        // The value may be a credential, so it is not repeated.
        if HeaderValue::from_str(value).is_err() {
            return Err(refused(
                "headers",
                &format!("the value of `{lower}` has a control character"),
            ));
        }
    }
    Ok(())
}

pub(crate) fn refused(field: &'static str, problem: &str) -> Error {
    Error::new(ErrorKind::Invalid, format!("{field}: {problem}")).with_field(field)
}

/// An endpoint and how it does. Tells no secret and no value of a header.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Endpoint {
    /// The id.
    pub id: i64,
    /// Its owner; empty when there is only one.
    pub tenant: String,
    /// Where the webhooks go.
    pub url: String,
    /// What it is, for people.
    pub description: String,
    /// The types it wants.
    pub types: Globs,
    /// The subjects it wants; empty for all.
    pub subjects: Vec<String>,
    /// Its filter.
    pub filter: Option<String>,
    /// The names of its own headers.
    pub header_names: Vec<String>,
    /// What the body looks like.
    pub format: BodyFormat,
    /// Statuses after which a delivery is given up at once.
    pub permanent_statuses: Vec<i16>,
    /// How many requests are open at once.
    pub running_max: i32,
    /// How many requests start within a time.
    pub rate: Option<Rate>,
    /// The rate that was asked for, whatever its receiver allows.
    #[serde(skip)]
    pub(crate) own_rate: Option<Rate>,
    /// Where it stands.
    pub state: EndpointState,
    /// Why it is disabled.
    pub disabled_reason: Option<String>,
    /// Since when it has failed without a success between.
    #[serde(with = "time::serde::rfc3339::option")]
    pub failing_since: Option<OffsetDateTime>,
    /// How much of the time until it is disabled was told to be over, in percent: 0, 50 or 90.
    pub warned_percent: i16,
    /// What went wrong last, while it fails.
    pub last_error: Option<String>,
    /// The key that verifies its signatures, when they are ed25519.
    pub public_key: Option<String>,
    /// Until when the secret before signs too, during a rotation.
    #[serde(with = "time::serde::rfc3339::option")]
    pub old_secret_expires_at: Option<OffsetDateTime>,
    /// When the receiver agreed to be called, where it was asked.
    #[serde(with = "time::serde::rfc3339::option")]
    pub consented_at: Option<OffsetDateTime>,
    /// When it was created.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
}

/// Where an endpoint stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum EndpointState {
    /// Its last attempt succeeded, or there was none.
    Healthy,
    /// Its last attempt failed; it is tried on.
    Failing,
    /// It gets nothing.
    Disabled,
}

impl EndpointState {
    /// The word used in JSON and on the command line.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Healthy => "healthy",
            Self::Failing => "failing",
            Self::Disabled => "disabled",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn settings() -> EndpointSettings {
        EndpointSettings::new("https://example.com", ["**"]).expect("valid")
    }

    #[test]
    fn headers_of_ours_and_headers_with_line_breaks_are_refused() {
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
    fn values_out_of_range_are_refused_by_their_field() {
        let refused = |settings: EndpointSettings| {
            settings.check().expect_err("out of range").field().map(str::to_owned)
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
            assert_eq!(refused(settings).as_deref(), Some(field));
        }
        assert!(settings().check().is_ok());
    }

    #[test]
    fn a_star_in_a_subject_is_any_text_and_nothing_else_is_special() {
        let subjects = vec!["order/*".to_owned(), "100%_\\".to_owned()];
        let patterns = EndpointSettings { subjects, ..settings() }.subject_patterns();
        assert_eq!(patterns, ["order/%", "100\\%\\_\\\\"]);
    }
}
