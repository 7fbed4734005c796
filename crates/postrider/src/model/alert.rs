//! Alerts: their causes, their thresholds and their texts.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use time::OffsetDateTime;

use super::duration::duration;
use crate::{Error, ErrorKind};

/// Why an alert is raised.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum AlertCause {
    /// More events are owed than they should be.
    Backlog,
    /// An event has been owed for too long.
    OldBacklog,
    /// Events are poisoned.
    PoisonedEvents,
    /// A subscription or kind has discarded jobs.
    DiscardedJobs,
    /// A webhook endpoint was disabled because it kept failing.
    DisabledEndpoint,
    /// A webhook endpoint keeps failing and will be disabled, or the sink of a subscription is
    /// away.
    FailingEndpoint,
    /// A session, slot or standby holds vacuum back.
    HeldSnapshot,
    /// The server's notification queue fills up.
    NotificationQueue,
    /// Many events are kept beyond their day.
    PinnedEvents,
}

impl AlertCause {
    /// Every cause.
    pub const ALL: [Self; 9] = [
        Self::Backlog,
        Self::OldBacklog,
        Self::PoisonedEvents,
        Self::DiscardedJobs,
        Self::DisabledEndpoint,
        Self::FailingEndpoint,
        Self::HeldSnapshot,
        Self::NotificationQueue,
        Self::PinnedEvents,
    ];

    /// The word used in SQL and JSON.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Backlog => "backlog",
            Self::OldBacklog => "old_backlog",
            Self::PoisonedEvents => "poisoned_events",
            Self::DiscardedJobs => "discarded_jobs",
            Self::DisabledEndpoint => "disabled_endpoint",
            Self::FailingEndpoint => "failing_endpoint",
            Self::HeldSnapshot => "held_snapshot",
            Self::NotificationQueue => "notification_queue",
            Self::PinnedEvents => "pinned_events",
        }
    }

    /// The cause that a word stands for.
    pub(crate) fn parse(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|cause| cause.as_str() == word)
    }

    /// What to do about it: about a sink that is away, which is a failing endpoint too, if
    /// `is_sink`.
    pub(crate) fn advice_on(self, is_sink: bool) -> &'static str {
        match self {
            Self::FailingEndpoint if is_sink => {
                "see why it cannot be reached; until then its events wait, for five days at most"
            }
            cause => cause.advice(),
        }
    }

    /// What to do about it.
    #[must_use]
    pub fn advice(self) -> &'static str {
        match self {
            Self::Backlog | Self::OldBacklog => {
                "see whether a relay runs and what its log says; more of them share the work"
            }
            Self::PoisonedEvents => "look at the error of each; then requeue it or skip it",
            Self::DiscardedJobs => "look at their errors; retry them once the reason is gone",
            Self::DisabledEndpoint => {
                "ask its owner; enable it and redeliver what it missed, or delete it"
            }
            Self::FailingEndpoint => "ask its owner, while what it misses is still tried again",
            Self::HeldSnapshot => "end it: until then finished rows stay, and claims slow down",
            Self::NotificationQueue => {
                "end the session that listens in an old transaction: see `postrider doctor`"
            }
            Self::PinnedEvents => "see to the poisoned events and unfinished jobs that keep them",
        }
    }
}

impl fmt::Display for AlertCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// What was found wrong: what an alert says while it stands.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Wrong {
    pub(crate) cause: AlertCause,
    pub(crate) about: String,
    pub(crate) details: Map<String, Value>,
}

/// An alert.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Alert {
    /// Its number.
    pub id: i64,
    /// Why it was raised.
    pub cause: AlertCause,
    /// What it is about, where there may be several of one cause: a subscription, an endpoint, a
    /// session; else empty.
    pub about: String,
    /// What was found, in one sentence.
    pub found: String,
    /// What to do.
    pub advice: &'static str,
    /// The numbers behind it, as they were when it was last seen.
    pub details: Map<String, Value>,
    /// When it was raised.
    #[serde(with = "time::serde::rfc3339")]
    pub raised_at: OffsetDateTime,
    /// When it was last found to stand.
    #[serde(with = "time::serde::rfc3339")]
    pub seen_at: OffsetDateTime,
    /// When it was cleared; `None` while it stands.
    #[serde(with = "time::serde::rfc3339::option")]
    pub cleared_at: Option<OffsetDateTime>,
}

