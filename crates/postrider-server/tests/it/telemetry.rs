//! Span export and metrics.

use std::sync::{Arc, Mutex};

use axum::Router;
use axum::body::Bytes;
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use nix::sys::signal::Signal;
use opentelemetry_proto::tonic::collector::trace::v1::ExportTraceServiceRequest;
use opentelemetry_proto::tonic::trace::v1::Span;
use postrider_testkit::wait_until;
use prost::Message as _;
use serde_json::{Value, json};

use crate::endpoints::{declare, deliveries};
use crate::http::{Served, read_json};
use crate::program::{PATIENCE, Program, Running};

/// Serves on a port of its own, and returns the address.
async fn serve(router: Router) -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { axum::serve(listener, router).await });
    url
}

/// A collector that keeps what it gets.
async fn collector() -> (String, Arc<Mutex<Vec<Span>>>) {
    let spans: Arc<Mutex<Vec<Span>>> = Arc::default();
    let kept = Arc::clone(&spans);
    let take = async move |body: Bytes| {
        let request = ExportTraceServiceRequest::decode(body).unwrap();
        let scopes = request.resource_spans.into_iter().flat_map(|resource| resource.scope_spans);
        kept.lock().unwrap().extend(scopes.flat_map(|scope| scope.spans));
    };
    (serve(Router::new().route("/v1/traces", post(take))).await, spans)
}

