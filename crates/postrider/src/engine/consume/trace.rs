//! Tracing spans for deliveries and enqueued jobs.
//!
//! The library implements W3C Trace Context and leaves exporting to the program. Span ids are
//! derived from the caller's span, the job and the lease, so every process computes the same ids.
//! Attempts have no span links, because the previous one may have run in another process.
//!
//! With a subscriber for [`TARGET`], the header passed to a handler or sink names the attempt as
//! its parent. Without a subscriber or a trace, nothing is computed and the header is unchanged.

use postrider_core::TraceContext;
use time::OffsetDateTime;
use tracing::Span;

use super::consumer::JobInput;
use crate::store::JobPayload;

/// The target of the spans `deliver`, `fanout` and `attempt`. They carry `trace_id`, `span_id` and
/// `parent_id` as numbers of W3C Trace Context. Subscribe at level TRACE.
pub(crate) const TARGET: &str = "postrider::trace";

/// Opens an attempt's span, if the job's trace is sampled and a subscriber exists.
///
/// A delivery's attempts share a parent span that lasts from recording to the first attempt. Its id
/// derives from the job, so retries in other processes find it. The attempts of an enqueued job are
/// children of the caller's span. An attempt's id derives from the lease, because attempt numbers
/// repeat after a snooze.
pub(crate) fn enter(job: &mut JobInput) -> Span {
    if !tracing::enabled!(target: TARGET, tracing::Level::TRACE) {
        return Span::none();
    }

    let header = job.payload.headers().get(TraceContext::HEADER);
    let caller = header.and_then(|text| TraceContext::parse(text));
    let Some(caller) = caller.filter(|caller| caller.is_sampled()) else { return Span::none() };

    let subscription = &*job.subscription;
    let delivery = caller.below(job.lease.job_id.cast_unsigned());
    let this = delivery.below(job.lease.token.cast_unsigned());
    let (headers, parent, event_type) = match &mut job.payload {
        JobPayload::Enqueued(enqueued) => (&mut enqueued.headers, caller, None),
        JobPayload::Event(event) => {
            let event_type = event.event_type.as_str();
            if job.attempt == 1 {
                let context = SpanContext { caller, delivery, subscription, event_type };
                context.emit_delivery(job.lease.job_id, event.occurred_at, job.made_at);
            }
            (&mut event.headers, delivery, Some(event_type))
        }
    };
    headers.insert(TraceContext::HEADER.to_owned(), this.to_string());

    tracing::trace_span!(
        target: TARGET,
        "attempt",
        trace_id = trace_id(caller),
        span_id = this.span_id(),
        parent_id = parent.span_id(),
        subscription,
        event_type,
        job = job.lease.job_id,
        attempt = job.attempt,
        outcome = tracing::field::Empty,
    )
}

/// The position of a job's spans in the trace.
struct SpanContext<'a> {
    caller: TraceContext,
    /// The parent span of the attempts.
    delivery: TraceContext,
    subscription: &'a str,
    event_type: &'a str,
}

impl SpanContext<'_> {
    /// Emits the two spans that precede the first attempt: `deliver`, from recording until now, and
    /// its child `fanout`, which ended when the job was created.
    fn emit_delivery(&self, job: i64, from: OffsetDateTime, made_at: Option<OffsetDateTime>) {
        let _ = tracing::trace_span!(
            target: TARGET,
            "deliver",
            trace_id = trace_id(self.caller),
            span_id = self.delivery.span_id(),
            parent_id = self.caller.span_id(),
            since_us = micros(from),
            subscription = self.subscription,
            event_type = self.event_type,
            job,
        );

        let Some(made_at) = made_at else { return };
        let _ = tracing::trace_span!(
            target: TARGET,
            "fanout",
            trace_id = trace_id(self.caller),
            // No lease has this token.
            span_id = self.delivery.below(0).span_id(),
            parent_id = self.delivery.span_id(),
            since_us = micros(from),
            until_us = micros(made_at),
            subscription = self.subscription,
            event_type = self.event_type,
            job,
        );
    }
}

fn trace_id(span: TraceContext) -> String {
    format!("{:032x}", span.trace_id())
}

/// Microseconds since 1970.
fn micros(at: OffsetDateTime) -> i64 {
    (at.unix_timestamp_nanos() / 1000) as i64
}
