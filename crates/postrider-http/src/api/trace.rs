//! Passes the trace of a request on to the events and jobs that it creates.

use axum::http::HeaderMap;
use postrider::{Headers, TraceContext};

/// The span that sent a request and its `tracestate`, if the request names a valid one.
pub(super) struct RequestTrace<'a>(Option<(TraceContext, &'a str)>);

impl<'a> RequestTrace<'a> {
    pub(super) fn of(request: &'a HeaderMap) -> Self {
        let text = |name| request.get(name).and_then(|value| value.to_str().ok());
        let span = text(TraceContext::HEADER).and_then(TraceContext::parse);
        Self(span.map(|span| (span, text(TraceContext::STATE_HEADER).unwrap_or_default())))
    }

    /// Returns the headers to add to `given`.
    pub(super) fn missing_in(&self, given: &Headers) -> Headers {
        self.0.map(|(span, state)| span.missing_headers(state, given)).unwrap_or_default()
    }
}
