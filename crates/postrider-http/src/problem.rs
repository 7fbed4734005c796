//! A refusal or failure as problem+json (RFC 9457).
//!
//! How it fails: it does not. Invariants: whoever is at fault shows in the status; what only the
//! operator should know is logged and not sent.

use axum::http::header::{CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use postrider::{Blame, Error, ErrorKind};
use serde::Serialize;
use utoipa::ToSchema;

/// What this is called in the log, where filters name it so.
const LOG: &str = "postrider::http::problem";

/// Why a request was refused or failed.
#[derive(Debug, Clone)]
pub struct Problem(Box<Told>);

/// What is told about a problem.
#[derive(Debug, Clone, Serialize, ToSchema)]
#[schema(as = Problem)]
pub(crate) struct Told {
    /// Which kind of problem it is, `urn:postrider:` and a word that programs may rely on.
    #[serde(rename = "type")]
    #[schema(example = "urn:postrider:invalid")]
    kind: String,
    /// The HTTP status in words.
    title: &'static str,
    /// The HTTP status.
    #[schema(minimum = 400, maximum = 599)]
    status: u16,
    /// What was wrong, for a person.
    detail: String,
    /// What to do about it.
    #[serde(skip_serializing_if = "Option::is_none")]
    hint: Option<String>,
    /// The field of the input that was refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    field: Option<String>,
    /// The place inside the body, query or path that cannot be read, such as `[2].subject`.
    #[serde(skip_serializing_if = "Option::is_none")]
    location: Option<String>,
    /// After how many seconds another try may do.
    #[serde(skip)]
    retry_after_s: Option<u64>,
}

impl Problem {
    /// A problem of a status, named by a word.
    pub(crate) fn new(status: StatusCode, word: &str, detail: impl Into<String>) -> Self {
        Self(Box::new(Told {
            kind: format!("urn:postrider:{word}"),
            title: status.canonical_reason().unwrap_or("Problem"),
            status: status.as_u16(),
            detail: detail.into(),
            hint: None,
            field: None,
            location: None,
            retry_after_s: None,
        }))
    }

    /// What was sent cannot be used, for what is in this field.
    pub fn invalid(field: &str, detail: impl Into<String>) -> Self {
        let mut problem = Self::new(StatusCode::BAD_REQUEST, "invalid", detail);
        problem.0.field = Some(field.to_owned());
        problem
    }

    /// The thing is not in a state in which this can be done.
    pub fn conflict(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::CONFLICT, "conflict", detail)
    }

    /// What was asked for is not there.
    pub fn not_found(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, "not_found", detail)
    }

    pub(crate) fn forbidden(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::FORBIDDEN, "forbidden", detail)
    }

    pub(crate) fn unauthorized(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::UNAUTHORIZED, "unauthorized", detail)
    }

    pub(crate) fn method_not_allowed() -> Self {
        let detail = "this address does not take this method";
        Self::new(StatusCode::METHOD_NOT_ALLOWED, "method_not_allowed", detail)
    }

    /// Something that cannot be, is.
    pub(crate) fn bug(detail: &str) -> Self {
        tracing::error!(target: LOG, detail, "a bug; please report it");
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "bug", "the server made a mistake")
    }

    /// Adds what to do.
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.0.hint = Some(hint.into());
        self
    }

    /// Adds the place inside the body, query or path.
    pub(crate) fn at(mut self, location: &str) -> Self {
        self.0.location = Some(location.to_owned());
        self
    }

    /// Adds when to come back.
    pub(crate) fn retry_after(mut self, seconds: u64) -> Self {
        self.0.retry_after_s = Some(seconds);
        self
    }

    /// The HTTP status.
    pub fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.0.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    /// What was wrong.
    pub fn detail(&self) -> &str {
        &self.0.detail
    }

    /// What to do about it, if that is known.
    pub fn hinted(&self) -> Option<&str> {
        self.0.hint.as_deref()
    }
}

/// The status and the word of a kind of error.
fn status_of(error: &Error) -> (StatusCode, &'static str) {
    match error.kind() {
        ErrorKind::Invalid => (StatusCode::BAD_REQUEST, "invalid"),
        ErrorKind::UndeclaredType => (StatusCode::BAD_REQUEST, "undeclared_type"),
        ErrorKind::UndeclaredKind => (StatusCode::BAD_REQUEST, "undeclared_kind"),
        ErrorKind::TooLarge => (StatusCode::PAYLOAD_TOO_LARGE, "too_large"),
        ErrorKind::IdTaken => (StatusCode::CONFLICT, "id_taken"),
        ErrorKind::Stale => (StatusCode::CONFLICT, "stale"),
        ErrorKind::Conflict => (StatusCode::CONFLICT, "conflict"),
        ErrorKind::NotFound => (StatusCode::NOT_FOUND, "not_found"),
        ErrorKind::Busy => (StatusCode::TOO_MANY_REQUESTS, "busy"),
        // Another kind of sink would do, whatever this program was built with.
        ErrorKind::Configuration if error.field() == Some("sink") => {
            (StatusCode::BAD_REQUEST, "invalid")
        }
        _ if error.is_transient() => (StatusCode::SERVICE_UNAVAILABLE, "unavailable"),
        ErrorKind::Configuration | ErrorKind::Schema => {
            (StatusCode::SERVICE_UNAVAILABLE, "misconfigured")
        }
        _ => (StatusCode::INTERNAL_SERVER_ERROR, "failed"),
    }
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        let (status, word) = status_of(&error);
        // Whoever calls may not be able to mend it, but should not wonder why no secret can be
        // stored, or why no such sink is there.
        let is_about_input = error.blame() == Blame::Configuration && error.field().is_some();
        let is_told = error.blame() == Blame::Caller || is_about_input;
        if !is_told {
            let (kind, sqlstate) = (error.kind(), error.sqlstate());
            tracing::error!(target: LOG, %error, ?kind, sqlstate, "a request failed");
            let problem = Self::new(status, word, "the server could not do this; its log says why");
            return if error.is_transient() { problem.retry_after(1) } else { problem };
        }
        let mut problem = Self::new(status, word, error.to_string());
        problem.0.hint = error.hint().map(str::to_owned);
        problem.0.field = error.field().map(str::to_owned);
        if status == StatusCode::TOO_MANY_REQUESTS { problem.retry_after(1) } else { problem }
    }
}

impl From<postrider::Invalid> for Problem {
    fn from(invalid: postrider::Invalid) -> Self {
        Self::from(Error::from(invalid))
    }
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let body = serde_json::to_vec(&self.0).unwrap_or_default();
        let mut response = (self.status(), body).into_response();
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        if self.status() == StatusCode::UNAUTHORIZED {
            headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        if let Some(seconds) = self.0.retry_after_s {
            headers.insert(RETRY_AFTER, HeaderValue::from(seconds));
        }
        // The panel makes a page of it.
        response.extensions_mut().insert(self);
        response
    }
}
