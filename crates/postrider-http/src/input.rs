//! What a request brings: JSON bodies, queries and parts of the path, with errors for people.
//!
//! How it fails: 400 with the field, 413 for a body that is too long, 415 for one that is no JSON,
//! 408 for one that does not come. Invariant: numbers in payloads keep their digits, since they are
//! never read as numbers.

use std::error::Error as _;
use std::time::Duration;

use axum::body::{Bytes, to_bytes};
use axum::extract::{FromRequest, FromRequestParts, RawPathParams, Request};
use axum::http::StatusCode;
use axum::http::header::CONTENT_TYPE;
use axum::http::request::Parts;
use postrider::input;
use serde::de::DeserializeOwned;
use time::{OffsetDateTime, UtcOffset};

use super::{Problem, Web};

/// The longest body: more than the largest payload that a schema may allow (64 MiB is the most, the
/// default is 256 KiB) would let one caller fill the memory.
const BODY_BYTES_MAX: usize = 16 * 1024 * 1024;
/// How long the body may take to come.
const BODY_TIME_MAX: Duration = Duration::from_secs(30);

/// A body of JSON.
pub(crate) struct Body<T>(pub(crate) T);

impl<T: DeserializeOwned> FromRequest<Web> for Body<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &Web) -> Result<Self, Problem> {
        parse(&read(request).await?).map(Self)
    }
}

/// The bytes of a body that says it is JSON.
pub(super) async fn read(request: Request) -> Result<Bytes, Problem> {
    let kind = request.headers().get(CONTENT_TYPE).map(|kind| kind.to_str().unwrap_or("?"));
    let is_json = kind.is_none_or(|kind| {
        let kind = kind.split(';').next().unwrap_or_default().trim();
        kind.eq_ignore_ascii_case("application/json") || kind.ends_with("+json")
    });
    if !is_json {
        let detail = "the body must be JSON: send `Content-Type: application/json`";
        let status = StatusCode::UNSUPPORTED_MEDIA_TYPE;
        return Err(Problem::new(status, "unsupported_media_type", detail));
    }
    let body = to_bytes(request.into_body(), BODY_BYTES_MAX);
    match tokio::time::timeout(BODY_TIME_MAX, body).await {
        Ok(Ok(body)) => Ok(body),
        Ok(Err(_)) => {
            let detail = format!("the body is broken or longer than {BODY_BYTES_MAX} bytes");
            Err(Problem::new(StatusCode::PAYLOAD_TOO_LARGE, "too_large", detail))
        }
        Err(_) => {
            let detail = "the body did not come in time";
            Err(Problem::new(StatusCode::REQUEST_TIMEOUT, "timeout", detail))
        }
    }
}

/// What a body says.
pub(super) fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, Problem> {
    input::decode(body).and_then(|text| input::from_json(&text)).map_err(|error| {
        match error.field() {
            Some(field) => Problem::invalid("body", error.to_string()).at(field),
            None => Problem::invalid("body", format!("body: {error}")),
        }
    })
}

/// A time that a request names, as it can be stored and told again: at the ends of the calendar
/// another offset would lead out of it.
pub(crate) fn in_utc(field: &str, at: OffsetDateTime) -> Result<OffsetDateTime, Problem> {
    let utc = at.checked_to_offset(UtcOffset::UTC).filter(|utc| (0..=9999).contains(&utc.year()));
    utc.ok_or_else(|| Problem::invalid(field, format!("{field}: the year is out of range")))
}

/// Refuses a tenant that no event can have.
pub(crate) fn check_tenant(tenant: &str) -> Result<(), Problem> {
    if tenant.len() <= 255 && !tenant.contains('\0') {
        return Ok(());
    }
    Err(Problem::invalid("tenant", "tenant: it is over 255 bytes or holds NUL"))
}

/// The query of an address.
pub struct Query<T>(pub T);

impl<T: DeserializeOwned> FromRequestParts<Web> for Query<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &Web) -> Result<Self, Problem> {
        axum::extract::Query::try_from_uri(&parts.uri)
            .map(|axum::extract::Query(query)| Self(query))
            .map_err(|rejection| {
                let cause = rejection.source().map(ToString::to_string).unwrap_or_default();
                query_problem(parts.uri.query().unwrap_or_default(), &cause)
            })
    }
}

/// Names the parameter, with which axum starts the cause of a rejection.
fn query_problem(query: &str, cause: &str) -> Problem {
    let is_parameter = |name: &str| form_urlencoded::parse(query.as_bytes()).any(|p| p.0 == name);
    let Some((name, problem)) = cause.split_once(": ").filter(|(name, _)| is_parameter(name))
    else {
        return Problem::invalid("query", format!("query: {cause}"));
    };
    let is_number = problem.starts_with("invalid digit") || problem.starts_with("cannot parse int");
    let problem = if is_number { "expected an integer in the allowed range" } else { problem };
    Problem::invalid("query", format!("{name}: {problem}")).at(name)
}

/// The variable parts of a path.
pub struct Path<T>(pub T);

impl<T: DeserializeOwned + Send> FromRequestParts<Web> for Path<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, web: &Web) -> Result<Self, Problem> {
        match axum::extract::Path::from_request_parts(parts, web).await {
            Ok(axum::extract::Path(path)) => Ok(Self(path)),
            Err(rejection) => Err(path_problem(parts, rejection.body_text()).await),
        }
    }
}

/// Names the part of the path that should have been an id.
async fn path_problem(parts: &mut Parts, cause: String) -> Problem {
    let parameters = RawPathParams::from_request_parts(parts, &()).await;
    let is_refused = |(_, value): &(&str, &str)| cause.ends_with(&format!("`{value}` to a `i64`"));
    match parameters.iter().flatten().find(is_refused) {
        Some((name, value)) => {
            Problem::invalid("path", format!("{name}: found `{value}`, expected an integer"))
                .at(name)
        }
        None => Problem::invalid("path", cause),
    }
}
