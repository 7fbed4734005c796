//! Keeps other web sites from acting in the name of whoever looks at them.
//!
//! How it fails: 403. Invariants: a request that may change something and says that it comes from
//! elsewhere is refused, whatever else it carries; a form of the panel carries a proof that only a
//! page made for the same session has.

use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::header::{CONTENT_TYPE, HOST, ORIGIN};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};

use super::caller::form_session;
use super::{Problem, Web};

/// The longest form, in bytes.
const FORM_BYTES_MAX: usize = 512 * 1024;

/// The field and the header in which the proof comes.
const FIELD: &str = "csrf";
const HEADER: &str = "x-csrf-token";

/// Refuses changes that come from another site.
pub(super) async fn check(request: Request, next: Next) -> Response {
    if request.method().is_safe() || is_from_here(request.headers()) {
        return next.run(request).await;
    }
    Problem::forbidden("this request comes from another web site").into_response()
}

fn is_from_here(headers: &HeaderMap) -> bool {
    let text = |name: &str| headers.get(name).map(|value| value.to_str().unwrap_or("?"));
    match text("sec-fetch-site") {
        // Browsers say so, and no script can: it holds where a proxy has changed the host too.
        Some("same-origin") => return true,
        Some("none") | None => {}
        Some(_) => return false,
    }
    let Some(origin) = text(ORIGIN.as_str()) else { return true };
    // The scheme may differ: a proxy in front may speak TLS for us.
    let from = origin.split_once("://").map(|(_, authority)| authority);
    from.is_some() && from == text(HOST.as_str())
}

/// Refuses forms that no page of ours has made.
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
    let proof = match header {
        Some(proof) => Some(proof.to_owned()),
        None if is_form => field().map(|(_, proof)| proof.into_owned()),
        None => None,
    };
    let session = form_session(&parts);
    if proof.is_some_and(|proof| web.keys().is_form_proof(session, &proof)) {
        return next.run(Request::from_parts(parts, Body::from(body))).await;
    }
    Problem::forbidden("the form is too old, or was made for somebody else")
        .hint("go back, load the page again, and repeat it")
        .into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn headers(pairs: &[(&'static str, &str)]) -> HeaderMap {
        pairs.iter().map(|(name, value)| (name.parse().unwrap(), value.parse().unwrap())).collect()
    }

    #[test]
    fn what_says_that_it_comes_from_elsewhere_is_not_from_here() {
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
            assert!(is_from_here(&headers(&good)), "{good:?}");
        }
        for bad in [
            vec![host, ("origin", "https://evil.example")],
            vec![host, ("origin", "null")],
            vec![host, ("origin", "https://panel.example")],
            vec![host, ("sec-fetch-site", "cross-site")],
            vec![host, ("sec-fetch-site", "same-site")],
            vec![("origin", "https://panel.example:8340")],
        ] {
            assert!(!is_from_here(&headers(&bad)), "{bad:?}");
        }
    }
}
