//! Liveness and readiness probes.
//!
//! `live` has no external dependencies, so a database outage never makes a supervisor kill
//! processes. `ready` returns 503 unless the database responds and the engine is healthy. Both are
//! unauthenticated, so they reveal no details and cause at most one database query per second.

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::{Json, Router};
use postrider::Part;
use serde::Serialize;
use tokio::sync::Mutex;

use super::Web;
use super::handler::get;

/// How long the result of a database check is cached.
const CACHE_TTL: Duration = Duration::from_secs(1);
/// The timeout of a database check.
const CHECK_TIMEOUT: Duration = Duration::from_secs(3);

/// The time of the last database check, and whether it succeeded.
type LastCheck = Arc<Mutex<Option<(Instant, bool)>>>;

/// The response body of a probe.
#[derive(Debug, Serialize)]
struct Health {
    status: &'static str,
    /// The reasons why the process is not ready.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    troubles: Vec<&'static str>,
}

pub(super) fn router() -> Router<Web> {
    let last_check = LastCheck::default();
    Router::new()
        .route("/health/live", get(async || Json(Health { status: "live", troubles: Vec::new() })))
        .route("/health/ready", get(move |State(web): State<Web>| ready(web, last_check)))
}

async fn ready(web: Web, last_check: LastCheck) -> Response {
    let mut troubles = Vec::new();
    if *web.stopping().borrow() {
        troubles.push("stopping");
    }
    if !is_database_up(&web, &last_check).await {
        troubles.push("database");
    }

    // The listener and maintenance are not needed for readiness: without its listener an engine
    // polls for events, and other engines run maintenance too.
    let needed = [Part::Relay, Part::Claims, Part::Settles, Part::Lease];
    let health = web.observer().health();
    let parts = needed.into_iter().filter(|part| health.is_in_trouble(*part));
    troubles.extend(parts.map(Part::as_str));

    let (code, status) = if troubles.is_empty() {
        (StatusCode::OK, "ready")
    } else {
        (StatusCode::SERVICE_UNAVAILABLE, "not ready")
    };
    (code, Json(Health { status, troubles })).into_response()
}

async fn is_database_up(web: &Web, last_check: &LastCheck) -> bool {
    // Concurrent probes share one check.
    let mut last = last_check.lock().await;
    if let Some((at, is_up)) = *last
        && at.elapsed() < CACHE_TTL
    {
        return is_up;
    }

    let result = tokio::time::timeout(CHECK_TIMEOUT, web.admin().now()).await;
    let is_up = matches!(result, Ok(Ok(_)));
    *last = Some((Instant::now(), is_up));
    is_up
}
