//! `/metrics` in the text format of OpenMetrics, which Prometheus reads.
//!
//! Returns 503 if the database is unreachable, which is itself worth alerting on. Invariants: every
//! metric is documented in `docs/operating/telemetry.md`; label values come from small sets: parts,
//! causes, reasons, backlog limits, at most [`SUBSCRIPTIONS_MAX`] subscriptions and as many queues,
//! and [`DATABASES_MAX`] databases.

use std::collections::{BTreeMap, HashMap};
use std::fmt;
use std::sync::atomic::AtomicU64;

use axum::Router;
use axum::extract::State;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;
use postrider::admin::{
    BacklogLimit, BacklogState, Count, DatabaseStatus, DueJobs, FleetOverview, Overview,
    ProcessState, SubscriptionInfo,
};
use postrider::{ATTEMPT_BUCKETS_MS, Counts, EndReason, Part};
use prometheus_client::collector::Collector;
use prometheus_client::encoding::text::encode;
use prometheus_client::encoding::{DescriptorEncoder, NoLabelSet};
use prometheus_client::metrics::MetricType;
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::info::Info;
use prometheus_client::registry::{Registry, Unit};

use super::handler::get;
use super::{As, FleetPage, Problem, RedactedAdmin, Viewer, Web};

/// The OpenMetrics content type.
const TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The maximum number of subscriptions with their own series, taken in name order.
const SUBSCRIPTIONS_MAX: usize = 200;

/// The maximum number of databases with their own series, taken from the worst.
const DATABASES_MAX: usize = 1_000;

