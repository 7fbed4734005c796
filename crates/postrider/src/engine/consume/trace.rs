//! Tracing spans for deliveries.
//!
//! The library implements W3C Trace Context and leaves exporting to the program. Span ids are
//! derived from the caller's span, the job and the lease, so every process computes the same ids.
//! Attempts have no span links, because the previous one may have run in another process.
//!
//! With a subscriber for [`TARGET`], the header passed to a handler or sink names the attempt as
//! its parent. Without a subscriber or a trace, nothing is computed and the event is unchanged.

use postrider_core::TraceContext;
use time::OffsetDateTime;
use tracing::Span;

use super::consumer::Input;
use crate::store::Found;

/// The target of the spans `deliver`, `fanout` and `attempt`. They carry `trace_id`, `span_id` and
/// `parent_id` as numbers of W3C Trace Context. Subscribe at level TRACE.
pub(crate) const TARGET: &str = "postrider::trace";

/// Opens an attempt's span, if the event's trace is sampled and a subscriber exists.
///
/// A job's attempts share a parent span that lasts from recording to the first attempt. Its id
/// derives from the job, so retries in other processes find it. An attempt's id derives from the
/// lease, because attempt numbers repeat after a snooze.
pub(crate) fn enter(job: &mut Input) -> Span {
    if !tracing::enabled!(target: TARGET, tracing::Level::TRACE) {
        return Span::none();
    }
    let Found::Event(event) = &mut job.found else { return Span::none() };
    let subscription = &*job.subscription;
    let header = event.headers.get_mut(TraceContext::HEADER);
    let known = header.and_then(|text| Some((TraceContext::parse(text)?, text)));
    let Some((caller, header)) = known.filter(|(caller, _)| caller.is_sampled()) else {
        return Span::none();
    };
    let delivery = caller.below(job.lease.job_id.cast_unsigned());
    let this = delivery.below(job.lease.token.cast_unsigned());
    *header = this.to_string();
    let context = SpanContext { caller, delivery, subscription, event_type: &event.event_type };
    if job.attempt == 1 {
        context.emit_delivery(job.lease.job_id, event.occurred_at, job.made_at);
    }
    tracing::trace_span!(
        target: TARGET,
        "attempt",
        trace_id = context.trace_id(),
        span_id = this.span_id(),
        parent_id = delivery.span_id(),
        subscription,
        event_type = context.event_type,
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
    fn trace_id(&self) -> String {
        format!("{:032x}", self.caller.trace_id())
    }

    /// Emits the two spans that precede the first attempt: `deliver`, from recording until now, and
    /// its child `fanout`, which ended when the job was created.
    fn emit_delivery(&self, job: i64, from: OffsetDateTime, made_at: Option<OffsetDateTime>) {
        let _ = tracing::trace_span!(
            target: TARGET,
            "deliver",
            trace_id = self.trace_id(),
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
            trace_id = self.trace_id(),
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

/// Microseconds since 1970.
fn micros(at: OffsetDateTime) -> i64 {
    (at.unix_timestamp_nanos() / 1000) as i64
}
