//! Protection against cross-site request forgery (CSRF).
//!
//! Returns 403. Invariants: a state-changing request from another origin is rejected regardless of
//! its credentials; every panel form carries a CSRF token bound to the session.

use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::header::{CONTENT_TYPE, HOST, ORIGIN};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

use super::identity::form_session;
use super::{Problem, Web};

/// The maximum size of a form, in bytes.
const FORM_BYTES_MAX: usize = 512 * 1024;

/// The form field and the header that carry the CSRF token.
const FIELD: &str = "csrf";
const HEADER: &str = "x-csrf-token";

/// Rejects state-changing requests from other sites.
pub(super) async fn check(request: Request, next: Next) -> Response {
    if request.method().is_safe() || is_same_origin(request.headers()) {
        return next.run(request).await;
    }
    Problem::forbidden("this request comes from another web site").into_response()
}

fn is_same_origin(headers: &HeaderMap) -> bool {
    let text = |name: &str| headers.get(name).map(|value| value.to_str().unwrap_or("?"));
    match text("sec-fetch-site") {
        // Only browsers can set this header, and it stays accurate when a proxy rewrites the host.
        Some("same-origin") => return true,
        Some("none") | None => {}
        Some(_) => return false,
    }

    let Some(origin) = text(ORIGIN.as_str()) else { return true };
    // The scheme may differ, because a proxy may terminate TLS.
    let from = origin.split_once("://").map(|(_, authority)| authority);
    from.is_some() && from == text(HOST.as_str())
}

/// Rejects forms without a valid CSRF token.
pub(super) async fn check_form(State(web): State<Web>, request: Request, next: Next) -> Response {
    if request.method().is_safe() {
        return next.run(request).await;
    }

    let (parts, body) = request.into_parts();
    let Ok(body) = to_bytes(body, FORM_BYTES_MAX).await else {
        let status = StatusCode::PAYLOAD_TOO_LARGE;
        return Problem::new(status, "too_large", "the form is too long").into_response();
    };

    let header = parts.headers.get(HEADER).and_then(|value| value.to_str().ok());
    let is_form = parts
        .headers
        .get(CONTENT_TYPE)
        .is_some_and(|kind| kind.as_bytes().starts_with(b"application/x-www-form-urlencoded"));
    let field = || form_urlencoded::parse(&body).find(|(name, _)| name == FIELD);
    let token = match header {
        Some(token) => Some(token.to_owned()),
        None if is_form => field().map(|(_, token)| token.into_owned()),
        None => None,
    };

    let session = form_session(&parts);
    if token.is_some_and(|token| web.keys().is_csrf_token(&session, &token)) {
        return next.run(Request::from_parts(parts, Body::from(body))).await;
    }
    Problem::forbidden("the form has expired or belongs to another session")
        .hint("go back, reload the page and try again")
        .into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(pairs: &[(&'static str, &str)]) -> HeaderMap {
        pairs.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect()
    }

    #[test]
    fn cross_origin_requests_are_detected() {
        let host = ("host", "panel.example:8340");
        for good in [
            vec![host],
            vec![host, ("origin", "https://panel.example:8340")],
            vec![host, ("origin", "http://panel.example:8340"), ("sec-fetch-site", "same-origin")],
            vec![host, ("sec-fetch-site", "none")],
            vec![
                ("host", "127.0.0.1:8340"),
                ("origin", "https://panel.example"),
                ("sec-fetch-site", "same-origin"),
            ],
        ] {
            assert!(is_same_origin(&headers(&good)), "{good:?}");
        }
        for bad in [
            vec![host, ("origin", "https://evil.example")],
            vec![host, ("origin", "null")],
            vec![host, ("origin", "https://panel.example")],
            vec![host, ("sec-fetch-site", "cross-site")],
            vec![host, ("sec-fetch-site", "same-site")],
            vec![("origin", "https://panel.example:8340")],
        ] {
            assert!(!is_same_origin(&headers(&bad)), "{bad:?}");
        }
    }
}
