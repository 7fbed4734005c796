//! Concerns: the things that need an operator's attention, and their texts.
//!
//! A concern that lasts is stored as an alert. Released programs reject unknown alert causes, so
//! several kinds of concern share a cause and differ in their details. A job's error may quote its
//! payload and alerts are never redacted, so it stays out of the sentence and the details.

use std::collections::HashMap;

use serde::Serialize;
use serde_json::{Map, Value};
use time::OffsetDateTime;

use super::alert::{Alert, AlertCause};
use super::count::Count;
use super::duration::duration;
use super::subscription::SubscriptionInfo;
use super::timer::timer_kind;

/// The fix for a move that holds its tenant's work. Repeating it as it was may only hold it again.
pub(crate) const UNFINISHED_MOVE_ADVICE: &str = "unless it is running, repeat `postrider tenants \
    move` with its --run, with --switched if the application has switched, or else with --cancel";

/// What is wrong. Released variants keep their order, so it is not quite the order of urgency.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ConcernKind {
    /// New events of a tenant or type are refused, because its backlog is at its limit.
    RefusedEvents,
    /// An event has been waiting too long for fan-out.
    OldBacklog,
    /// Too many events are waiting for fan-out.
    Backlog,
    /// The server's notification queue is filling up.
    NotificationQueue,
    /// Events are poisoned: their fan-out failed too often.
    PoisonedEvents,
    /// An adopted table has rows that were set aside, an interrupted takeover, or no trigger.
    StalledAdoption,
    /// A subscription or kind has due jobs that no process handles or pulls.
    UnhandledJobs,
    /// A job that failed permanently blocks the later jobs of its key.
    HeldKeys,
    /// A subscription or kind has jobs that failed and were discarded.
    DiscardedJobs,
    /// An endpoint was disabled because it kept failing.
    DisabledEndpoint,
    /// A subscription's sink, or one of its destinations, does not take events.
    UnreachableSink,
    /// The last delivery to an endpoint failed.
    FailingEndpoint,
    /// Jobs of a subscription or kind have failed repeatedly and are still being retried.
    FailingJobs,
    /// A backlog limit is not enforced, because no running engine measures the backlog.
    UnmeasuredBacklog,
    /// An erasure was started, and nobody is continuing it.
    UnfinishedErasure,
    /// A session, slot or standby has an old snapshot, which blocks vacuum.
    HeldSnapshot,
    /// Many events are kept past their retention.
    PinnedEvents,
    /// Some changes to a watched table record no event.
    BrokenWatch,
    /// No engine wakes the jobs that wait for events, or finishes groups.
    StalledWaits,
    /// A source has refused incoming webhooks.
    FailingSource,
    /// The snapshot of a watched table is unfinished, and has stood still for a minute.
    UnfinishedSnapshot,
    /// A database of the fleet is not served, or the fleet's list is faulty.
    UnservedDatabase,
    /// A database of the fleet has active alerts.
    DatabaseAlerts,
    /// The work of a tenant is held, because its move is unfinished.
    UnfinishedMove,
    /// Parents wait for children that are in order behind each other.
    WaitCycle,
    /// Jobs are held, because their code differs from their records or has a lower workflow
    /// version.
    HeldJobs,
}

impl ConcernKind {
    /// Returns whether work has stopped or failed for good, rather than being retried or slowed.
    #[must_use]
    pub fn is_urgent(self) -> bool {
        self.rank() < Self::UnreachableSink.rank()
    }

    /// Returns a key that sorts the most urgent first.
    pub(crate) fn rank(self) -> (bool, Self) {
        // A broken watch comes before all others, because nothing recovers the changes it misses.
        let is_recoverable = self != Self::BrokenWatch;
        let ranks_as = match self {
            Self::StalledWaits | Self::UnservedDatabase | Self::UnfinishedMove => Self::OldBacklog,
            Self::WaitCycle | Self::HeldJobs => Self::HeldKeys,
            kind => kind,
        };
        (is_recoverable, ranks_as)
    }

