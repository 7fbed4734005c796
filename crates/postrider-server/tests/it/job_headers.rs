//! A job's headers and idempotency key over HTTP, in the panel and under redaction.

use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::{Served, read_json};
use crate::program::Program;

fn trace(span: u8) -> String {
    format!("00-0af7651916cd43dd8448eb211c80319c-b7ad6b71692033{span:02x}-01")
}

async fn with_kind(flags: &[&str]) -> Served {
    let served = Served::serve(Program::migrated().await, flags).await;
    served.program.ok(&["jobs", "declare", "mail", "--sink", "pull"]).await;
    served
}

#[tokio::test]
async fn a_pulled_job_has_its_headers_and_the_trace_of_its_request() {
    let served = with_kind(&[]).await;
    let enqueue = async |path: &str, body: Value| {
        let request = served.client.post(format!("{}{path}", served.url)).json(&body);
        let request = request.header("traceparent", trace(1)).header("tracestate", "a=1");
        read_json(request.send().await.unwrap()).await
    };
    enqueue("/v1/jobs", json!({ "kind": "mail", "headers": { "Locale": "de" } })).await;
    let own = json!({ "traceparent": trace(2) });
    enqueue("/v1/jobs/batch", json!([{ "kind": "mail" }, { "kind": "mail", "headers": own }]))
        .await;
    let reserved = json!({ "kind": "mail", "headers": { "postrider-erased": "" } });
    let (status, problem) = enqueue("/v1/jobs", reserved).await;
    assert!(status.is_client_error() && problem["field"] == "headers", "{problem}");

    let all = json!({ "jobs_max": 9 });
    let (_, pulled) = read_json(served.post("/v1/kinds/mail/pull", "", &all).await).await;
    let headers =
        Vec::from_iter(pulled.as_array().unwrap().iter().map(|job| job["headers"].clone()));
    let german = json!({ "Locale": "de", "traceparent": trace(1), "tracestate": "a=1" });
    assert_eq!(headers, [german, json!({ "traceparent": trace(1), "tracestate": "a=1" }), own]);

    let key = pulled[0]["idempotency_key"].as_str().unwrap();
    let (_, shown) = read_json(served.get("/v1/jobs/1", "").await).await;
    assert_eq!((&shown["headers"], &shown["idempotency_key"]), (&headers[0], &json!(key)));
    assert!(served.get("/jobs/1", "").await.text().await.unwrap().contains(key));
    served.program.ok(&["jobs", "show", "1"]).await.says(key).says(r#"{"Locale":"de""#);
}

#[tokio::test]
async fn a_job_that_is_sent_again_within_another_span_is_the_same_job() {
    let served = with_kind(&[]).await;
    let enqueue = async |span: u8, locale: &str| {
        let job = json!({ "kind": "mail", "headers": { "traceparent": trace(span), "l": locale } });
        let request = served.client.post(format!("{}/v1/jobs", served.url)).json(&job);
        read_json(request.header("idempotency-key", "k").send().await.unwrap()).await
    };

    let first = enqueue(1, "de").await;
    assert_eq!(first.0, StatusCode::CREATED, "{first:?}");
    assert_eq!(enqueue(2, "de").await, first);
    assert_eq!(enqueue(1, "fr").await.0, StatusCode::CONFLICT);
}

#[tokio::test]
async fn a_masked_header_is_withheld_with_the_error_that_may_quote_it() {
    let served = with_kind(&["--redact", "email"]).await;
    served.program.ok(&["jobs", "enqueue", "mail", "--header", "email: ann@b.example"]).await;
    let (_, pulled) = read_json(served.post("/v1/kinds/mail/pull", "", &json!({})).await).await;
    let refusal = json!({ "receipts": [pulled[0]["receipt"]], "error": "no ann@b.example" });
    assert_eq!(served.post("/v1/pull/refuse", "", &refusal).await.status(), StatusCode::OK);

    let admin = served.token("root", "admin").await;
    let viewer = served.token("eve", "viewer").await;
    for path in ["/v1/jobs", "/jobs", "/v1/jobs/1", "/jobs/1"] {
        let all = served.get(path, &admin).await.text().await.unwrap();
        let some = served.get(path, &viewer).await.text().await.unwrap();
        assert!(all.contains("no ann@b.example"), "{path}: {all}");
        assert!(!some.contains("ann@") && some.contains("•••"), "{path}: {some}");
    }
}