/// What was found, in one sentence, from the details of an alert.
pub(crate) fn sentence(cause: AlertCause, about: &str, details: &Map<String, Value>) -> String {
    let number = |name: &str| details.get(name).and_then(Value::as_i64).unwrap_or_default();
    let many = |name: &str| {
        let more = details.get("more").and_then(Value::as_bool).unwrap_or_default();
        format!("{}{}", if more { "over " } else { "" }, number(name))
    };
    let text = |name: &str| details.get(name).and_then(Value::as_str).unwrap_or_default();
    match cause {
        AlertCause::Backlog => format!("{} events wait for their fan-out", many("owed")),
        AlertCause::OldBacklog => {
            format!("an event has waited for its fan-out for {}", duration(number("owed_age_ms")))
        }
        AlertCause::PoisonedEvents => {
            format!("{} poisoned: the fan-out keeps failing", events(&many("events")))
        }
        AlertCause::DiscardedJobs => format!("{about}: {} discarded", jobs(&many("jobs"))),
        AlertCause::DisabledEndpoint => format!("endpoint {about} is disabled: {}", text("reason")),
        AlertCause::FailingEndpoint if details.contains_key("sink") => {
            let (sink, lasts) = (text("sink"), duration(number("lasts_ms")));
            format!("{about}: its sink, {sink}, has been away for {lasts}: {}", text("reason"))
        }
        AlertCause::FailingEndpoint => {
            let (percent, error) = (number("percent"), text("reason"));
            format!("endpoint {about} fails; {percent} % of the time to its end is over: {error}")
        }
        AlertCause::HeldSnapshot => {
            let since = details.get("held_ms").and_then(Value::as_i64);
            let since = since.map(|ms| format!(" for {}", duration(ms))).unwrap_or_default();
            let (who, back) = (text("who"), number("transactions"));
            format!("{about} ({who}) holds vacuum back{since}, {back} transactions")
        }
        AlertCause::NotificationQueue => {
            format!("the server's notification queue is {} % full", number("used_percent"))
        }
        AlertCause::PinnedEvents => {
            format!("{} events are kept beyond their day", many("events"))
        }
    }
}

fn events(many: &str) -> String {
    if many == "1" { "1 event is".to_owned() } else { format!("{many} events are") }
}

fn jobs(many: &str) -> String {
    if many == "1" { "1 job was".to_owned() } else { format!("{many} jobs were") }
}

/// From when on something is an alert.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AlertLimits {
    /// So many events may be owed. Defaults to 1,000.
    pub owed_max: i32,
    /// For so many seconds one may be. Defaults to 300.
    pub owed_age_max_s: i32,
    /// So many discarded jobs a subscription or kind may have, 0 to 10,000. Defaults to 0.
    pub discarded_max: i32,
    /// For so many seconds a snapshot may hold vacuum back. Defaults to 300.
    pub held_max_s: i32,
    /// So full the server's notification queue may be, 0 to 100. Defaults to 25.
    pub notifications_max_percent: i32,
    /// So many events may be kept beyond their day, 0 to 10,000. Defaults to 1,000.
    pub pinned_max: i32,
}

impl AlertLimits {
    pub(crate) fn check(&self) -> Result<(), Error> {
        let ranges = [
            ("owed_max", self.owed_max, i32::MAX),
            ("owed_age_max_s", self.owed_age_max_s, i32::MAX),
            ("discarded_max", self.discarded_max, 10_000),
            ("held_max_s", self.held_max_s, i32::MAX),
            ("notifications_max_percent", self.notifications_max_percent, 100),
            ("pinned_max", self.pinned_max, 10_000),
        ];
        match ranges.into_iter().find(|(_, value, most)| !(0..=*most).contains(value)) {
            None => Ok(()),
            Some((field, value, most)) => {
                let message = format!("{field}: {value} is out of range, 0 to {most}");
                Err(Error::new(ErrorKind::Invalid, message).with_field(field))
            }
        }
    }
}