    /// Returns the kind of concern behind a stored alert.
    pub(crate) fn of_alert(cause: AlertCause, details: &Map<String, Value>) -> Self {
        let waits_for = details.get("waits_for").and_then(Value::as_str);
        match cause {
            AlertCause::OldBacklog if details.contains_key("cycle") => Self::WaitCycle,
            AlertCause::OldBacklog if waits_for == Some("code") => Self::HeldJobs,
            AlertCause::OldBacklog if waits_for == Some("key") => Self::HeldKeys,
            AlertCause::OldBacklog if waits_for == Some("engine") => Self::StalledWaits,
            AlertCause::OldBacklog if waits_for == Some("fleet") => Self::UnservedDatabase,
            AlertCause::OldBacklog if waits_for == Some("move") => Self::UnfinishedMove,
            AlertCause::OldBacklog if waits_for.is_some() => Self::UnhandledJobs,
            AlertCause::OldBacklog => Self::OldBacklog,
            AlertCause::FailingEndpoint if details.contains_key("source") => Self::FailingSource,
            AlertCause::FailingEndpoint if details.contains_key("sink") => Self::UnreachableSink,
            AlertCause::FailingEndpoint => Self::FailingEndpoint,
            AlertCause::Backlog if details.contains_key("limit") => Self::RefusedEvents,
            AlertCause::Backlog => Self::Backlog,
            AlertCause::PoisonedEvents if details.contains_key("watch") => Self::BrokenWatch,
            AlertCause::PoisonedEvents if details.contains_key("adoption") => Self::StalledAdoption,
            AlertCause::PoisonedEvents => Self::PoisonedEvents,
            AlertCause::DiscardedJobs => Self::DiscardedJobs,
            AlertCause::DisabledEndpoint => Self::DisabledEndpoint,
            AlertCause::HeldSnapshot => Self::HeldSnapshot,
            AlertCause::NotificationQueue => Self::NotificationQueue,
            AlertCause::PinnedEvents => Self::PinnedEvents,
        }
    }

    /// Returns the cause of the alert that this concern leads to.
    pub(crate) fn cause(self) -> AlertCause {
        match self {
            Self::OldBacklog
            | Self::UnhandledJobs
            | Self::HeldKeys
            | Self::WaitCycle
            | Self::HeldJobs
            | Self::StalledWaits
            | Self::UnservedDatabase
            | Self::UnfinishedMove
            | Self::DatabaseAlerts => AlertCause::OldBacklog,
            Self::FailingEndpoint | Self::UnreachableSink | Self::FailingSource => {
                AlertCause::FailingEndpoint
            }
            Self::DiscardedJobs | Self::FailingJobs => AlertCause::DiscardedJobs,
            Self::Backlog | Self::RefusedEvents | Self::UnmeasuredBacklog => AlertCause::Backlog,
            Self::PoisonedEvents | Self::StalledAdoption | Self::BrokenWatch => {
                AlertCause::PoisonedEvents
            }
            Self::DisabledEndpoint => AlertCause::DisabledEndpoint,
            Self::HeldSnapshot => AlertCause::HeldSnapshot,
            Self::NotificationQueue => AlertCause::NotificationQueue,
            Self::PinnedEvents | Self::UnfinishedErasure | Self::UnfinishedSnapshot => {
                AlertCause::PinnedEvents
            }
        }
    }

