//! What needs attention: the one evaluation behind the overview, lists, alerts and the doctor.
//!
//! It reads the current state, so it needs no running engine. Every query is bounded.

use std::time::Duration;

use futures_util::future::try_join;
use serde_json::json;

use super::Admin;
use crate::Error;
use crate::model::alert::AlertLimits;
use crate::model::attention::{Attention, Concern, ConcernKind};
use crate::model::count::Count;
use crate::model::group::Stalls;
use crate::model::source::WebhookSource;
use crate::model::watch::{WatchReport, WatchState};
use crate::store::{Backlog, CONCERNS_MAX, Holder, Outage, Store};

/// How long a sink may be unreachable before an alert is raised.
const OUTAGE_MAX_MS: i64 = 5 * 60 * 1_000;
/// How long a sink may be unreachable before its deliveries fail permanently.
const OUTAGE_END_MS: i64 = 5 * 24 * 60 * 60 * 1_000;

impl Admin {
    /// Returns everything that needs attention now, most urgent first. Unlike [`Admin::alerts`], it
    /// includes concerns that are too recent for an alert, and drops them as soon as they are
    /// resolved.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn attention(&self) -> Result<Attention, Error> {
        let backlog = self.store.backlog().await?;
        let mut attention = Box::pin(examine(&self.store, &backlog)).await?;
        let alerts = self.alerts(false).await?;
        for concern in &mut attention.items {
            let alert = alerts.iter().find(|alert| concern.has_raised(alert));
            concern.raised_at = alert.map(|alert| alert.raised_at);
        }
        Ok(attention)
    }
}

/// Finds all current concerns, most urgent first.
pub(crate) async fn examine(store: &Store, backlog: &Backlog) -> Result<Attention, Error> {
    let limits = store.alert_limits().await?;
    // The discards take about as long as all the rest.
    let (discarded, others) = try_join(store.discarded(), other_concerns(store, &limits)).await?;
    let mut attention = Attention { items: of_backlog(backlog, &limits), ..Attention::default() };
    for (concern, discards) in discarded {
        attention.discards.insert(concern.about.clone(), discards);
        attention.items.extend(over(discards.jobs, limits.discarded_max).then_some(concern));
    }
    attention.items.extend(others);
    attention.items.sort_by_key(|concern| concern.kind.rank());
    Ok(attention)
}

/// Finds the concerns other than the backlog and discarded jobs.
async fn other_concerns(store: &Store, limits: &AlertLimits) -> Result<Vec<Concern>, Error> {
    let mut concerns = store.stalled(i64::from(limits.owed_age_max_s) * 1_000).await?;
    concerns.extend(super::backpressure::concerns(&store.backlog_limits().await?));
    let watches = store.watches().await?;
    concerns.extend(of_watches(&watches));
    concerns.extend(watches.iter().filter_map(of_snapshot).take(CONCERNS_MAX as usize));
    concerns.extend(of_stalls(&store.stalls(false).await?));
    concerns.extend(super::fleet::concerns(&store.fleet_overview().await?));
    concerns.extend(store.stalled_adoptions().await?);
    concerns.extend(store.stalled_erasures().await?);
    concerns.extend(store.endpoint_concerns(None).await?);
    concerns.extend(
        store.sources(None).await?.iter().filter_map(of_source).take(CONCERNS_MAX as usize),
    );
    concerns.extend(of_outages(&store.outages().await?));
    concerns.extend(of_holders(&store.horizon_holders().await?, limits));
    concerns.extend(of_queue(store.notification_queue_usage().await?, limits));
    concerns.extend(of_pinned(store.pinned().await?, limits));
    Ok(concerns)
}

/// Whether a count exceeds `limit`. A count that hit its cap exceeds every limit.
fn over(count: Count, limit: i32) -> bool {
    !count.exact || count.at_least > i64::from(limit)
}

