//! Sends a request, and reports what was sent and what came back.
//!
//! How it fails: it does not; a call that came to nothing is reported like any other. Invariant: a
//! report holds no secret and no value of a header that an endpoint brought along.

use std::collections::BTreeMap;
use std::time::Instant;

use postrider_core::text::storable_bytes;
use postrider_http_client::{Answer, Failure, HeaderMap, HeaderValue, Method, Refused, Target};
use postrider_webhook::SigningSecret;
use serde::Serialize;
use serde_json::value::RawValue;

use super::consent::REQUEST_ORIGIN;
use super::endpoint::BodyFormat;
use super::{Content, Webhooks};

/// An endpoint, ready to be called.
#[derive(Debug)]
pub(crate) struct Loaded {
    pub(crate) id: i64,
    /// Its URL as the guard of today judges it.
    pub(crate) target: Result<Target, Refused>,
    pub(crate) format: BodyFormat,
    pub(crate) headers: HeaderMap,
    /// The current secret first.
    pub(crate) secrets: Vec<SigningSecret>,
    pub(crate) permanent_statuses: Vec<i16>,
    pub(crate) disabled_reason: Option<String>,
    pub(crate) is_failing: bool,
}

/// How much of the headers of an answer is kept, in bytes.
const HEADERS_BYTES_MAX: usize = 4096;
/// The headers of a request that a report shows: with the body, enough to verify it again.
const SHOWN: [&str; 3] = ["webhook-id", "webhook-timestamp", "webhook-signature"];

/// A request that was sent, or could not be.
#[derive(Debug)]
pub(crate) struct Sent {
    pub(crate) called: Result<Answer, Failure>,
    /// For people, as JSON.
    pub(crate) report: Option<Box<RawValue>>,
}

#[derive(Serialize)]
struct Report<'a> {
    url: &'a str,
    took_ms: u64,
    request: BTreeMap<&'a str, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    status: Option<u16>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    response: BTreeMap<&'a str, String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    body: String,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    body_is_cut: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    failure: Option<String>,
}

impl Webhooks {
    /// Sends a message to an endpoint, once.
    pub(crate) async fn send(&self, endpoint: &Loaded, content: &Content) -> Sent {
        let target = match &endpoint.target {
            Ok(target) => target,
            Err(refused) => return Sent { called: Err(refused.clone().into()), report: None },
        };
        let mut headers = content.signed(&endpoint.secrets, &endpoint.headers);
        // A receiver that was asked for its consent may look for who asked.
        if let Some(Ok(origin)) = self.consent_origin.as_deref().map(HeaderValue::from_str) {
            headers.insert(REQUEST_ORIGIN, origin);
        }
        let shown = texts(&headers, |name| SHOWN.contains(&name));
        let started = Instant::now();
        let body = content.body.clone();
        let called =
            self.client.send(target, Method::POST, headers.clone(), body, self.deadline).await;
        let took_ms = u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX);
        let answer = called.as_ref().ok();
        let report = Report {
            url: target.as_str(),
            took_ms,
            request: shown,
            status: answer.map(|answer| answer.status),
            response: answer.map(|answer| texts(&answer.headers, |_| true)).unwrap_or_default(),
            body: answer.map(|answer| body_text(&answer.body)).unwrap_or_default(),
            body_is_cut: answer.is_some_and(|answer| answer.is_cut),
            failure: called.as_ref().err().map(ToString::to_string),
        };
        let report = serde_json::value::to_raw_value(&report).ok();
        Sent { called, report }
    }
}

/// Headers as text that can be stored, up to a bound.
fn texts(headers: &HeaderMap, wanted: impl Fn(&str) -> bool) -> BTreeMap<&str, String> {
    let mut room = HEADERS_BYTES_MAX;
    let mut texts = BTreeMap::new();
    for (name, value) in headers.iter().filter(|(name, _)| wanted(name.as_str())) {
        let bytes = name.as_str().len() + value.len();
        if bytes > room {
            break;
        }
        room -= bytes;
        texts.insert(name.as_str(), storable_bytes(value.as_bytes()));
    }
    texts
}

/// A body as text that can be stored: what is no UTF-8 and every NUL become U+FFFD.
fn body_text(body: &[u8]) -> String {
    String::from_utf8_lossy(body).replace('\0', "\u{FFFD}")
}