    /// Returns the suggested fix.
    pub(crate) fn advice(self, details: &Map<String, Value>) -> &'static str {
        match self {
            Self::DiscardedJobs if details.contains_key("parent_moved_on") => {
                "check the jobs' errors and fix the cause; purge the children whose parent has \
                 moved on, and do not retry them, because it may have compensated for them"
            }
            Self::DiscardedJobs if details.contains_key("out_of_order") => {
                "check the jobs' errors and fix the cause; their keys have gone on, so retry only \
                 those that may arrive out of order, and purge the others"
            }
            Self::HeldJobs if details.get("needed_version").is_some_and(Value::is_i64) => {
                "deploy that version again, or the older code under a higher version; or check \
                 that the older code fits these jobs, and allow them or set \
                 POSTRIDER_CONTINUE_AFTER_ROLLBACK=1 for its workers"
            }
            Self::HeldJobs => {
                "deploy code that has their steps, or says that it renames or drops them; or \
                 check the difference, and allow the jobs"
            }
            Self::WaitCycle => "cancel one of these jobs, and give its children other keys",
            Self::RefusedEvents if details.contains_key("tenant") => {
                "deliver or cancel the waiting jobs, or raise the limit; if they fail because \
                 their handlers record events for this tenant, limit the type that starts the \
                 chain instead"
            }
            Self::RefusedEvents => "deliver or cancel the waiting jobs, or raise the limit",
            Self::UnmeasuredBacklog => "run an engine of this version, or remove the limit",
            Self::StalledAdoption | Self::BrokenWatch => {
                "run `postrider doctor` for the commands that repair it"
            }
            Self::StalledWaits => "run an engine of this version; if one runs, read its log",
            Self::FailingSource => "correct its settings, then let the sender send again",
            Self::UnfinishedSnapshot => "read what its command waits for, or repeat it to go on",
            Self::UnservedDatabase => {
                "remove the cause, or correct the fleet's list; to end a fleet, run its processes \
                 with an empty list for a minute"
            }
            Self::DatabaseAlerts => "see the alerts of that database",
            Self::UnfinishedMove => UNFINISHED_MOVE_ADVICE,
            Self::UnfinishedErasure => "repeat it with the same selection",
            Self::UnhandledJobs if details.contains_key("needed_sink") => {
                "start a process that has this sink, which for a built-in one is `postrider \
                 serve`; if one runs, its log says why it cannot open the sink"
            }
            Self::UnhandledJobs => match details.get("waits_for").and_then(Value::as_str) {
                Some("pull") => "start a client that pulls these jobs, or pause or cancel them",
                Some("webhooks") => "start `postrider serve` with the master key",
                _ => "start a worker for these jobs, or pause or cancel them",
            },
            Self::HeldKeys => "fix the cause, then retry or skip the job",
            Self::FailingJobs => "fix the cause before the jobs run out of attempts",
            Self::UnreachableSink => {
                "fix what the error names, which may be the whole sink or one destination; its \
                 events wait for up to five days"
            }
            kind => kind.cause().advice(),
        }
    }

    /// Describes a concern in one sentence, from its details.
    pub(crate) fn sentence(self, about: &str, details: &Map<String, Value>) -> String {
        let number = |name: &str| details.get(name).and_then(Value::as_i64).unwrap_or_default();
        let text = |name: &str| details.get(name).and_then(Value::as_str).unwrap_or_default();
        let more = details.get("more").and_then(Value::as_bool).unwrap_or_default();
        let count = |name: &str, one: &str, many: &str| match (more, number(name)) {
            (false, 1) => format!("1 {one}"),
            (false, count) => format!("{count} {many}"),
            (true, count) => format!("over {count} {many}"),
        };

        let events = |name: &str| count(name, "event is", "events are");
        let lasted = |name: &str| {
            let ms = details.get(name).and_then(Value::as_i64);
            ms.map(|ms| format!(" for {}", duration(ms))).unwrap_or_default()
        };

        let age = duration(number("owed_age_ms"));
        let lasts = lasted("lasts_ms");
        let endpoint = endpoint_name(about, text("label"), text("url"), text("tenant"));
        let reason = text("reason");
        let watch = text("watch");

        match self {
            Self::RefusedEvents => {
                let waiting = events("owed");
                let limit = number("limit");
                format!("{about}: new events are refused; {waiting} waiting, the limit is {limit}")
            }
            Self::UnmeasuredBacklog => format!("{about}: its backlog limit is not enforced"),
            Self::UnfinishedErasure => format!("erasure {about} was started but not finished"),
            Self::StalledAdoption => match text("adoption") {
                "trigger" => format!("outbox {about}: its trigger is missing or disabled"),
                "interrupted" => format!("outbox {about}: rows wait until the takeover is resumed"),
                _ => format!("outbox {about}: {} set aside", count("events", "row is", "rows are")),
            },
            Self::BrokenWatch => match timer_kind(watch) {
                Some(kind) => format!("timer of {kind} on {about} misses changes: {reason}"),
                None => format!("watch on {about} for {watch} misses changes: {reason}"),
            },
            Self::UnfinishedSnapshot => match timer_kind(watch) {
                Some(kind) => format!("timer of {kind} has not covered the rows of {about}"),
                None => format!("snapshot of {about} for {watch} stands still"),
            },
            Self::UnservedDatabase if text("database").is_empty() => reason.to_owned(),
            Self::UnservedDatabase => format!("{about} has not been served for {age}: {reason}"),
            Self::DatabaseAlerts => format!("{about} has {}", count("alerts", "alert", "alerts")),
            Self::StalledWaits => format!("{about} have been stalled for at least {age}"),
            Self::UnfinishedMove => unfinished_move(text("tenant"), text("from"), text("to"), &age),
            Self::Backlog => format!("{} waiting for fan-out", events("owed")),
            Self::OldBacklog => format!("an event has been waiting {age} for fan-out"),
            Self::PoisonedEvents => {
                format!("{} poisoned: the fan-out keeps failing", events("events"))
            }
            Self::UnhandledJobs => {
                format!(
                    "{about}: jobs have been due for {age}, but {}",
                    nobody(text("waits_for"), text("needed_sink"))
                )
            }
            Self::HeldKeys => format!("{about}: a failed job has been holding its key for {age}"),
            Self::WaitCycle => wait_cycle(details),
            Self::HeldJobs => {
                let jobs = count("jobs", "job is", "jobs are");
                format!(
                    "{}: {jobs} held, {}",
                    text("subscription"),
                    held_because(number("needed_version"))
                )
            }
            Self::DiscardedJobs => {
                format!("{about}: {} discarded", count("jobs", "job was", "jobs were"))
            }
            Self::FailingJobs => format!("{about}: jobs keep failing and are being retried"),
            Self::UnreachableSink => {
                // A job does not store whether the whole sink refused it, or only its destination.
                format!(
                    "{about}: its {} sink has not taken some events{lasts}: {reason}",
                    text("sink")
                )
            }
            Self::FailingSource => format!("{about} has refused webhooks: {reason}"),
            Self::DisabledEndpoint => format!("{endpoint} is disabled: {reason}"),
            Self::FailingEndpoint => {
                let warning = disabling_warning(number("percent"));
                format!("{endpoint} has been failing{lasts}{warning}: {reason}")
            }
            Self::HeldSnapshot => {
                let who = text("who");
                let since = lasted("held_ms");
                let age = number("transactions");
                format!("{about} ({who}) holds vacuum back{since}, {age} transactions")
            }
            Self::NotificationQueue => {
                format!("the server's notification queue is {} % full", number("used_percent"))
            }
            Self::PinnedEvents => format!("{} kept past the retention period", events("events")),
        }
    }
}

