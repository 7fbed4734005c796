//! Adds the caller's trace to what it records and enqueues, with the feature `opentelemetry`.
//!
//! Only the two headers of W3C Trace Context are added, whatever propagators the application has
//! set. Others, such as baggage, would make a repeated event differ from the first.

use std::borrow::Cow;

use postrider_core::{Headers, TraceContext};

/// Returns `headers` with the trace of the active span, unless they name a trace themselves.
pub(super) fn with_active_trace(headers: &Headers) -> Cow<'_, Headers> {
    let Some((span, state)) = active() else { return Cow::Borrowed(headers) };
    let mut traced = span.missing_headers(&state, headers);
    traced.extend(headers.clone());
    Cow::Owned(traced)
}

/// Returns the active span and its `tracestate`.
#[cfg(feature = "opentelemetry")]
fn active() -> Option<(TraceContext, String)> {
    use opentelemetry::trace::TraceContextExt as _;

    opentelemetry::Context::map_current(|context| {
        let span = context.span();
        let span = span.span_context();
        if !span.is_valid() {
            return None;
        }

        let flags = u8::from(span.is_sampled());
        let parent = format!("00-{}-{}-{flags:02x}", span.trace_id(), span.span_id());
        Some((TraceContext::parse(&parent)?, span.trace_state().header()))
    })
}

#[cfg(not(feature = "opentelemetry"))]
fn active() -> Option<(TraceContext, String)> {
    None
}
