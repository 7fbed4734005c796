//! Extractors for JSON bodies, query strings and path parameters, with readable errors.
//!
//! Returns 400 for an invalid field, 413 for an oversized body, 415 for a body that is not JSON,
//! and 408 for one that times out. Invariants: the input of an API operation is within its declared
//! limits; numbers in payloads are never parsed, so they keep their precision.

use std::error::Error as _;
use std::time::Duration;

use axum::body::{Bytes, to_bytes};
use axum::extract::{FromRequest, FromRequestParts, RawPathParams, Request};
use axum::http::header::CONTENT_TYPE;
use axum::http::request::Parts;
use axum::http::{StatusCode, Uri};
use postrider::input;
use serde::de::DeserializeOwned;
use time::{OffsetDateTime, UtcOffset};

use super::fleet::Scope;
use super::operation::{Operation, Refusal};
use super::tenant::{Limited, Rule, TENANT};
use super::{Problem, Web};

/// The maximum body size, which stops one caller from exhausting memory. A schema's payload limit
/// defaults to 256 KiB and can be as high as 64 MiB.
const BODY_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The timeout for reading a body.
const BODY_TIME_MAX: Duration = Duration::from_secs(30);

/// A JSON request body.
pub(crate) struct Body<T>(pub(crate) T);

impl<T: DeserializeOwned> FromRequest<Web> for Body<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &Web) -> Result<Self, Problem> {
        let operation = Operation::of(request.extensions());
        parse(&read(request).await?, operation).map(Self)
    }
}

/// Reads a body, rejecting content types other than JSON, and another tenant than the query's.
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

    let limited = Limited::of(request.uri(), request.extensions())?;
    let scope = request.extensions().get::<Scope>().cloned();
    let body = tokio::time::timeout(BODY_TIME_MAX, to_bytes(request.into_body(), BODY_BYTES_MAX));
    let body = match scope {
        Some(scope) => scope.aside(body).await?,
        None => body.await,
    };

    match body {
        Ok(Ok(body)) => limited.map_or(Ok(()), |limited| limited.check_body(&body)).map(|()| body),
        Ok(Err(_)) => {
            let detail = format!("the body is incomplete or longer than {BODY_BYTES_MAX} bytes");
            Err(Problem::new(StatusCode::PAYLOAD_TOO_LARGE, "too_large", detail))
        }
        Err(_) => {
            let detail = "timed out reading the request body";
            Err(Problem::new(StatusCode::REQUEST_TIMEOUT, "timeout", detail))
        }
    }
}

/// Parses a JSON body that is within the limits of its operation.
pub(super) fn parse<T: DeserializeOwned>(
    body: &[u8],
    operation: Option<&Operation>,
) -> Result<T, Problem> {
    let text = input::decode(body).map_err(|error| body_problem(&error))?;
    let parsed = || input::from_json(&text).map_err(|error| body_problem(&error));
    match operation.map_or(Ok(()), |operation| operation.check_body(&text)) {
        Ok(()) => parsed(),
        Err(Refusal::Excess(problem)) => Err(problem),
        // If the parser refuses the body too, its error is returned, because it says more.
        Err(Refusal::Malformed(error)) => {
            parsed().and(Err(Problem::invalid("body", format!("body: {error}"))))
        }
    }
}

fn body_problem(error: &input::InputError) -> Problem {
    match error.field() {
        Some(field) => Problem::invalid("body", error.to_string()).at(field),
        None => Problem::invalid("body", format!("body: {error}")),
    }
}

/// Converts a time to UTC. Rejects it if the offset moves it outside the years that can be stored
/// and formatted.
pub(crate) fn in_utc(field: &str, at: OffsetDateTime) -> Result<OffsetDateTime, Problem> {
    let utc = at.checked_to_offset(UtcOffset::UTC).filter(|utc| (0..=9999).contains(&utc.year()));
    utc.ok_or_else(|| Problem::invalid(field, format!("{field}: the year is out of range")))
}

/// The parsed query string.
pub struct Query<T>(pub T);

impl<T: DeserializeOwned> FromRequestParts<Web> for Query<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &Web) -> Result<Self, Problem> {
        let mut uri = parts.uri.clone();
        if let Some(operation) = Operation::of(&parts.extensions) {
            let query = parts.uri.query().unwrap_or_default();
            form_urlencoded::parse(query.as_bytes())
                .try_for_each(|(name, value)| operation.check_parameter(&name, &value))?;

            if operation.tenant_rule() != Rule::Filter {
                uri = without_tenant(query).unwrap_or(uri);
            }
        }

        axum::extract::Query::try_from_uri(&uri)
            .map(|axum::extract::Query(query)| Self(query))
            .map_err(|rejection| {
                let cause = rejection.source().map(ToString::to_string).unwrap_or_default();
                query_problem(parts.uri.query().unwrap_or_default(), &cause)
            })
    }
}

/// Returns a URI with the handler's own parameters. The caller's extractor obeys `tenant`.
fn without_tenant(query: &str) -> Option<Uri> {
    let own = form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name != TENANT);
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(own).finish();
    format!("/?{query}").parse().ok()
}

/// Builds a problem that names the invalid parameter, which axum puts at the start of `cause`.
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

/// The parsed path parameters.
pub struct Path<T>(pub T);

impl<T: DeserializeOwned + Send> FromRequestParts<Web> for Path<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, web: &Web) -> Result<Self, Problem> {
        if let Some(operation) = Operation::of(&parts.extensions) {
            let parameters = RawPathParams::from_request_parts(parts, &()).await;
            for (name, value) in parameters.iter().flatten() {
                operation.check_parameter(name, value)?;
            }
        }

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
