//! What needs attention: the one evaluation behind the overview, lists, alerts and the doctor.
//!
//! It reads the current state, so it needs no running engine. Every query is bounded, and runs
//! only if a survey shows that it could find something.

use std::time::Duration;

use futures_util::future::BoxFuture;
use serde_json::json;

use super::Admin;
use crate::Error;
use crate::model::alert::AlertLimits;
use crate::model::attention::{Attention, Concern, ConcernKind};
use crate::model::count::{COUNT_MAX, Count};
use crate::model::group::Stalls;
use crate::model::source::WebhookSource;
use crate::model::watch::{WatchReport, WatchState};
use crate::store::{AlertSurvey, Backlog, CONCERNS_MAX, Examined, OldSnapshot, Outage, Store};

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
        self.with_alerts(examine(&self.store, &backlog).await?).await
    }

    /// Returns only the concerns about subscriptions and job kinds, or about the named one. So that
    /// a list can show the state of each, the limit is 10,000 of each kind instead of 100.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn subscription_attention(&self, name: Option<&str>) -> Result<Attention, Error> {
        let survey = self.store.alert_survey().await?;
        let examined = Examined { name, each_max: COUNT_MAX };
        self.with_alerts(of_subscriptions(&self.store, examined, &survey).await?).await
    }

    /// Adds to each concern when its alert was raised.
    async fn with_alerts(&self, mut attention: Attention) -> Result<Attention, Error> {
        let alerts = self.alerts(false).await?;
        for concern in &mut attention.items {
            let alert = alerts.iter().find(|alert| concern.has_raised(alert));
            concern.raised_at = alert.map(|alert| alert.raised_at);
        }

        Ok(attention)
    }
}

/// Finds all current concerns, most urgent first. The future is boxed, because every page of the
/// panel may await it, and would otherwise grow by its size.
pub(crate) fn examine<'a>(
    store: &'a Store,
    backlog: &'a Backlog,
) -> BoxFuture<'a, Result<Attention, Error>> {
    Box::pin(async move {
        let survey = store.alert_survey().await?;
        let limits = &survey.limits;
        let mut attention = of_subscriptions(store, Examined::SUMMARY, &survey).await?;

        let concerns = &mut attention.items;
        concerns.extend(of_backlog(backlog, limits));
        concerns.extend(of_features(store, &survey).await?);
        concerns.extend(of_notification_queue(survey.notification_queue_usage, limits));
        if survey.snapshots {
            concerns.extend(of_old_snapshots(&store.old_snapshots().await?, limits));
        }
        if survey.pinned {
            concerns.extend(of_pinned(store.pinned().await?, limits));
        }

        concerns.sort_by_key(|concern| concern.kind.rank());
        Ok(attention)
    })
}

/// Finds the concerns about subscriptions and job kinds, most urgent first.
async fn of_subscriptions(
    store: &Store,
    examined: Examined<'_>,
    survey: &AlertSurvey,
) -> Result<Attention, Error> {
    let AlertLimits { owed_age_max_s, discarded_max, .. } = survey.limits;
    let mut attention = Attention::default();

    if survey.stalls {
        attention.items = store.stalled(examined, i64::from(owed_age_max_s) * 1_000).await?;
    }
    if survey.discards {
        for (concern, discards) in store.discarded(examined).await? {
            attention.discards.insert(concern.about.clone(), discards);
            attention.items.extend(exceeds(discards.jobs, discarded_max).then_some(concern));
        }
    }
    if survey.sinks {
        attention.items.extend(of_outages(&store.outages(examined).await?));
    }

    attention.items.sort_by_key(|concern| concern.kind.rank());
    Ok(attention)
}

/// Finds the concerns about optional features.
async fn of_features(store: &Store, survey: &AlertSurvey) -> Result<Vec<Concern>, Error> {
    let limits = &survey.limits;
    let mut concerns = Vec::new();

    if survey.backlog_limits {
        concerns.extend(super::backpressure::concerns(&store.backlog_limits().await?));
    }
    if survey.erasures {
        concerns.extend(store.stalled_erasures().await?);
    }
    if survey.moves {
        concerns.extend(store.unfinished_move(i64::from(limits.owed_age_max_s) * 1_000).await?);
    }
    if survey.sources {
        let sources = store.sources(None).await?;
        concerns.extend(sources.iter().filter_map(of_source).take(CONCERNS_MAX as usize));
    }
    if survey.waits {
        concerns.extend(of_stalls(&store.stalls(false).await?));
    }
    if survey.held_jobs {
        concerns.extend(store.held_jobs().await?);
    }
    if survey.cycles {
        concerns.extend(store.wait_cycles().await?);
    }
    if survey.fleet {
        concerns.extend(super::fleet::concerns(&store.fleet_overview().await?));
    }
    if survey.watches {
        let watches = store.watches_and_timers().await?;
        concerns.extend(of_watches(&watches));
        concerns.extend(watches.iter().filter_map(of_snapshot).take(CONCERNS_MAX as usize));
    }
    if survey.adoptions {
        concerns.extend(store.stalled_adoptions().await?);
    }
    if survey.endpoints {
        concerns.extend(store.endpoint_concerns(None).await?);
    }

    Ok(concerns)
}

