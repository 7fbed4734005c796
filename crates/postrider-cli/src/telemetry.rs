//! Exports delivery spans to a collector with OTLP over HTTP.
//!
//! Spans are sent from a dedicated thread, so an unreachable collector only loses spans. Only
//! events with a sampled trace have spans, and spans never contain a payload, key or subject.

mod collector;
mod endpoint;
mod tls;
mod variables;

use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime};

use opentelemetry::trace::{
    SpanContext, SpanId, SpanKind, Status, TraceFlags, TraceId, TraceState,
};
use opentelemetry::{InstrumentationScope, KeyValue, Value};
use opentelemetry_otlp::{Protocol, SpanExporter, WithExportConfig as _, WithHttpConfig as _};
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::trace::{
    BatchSpanProcessor, SpanData, SpanEvents, SpanLinks, SpanProcessor as _,
};
use tracing::field::{Field, Visit};
use tracing::span::{Attributes, Id, Record};
use tracing::{Metadata, Subscriber, level_filters::LevelFilter};
use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::{Context, Layer};
use tracing_subscriber::registry::LookupSpan;

use collector::Collector;
pub(crate) use endpoint::check_url;
pub(crate) use variables::Variables;

/// The tracing target of exported spans.
const TARGET: &str = "postrider::trace";
/// The timeout for flushing spans at exit.
const FLUSH_MAX: Duration = Duration::from_secs(5);

/// A tracing layer that exports delivery spans.
pub(crate) struct Spans(Arc<BatchSpanProcessor>);

/// The processor to flush at exit, because the global subscriber is never dropped.
static PROCESSOR: OnceLock<Arc<BatchSpanProcessor>> = OnceLock::new();

/// Sends the remaining spans before the process exits.
pub(crate) fn flush() {
    if let Some(processor) = PROCESSOR.get()
        && let Err(error) = processor.shutdown_with_timeout(FLUSH_MAX)
    {
        tracing::warn!(target: "postrider::telemetry", %error, "the last spans could not be sent");
    }
}

impl Spans {
    /// Posts spans to `url`, such as `http://localhost:4318/v1/traces`.
    pub(crate) fn to(url: &str) -> Result<Self, String> {
        check_url(url)?;
        let variables = Variables::from_environment();
        let exporter = SpanExporter::builder()
            .with_http()
            .with_http_client(Collector::new(url, &variables)?)
            .with_protocol(Protocol::HttpBinary)
            .with_endpoint(url)
            .build()
            .map_err(|error| format!("cannot export traces: {error}"))?;

        let mut processor = BatchSpanProcessor::builder(exporter).build();
        let service = variables.service_name().to_owned();
        processor.set_resource(&Resource::builder().with_service_name(service).build());

        let processor = Arc::new(processor);
        let _ = PROCESSOR.set(Arc::clone(&processor));
        Ok(Self(processor))
    }

    /// Returns this layer, filtered to the exported target.
    pub(crate) fn layer<S>(self) -> impl Layer<S>
    where
        S: Subscriber + for<'a> LookupSpan<'a>,
    {
        self.with_filter(Self::sent())
    }

    /// Returns the filter that selects the exported spans.
    pub(crate) fn sent() -> Targets {
        Targets::new().with_target(TARGET, LevelFilter::TRACE)
    }
}

/// The state of an open span.
struct OpenSpan {
    started: SystemTime,
    fields: Fields,
}

/// The fields of a span: its ids, explicit times if it is recorded after the fact, and attributes.
#[derive(Default)]
struct Fields {
    trace_id: Option<TraceId>,
    span_id: u64,
    parent_id: u64,
    since_us: Option<u64>,
    until_us: Option<u64>,
    is_failure: bool,
    attributes: Vec<KeyValue>,
}

impl Fields {
    fn put(&mut self, name: &'static str, value: Value) {
        self.attributes.push(KeyValue::new(format!("postrider.{name}"), value));
    }
}

impl Visit for Fields {
    fn record_u64(&mut self, field: &Field, value: u64) {
        match field.name() {
            "span_id" => self.span_id = value,
            "parent_id" => self.parent_id = value,
            name => self.put(name, Value::I64(value.cast_signed())),
        }
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        match field.name() {
            "since_us" => self.since_us = u64::try_from(value).ok(),
            "until_us" => self.until_us = u64::try_from(value).ok(),
            name => self.put(name, Value::I64(value)),
        }
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        match field.name() {
            "trace_id" => self.trace_id = TraceId::from_hex(value).ok(),
            name => {
                self.is_failure |= name == "outcome" && ["retry", "discarded"].contains(&value);
                self.put(name, Value::String(value.to_owned().into()));
            }
        }
    }

    fn record_debug(&mut self, field: &Field, value: &dyn std::fmt::Debug) {
        self.record_str(field, &format!("{value:?}"));
    }
}

impl<S> Layer<S> for Spans
where
    S: Subscriber + for<'a> LookupSpan<'a>,
{
    fn on_new_span(&self, attributes: &Attributes<'_>, id: &Id, context: Context<'_, S>) {
        let mut fields = Fields::default();
        attributes.record(&mut fields);
        if let Some(span) = context.span(id) {
            span.extensions_mut().insert(OpenSpan { started: SystemTime::now(), fields });
        }
    }

    fn on_record(&self, id: &Id, values: &Record<'_>, context: Context<'_, S>) {
        if let Some(span) = context.span(id)
            && let Some(open) = span.extensions_mut().get_mut::<OpenSpan>()
        {
            values.record(&mut open.fields);
        }
    }

    fn on_close(&self, id: Id, context: Context<'_, S>) {
        let Some(span) = context.span(&id) else { return };
        let Some(open) = span.extensions_mut().remove::<OpenSpan>() else { return };
        if let Some(data) = data(span.metadata(), open) {
            self.0.on_end(data);
        }
    }
}

/// Converts a closed span to the exporter's format.
fn data(metadata: &Metadata<'_>, open: OpenSpan) -> Option<SpanData> {
    let OpenSpan { started, fields } = open;
    let id = |id: u64| SpanId::from_bytes(id.to_be_bytes());
    let flags = TraceFlags::SAMPLED;
    let state = TraceState::default();

    let at = |us: u64| SystemTime::UNIX_EPOCH + Duration::from_micros(us);
    let start_time = fields.since_us.map_or(started, at);
    let end_time = match (fields.since_us, fields.until_us) {
        (None, _) => SystemTime::now(),
        // The database's clock may be ahead of this one.
        (Some(_), until) => until.map_or(started, at).max(start_time),
    };

    let failed = || Status::error("the attempt failed");
    Some(SpanData {
        span_context: SpanContext::new(fields.trace_id?, id(fields.span_id), flags, false, state),
        parent_span_id: id(fields.parent_id),
        // The parent of `deliver` is the caller's span; all other parents are local.
        parent_span_is_remote: metadata.name() == "deliver",
        span_kind: SpanKind::Consumer,
        name: metadata.name().to_owned().into(),
        start_time,
        end_time,
        attributes: fields.attributes,
        dropped_attributes_count: 0,
        events: SpanEvents::default(),
        links: SpanLinks::default(),
        status: if fields.is_failure { failed() } else { Status::Unset },
        instrumentation_scope: InstrumentationScope::builder("postrider")
            .with_version(env!("CARGO_PKG_VERSION"))
            .build(),
    })
}
