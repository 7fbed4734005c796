//! Sends a webhook, and builds a report of the request and the response.
//!
//! Failed requests are reported too. A report contains no secrets, tokens or custom header values.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use postrider_core::text::storable_bytes;
use postrider_http_client::{Answer, Failure, HeaderMap, HeaderValue, Method, Refused, Target};
use postrider_webhook::SigningSecret;
use serde::Serialize;
use serde_json::value::RawValue;

use super::consent::REQUEST_ORIGIN;
use super::echo::Secrets;
use super::endpoint::BodyFormat;
use super::login::{HttpRequest, Login};
use super::style::Style;
use super::{Content, SecretText, Webhooks};

/// An endpoint, ready to be called.
#[derive(Debug)]
pub(crate) struct Loaded {
    pub(crate) id: i64,
    /// The URL, checked against the current guard.
    pub(crate) target: Result<Target, Refused>,
    pub(crate) format: BodyFormat,
    pub(crate) headers: HeaderMap,
    pub(crate) login: Option<Arc<Login>>,
    /// The current secret first.
    pub(crate) secrets: Vec<SigningSecret>,
    /// The same secrets, as they are stored.
    pub(crate) secret_texts: Vec<SecretText>,
    pub(crate) style: Style,
    pub(crate) permanent_statuses: Vec<i16>,
    pub(crate) disabled_reason: Option<String>,
    pub(crate) is_failing: bool,
}

/// How many bytes of response headers are kept.
const HEADERS_BYTES_MAX: usize = 4096;
/// The request headers in a report: with the body, enough to verify the signature again.
const REPORTED_HEADERS: [&str; 3] = ["webhook-id", "webhook-timestamp", "webhook-signature"];

/// The result of trying to send a request.
#[derive(Debug)]
pub(crate) struct Sent {
    pub(crate) called: Result<Answer, Failure>,
    /// A JSON report for operators.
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
    /// Sends a request with the endpoint's login, and appends its tokens to `hidden`.
    pub(super) async fn call(
        &self,
        login: Option<&Login>,
        request: HttpRequest<'_>,
        hidden: &mut HeaderMap,
    ) -> Result<Answer, Failure> {
        let Some(login) = login else {
            let HttpRequest { target, method, headers, body } = request;
            return self.client.send(target, method, headers, body, self.deadline).await;
        };
        Box::pin(login.send(request, self.deadline, hidden)).await
    }

    /// Sends a message to an endpoint, once.
    pub(crate) async fn send(&self, endpoint: &Loaded, content: &Content) -> Sent {
        let target = match &endpoint.target {
            Ok(target) => target,
            Err(refused) => return Sent { called: Err(refused.clone().into()), report: None },
        };

        let mut headers = content.signed(&endpoint.secrets, &endpoint.headers);
        endpoint.style.add_to(&mut headers, content, &endpoint.secret_texts);
        // A receiver that gave its consent may check the origin.
        if let Some(Ok(origin)) =
            self.consent_origin.as_deref().map(str::as_bytes).map(HeaderValue::from_bytes)
        {
            headers.insert(REQUEST_ORIGIN, origin);
        }

        let text = |name| Some((name, storable_bytes(headers.get(name)?.as_bytes())));
        let names = endpoint.style.header_names().chain(REPORTED_HEADERS);
        // With a signature that never expires, any reader of the report could repeat the request.
        let shown =
            names.filter(|name| !endpoint.style.never_expires(name)).filter_map(text).collect();

        let started = Instant::now();
        let mut hidden = endpoint.headers.clone();
        let request =
            HttpRequest { target, method: Method::POST, headers, body: content.body.clone() };
        let called = self.call(endpoint.login.as_deref(), request, &mut hidden).await;
        let took_ms = u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX);

        let response = called.as_ref().ok();
        let secrets = Secrets::of(&hidden);
        let report = Report {
            url: target.as_str(),
            took_ms,
            request: shown,
            status: response.map(|response| response.status),
            response: response
                .map(|response| header_texts(&response.headers, &secrets))
                .unwrap_or_default(),
            body: response
                .map(|response| secrets.remove(body_text(&response.body), response.is_cut))
                .unwrap_or_default(),
            body_is_cut: response.is_some_and(|response| response.is_cut),
            failure: called.as_ref().err().map(ToString::to_string),
        };

        let report = serde_json::value::to_raw_value(&report).ok();
        Sent { called, report }
    }
}

/// Converts headers to storable text, up to a size limit.
fn header_texts<'a>(headers: &'a HeaderMap, secrets: &Secrets) -> BTreeMap<&'a str, String> {
    let mut remaining = HEADERS_BYTES_MAX;
    let mut texts = BTreeMap::new();
    for (name, value) in headers {
        let bytes = name.as_str().len() + value.len();
        if bytes > remaining {
            break;
        }
        remaining -= bytes;
        texts.insert(name.as_str(), secrets.remove(storable_bytes(value.as_bytes()), false));
    }
    texts
}

/// Converts a body to storable text: invalid UTF-8 and NUL become U+FFFD.
fn body_text(body: &[u8]) -> String {
    String::from_utf8_lossy(body).replace('\0', "\u{FFFD}")
}
