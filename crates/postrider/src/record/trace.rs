//! Adds the caller's trace to what it records and enqueues, with the feature `opentelemetry`.
//!
//! Only the two headers of W3C Trace Context are added, whatever propagators the application has
//! set. Others, such as baggage, would make a repeated event differ from the first.

use std::borrow::Cow;

use postrider_core::{Headers, TraceContext};

/// Returns `headers` with the trace of the active span, unless they name a trace themselves.
pub(super) fn with_active_trace(headers: &Headers) -> Cow<'_, Headers> {
    let Some((parent, state)) = active().filter(|_| !names_trace(headers)) else {
        return Cow::Borrowed(headers);
    };
    let mut headers = headers.clone();
    headers.insert(TraceContext::HEADER.to_owned(), parent);
    if !state.is_empty() {
        headers.insert(TraceContext::STATE_HEADER.to_owned(), TraceContext::state(&state));
    }
    Cow::Owned(headers)
}

fn names_trace(headers: &Headers) -> bool {
    headers.keys().any(|name| name.eq_ignore_ascii_case(TraceContext::HEADER))
}

/// Returns the `traceparent` and the `tracestate` of the active span.
#[cfg(feature = "opentelemetry")]
fn active() -> Option<(String, String)> {
    use opentelemetry::trace::TraceContextExt as _;

    opentelemetry::Context::map_current(|context| {
        let span = context.span();
        let span = span.span_context();
        span.is_valid().then(|| {
            let flags = u8::from(span.is_sampled());
            let parent = format!("00-{}-{}-{flags:02x}", span.trace_id(), span.span_id());
            (parent, span.trace_state().header())
        })
    })
}

#[cfg(not(feature = "opentelemetry"))]
fn active() -> Option<(String, String)> {
    None
}
