//! An application's OpenTelemetry trace continues from `record` and `enqueue` into its handlers.

use std::sync::{Arc, Mutex};

use opentelemetry::trace::{
    FutureExt as _, SpanContext, SpanKind, Status, TraceContextExt as _, TraceFlags,
};
use opentelemetry::{Context, global};
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::trace::{SdkTracerProvider, SpanData, SpanExporter};
use postrider::{
    Batch, Delivery, EngineBuilder, HandlerError, Job, JobRequest, Kind, NewEvent, NewJob,
    Subscription,
};
use serde_json::Value;

use crate::fixture::Fixture;

const TRACE: u128 = 0x0af7_6519_16cd_43dd_8448_eb21_1c80_319c;
const SPAN: u64 = 0x00ad_6b71_6920_3331;
const TRACED: &str = concat!(
    r#"{"tracestate": "a=1", "#,
    r#""traceparent": "00-0af7651916cd43dd8448eb211c80319c-00ad6b7169203331-01"}"#
);

fn caller() -> Context {
    let state = "a=1".parse().unwrap();
    let span = SpanContext::new(TRACE.into(), SPAN.into(), TraceFlags::SAMPLED, true, state);
    Context::new().with_remote_span_context(span)
}

fn fails_outside_the_trace() -> Result<(), HandlerError> {
    match Context::current().span().span_context().trace_id() == TRACE.into() {
        true => Ok(()),
        false => Err(HandlerError::permanent("another trace is active")),
    }
}

fn engine(fixture: &Fixture) -> EngineBuilder {
    let one = Subscription::new("one", ["a.b"]).unwrap();
    let many = Subscription::new("many", ["a.b"]).unwrap().batch(4);
    fixture
        .engine()
        .subscribe(one, async |_: Delivery| fails_outside_the_trace())
        .subscribe_batch(many, async |_: Batch| {})
        .handle(Kind::named("k").unwrap(), async |_: Job<Value>| {
            tokio::task::yield_now().await;
            fails_outside_the_trace()
        })
}

/// Records two events and enqueues three jobs in the caller's span, and one in another trace.
async fn produced() -> Fixture {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    engine(&fixture).declare_only().await.unwrap();

    let event = NewEvent::new("a.b", "s").unwrap();
    let job = NewJob::new("k").unwrap();
    let own = JobRequest::from(job.clone()).header("traceparent", "its own").unwrap();
    let Fixture { recorder, client, .. } = &mut fixture;
    let produce = async {
        recorder.record(client, &event).await.unwrap();
        recorder.record_many(client, std::slice::from_ref(&event)).await.unwrap();
        recorder.enqueue(client, &job).await.unwrap();
        recorder.enqueue_many(client, &[job.clone(), job.clone()]).await.unwrap();
        recorder.enqueue_request(client, &own).await.unwrap();
    };
    produce.with_context(caller()).await;
    fixture
}

#[tokio::test]
async fn the_callers_trace_is_active_in_the_handler_even_without_a_tracer() {
    let fixture = produced().await;
    assert_eq!(fixture.texts("select headers::text from postrider.event").await, [TRACED; 2]);
    let of_jobs = fixture.texts("select headers::text from postrider.job order by id").await;
    assert_eq!(of_jobs, [TRACED, TRACED, TRACED, r#"{"traceparent": "its own"}"#]);

    engine(&fixture).run_due().await.unwrap();
    assert_eq!(fixture.texts("select id::text from postrider.job_discarded").await, ["4"]);
}

#[derive(Debug, Clone, Default)]
struct Exported(Arc<Mutex<Vec<SpanData>>>);

impl SpanExporter for Exported {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        self.0.lock().unwrap().extend(batch);
        Ok(())
    }
}

#[tokio::test]
#[ignore = "full tier: sets the global tracer, so it needs a process of its own"]
async fn each_attempt_is_a_span_below_its_producer_and_a_batch_is_linked_to_all() {
    let exported = Exported::default();
    let provider = SdkTracerProvider::builder().with_simple_exporter(exported.clone()).build();
    global::set_tracer_provider(provider);
    let fixture = produced().await;
    engine(&fixture).run_due().await.unwrap();

    let describe = |span: &SpanData| {
        assert_eq!(span.span_kind, SpanKind::Consumer);
        let is_child = span.parent_span_id == SPAN.into();
        let links = span.links.iter().filter(|link| link.span_context.span_id() == SPAN.into());
        (span.name.to_string(), is_child, links.count(), span.status != Status::Unset)
    };
    let mut spans = Vec::from_iter(exported.0.lock().unwrap().iter().map(describe));
    spans.sort();
    let child = |name: &str| (format!("process {name}"), true, 0, false);
    let failed = ("process k".to_owned(), false, 0, true);
    let batch = ("process many".to_owned(), false, 2, false);
    assert_eq!(
        spans,
        [failed, child("k"), child("k"), child("k"), batch, child("one"), child("one")]
    );
}