fn held_because(needed_version: i64) -> String {
    match needed_version {
        0 => "because the code differs from the stored steps".to_owned(),
        version => format!("because no worker has version {version} any more"),
    }
}

fn wait_cycle(details: &Map<String, Value>) -> String {
    let ids = details.get("cycle").and_then(Value::as_array).into_iter().flatten();
    let jobs = Vec::from_iter(ids.map(Value::to_string)).join(", ");
    format!("the jobs {jobs} wait for children that are in order behind each other")
}

fn disabling_warning(percent: i64) -> String {
    match percent {
        0 => String::new(),
        _ => format!(", {percent} % of the way to being disabled"),
    }
}

fn unfinished_move(tenant: &str, from: &str, to: &str, age: &str) -> String {
    format!("the work of tenant {tenant} has been held for {age} by its move from {from} to {to}")
}

/// Says who is missing for jobs that are due.
fn nobody(waits_for: &str, needed_sink: &str) -> String {
    match (waits_for, needed_sink) {
        ("pull", _) => "no client pulls them".to_owned(),
        ("webhooks", _) => "no running process has a master key to send webhooks".to_owned(),
        (_, "") => "no running process handles them".to_owned(),
        (_, sink) => format!("no running process has its {sink} sink open"),
    }
}

/// Names an endpoint by id, label, host and tenant. The rest of its URL may contain a token.
fn endpoint_name(id: &str, label: &str, url: &str, tenant: &str) -> String {
    let label = if label.is_empty() { String::new() } else { format!(" \"{label}\"") };
    let tenant = if tenant.is_empty() { String::new() } else { format!(" of tenant {tenant}") };
    let authority = url.split(['/', '?', '#']).nth(2);
    match authority.and_then(|authority| authority.rsplit('@').next()) {
        Some(host) => format!("endpoint {id}{label} ({host}){tenant}"),
        None => format!("endpoint {id}{label}{tenant}"),
    }
}