fn of_backlog(backlog: &Backlog, limits: &AlertLimits) -> Vec<Concern> {
    let mut found = Vec::new();
    let Backlog { owed, poisoned, .. } = *backlog;
    if over(owed, limits.owed_max) {
        let details = json!({"owed": owed.at_least, "more": !owed.exact});
        found.push(Concern::new(ConcernKind::Backlog, "", details));
    }
    let age_ms = backlog.oldest_age_ms.unwrap_or(0);
    if age_ms > i64::from(limits.owed_age_max_s) * 1_000 {
        found.push(Concern::new(ConcernKind::OldBacklog, "", json!({"owed_age_ms": age_ms})));
    }
    if over(poisoned, 0) {
        let details = json!({"events": poisoned.at_least, "more": !poisoned.exact});
        found.push(Concern::new(ConcernKind::PoisonedEvents, "", details));
    }
    found
}

fn of_watches(watches: &[WatchReport]) -> impl Iterator<Item = Concern> {
    let broken = watches.iter().filter(|report| report.loses_changes());
    broken.take(CONCERNS_MAX as usize).map(|WatchReport { info, problem, .. }| {
        // From `adoption`, programs for schema 43 read that the table lacks a trigger.
        let details =
            json!({"watch": info.declared.event_type, "reason": problem, "adoption": "trigger"});
        Concern::new(ConcernKind::BrokenWatch, &info.full_name, details)
    })
}

fn of_snapshot(WatchReport { info, snapshot, .. }: &WatchReport) -> Option<Concern> {
    let rows = snapshot
        .as_ref()
        .filter(|snapshot| snapshot.is_stalled && info.state != WatchState::Gone)?
        .rows;
    let details = json!({"watch": info.declared.event_type, "rows": rows});
    let concern = Concern::new(ConcernKind::UnfinishedSnapshot, &info.full_name, details);
    Some(Concern { raises_alert: false, ..concern })
}

fn of_source(source: &WebhookSource) -> Option<Concern> {
    let (name, reason, tenant) =
        (&source.name, source.refusal.as_ref()?, source.settings.get("tenant"));
    // Released programs read these details as a sink that is unreachable.
    let details = json!({"source": name, "reason": reason, "tenant": tenant, "sink": "incoming"});
    Some(Concern::new(ConcernKind::FailingSource, &format!("source {name}"), details))
}

fn of_stalls(stalls: &Stalls) -> Option<Concern> {
    let age_ms = stalls.overdue_ms.or(stalls.closed.first().map(|_| Stalls::AFTER_MS))?;
    // Released programs read these details as due jobs that no process handles.
    let details =
        json!({"waits_for": "engine", "owed_age_ms": age_ms, "groups": stalls.closed.len()});
    Some(Concern::new(ConcernKind::StalledWaits, "waits and groups", details))
}

fn of_holders(holders: &[Holder], limits: &AlertLimits) -> Vec<Concern> {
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
        Concern::new(ConcernKind::HeldSnapshot, &about, details)
    })
    .collect()
}

fn of_outages(outages: &[Outage]) -> Vec<Concern> {
    outages
        .iter()
        .map(|outage| {
            let details = json!({
                "sink": outage.sink,
                "reason": outage.error,
                "lasts_ms": outage.lasts_ms,
                "percent": outage.lasts_ms * 100 / OUTAGE_END_MS,
            });
            let concern = Concern::new(ConcernKind::UnreachableSink, &outage.subscription, details);
            Concern { raises_alert: outage.lasts_ms > OUTAGE_MAX_MS, ..concern }
        })
        .collect()
}

fn of_queue(usage: f64, limits: &AlertLimits) -> Option<Concern> {
    // `usage` is between 0 and 1, so the cast cannot overflow.
    let percent = (usage * 100.0).round() as i64;
    let details = json!({"used_percent": percent});
    (percent > i64::from(limits.notifications_max_percent))
        .then(|| Concern::new(ConcernKind::NotificationQueue, "", details))
}

fn of_pinned(pinned: Count, limits: &AlertLimits) -> Option<Concern> {
    let details = json!({"events": pinned.at_least, "more": !pinned.exact});
    over(pinned, limits.pinned_max).then(|| Concern::new(ConcernKind::PinnedEvents, "", details))
}
