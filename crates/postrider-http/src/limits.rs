//! The request timeout, panic handling and default security headers.
//!
//! Returns 503 on a timeout, and logs a panic and returns 500. Invariant: unless its handler opts
//! out, a response cannot be framed, run third-party scripts or be cached.

use std::any::Any;
use std::pin::pin;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use axum::extract::Request;
use axum::http::StatusCode;
use axum::http::header::{self, HeaderName, HeaderValue};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use tokio::time::timeout;

use super::Problem;

/// The maximum number of rows scanned for a page whose filter has no index, to keep responses fast.
pub(crate) const SCAN_MAX: i64 = 5_000;

/// The time a handler has to start its response. It exceeds any wait that a client can request.
const TIME_MAX: Duration = Duration::from_secs(60);
/// How much longer a handler has after it has asked for [`Overtime`].
const OVERTIME: Duration = Duration::from_secs(240);

/// Headers added to every response whose handler has not set them.
const HEADERS: [(HeaderName, &str); 7] = [
    (
        header::CONTENT_SECURITY_POLICY,
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; \
         connect-src 'self'; manifest-src 'self'; form-action 'self'; base-uri 'none'; \
         frame-ancestors 'none'",
    ),
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (header::X_FRAME_OPTIONS, "DENY"),
    // Not `no-referrer`: forms would then come without a usable origin.
    (header::REFERRER_POLICY, "same-origin"),
    (header::CACHE_CONTROL, "no-store"),
    (HeaderName::from_static("cross-origin-opener-policy"), "same-origin"),
    (HeaderName::from_static("cross-origin-resource-policy"), "same-origin"),
];

/// Marks a response that other sites may embed in a frame.
#[derive(Debug, Clone, Copy)]
pub struct Framed;

impl Framed {
    /// Returns the default content security policy, changed to let `sites` embed the page.
    pub fn policy(sites: &str) -> String {
        HEADERS[0].1.replace("frame-ancestors 'none'", &format!("frame-ancestors 'self' {sites}"))
    }
}

/// An extension of each request, with which an incoming webhook can ask for more time.
#[derive(Clone, Default)]
pub(super) struct Overtime(Arc<OnceLock<fn() -> Response>>);

impl Overtime {
    /// Asks for more time. If that runs out too, the response is that of `timed_out`.
    pub(super) fn ask(&self, timed_out: fn() -> Response) {
        self.0.get_or_init(|| timed_out);
    }
}

/// Applies the request timeout.
pub(super) async fn apply(mut request: Request, next: Next) -> Response {
    let overtime = Overtime::default();
    request.extensions_mut().insert(overtime.clone());

    let mut running = pin!(next.run(request));
    let mut ended = timeout(TIME_MAX, &mut running).await;
    if ended.is_err()
        && let Some(timed_out) = overtime.0.get()
    {
        ended = Ok(timeout(OVERTIME, running).await.unwrap_or_else(|_| timed_out()));
    }

    ended.unwrap_or_else(|_| timeout_problem().into_response())
}

pub(super) fn timeout_problem() -> Problem {
    Problem::new(StatusCode::SERVICE_UNAVAILABLE, "timeout", "the request timed out")
}

pub(super) async fn set_headers(request: Request, next: Next) -> Response {
    let mut response = next.run(request).await;

    // A page that may be framed omits `X-Frame-Options`, which cannot list the allowed sites.
    let is_framed = response.extensions().get::<Framed>().is_some();
    for (name, value) in HEADERS {
        if is_framed && name == header::X_FRAME_OPTIONS {
            continue;
        }
        response.headers_mut().entry(name).or_insert(HeaderValue::from_static(value));
    }
    response
}

/// Builds the response for a handler that panicked. The panic message goes to standard error.
pub(super) fn panicked(_: Box<dyn Any + Send + 'static>) -> Response {
    tracing::error!(target: "postrider::http::limits", "a handler panicked; please report it");
    let status = StatusCode::INTERNAL_SERVER_ERROR;
    Problem::new(status, "bug", "internal error; see the server log").into_response()
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use axum::{Extension, Router, middleware};
    use tower::ServiceExt as _;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_handler_that_asks_gets_overtime_and_that_ends_too() {
        for (asks, seconds, expected) in [(false, 61, 503), (true, 299, 200), (true, 301, 503)] {
            let handler = move |Extension(overtime): Extension<Overtime>| async move {
                if asks {
                    overtime.ask(crate::incoming::timed_out);
                }
                tokio::time::sleep(Duration::from_secs(seconds)).await;
            };
            let router: Router = Router::new().fallback(handler).layer(middleware::from_fn(apply));

            let response = router.oneshot(Request::new(Body::empty())).await.unwrap();
            assert_eq!(response.status().as_u16(), expected, "{asks} {seconds}");

            let has = |name: &str| response.headers().contains_key(name);
            let is_for_sender = asks && expected == 503;
            assert_eq!(has("postrider-outcome") && has("retry-after"), is_for_sender);
        }
    }
}
