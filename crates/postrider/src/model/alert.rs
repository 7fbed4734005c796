//! Alerts: their causes and their thresholds.

use std::fmt;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use time::OffsetDateTime;

use crate::{Error, ErrorKind};

/// Why an alert is raised.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum AlertCause {
    /// Too many events are waiting for fan-out.
    Backlog,
    /// An event has been waiting too long for fan-out or, if the alert is about a subscription,
    /// its jobs for a handler or a held key.
    OldBacklog,
    /// Events are poisoned: their fan-out failed too often.
    PoisonedEvents,
    /// A subscription or job kind has discarded jobs.
    DiscardedJobs,
    /// A webhook endpoint was disabled because it kept failing.
    DisabledEndpoint,
    /// A webhook endpoint keeps failing and will be disabled, or a sink is unreachable.
    FailingEndpoint,
    /// A session, slot or standby has an old snapshot, which blocks vacuum.
    HeldSnapshot,
    /// The server's notification queue is filling up.
    NotificationQueue,
    /// Many events are kept past their retention.
    PinnedEvents,
}

postrider_core::names!(pub AlertCause {
    Backlog = "backlog",
    OldBacklog = "old_backlog",
    PoisonedEvents = "poisoned_events",
    DiscardedJobs = "discarded_jobs",
    DisabledEndpoint = "disabled_endpoint",
    FailingEndpoint = "failing_endpoint",
    HeldSnapshot = "held_snapshot",
    NotificationQueue = "notification_queue",
    PinnedEvents = "pinned_events",
});

impl AlertCause {
    /// Every cause.
    pub const ALL: [Self; 9] = Self::VARIANTS;

    /// Parses the name of a cause.
    pub(crate) fn parse(word: &str) -> Option<Self> {
        Self::from_name(word)
    }

    /// Returns the suggested fix.
    #[must_use]
    pub fn advice(self) -> &'static str {
        match self {
            Self::Backlog | Self::OldBacklog => {
                "check that a relay is running and read its log; add relays to share the work"
            }
            Self::PoisonedEvents => {
                "check each event's error, fix the cause, then requeue or skip it"
            }
            Self::DiscardedJobs => "check the jobs' errors, fix the cause, then retry them",
            Self::DisabledEndpoint => {
                "contact its owner, then enable it and redeliver the missed events, or delete it"
            }
            Self::FailingEndpoint => "fix the receiver or contact its owner, then send a test",
            Self::HeldSnapshot => "end it: until then, dead rows pile up and claims slow down",
            Self::NotificationQueue => {
                "end the listening session that is stuck in a transaction: see `postrider doctor`"
            }
            Self::PinnedEvents => {
                "requeue or skip those that are poisoned; deliver the waiting events, or cancel \
                 and purge their jobs; or lengthen their retention"
            }
        }
    }
}

impl fmt::Display for AlertCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// An alert.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Alert {
    /// The id.
    pub id: i64,
    /// Why it was raised.
    pub cause: AlertCause,
    /// The affected subscription, endpoint or session, if the cause can have several; otherwise
    /// empty.
    pub about: String,
    /// What was found, in one sentence.
    pub found: String,
    /// The suggested fix.
    pub advice: &'static str,
    /// The latest measurements behind the alert.
    pub details: Map<String, Value>,
    /// When it was raised.
    #[serde(with = "time::serde::rfc3339")]
    pub raised_at: OffsetDateTime,
    /// When the condition was last detected.
    #[serde(with = "time::serde::rfc3339")]
    pub seen_at: OffsetDateTime,
    /// When it was cleared; `None` while it is active.
    #[serde(with = "time::serde::rfc3339::option")]
    pub cleared_at: Option<OffsetDateTime>,
}

/// The thresholds above which alerts are raised.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct AlertLimits {
    /// The number of events that may be waiting for fan-out. Defaults to 1,000.
    pub owed_max: i32,
    /// How long an event may wait for fan-out, in seconds. Defaults to 300.
    pub owed_age_max_s: i32,
    /// The number of discarded jobs allowed per subscription or job kind, 0 to 10,000. Defaults to
    /// 0.
    pub discarded_max: i32,
    /// How long a snapshot may block vacuum, in seconds. Defaults to 300.
    pub held_max_s: i32,
    /// How full the server's notification queue may be, 0 to 100 percent. Defaults to 25.
    pub notifications_max_percent: i32,
    /// The number of events that may be kept past their retention, 0 to 10,000. Defaults to 1,000.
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
        match ranges.into_iter().find(|(_, value, max)| !(0..=*max).contains(value)) {
            None => Ok(()),
            Some((field, value, max)) => {
                let message = format!("{field}: {value} is out of range, 0 to {max}");
                Err(Error::new(ErrorKind::Invalid, message).with_field(field))
            }
        }
    }
}
