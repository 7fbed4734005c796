//! Checks of processes, the event backlog, subscriptions and sinks.

use super::{Finding, short_list};
use crate::Schema;
use crate::admin::reserved::is_reserved;
use crate::model::count::{COUNT_MAX, Count};
use crate::model::duration::duration;
use crate::model::retention::DAY_MS;
use crate::model::subscription::SubscriptionInfo;
use crate::store::{Backlog, Memory, Outage, SessionInfo, SessionState};

/// An owed event this old means that the relays are not keeping up.
const OLD_BACKLOG_MS: i64 = 5 * 60 * 1000;
/// The number of owed events above which the backlog counts as large.
const LARGE_BACKLOG: i64 = 1_000;
/// Running engines should have rescued the jobs of a lease that expired this long ago.
const RESCUE_IS_LATE_MS: i64 = 60 * 1000;

fn in_state(sessions: &[SessionInfo], states: &[SessionState]) -> Vec<SessionInfo> {
    sessions.iter().filter(|session| states.contains(&session.state)).cloned().collect()
}

fn has_engine(sessions: &[SessionInfo]) -> bool {
    sessions.iter().any(|session| session.is_engine && session.state == SessionState::Lives)
}

pub(super) fn processes(sessions: &[SessionInfo]) -> Finding {
    let live: Vec<String> = in_state(sessions, &[SessionState::Lives])
        .iter()
        .map(|session| {
            let relay = if session.runs_relay { "" } else { ", no relay" };
            format!("{} (version {}{relay})", session.name, session.version)
        })
        .collect();

    let finding = if has_engine(sessions) {
        Finding::ok("processes", format!("{}: {}", live.len(), short_list(&live, ", ")))
    } else {
        let advice = "events are not fanned out until an engine runs: postrider serve";
        Finding::warning("processes", "no engine is running", advice)
    };

    finding.number("live", live.len())
}

/// Reports dead processes whose jobs have not been rescued yet.
pub(super) fn dead_processes(sessions: &[SessionInfo]) -> Finding {
    let dead = in_state(sessions, &[SessionState::Late, SessionState::AwaitsRescue]);
    let names: Vec<String> = dead.iter().map(|session| session.name.clone()).collect();
    let oldest = dead.iter().map(|session| session.over_ms).max().unwrap_or(0);

    let finding = if dead.is_empty() {
        Finding::ok("dead processes", "none with jobs to rescue")
    } else {
        let since = duration(oldest);
        let found = format!("not rescued yet, for up to {since}: {}", short_list(&names, ", "));
        if !has_engine(sessions) {
            let advice = "start an engine: it will rescue their jobs within 30 seconds";
            Finding::problem("dead processes", found, advice)
        } else if oldest > RESCUE_IS_LATE_MS {
            let advice =
                "check again in 30 seconds; if the jobs are still not rescued, see the engine logs";
            Finding::problem("dead processes", found, advice)
        } else {
            let advice = "a running engine will rescue their jobs within 30 seconds; check again";
            Finding::warning("dead processes", found, advice)
        }
    };

    finding.number("dead", dead.len()).number("oldest_ms", oldest)
}

/// Reports processes that were lost within the last hour.
pub(super) fn lost_processes(sessions: &[SessionInfo]) -> Finding {
    let lost = in_state(sessions, &[SessionState::Lost]);
    let Some(last) = lost.iter().min_by_key(|session| session.over_ms) else {
        return Finding::ok("lost processes", "none within the last hour").number("lost", 0);
    };

    let found = format!(
        "{} within the last hour, most recently {}, {} ago",
        lost.len(),
        last.name,
        duration(last.over_ms)
    );
    let advice = "check for kills, lack of memory, or an outage longer than the lease; `postrider \
                  jobs list --state discarded` shows whether a job was the cause; this warning \
                  ends an hour after the last loss";

    Finding::warning("lost processes", found, advice)
        .number("lost", lost.len())
        .number("last_ms_ago", last.over_ms)
}

pub(super) fn owed(backlog: &Backlog, sessions: &[SessionInfo]) -> Finding {
    let Some(oldest) = backlog.oldest_age_ms else {
        return Finding::ok("backlog", "nothing is owed (waiting for fan-out)").number("owed", 0);
    };

    let found = format!("owed: {}, the oldest for {}", backlog.owed, duration(oldest));
    let is_large = !backlog.owed.exact || backlog.owed.at_least > LARGE_BACKLOG;
    let live = in_state(sessions, &[SessionState::Lives]);

    let finding = if oldest <= OLD_BACKLOG_MS && !is_large {
        Finding::ok("backlog", found)
    } else if live.iter().any(|session| session.runs_relay) {
        let advice = "the relays are not keeping up: check their logs, or start more";
        Finding::warning("backlog", found, advice)
    } else {
        Finding::problem("backlog", found, "no relay is running: postrider serve")
    };

    finding.number("owed", backlog.owed.at_least).number("oldest_ms", oldest)
}

pub(super) fn failing(backlog: &Backlog) -> Finding {
    let count = backlog.failing.at_least;
    let finding = match count {
        0 => Finding::ok("failing", "no fan-out is failing"),
        _ => Finding::warning(
            "failing",
            format!("events whose fan-out failed and will be retried: {}", backlog.failing),
            "fix what their errors name, before the events are poisoned; see: postrider events \
             list --state failing",
        ),
    };
    finding.number("failing", count)
}

pub(super) fn poisoned(backlog: &Backlog) -> Finding {
    let count = backlog.poisoned.at_least;
    let finding = match count {
        0 => Finding::ok("poisoned", "no event is poisoned"),
        _ => Finding::problem(
            "poisoned",
            format!("poisoned events (fan-out failed too often): {}", backlog.poisoned),
            "see: postrider events list --state poisoned; fix the cause, then requeue or skip each",
        ),
    };
    finding.number("poisoned", count)
}

