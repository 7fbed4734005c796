//! Errors as problem+json (RFC 9457).
//!
//! Invariants: the status shows whether the client or the server is at fault; internal details are
//! logged and never sent.

use axum::http::header::{CONTENT_TYPE, RETRY_AFTER, WWW_AUTHENTICATE};
use axum::http::{HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use postrider::{Blame, Error, ErrorKind};
use serde::Serialize;

use super::PortalContext;

/// The log target, which log filters refer to.
const LOG: &str = "postrider::http::problem";

/// The reason a request was rejected or failed.
#[derive(Debug, Clone)]
pub struct Problem(Box<ProblemBody>);

/// The body of an error response.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[cfg_attr(feature = "openapi", schema(as = Problem))]
pub(crate) struct ProblemBody {
    /// The problem type: `urn:postrider:` followed by a stable, machine-readable code.
    #[serde(rename = "type")]
    #[cfg_attr(feature = "openapi", schema(example = "urn:postrider:invalid"))]
    kind: String,
    /// The reason phrase of the HTTP status.
    title: &'static str,
    /// The HTTP status.
    #[cfg_attr(feature = "openapi", schema(minimum = 400, maximum = 599))]
    status: u16,
    /// A human-readable explanation.
    detail: String,
    /// What to do about it.
    #[serde(skip_serializing_if = "Option::is_none")]
    hint: Option<String>,
    /// The invalid input field.
    #[serde(skip_serializing_if = "Option::is_none")]
    field: Option<String>,
    /// The location of the error in the body, query or path, such as `[2].subject`.
    #[serde(skip_serializing_if = "Option::is_none")]
    location: Option<String>,
    /// How many seconds to wait before retrying.
    #[serde(skip)]
    retry_after_s: Option<u64>,
    #[serde(skip)]
    portal: Option<PortalContext>,
    /// The page to which a failed sign-in would have led.
    #[serde(skip)]
    sign_in: Option<String>,
    #[serde(skip)]
    database: Option<String>,
}

impl Problem {
    /// Creates a problem from a status and an error code.
    pub(crate) fn new(status: StatusCode, code: &str, detail: impl Into<String>) -> Self {
        Self(Box::new(ProblemBody {
            kind: format!("urn:postrider:{code}"),
            title: status.canonical_reason().unwrap_or("Problem"),
            status: status.as_u16(),
            detail: detail.into(),
            hint: None,
            field: None,
            location: None,
            retry_after_s: None,
            portal: None,
            sign_in: None,
            database: None,
        }))
    }

    /// Creates a 400 problem for an invalid field.
    pub fn invalid(field: &str, detail: impl Into<String>) -> Self {
        let mut problem = Self::new(StatusCode::BAD_REQUEST, "invalid", detail);
        problem.0.field = Some(field.to_owned());
        problem
    }

    /// Creates a 409 problem: the resource's state does not allow the action.
    pub fn conflict(detail: impl Into<String>) -> Self {
        Self::new(StatusCode::CONFLICT, "conflict", detail)
    }

    /// Creates a 404 problem.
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
        let detail = "this URL does not support this method";
        Self::new(StatusCode::METHOD_NOT_ALLOWED, "method_not_allowed", detail)
    }

    /// Logs a broken invariant and creates a 500 problem.
    pub(crate) fn bug(detail: &str) -> Self {
        tracing::error!(target: LOG, detail, "a bug; please report it");
        Self::new(StatusCode::INTERNAL_SERVER_ERROR, "bug", "internal error")
    }

    /// Adds a hint on how to fix the problem.
    pub fn hint(mut self, hint: impl Into<String>) -> Self {
        self.0.hint = Some(hint.into());
        self
    }

    /// Adds the location in the body, query or path.
    pub(crate) fn at(mut self, location: &str) -> Self {
        self.0.location = Some(location.to_owned());
        self
    }

    /// Sets the `Retry-After` header.
    pub(crate) fn retry_after(mut self, seconds: u64) -> Self {
        self.0.retry_after_s = Some(seconds);
        self
    }

    /// Removes the details that are meant for the operator: causes on the server, and hints, which
    /// name commands and settings. The hint for a rejected link is written for tenants.
    pub(crate) fn for_tenant(mut self, portal: PortalContext) -> Self {
        if self.status().is_server_error() {
            // Errors without a field were logged when they became problems.
            if self.0.field.take().is_some() {
                tracing::error!(target: LOG, error = self.detail(), "a portal request failed");
            }
            "the request failed on our side".clone_into(&mut self.0.detail);
            self.0.hint = Some("try again later, and contact support if it keeps failing".into());
        } else if self.status() != StatusCode::FORBIDDEN {
            self.0.hint = None;
        }
        self.0.portal = Some(portal);
        self
    }

    /// Marks the failure of a sign-in that would have led to the page `next`.
    pub(crate) fn of_sign_in(mut self, next: &str) -> Self {
        self.0.sign_in = Some(next.to_owned());
        self
    }

    /// If a sign-in with the identity provider failed, returns the page that it would have led to.
    pub fn failed_sign_in(&self) -> Option<&str> {
        self.0.sign_in.as_deref()
    }

    pub(crate) fn in_database(mut self, database: Option<&str>) -> Self {
        self.0.database = database.map(str::to_owned);
        self
    }

    /// Returns the database of the failed page, if the server has a fleet.
    pub fn database(&self) -> Option<&str> {
        self.0.database.as_deref()
    }

    /// Returns the portal in which the problem occurred, if any.
    pub fn portal(&self) -> Option<&PortalContext> {
        self.0.portal.as_ref()
    }

    /// Returns the HTTP status.
    pub fn status(&self) -> StatusCode {
        StatusCode::from_u16(self.0.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
    }

    /// Returns the human-readable explanation.
    pub fn detail(&self) -> &str {
        &self.0.detail
    }

    /// Returns the hint, if there is one.
    pub fn hinted(&self) -> Option<&str> {
        self.0.hint.as_deref()
    }
}

/// Maps an error to its HTTP status and error code.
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
        ErrorKind::Backpressure => (StatusCode::TOO_MANY_REQUESTS, "backpressure"),
        // The caller can choose another sink, whichever features this build has.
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
        let (status, code) = status_of(&error);
        // A configuration error about a field is shown too. The caller may be unable to fix it, but
        // should learn why a secret cannot be stored or a sink is unavailable.
        let is_about_input = error.blame() == Blame::Configuration && error.field().is_some();
        let is_public = error.blame() == Blame::Caller || is_about_input;
        if !is_public {
            let kind = error.kind();
            let sqlstate = error.sqlstate();
            postrider::log_rarely!(
                error, cause = error,
                target: LOG, %error, ?kind, sqlstate, "a request failed"
            );
            let problem = Self::new(status, code, "the request failed; see the server log");
            return if error.is_transient() { problem.retry_after(1) } else { problem };
        }

        let mut problem = Self::new(status, code, error.to_string());
        problem.0.hint = error.hint().map(str::to_owned);
        problem.0.field = error.field().map(str::to_owned);
        match error.kind() {
            ErrorKind::Busy => problem.retry_after(1),
            ErrorKind::Backpressure => problem.retry_after(5),
            _ => problem,
        }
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

        // Lets the panel render the problem as a page.
        response.extensions_mut().insert(self);
        response
    }
}