/// Whether a count exceeds `limit`. A count that hit its cap exceeds every limit.
fn exceeds(count: Count, limit: i32) -> bool {
    !count.exact || count.at_least > i64::from(limit)
}

fn of_backlog(backlog: &Backlog, limits: &AlertLimits) -> Vec<Concern> {
    let mut found = Vec::new();
    let Backlog { owed, poisoned, .. } = *backlog;
    if exceeds(owed, limits.owed_max) {
        let details = json!({"owed": owed.at_least, "more": !owed.exact});
        found.push(Concern::new(ConcernKind::Backlog, "", details));
    }

    let age_ms = backlog.oldest_age_ms.unwrap_or(0);
    if age_ms > i64::from(limits.owed_age_max_s) * 1_000 {
        found.push(Concern::new(ConcernKind::OldBacklog, "", json!({"owed_age_ms": age_ms})));
    }

    if exceeds(poisoned, 0) {
        let details = json!({"events": poisoned.at_least, "more": !poisoned.exact});
        found.push(Concern::new(ConcernKind::PoisonedEvents, "", details));
    }

    found
}

fn of_watches(watches: &[WatchReport]) -> impl Iterator<Item = Concern> {
    let broken = watches.iter().filter(|report| report.loses_changes());
    broken.take(CONCERNS_MAX as usize).map(|WatchReport { info, problem, .. }| {
        // Nothing here reads `adoption`, but it is a released field of the JSON.
        let details =
            json!({"watch": info.declared.event_type, "reason": problem, "adoption": "trigger"});
        Concern::new(ConcernKind::BrokenWatch, &info.full_name, details)
    })
}

fn of_snapshot(WatchReport { info, snapshot, .. }: &WatchReport) -> Option<Concern> {
    let snapshot = snapshot.as_ref()?;
    if !snapshot.is_stalled || info.state == WatchState::Gone {
        return None;
    }

    let details = json!({"watch": info.declared.event_type, "rows": snapshot.rows});
    let concern = Concern::new(ConcernKind::UnfinishedSnapshot, &info.full_name, details);
    Some(Concern { raises_alert: false, ..concern })
}

fn of_source(source: &WebhookSource) -> Option<Concern> {
    let name = &source.name;
    let reason = source.refusal.as_ref()?;
    let tenant = source.settings.get("tenant");
    // Nothing here reads `sink`, but it is a released field of the JSON.
    let details = json!({"source": name, "reason": reason, "tenant": tenant, "sink": "incoming"});
    Some(Concern::new(ConcernKind::FailingSource, &format!("source {name}"), details))
}

fn of_stalls(stalls: &Stalls) -> Option<Concern> {
    let age_ms = stalls.overdue_ms.or(stalls.closed.first().map(|_| Stalls::AFTER_MS))?;
    let details =
        json!({"waits_for": "engine", "owed_age_ms": age_ms, "groups": stalls.closed.len()});
    Some(Concern::new(ConcernKind::StalledWaits, "waits and groups", details))
}

fn of_old_snapshots(snapshots: &[OldSnapshot], limits: &AlertLimits) -> Vec<Concern> {
    let limit = Duration::from_secs(u64::try_from(limits.held_max_s).unwrap_or(0));
    let long = snapshots.iter().filter(|snapshot| snapshot.has_lasted(limit));

    long.map(|snapshot| {
        let known = [snapshot.application.as_str(), snapshot.detail.as_str()];
        let who: Vec<&str> = known.into_iter().filter(|text| !text.is_empty()).collect();
        let details = json!({
            "who": who.join(", "),
            "held_ms": snapshot.held_ms,
            "transactions": snapshot.transactions,
        });
        let about = format!("{} {}", snapshot.kind, snapshot.name);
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

fn of_notification_queue(usage: f64, limits: &AlertLimits) -> Option<Concern> {
    // `usage` is between 0 and 1, so the cast cannot overflow.
    let percent = (usage * 100.0).round() as i64;
    let details = json!({"used_percent": percent});
    (percent > i64::from(limits.notifications_max_percent))
        .then(|| Concern::new(ConcernKind::NotificationQueue, "", details))
}

fn of_pinned(pinned: Count, limits: &AlertLimits) -> Option<Concern> {
    let details = json!({"events": pinned.at_least, "more": !pinned.exact});
    exceeds(pinned, limits.pinned_max).then(|| Concern::new(ConcernKind::PinnedEvents, "", details))
}