/// A label and its value.
type Label = [(&'static str, String); 1];
type Gauges = Family<Label, Gauge<f64, AtomicU64>>;

pub(super) fn router() -> Router<Web> {
    Router::new().route("/metrics", get(metrics))
}

async fn metrics(caller: As<Viewer>, State(web): State<Web>) -> Result<impl IntoResponse, Problem> {
    let mut registry = Registry::with_prefix("postrider");
    let build = Info::new([("version", env!("CARGO_PKG_VERSION"))]);
    registry.register("build", "Build information", build);

    if caller.listed().is_none() {
        process(&web, &mut registry);
        if web.fleet().is_some() {
            fleet(&caller.redacted().fleet_overview().await?, &mut registry);
        }
    }
    instance(caller.redacted(), &mut registry).await?;
    backpressure(caller.redacted().backlog_limits().await?, &mut registry);

    let mut text = String::new();
    // Writing to a `String` cannot fail.
    let _ = encode(&mut text, &registry);
    Ok(([(CONTENT_TYPE, TYPE)], text))
}

/// Registers the counters and health of this process's engine.
fn process(web: &Web, registry: &mut Registry) {
    let observer = web.observer();
    let health = observer.health();
    let counts = observer.counts();

    let trouble = Gauges::default();
    for part in Part::all() {
        let is_failing = health.is_in_trouble(part);
        let label = [("part", part.as_str().to_owned())];
        trouble.get_or_create(&label).set(f64::from(u8::from(is_failing)));
    }
    registry.register("engine_trouble", "1 if this part of the engine is failing", trouble);

    let fanned = Counter::<u64>::default();
    fanned.inc_by(counts.fanned_out);
    registry.register("events_fanned_out", "Events that this process fanned out", fanned);

    let attempts = Family::<Label, Counter>::default();
    for (outcome, count) in [
        ("completed", counts.completed),
        ("failed", counts.failed),
        ("snoozed", counts.snoozed),
        ("stopped", counts.stopped),
    ] {
        attempts.get_or_create(&[("outcome", outcome.to_owned())]).inc_by(count);
    }
    registry.register("attempts", "Attempts that ended in this process", attempts);

    let reasons = Family::<Label, Counter>::default();
    for reason in EndReason::ALL
        .iter()
        .filter(|reason| counts.ended_because(**reason) > 0 || reason.is_failure())
    {
        let label = [("reason", reason.as_str().to_owned())];
        reasons.get_or_create(&label).inc_by(counts.ended_because(*reason));
    }
    registry.register("attempt_ends", "Attempts that did not complete, by reason", reasons);

    let duplicates = Counter::<u64>::default();
    duplicates.inc_by(counts.duplicates);
    let help = "Events that a broker already had because an earlier acknowledgement was lost";
    registry.register("duplicates", help, duplicates);
    registry.register_collector(Box::new(AttemptTimes(counts)));
}

/// How long attempts took.
#[derive(Debug)]
struct AttemptTimes(Counts);

impl Collector for AttemptTimes {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let Self(counts) = self;
        let ends = ATTEMPT_BUCKETS_MS.iter().map(|ms| *ms as f64 / 1000.0).chain([f64::INFINITY]);
        let buckets: Vec<(f64, u64)> = ends.zip(counts.attempt_buckets).collect();

        let sum = counts.attempt_ms as f64 / 1000.0;
        let count = counts.attempt_buckets.iter().sum();
        let name = "attempt_duration";
        let help = "How long attempts took";
        encoder
            .encode_descriptor(name, help, Some(&Unit::Seconds), MetricType::Histogram)?
            .encode_histogram::<NoLabelSet>(sum, count, &buckets, None)
    }
}

/// Registers the instance-wide metrics, which are the same in every process.
async fn instance(admin: &RedactedAdmin, registry: &mut Registry) -> Result<(), Problem> {
    overview(&admin.overview().await?, registry);

    let alerts = Gauges::default();
    for alert in admin.alerts(false).await? {
        alerts.get_or_create(&[("cause", alert.cause.as_str().to_owned())]).inc();
    }
    registry.register("alerts", "Active alerts, by cause", alerts);

    waiting_jobs(admin.subscriptions().await?, registry);
    due_jobs(admin.due_jobs().await?, registry);
    ended_jobs(&admin.reason_counts().await?, registry);
    Ok(())
}

/// Registers the numbers of processes, and of events that are not fanned out.
fn overview(overview: &Overview, registry: &mut Registry) {
    let alive = overview.processes.iter().filter(|process| process.state == ProcessState::Alive);
    for (name, help, value) in [
        ("events_owed", "Events awaiting fan-out, up to 10,000", overview.owed.at_least as f64),
        (
            "events_failing",
            "Events whose fan-out failed and will be retried",
            overview.failing.at_least as f64,
        ),
        ("events_poisoned", "Events that need an operator", overview.poisoned.at_least as f64),
        ("processes", "Processes that run an engine", alive.count() as f64),
    ] {
        register(registry, name, help, value);
    }

    let oldest = overview.owed_age_ms.unwrap_or(0) as f64 / 1000.0;
    register(registry, "events_owed_oldest_seconds", "Age of the oldest owed event", oldest);
}

/// Registers the waiting jobs of each subscription.
fn waiting_jobs(subscriptions: Vec<SubscriptionInfo>, registry: &mut Registry) {
    let waiting = Gauges::default();
    let capped = Gauges::default();
    let oldest = Gauges::default();
    for info in subscriptions.into_iter().take(SUBSCRIPTIONS_MAX) {
        let label = [("subscription", info.declared.name)];
        waiting.get_or_create(&label).set(info.lag.waiting.at_least as f64);
        capped.get_or_create(&label).set(f64::from(!info.lag.waiting.exact));
        let age = info.lag.oldest_age_ms.unwrap_or(0) as f64 / 1000.0;
        oldest.get_or_create(&label).set(age);
    }

    registry.register("jobs_waiting", "Waiting jobs, up to 10,000", waiting);
    registry.register("jobs_waiting_capped", "1 if more jobs wait than were counted", capped);
    registry.register(
        "jobs_waiting_oldest_seconds",
        "How long the oldest job has been due",
        oldest,
    );
}

/// Registers the due jobs that are for workers, for each queue.
fn due_jobs(subscriptions: Vec<DueJobs>, registry: &mut Registry) {
    let mut by_queue = BTreeMap::<String, Vec<Count>>::new();
    for due in subscriptions {
        by_queue.entry(due.queue).or_default().extend(due.is_for_workers.then_some(due.jobs));
    }

    let gauges = Gauges::default();
    for (queue, counts) in by_queue.into_iter().take(SUBSCRIPTIONS_MAX) {
        let jobs: Count = counts.into_iter().sum();
        gauges.get_or_create(&[("queue", queue)]).set(jobs.at_least as f64);
    }
    registry.register(
        "jobs_due_for_workers",
        "Due jobs that are for workers, up to 10,000",
        gauges,
    );
}

/// Registers why the newest discarded and cancelled jobs have ended.
fn ended_jobs(counts: &HashMap<EndReason, i64>, registry: &mut Registry) {
    let gauges = Gauges::default();
    for (reason, jobs) in counts {
        gauges.get_or_create(&[("reason", reason.as_str().to_owned())]).set(*jobs as f64);
    }
    let help = "The newest 10,000 discarded and cancelled jobs, by reason";
    registry.register("jobs_ended", help, gauges);
}

/// Registers the backlogs that have a limit, labelled with their tenant or type.
fn backpressure(limits: Vec<BacklogLimit>, registry: &mut Registry) {
    let backlog = Gauges::default();
    let max = Gauges::default();
    let refusing = Gauges::default();

    for limit in limits {
        let label = [("limit", format!("{}/{}", limit.scope.as_str(), limit.name))];
        let is_refusing = limit.state == BacklogState::Refusing;
        backlog.get_or_create(&label).set(limit.backlog as f64);
        max.get_or_create(&label).set(f64::from(limit.backlog_max));
        refusing.get_or_create(&label).set(f64::from(u8::from(is_refusing)));
    }

    registry.register("backlog", "Undelivered events that count towards a limit", backlog);
    registry.register("backlog_max", "The backlog at which events are refused", max);
    registry.register("backlog_refusing", "1 if this limit refuses events", refusing);
}

/// Registers what the processes of a fleet report, which is the same in every process.
fn fleet(overview: &FleetOverview, registry: &mut Registry) {
    let states = Gauges::default();
    for state in FleetPage::STATES {
        let count = overview.databases.iter().filter(|one| one.state == state).count();
        states.get_or_create(&[("state", state.as_str().to_owned())]).set(count as f64);
    }
    registry.register("fleet_databases", "Listed databases, by state", states);

    let troubled = overview.processes.iter().filter(|process| process.list_problem.is_some());
    let help = "Processes that cannot read the whole list of databases";
    register(registry, "fleet_list_problems", help, troubled.count() as f64);

    let mut each = |name: &str, help: &str, value: fn(&DatabaseStatus) -> f64| {
        let gauges = Gauges::default();
        for one in overview.databases.iter().take(DATABASES_MAX) {
            gauges.get_or_create(&[("database", one.name.clone())]).set(value(one));
        }
        registry.register(format!("database_{name}"), help, gauges);
    };

    each("served", "1 if it is asleep or awake", |one| f64::from(one.state.is_served()));
    each("events_owed", "Events awaiting fan-out, up to 10,000", |one| one.owed.at_least as f64);
    each("jobs_due", "Due jobs, up to 10,000", |one| one.due.at_least as f64);
    each("lag_seconds", "How long its oldest work has waited", |one| one.lag_ms as f64 / 1000.0);
    each("alerts", "Active alerts", |one| one.alerts as f64);
}

fn register(registry: &mut Registry, name: &str, help: &str, value: f64) {
    let gauge = Gauge::<f64, AtomicU64>::default();
    gauge.set(value);
    registry.register(name, help, gauge);
}