/// A receiver of webhooks that fails once, and the `traceparent` of each that it got.
async fn fails_once() -> (String, Arc<Mutex<Vec<String>>>) {
    let parents: Arc<Mutex<Vec<String>>> = Arc::default();
    let kept = Arc::clone(&parents);
    let take = async move |headers: HeaderMap| {
        let mut kept = kept.lock().unwrap();
        kept.push(headers["traceparent"].to_str().unwrap().to_owned());
        if kept.len() == 1 { StatusCode::INTERNAL_SERVER_ERROR } else { StatusCode::OK }
    };
    (serve(Router::new().route("/", post(take))).await, parents)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// The trace of a caller, and its span.
const CALLER: (&str, &str) = ("0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331");

/// The spans once so many have come.
async fn arrived(spans: &Mutex<Vec<Span>>, count: usize) -> Vec<Span> {
    wait_until("the spans are there", PATIENCE, async || {
        let seen = spans.lock().unwrap().clone();
        if seen.len() == count { Ok(seen) } else { Err(format!("{seen:?}")) }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_trace_runs_from_the_caller_through_delivery_and_attempt_to_the_recipient() {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "order.placed"]).await;
    let (url, spans) = collector().await;
    let mut command = program.command(&["tail", "--subscription", "mail", "--type", "order.*"]);
    command.env("OTEL_EXPORTER_OTLP_ENDPOINT", url);
    let mut tail = Running::spawn(command);
    program
        .wait_for_count(
            "the subscription is there",
            "select count(*) from postrider.subscription",
            1,
        )
        .await;
    let (trace, caller) = CALLER;
    for flags in ["00", "01"] {
        let header = format!("traceparent=00-{trace}-{caller}-{flags}");
        program.ok(&["record", "order.placed", flags, "--header", &header]).await;
    }
    let told: Value = serde_json::from_str(&tail.wait_for("\"01\"").await).unwrap();
    let unsampled: Value = serde_json::from_str(&tail.wait_for("\"00\"").await).unwrap();
    tail.signal(Signal::SIGTERM);
    assert_eq!(tail.exit_code().await, 0);
    let spans = arrived(&spans, 3).await;
    assert!(spans.iter().all(|span| hex(&span.trace_id) == trace), "{spans:?}");
    let of = |name: &str| spans.iter().find(|span| span.name == name).unwrap();
    let deliver = of("deliver");
    let fanout = of("fanout");
    let attempt = of("attempt");
    assert_eq!(hex(&deliver.parent_span_id), caller);
    assert_eq!(fanout.parent_span_id, deliver.span_id);
    assert_eq!(attempt.parent_span_id, deliver.span_id);
    assert_eq!(fanout.start_time_unix_nano, deliver.start_time_unix_nano);
    assert!(fanout.end_time_unix_nano <= deliver.end_time_unix_nano, "{spans:?}");
    let expected = format!("00-{trace}-{}-01", hex(&attempt.span_id));
    assert_eq!(told["headers"]["traceparent"], expected);
    let as_recorded = format!("00-{trace}-{caller}-00");
    assert_eq!(unsampled["headers"]["traceparent"], as_recorded, "nobody keeps this trace");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_attempt_of_an_enqueued_job_is_a_child_of_its_caller() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "mail"]).await;
    let (trace, caller) = CALLER;
    let header = format!("traceparent: 00-{trace}-{caller}-01");
    program.ok(&["jobs", "enqueue", "mail", "--header", &header]).await;

    let (url, spans) = collector().await;
    let mut tail = program.start(&["tail", "--subscription", "mail", "--otlp-endpoint", &url]);
    let told: Value = serde_json::from_str(&tail.wait_for("traceparent").await).unwrap();
    tail.signal(Signal::SIGTERM);
    assert_eq!(tail.exit_code().await, 0);

    let attempt = arrived(&spans, 1).await.remove(0);
    assert_eq!(hex(&attempt.parent_span_id), caller);
    assert_eq!(told["headers"]["traceparent"], format!("00-{trace}-{}-01", hex(&attempt.span_id)));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn a_webhook_that_fails_once_is_one_trace_up_to_its_receiver() {
    let (collector, spans) = collector().await;
    let program = Program::migrated().await;
    let mut served = Served::serve(program, &["--otlp-endpoint", &collector]).await;
    declare(&served).await;
    let (url, parents) = fails_once().await;
    let endpoint = json!({ "url": url, "types": ["**"] });
    let (_, made) = read_json(served.post("/v1/endpoints", "", &endpoint).await).await;
    let (trace, caller) = CALLER;
    let header = format!("traceparent=00-{trace}-{caller}-01");
    served.program.ok(&["record", "order.placed", "o:1", "--header", &header]).await;
    deliveries(&served, &made["id"], "completed", 1).await;
    served.running.signal(Signal::SIGTERM);
    assert_eq!(served.running.exit_code().await, 0);
    let mut spans = arrived(&spans, 4).await;
    spans.sort_by_key(|span| span.start_time_unix_nano);
    assert!(spans.iter().all(|span| hex(&span.trace_id) == trace), "{spans:?}");
    let deliver = spans.iter().find(|span| span.name == "deliver").unwrap();
    assert_eq!(hex(&deliver.parent_span_id), caller);
    let attempts: Vec<&Span> = spans.iter().filter(|span| span.name == "attempt").collect();
    assert!(attempts.iter().all(|span| span.parent_span_id == deliver.span_id), "{spans:?}");
    // An error has the code 2.
    let codes = attempts.iter().map(|span| span.status.as_ref().map_or(0, |status| status.code));
    assert_eq!(codes.collect::<Vec<_>>(), [2, 0], "{spans:?}");
    let expected = attempts.iter().map(|span| format!("00-{trace}-{}-01", hex(&span.span_id)));
    assert_eq!(*parents.lock().unwrap(), expected.collect::<Vec<_>>());
}

#[tokio::test]
async fn metrics_tell_what_was_done_and_each_is_documented() {
    let served = Served::start().await;
    served.post("/v1/types", "", &json!([{ "name": "order.placed" }])).await;
    served.post("/v1/subscriptions", "", &json!({ "name": "mail", "globs": ["order.*"] })).await;
    let event = json!({ "type": "order.placed", "subject": "o:1" });
    served.post("/v1/events?wait=30", "", &event).await;
    let text = served.get("/metrics", "").await.text().await.unwrap();
    for line in [
        "postrider_events_fanned_out_total 1",
        "postrider_events_owed 0",
        "postrider_jobs_waiting{subscription=\"mail\"} 1",
        "postrider_engine_trouble{part=\"relay\"} 0",
        "postrider_engine_trouble{part=\"endpoints\"} 0",
        "postrider_attempt_duration_seconds_bucket{le=\"+Inf\"} 0",
    ] {
        assert!(text.lines().any(|found| found.starts_with(line)), "{line} in:\n{text}");
    }
    assert_documented(&text);
}

pub(crate) fn assert_documented(text: &str) {
    let documented = include_str!("../../../../docs/operating/telemetry.md");
    let names = text.lines().filter_map(|line| line.strip_prefix("# TYPE "));
    for name in names.filter_map(|line| line.split(' ').next()) {
        assert!(
            documented.contains(&format!("`{name}")),
            "{name} is not in docs/operating/telemetry.md"
        );
    }
}

#[test]
fn dashboard_and_alert_rules_ask_for_metrics_that_exist() {
    let documented = include_str!("../../../../docs/operating/telemetry.md");
    let dashboard = include_str!("../../../../deploy/grafana.json");
    let rules = include_str!("../../../../deploy/alerts.yml");
    serde_json::from_str::<Value>(dashboard).expect("the dashboard is JSON");
    let is_name = |c: char| c.is_ascii_lowercase() || c == '_';
    let words = [dashboard, rules].into_iter().flat_map(|text| text.split(|c| !is_name(c)));
    let names: Vec<&str> = words.filter(|word| word.starts_with("postrider_")).collect();
    assert!(names.len() > 15, "{names:?}");
    for name in names {
        let name = name.trim_end_matches("_bucket");
        assert!(documented.contains(&format!("`{name}`")), "{name}");
    }
}
