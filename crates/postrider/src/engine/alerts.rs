//! The loop that takes samples and raises alerts.
//!
//! Every process checks, but only one stores each sample, and that process evaluates the alerts.
//! All counts are capped. A failed check is retried ten seconds later.

use std::time::Duration;

use serde_json::{Map, Value, json};
use tokio::sync::watch;

use super::health::{HealthRegistry, Part};
use crate::Error;
use crate::jitter::jittered;
use crate::model::alert::{AlertCause, AlertLimits, Condition};
use crate::model::count::Count;
use crate::store::{Backlog, Holder, Outage, Store};

/// The check interval, which equals the period of a sample.
const CHECK_EVERY: Duration = Duration::from_secs(10);

/// How long a sink may be unreachable before an alert is raised.
const OUTAGE_MAX_MS: i64 = 5 * 60 * 1_000;
/// How long a sink may be unreachable before its deliveries fail permanently.
const OUTAGE_END_MS: i64 = 5 * 24 * 60 * 60 * 1_000;

/// The delay before the first check, which spares short-lived processes the work.
const CHECK_FIRST: Duration = Duration::from_secs(2);

/// Checks periodically until `stop` turns true.
pub(crate) async fn run(store: Store, health: HealthRegistry, mut stop: watch::Receiver<bool>) {
    let mut wait = CHECK_FIRST;
    while !*stop.borrow() {
        let turn = async {
            tokio::time::sleep(jittered(wait)).await;
            let checked = check(&store, false).await;
            health.note(Part::Alerts, &checked);
            if let Err(error) = checked {
                tracing::debug!(%error, "checking for alerts failed; will retry");
            }
            wait = CHECK_EVERY;
        };
        tokio::select! {
            () = turn => {}
            _ = stop.wait_for(|stop| *stop) => {}
        }
    }
}

/// Takes a sample. Evaluates the alerts if this process stored the sample or `always` is set.
pub(crate) async fn check(store: &Store, always: bool) -> Result<(), Error> {
    let backlog = store.backlog().await?;
    let taken = store.take_sample(backlog.owed, backlog.oldest_age_ms).await?;
    if !taken && !always {
        return Ok(());
    }
    let limits = store.alert_limits().await?;
    let mut problems = of_backlog(&backlog, &limits);
    problems.extend(of_discarded(&store.discarded().await?, &limits));
    problems.extend(of_holders(&store.horizon_holders().await?, &limits));
    problems.extend(of_queue(store.server_info().await?.notification_queue_usage, &limits));
    problems.extend(of_pinned(store.pinned().await?, &limits));
    problems.extend(store.lost_endpoints().await?);
    problems.extend(of_outages(&store.outages().await?));
    for turn in store.note_alerts(&problems).await? {
        let (cause, about) = (turn.cause, turn.about);
        if turn.raised {
            tracing::warn!(cause, about, "an alert was raised; see: postrider alerts list");
        } else {
            tracing::info!(cause, about, "an alert was cleared");
        }
    }
    #[cfg(feature = "webhook")]
    if store.enqueue_alerts(crate::webhook::alerts::ALERT).await? > 0 {
        store.notify("due").await?;
    }
    Ok(())
}

fn problem(cause: AlertCause, about: impl Into<String>, details: Value) -> Condition {
    let details = match details {
        Value::Object(details) => details,
        _ => Map::new(),
    };
    Condition { cause, about: about.into(), details }
}

/// Whether a count exceeds `limit`. A count that hit its cap exceeds every limit.
fn over(count: Count, limit: i32) -> bool {
    !count.exact || count.at_least > i64::from(limit)
}

fn of_backlog(backlog: &Backlog, limits: &AlertLimits) -> Vec<Condition> {
    let mut found = Vec::new();
    let Backlog { owed, poisoned, .. } = *backlog;
    if over(owed, limits.owed_max) {
        let details = json!({"owed": owed.at_least, "more": !owed.exact});
        found.push(problem(AlertCause::Backlog, "", details));
    }
    let age_ms = backlog.oldest_age_ms.unwrap_or(0);
    if age_ms > i64::from(limits.owed_age_max_s) * 1_000 {
        found.push(problem(AlertCause::OldBacklog, "", json!({"owed_age_ms": age_ms})));
    }
    if over(poisoned, 0) {
        let details = json!({"events": poisoned.at_least, "more": !poisoned.exact});
        found.push(problem(AlertCause::PoisonedEvents, "", details));
    }
    found
}

fn of_discarded(discarded: &[(String, Count)], limits: &AlertLimits) -> Vec<Condition> {
    let many = discarded.iter().filter(|(_, jobs)| over(*jobs, limits.discarded_max));
    many.map(|(name, jobs)| {
        let details = json!({"jobs": jobs.at_least, "more": !jobs.exact});
        problem(AlertCause::DiscardedJobs, name, details)
    })
    .collect()
}

fn of_holders(holders: &[Holder], limits: &AlertLimits) -> Vec<Condition> {
    let limit = Duration::from_secs(u64::try_from(limits.held_max_s).unwrap_or(0));
    let long = holders.iter().filter(|holder| holder.holds_for(limit));
    long.map(|holder| {
        let known = [holder.application.as_str(), holder.detail.as_str()];
        let who: Vec<&str> = known.into_iter().filter(|text| !text.is_empty()).collect();
        let details = json!({
            "who": who.join(", "),
            "held_ms": holder.held_ms,
            "transactions": holder.transactions,
        });
        let about = format!("{} {}", holder.kind, holder.name);
        problem(AlertCause::HeldSnapshot, about, details)
    })
    .collect()
}

fn of_outages(outages: &[Outage]) -> Vec<Condition> {
    let long = outages.iter().filter(|outage| outage.lasts_ms > OUTAGE_MAX_MS);
    long.map(|outage| {
        let details = json!({
            "sink": outage.sink,
            "reason": outage.error,
            "lasts_ms": outage.lasts_ms,
            "percent": outage.lasts_ms * 100 / OUTAGE_END_MS,
        });
        problem(AlertCause::FailingEndpoint, outage.subscription.as_str(), details)
    })
    .collect()
}

fn of_queue(usage: f64, limits: &AlertLimits) -> Option<Condition> {
    // `usage` is between 0 and 1, so the cast cannot overflow.
    let percent = (usage * 100.0).round() as i64;
    let details = json!({"used_percent": percent});
    (percent > i64::from(limits.notifications_max_percent))
        .then(|| problem(AlertCause::NotificationQueue, "", details))
}

fn of_pinned(pinned: Count, limits: &AlertLimits) -> Option<Condition> {
    let details = json!({"events": pinned.at_least, "more": !pinned.exact});
    over(pinned, limits.pinned_max).then(|| problem(AlertCause::PinnedEvents, "", details))
}
