//! The loop that takes samples and raises alerts.
//!
//! How it fails: a look that fails is taken again ten seconds later. Invariants: of all processes
//! that look one takes each sample, and that one judges; every count it asks for has an end.

use std::time::Duration;

use serde_json::{Map, Value, json};
use tokio::sync::watch;

use super::health::{Part, Vitals};
use crate::Error;
use crate::jitter::jittered;
use crate::model::alert::{AlertCause, AlertLimits, Wrong};
use crate::model::count::Count;
use crate::store::{Backlog, Holder, Outage, Store};

/// How often to look: as long as a sample stands for.
const LOOK_EVERY: Duration = Duration::from_secs(10);

/// For how long a sink may be away.
const OUTAGE_MAX_MS: i64 = 5 * 60 * 1_000;
/// How long it may be away before its deliveries fail for good.
const OUTAGE_END_MS: i64 = 5 * 24 * 60 * 60 * 1_000;

/// How soon after the start to look first: a process that comes and goes has better things to do.
const LOOK_FIRST: Duration = Duration::from_secs(2);

/// Looks until `stop` turns true.
pub(crate) async fn run(store: Store, vitals: Vitals, mut stop: watch::Receiver<bool>) {
    let mut wait = LOOK_FIRST;
    while !*stop.borrow() {
        let turn = async {
            tokio::time::sleep(jittered(wait)).await;
            let looked = look(&store, false).await;
            vitals.note(Part::Alerts, &looked);
            if let Err(error) = looked {
                tracing::debug!(%error, "a look for alerts failed; it is taken again");
            }
            wait = LOOK_EVERY;
        };
        tokio::select! {
            () = turn => {}
            _ = stop.wait_for(|stop| *stop) => {}
        }
    }
}

/// Takes a sample, and judges if this process was the one to take it, or `always`.
pub(crate) async fn look(store: &Store, always: bool) -> Result<(), Error> {
    let backlog = store.backlog().await?;
    let taken = store.take_sample(backlog.owed, backlog.oldest_age_ms).await?;
    if !taken && !always {
        return Ok(());
    }
    let limits = store.alert_limits().await?;
    let mut wrong = of_backlog(&backlog, &limits);
    wrong.extend(of_discarded(&store.discarded().await?, &limits));
    wrong.extend(of_holders(&store.horizon_holders().await?, &limits));
    wrong.extend(of_queue(store.look_at_server().await?.notification_queue_usage, &limits));
    wrong.extend(of_pinned(store.pinned().await?, &limits));
    wrong.extend(store.lost_endpoints().await?);
    wrong.extend(of_outages(&store.outages().await?));
    for turn in store.note_alerts(&wrong).await? {
        let (cause, about) = (turn.cause, turn.about);
        if turn.raised {
            tracing::warn!(cause, about, "an alert was raised; see: postrider alerts list");
        } else {
            tracing::info!(cause, about, "an alert was cleared");
        }
    }
    #[cfg(feature = "webhook")]
    if store.tell_alerts(crate::webhook::alerts::ALERT).await? > 0 {
        store.ring("due").await?;
    }
    Ok(())
}

fn wrong(cause: AlertCause, about: impl Into<String>, details: Value) -> Wrong {
    let details = match details {
        Value::Object(details) => details,
        _ => Map::new(),
    };
    Wrong { cause, about: about.into(), details }
}

/// Whether a count that ends somewhere is over a limit. Beyond its end it is over any.
fn over(count: Count, limit: i32) -> bool {
    !count.exact || count.at_least > i64::from(limit)
}

fn of_backlog(backlog: &Backlog, limits: &AlertLimits) -> Vec<Wrong> {
    let mut found = Vec::new();
    let Backlog { owed, poisoned, .. } = *backlog;
    if over(owed, limits.owed_max) {
        let details = json!({"owed": owed.at_least, "more": !owed.exact});
        found.push(wrong(AlertCause::Backlog, "", details));
    }
    let age_ms = backlog.oldest_age_ms.unwrap_or(0);
    if age_ms > i64::from(limits.owed_age_max_s) * 1_000 {
        found.push(wrong(AlertCause::OldBacklog, "", json!({"owed_age_ms": age_ms})));
    }
    if over(poisoned, 0) {
        let details = json!({"events": poisoned.at_least, "more": !poisoned.exact});
        found.push(wrong(AlertCause::PoisonedEvents, "", details));
    }
    found
}

fn of_discarded(discarded: &[(String, Count)], limits: &AlertLimits) -> Vec<Wrong> {
    let many = discarded.iter().filter(|(_, jobs)| over(*jobs, limits.discarded_max));
    many.map(|(name, jobs)| {
        let details = json!({"jobs": jobs.at_least, "more": !jobs.exact});
        wrong(AlertCause::DiscardedJobs, name, details)
    })
    .collect()
}

fn of_holders(holders: &[Holder], limits: &AlertLimits) -> Vec<Wrong> {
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
        wrong(AlertCause::HeldSnapshot, about, details)
    })
    .collect()
}

fn of_outages(outages: &[Outage]) -> Vec<Wrong> {
    let long = outages.iter().filter(|outage| outage.lasts_ms > OUTAGE_MAX_MS);
    long.map(|outage| {
        let details = json!({
            "sink": outage.sink,
            "reason": outage.error,
            "lasts_ms": outage.lasts_ms,
            "percent": outage.lasts_ms * 100 / OUTAGE_END_MS,
        });
        wrong(AlertCause::FailingEndpoint, outage.subscription.as_str(), details)
    })
    .collect()
}

fn of_queue(usage: f64, limits: &AlertLimits) -> Option<Wrong> {
    // A part of one, so it fits.
    let percent = (usage * 100.0).round() as i64;
    let details = json!({"used_percent": percent});
    (percent > i64::from(limits.notifications_max_percent))
        .then(|| wrong(AlertCause::NotificationQueue, "", details))
}

fn of_pinned(pinned: Count, limits: &AlertLimits) -> Option<Wrong> {
    let details = json!({"events": pinned.at_least, "more": !pinned.exact});
    over(pinned, limits.pinned_max).then(|| wrong(AlertCause::PinnedEvents, "", details))
}