/// Checks that the inbox retention covers the oldest event that may still be delivered.
pub(super) fn inbox(memory: Memory, backlog: &Backlog, schema: &Schema) -> Finding {
    let mut lead = format!("retention is {};", duration(memory.remembered_ms));
    if memory.is_partial {
        lead.push_str(&format!(" only the first {COUNT_MAX} jobs were read, and among them"));
    }

    let Some(age) = memory.oldest_age_ms.max(backlog.oldest_age_ms) else {
        return Finding::ok("inbox", format!("{lead} no events are waiting"));
    };

    let found = format!("{lead} the oldest waiting event is {} old", duration(age));
    // Warn at 90 %, to leave the operator time to act.
    let finding = if age < memory.remembered_ms / 10 * 9 {
        Finding::ok("inbox", found)
    } else {
        let days = 2 * age / DAY_MS + 1;
        let table = format!("{}.setting", schema.quoted());
        // tidy: sql — the operator runs this statement, not the program.
        let statement = format!("update {table} set inbox_retention = '{days} days'");
        let advice = format!(
            "consumers reject events older than the retention: deliver the waiting events, or \
             cancel and purge their jobs; or as the schema's owner, run: {statement}"
        );
        Finding::warning("inbox", found, advice)
    };

    finding.number("oldest_ms", age)
}

/// Formats `subscription: item, item` for each subscription that has items.
fn per_subscription<'a>(
    subscriptions: &'a [SubscriptionInfo],
    items: impl Fn(&'a SubscriptionInfo) -> Vec<String>,
) -> Vec<String> {
    let entries = subscriptions.iter().map(|info| (&info.declared.name, items(info)));
    let entries = entries.filter(|(_, items)| !items.is_empty());
    entries.map(|(name, items)| format!("{name}: {}", short_list(&items, ", "))).collect()
}

pub(super) fn globs(subscriptions: &[SubscriptionInfo]) -> Finding {
    let unmatched = per_subscription(subscriptions, |info| {
        let types = info.types.iter().chain(&info.left_out);
        let types: Vec<crate::TypeName> =
            types.filter_map(|name| crate::TypeName::parse(name.as_str()).ok()).collect();
        let globs = info.declared.globs.iter();
        let globs = globs.filter(|glob| !types.iter().any(|name| glob.matches(name)));
        globs.map(|glob| glob.as_str().to_owned()).collect()
    });

    let count = Count::of(i64::try_from(subscriptions.len()).unwrap_or(i64::MAX));
    let finding = if unmatched.is_empty() {
        let found = format!("{count}, and every glob matches a declared type");
        Finding::ok("subscriptions", found)
    } else {
        let found = format!("globs that match no declared type: {}", short_list(&unmatched, "; "));
        let advice = "declare the type, or correct the glob: postrider types list";
        Finding::warning("subscriptions", found, advice)
    };

    finding.number("subscriptions", count.at_least)
}

pub(super) fn left_out(subscriptions: &[SubscriptionInfo]) -> Finding {
    let left_out = per_subscription(subscriptions, |info| {
        // The subscription that feeds all endpoints matches every type, whatever they ask for.
        if is_reserved(&info.declared.name) {
            return Vec::new();
        }

        // Postrider's own types and incoming webhooks are meant to be internal, and every `**`
        // matches them.
        let is_incoming = |name: &str| name.starts_with("incoming.");
        let wants_incoming = info.declared.globs.iter().any(|glob| is_incoming(glob.as_str()));
        let names = info.left_out.iter().filter(|name| !name.starts_with("postrider."));
        names.filter(|name| wants_incoming || !is_incoming(name)).cloned().collect()
    });
    if left_out.is_empty() {
        return Finding::ok("exposure", "no matching type is withheld from a subscription");
    }

    let found =
        format!("internal types withheld from a subscription: {}", short_list(&left_out, "; "));
    let advice = "declare the type with --external if it may leave the instance; your own worker \
                  gets internal types through a subscription whose sink is `handler`";
    Finding::warning("exposure", found, advice)
}

pub(super) fn filters(subscriptions: &[SubscriptionInfo]) -> Finding {
    let failed =
        per_subscription(subscriptions, |info| info.filter_error.iter().cloned().collect());
    if failed.is_empty() {
        return Finding::ok("filters", "no filter has failed");
    }
    let advice = "correct the filter; the affected jobs are discarded or hold their keys: \
                  postrider jobs list --state discarded, postrider keys list; a retry delivers \
                  them unfiltered";
    Finding::warning("filters", short_list(&failed, "; "), advice)
}

/// Reports sinks that are unreachable or have no destination for events.
pub(super) fn sinks(outages: &[Outage]) -> Finding {
    if outages.is_empty() {
        return Finding::ok("sinks", "no sink is known to leave events waiting");
    }

    let describe = |outage: &Outage| {
        let name = &outage.subscription;
        let error = outage.error.as_deref().unwrap_or_default();
        let lasts = duration(outage.lasts_ms);
        format!("the sink of {name} has not taken some events for {lasts}: {error}")
    };
    let names: Vec<String> = outages.iter().map(describe).collect();

    // `subscriptions check` would pass, if a template has only some destinations that are faulty.
    let advice = "fix what the error names, which may be the whole sink or one destination; its \
                  events wait for up to five days; see all errors: postrider jobs errors --state \
                  retryable --subscription NAME";
    Finding::warning("sinks", short_list(&names, "; "), advice).number("away", outages.len())
}
