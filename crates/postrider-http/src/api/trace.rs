//! Passes the trace of a request on to the events and jobs that it creates.

use axum::http::HeaderMap;
use postrider::{Headers, TraceContext};

/// The valid trace headers of a request.
pub(super) struct RequestTrace(Headers);

impl RequestTrace {
    pub(super) fn of(request: &HeaderMap) -> Self {
        let text = |name| request.get(name).and_then(|value| value.to_str().ok());
        let Some(parent) = text(TraceContext::HEADER).and_then(TraceContext::parse) else {
            return Self(Headers::new());
        };

        let mut headers = Headers::from([(TraceContext::HEADER.to_owned(), parent.to_string())]);
        if let Some(state) = text(TraceContext::STATE_HEADER) {
            // The standard allows tabs around the entries, which a stored header may not have.
            let state = TraceContext::state(&state.replace('\t', " "));
            headers.insert(TraceContext::STATE_HEADER.to_owned(), state);
        }
        Self(headers)
    }

    /// Returns the headers to add to `given`: none if these name a trace themselves.
    pub(super) fn missing_in(&self, given: &Headers) -> Headers {
        if given.contains_key(TraceContext::HEADER) {
            return Headers::new();
        }
        let mut missing = self.0.clone();
        missing.retain(|name, _| !given.contains_key(name));
        missing
    }
}
