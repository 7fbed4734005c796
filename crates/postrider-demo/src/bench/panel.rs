//! Measures the response time and size of panel pages with millions of jobs, then the overhead of
//! the panel and telemetry on a drain.
//!
//! Pages are requested one at a time over TCP, as a browser would. Any status but 200 fails the
//! benchmark.

use std::time::Instant;

use serde_json::json;

use super::db::BenchDb;
use super::report::{Metric, Report, median};
use super::web::{fetch, serve};
use super::{BenchError, Settings, telemetry};

const FILL_PANEL: &str = include_str!("../../bench/ours/fill_panel.sql");

/// The pages to request. They cover recent rows, rare rows and filters that match nothing.
const PAGES: [&str; 23] = [
    "/",
    "/events",
    "/events?subject=order:7",
    "/events/100",
    "/jobs",
    "/jobs?state=running",
    "/jobs?state=discarded&subscription=sub7",
    "/jobs?state=retryable",
    "/jobs?tenant=nobody",
    "/jobs/1000",
    "/search?q=order:7",
    "/endpoints/new",
    "/subscriptions",
    "/subscriptions/sub1",
    "/subscriptions/sub1?span=week",
    "/periodic",
    "/queues",
    "/workers",
    "/endpoints",
    "/endpoints/1",
    "/keys",
    "/alerts",
    "/audit",
];

/// The API lists to request.
const LISTS: [&str; 9] = [
    "/v1/jobs",
    "/v1/jobs?before=1000000",
    "/v1/jobs?state=running",
    "/v1/jobs?state=discarded&subscription=sub7",
    "/v1/events",
    "/v1/subscriptions",
    "/v1/endpoints",
    "/v1/deliveries?endpoint=1",
    "/v1/deliveries?endpoint=1&state=discarded",
];

/// The maximum number of jobs drained to measure telemetry overhead.
const DRAINED_MAX: i64 = 100_000;

/// Requests each page several times, then drains with and without telemetry.
pub(crate) async fn panel(db: &BenchDb, settings: &Settings) -> Result<Report, BenchError> {
    let jobs = settings.events.unwrap_or(5_000_000);
    db.script(FILL_PANEL, &[("n", jobs)]).run_once(&db.client).await?;
    let engine = db.engine()?.start().await?;
    let server = serve(db, settings.program.pages, &engine).await?;

    let mut slowest = 0.0_f64;
    let mut slowest_list = 0.0_f64;
    let mut largest = 0.0_f64;
    let mut rounds = Vec::new();
    for path in PAGES.iter().chain(&LISTS).copied() {
        let mut times = Vec::new();
        let mut size = 0;
        for _ in 0..settings.rounds.max(3) {
            let started = Instant::now();
            size = fetch(server.address, path).await?;
            times.push(started.elapsed().as_secs_f64() * 1e3);
        }

        let ms = median(times);
        let kb = size as f64 / 1e3;
        eprintln!("{path}: {ms:.1} ms, {kb:.1} kB");
        rounds.push(json!({"page": path, "ms": ms, "kb": kb}));
        if LISTS.contains(&path) {
            slowest_list = slowest_list.max(ms);
        } else {
            slowest = slowest.max(ms);
            largest = largest.max(kb);
        }
    }

    server.close().await;
    engine.shutdown().await;

    let drained = jobs.min(DRAINED_MAX);
    let relative_rate =
        Box::pin(telemetry::relative_rate(db, settings, drained, &mut rounds)).await?;

    let metrics = vec![
        Metric::at_most("page_ms", slowest, 50.0),
        Metric::at_most("page_kb", largest, 60.0),
        Metric::at_most("api_list_ms", slowest_list, 20.0),
        Metric::at_least("drain_with_telemetry_vs_without", relative_rate, 0.95),
    ];
    Ok(Report { name: "panel", metrics, rounds })
}