/// Something that needs attention now.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Concern {
    /// What is wrong.
    pub kind: ConcernKind,
    /// The affected subscription, job kind, endpoint id, table or session; otherwise empty.
    pub about: String,
    /// What was found, in one sentence.
    pub found: String,
    /// The suggested fix.
    pub advice: &'static str,
    /// One of the failed jobs.
    pub job_id: Option<i64>,
    /// The error of that job.
    pub error: Option<String>,
    /// The measurements, as in an alert.
    pub details: Map<String, Value>,
    /// When an alert was raised for it, if one was.
    #[serde(with = "time::serde::rfc3339::option")]
    pub raised_at: Option<OffsetDateTime>,
    /// Whether it has lasted long enough for an alert.
    #[serde(skip)]
    pub(crate) raises_alert: bool,
}

impl Concern {
    /// Creates a concern that raises an alert. `details` must be an object.
    pub(crate) fn new(kind: ConcernKind, about: &str, details: Value) -> Self {
        let details = match details {
            Value::Object(details) => details,
            _ => Map::new(),
        };
        Self {
            kind,
            about: about.to_owned(),
            found: kind.sentence(about, &details),
            advice: kind.advice(&details),
            job_id: None,
            error: None,
            details,
            raised_at: None,
            raises_alert: true,
        }
    }

    /// Returns whether `alert` is the active alert for this concern.
    #[must_use]
    pub fn has_raised(&self, alert: &Alert) -> bool {
        alert.cleared_at.is_none()
            && alert.about == self.about
            && ConcernKind::of_alert(alert.cause, &alert.details) == self.kind
    }

    /// Returns a text among the details, or the empty string.
    #[must_use]
    pub fn detail(&self, name: &str) -> &str {
        self.details.get(name).and_then(Value::as_str).unwrap_or_default()
    }

    /// Returns the affected subscription or job kind, if there is one.
    #[must_use]
    pub fn subscription(&self) -> Option<&str> {
        use ConcernKind::{DiscardedJobs, FailingJobs, HeldKeys, UnhandledJobs, UnreachableSink};
        let kinds = [DiscardedJobs, FailingJobs, HeldKeys, UnhandledJobs, UnreachableSink];
        kinds.contains(&self.kind).then_some(self.about.as_str())
    }
}

/// The jobs of a subscription that failed and were discarded.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Discards {
    pub(crate) jobs: Count,
    /// Whether the newest was discarded within the last hour.
    pub(crate) is_recent: bool,
}

/// Everything that needs attention now.
#[derive(Debug, Clone, Default, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Attention {
    /// The concerns, most urgent first; up to 100 of each kind.
    pub items: Vec<Concern>,
    #[serde(skip)]
    pub(crate) discards: HashMap<String, Discards>,
}

impl Attention {
    /// Returns the concerns about a subscription or job kind.
    pub fn of_subscription<'a>(&'a self, name: &'a str) -> impl Iterator<Item = &'a Concern> {
        self.items.iter().filter(move |concern| concern.subscription() == Some(name))
    }

    /// Returns how many of a subscription's jobs failed and were discarded, if any, whatever the
    /// threshold. Jobs that expired, were skipped or the like do not count.
    #[must_use]
    pub fn discarded(&self, name: &str) -> Option<Count> {
        self.discards.get(name).map(|discards| discards.jobs)
    }

    /// Sums up a subscription for lists: `paused`, `unhandled`, `blocked`, `unreachable`,
    /// `failing` or `active`. Discarded jobs count as failing for an hour.
    #[must_use]
    pub fn state(&self, info: &SubscriptionInfo) -> &'static str {
        if info.paused_at.is_some() {
            return "paused";
        }

        let name = &info.declared.name;
        let is_recent = self.discards.get(name).is_some_and(|discards| discards.is_recent);
        let state = self.of_subscription(name).find_map(|concern| match concern.kind {
            ConcernKind::UnhandledJobs => Some("unhandled"),
            ConcernKind::HeldKeys => Some("blocked"),
            ConcernKind::UnreachableSink => Some("unreachable"),
            ConcernKind::DiscardedJobs if !is_recent => None,
            _ => Some("failing"),
        });
        state.unwrap_or("active")
    }
}
