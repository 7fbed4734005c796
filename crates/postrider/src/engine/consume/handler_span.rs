//! The span around an attempt in the application's own OpenTelemetry.
//!
//! It continues the trace in the job's headers, and is active while the handler runs. Without a
//! global tracer provider it records nothing, and the producer's span is active in its place.

use opentelemetry::trace::{
    FutureExt as _, Link, SpanContext, SpanKind, Status, TraceContextExt as _, TraceFlags,
    Tracer as _,
};
use opentelemetry::{Context, KeyValue, global};
use postrider_core::TraceContext;

use super::consumer::JobInput;
use crate::store::JobPayload;

/// The open span of one attempt.
pub(super) struct HandlerSpan(Context);

impl HandlerSpan {
    /// Starts the span of a call. With several jobs it has no parent, and links to their traces.
    pub(super) fn start(jobs: &[JobInput]) -> Self {
        let Some(first) = jobs.first() else { return Self(Context::new()) };
        let mut attributes = vec![
            KeyValue::new("messaging.system", "postrider"),
            KeyValue::new("messaging.operation.name", "process"),
            KeyValue::new("messaging.operation.type", "process"),
            KeyValue::new("messaging.destination.name", first.subscription.clone()),
        ];

        let mut parent = Context::new();
        let mut links = Vec::new();
        if let [job] = jobs {
            let id = match &job.payload {
                JobPayload::Event(event) => event.id.to_string(),
                JobPayload::Enqueued(_) => job.lease.job_id.to_string(),
            };
            attributes.push(KeyValue::new("messaging.message.id", id));
            attributes.push(KeyValue::new("postrider.attempt", i64::from(job.attempt)));
            if let Some(producer) = producer_of(job) {
                parent = parent.with_remote_span_context(producer);
            }
        } else {
            let count = i64::try_from(jobs.len()).unwrap_or(i64::MAX);
            attributes.push(KeyValue::new("messaging.batch.message_count", count));
            links.extend(jobs.iter().filter_map(producer_of).map(Link::with_context));
        }

        let tracer = global::tracer("postrider");
        let span = tracer
            .span_builder(format!("process {}", first.subscription))
            .with_kind(SpanKind::Consumer)
            .with_attributes(attributes)
            .with_links(links)
            .start_with_context(&tracer, &parent);
        Self(parent.with_span(span))
    }

    /// Makes the span active whenever `work` runs.
    pub(super) fn around<F: Future>(&self, work: F) -> impl Future<Output = F::Output> + use<F> {
        work.with_context(self.0.clone())
    }

    /// Ends the span. The error is left out, because it may quote the payload.
    pub(super) fn end(self, has_failed: bool) {
        let span = self.0.span();
        if has_failed {
            span.set_status(Status::error("the attempt failed"));
        }
        span.end();
    }
}

/// Returns the span that recorded the job's event or enqueued the job.
fn producer_of(job: &JobInput) -> Option<SpanContext> {
    let headers = job.payload.headers();
    let parent = TraceContext::parse(headers.get(TraceContext::HEADER)?)?;
    let state = headers.get(TraceContext::STATE_HEADER).and_then(|state| state.parse().ok());
    Some(SpanContext::new(
        parent.trace_id().into(),
        parent.span_id().into(),
        TraceFlags::default().with_sampled(parent.is_sampled()),
        true,
        state.unwrap_or_default(),
    ))
}
