//! Replays: which past events go to a subscription, and how far a replay has come.

use std::fmt;
use std::str::FromStr;

use postrider_core::{GLOBS_MAX, KEY_BYTES_MAX, TENANT_BYTES_MAX};
use serde::Serialize;
use time::OffsetDateTime;

use super::event::EventRef;
use crate::fields::parse_time;
use crate::{Globs, Invalid};

/// The point in the past at which a replay or a new subscription starts, inclusive.
///
/// Parses from `beginning`, an age such as `2d`, an RFC 3339 time, or an event's id or seq.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Since {
    /// The oldest event that is still retained.
    Beginning,
    /// The events recorded at or after this time.
    Time(OffsetDateTime),
    /// This event, and those with a higher sequence number.
    Event(EventRef),
}

impl Since {
    /// Parses a starting point.
    ///
    /// # Errors
    /// [`Invalid`] for `field`, with the accepted forms.
    pub fn parse(field: &'static str, text: &str) -> Result<Self, Invalid> {
        let text = text.trim();
        if text.eq_ignore_ascii_case("beginning") {
            return Ok(Self::Beginning);
        }
        if let Ok(event) = text.parse() {
            return Ok(Self::Event(event));
        }
        parse_time(text).map(Self::Time).map_err(|problem| {
            Invalid::new(field, format!("{problem}, an event's id or seq, or `beginning`"))
        })
    }
}

impl FromStr for Since {
    type Err = Invalid;

    fn from_str(text: &str) -> Result<Self, Invalid> {
        Self::parse("since", text)
    }
}

/// A request to send past events to a subscription. The subscription's own types, tenant and filter
/// always apply.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct NewReplay {
    /// The subscription that receives the events.
    pub subscription: String,
    /// Where to start.
    pub since: Since,
    /// Only events recorded before this time.
    pub until: Option<OffsetDateTime>,
    /// Only types that match one of these globs, unless there is none.
    pub types: Globs,
    /// Only events with this ordering key.
    pub key: Option<String>,
    /// Only events of this tenant.
    pub tenant: Option<String>,
    /// Only events for which the subscription never got a job.
    pub missed_only: bool,
    /// The maximum number of jobs to create per second, 1 to 1,000,000.
    pub rate: Option<i32>,
    /// The maximum number of unfinished jobs, 1 to 100,000. Defaults to 1,000.
    pub backlog_max: i32,
}

impl NewReplay {
    /// Selects all of the subscription's events from `since` on.
    #[must_use]
    pub fn new(subscription: impl Into<String>, since: Since) -> Self {
        Self {
            subscription: subscription.into(),
            since,
            until: None,
            types: Globs::default(),
            key: None,
            tenant: None,
            missed_only: false,
            rate: None,
            backlog_max: 1_000,
        }
    }

    /// Rejects values that are out of range.
    pub(crate) fn check(&self) -> Result<(), Invalid> {
        let is_reversed =
            matches!((self.since, self.until), (Since::Time(since), Some(until)) if until <= since);
        let fits = |text: Option<&str>, min: usize, max: usize| {
            text.is_none_or(|text| (min..=max).contains(&text.len()) && !text.contains('\0'))
        };
        let key = self.key.as_deref();
        let tenant = self.tenant.as_deref();

        let rules = [
            (!is_reversed, "until", "must be later than `since`"),
            (self.types.len() <= GLOBS_MAX, "types", "must have at most 100 globs"),
            (fits(key, 1, KEY_BYTES_MAX), "key", "is empty, is too long, or contains NUL"),
            (fits(tenant, 0, TENANT_BYTES_MAX), "tenant", "is too long or contains NUL"),
            ((1..=1_000_000).contains(&self.rate.unwrap_or(1)), "rate", "must be 1 to 1000000"),
            ((1..=100_000).contains(&self.backlog_max), "backlog_max", "must be 1 to 100000"),
        ];

        match rules.into_iter().find(|(holds, ..)| !holds) {
            Some((_, field, problem)) => Err(Invalid::new(field, problem)),
            None => Ok(()),
        }
    }
}

/// The events that a replay would send.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ReplayPreview {
    /// The number of events.
    pub events: i64,
    /// False if the count reached its time limit, so that there may be more events.
    pub is_complete: bool,
    /// When the oldest of them was recorded.
    #[serde(with = "time::serde::rfc3339::option")]
    pub oldest_at: Option<OffsetDateTime>,
    /// When the newest of them was recorded.
    #[serde(with = "time::serde::rfc3339::option")]
    pub newest_at: Option<OffsetDateTime>,
}

/// The state of a replay.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum ReplayState {
    /// It is counting its events, and has created no job yet.
    Counting,
    /// It is creating jobs, or waiting for them to finish.
    Running,
    /// It creates no jobs until it is resumed.
    Paused,
    /// All of its jobs have finished or, for a backfill, have been created.
    Completed,
    /// An operator cancelled it, or deleted its subscription.
    Cancelled,
}

postrider_core::names!(pub ReplayState parsed as "state" {
    Counting = "counting",
    Running = "running",
    Paused = "paused",
    Completed = "completed",
    Cancelled = "cancelled",
});

impl ReplayState {
    /// Returns whether the replay has ended.
    #[must_use]
    pub fn is_final(self) -> bool {
        matches!(self, Self::Completed | Self::Cancelled)
    }
}

impl fmt::Display for ReplayState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// A replay and its progress.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Replay {
    /// The id, which each of its deliveries carries.
    pub id: i64,
    /// The subscription that receives the events.
    pub subscription: String,
    /// Whether it gives a new subscription its past events. Delivery begins when a backfill ends.
    pub is_backfill: bool,
    /// The state.
    pub state: ReplayState,
    /// The time at which its events start, if one was given.
    #[serde(with = "time::serde::rfc3339::option")]
    pub since: Option<OffsetDateTime>,
    /// The sequence number at which its events start, if an event was given.
    pub since_seq: Option<i64>,
    /// The time before which its events were recorded, if one was given.
    #[serde(with = "time::serde::rfc3339::option")]
    pub until: Option<OffsetDateTime>,
    /// The globs of the selected types; empty for all of the subscription's types.
    pub types: Vec<String>,
    /// The selected ordering key, if any.
    pub key: Option<String>,
    /// The selected tenant, if any.
    pub tenant: Option<String>,
    /// Whether it sends only events for which the subscription never got a job.
    pub missed_only: bool,
    /// The maximum number of jobs created per second, if any.
    pub rate: Option<i32>,
    /// The maximum number of unfinished jobs. A backfill has no maximum.
    pub backlog_max: Option<i32>,
    /// The number of events counted.
    pub events: i64,
    /// The number of jobs created.
    pub jobs: i64,
    /// The number of jobs that have finished, successfully or not. For a backfill, equal to `jobs`.
    pub done: i64,
    /// The number of counted events that got no job, because they were erased or deleted or the
    /// subscription changed. Known once all jobs have been created.
    pub skipped: i64,
    /// The estimated time until it completes, in milliseconds, while it is making progress.
    pub remaining_ms: Option<i64>,
    /// Why it is making no progress, in words.
    pub waiting: Option<String>,
    /// When it was started.
    #[serde(with = "time::serde::rfc3339")]
    pub created_at: OffsetDateTime,
    /// When it last made progress, or was paused or resumed.
    #[serde(with = "time::serde::rfc3339")]
    pub advanced_at: OffsetDateTime,
    /// When it ended.
    #[serde(with = "time::serde::rfc3339::option")]
    pub finished_at: Option<OffsetDateTime>,
}

impl Replay {
    /// How [`Replay::waiting`] begins if it ends with an error.
    pub(crate) const FAILED: &str = "the last batch failed and will be retried: ";

    /// Returns the error with which [`Replay::waiting`] ends, if any. It may quote any event.
    #[must_use]
    pub fn error(&self) -> Option<&str> {
        self.waiting.as_deref()?.strip_prefix(Self::FAILED)
    }
}

/// Which replays to list.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ReplayFilter {
    /// Only the replays of this subscription.
    pub subscription: Option<String>,
    /// Only replays that have not ended.
    pub unfinished: bool,
    /// Only replays below this id: `Page::next` of the previous page.
    pub before: Option<i64>,
    /// The page size, 1 to [`crate::admin::PAGE_MAX`]. Defaults to 50.
    pub limit: i64,
}

impl ReplayFilter {
    /// Selects the newest replays of one subscription, or of all.
    #[must_use]
    pub fn of(subscription: Option<String>) -> Self {
        Self { subscription, unfinished: false, before: None, limit: 50 }
    }
}

/// What an operator can do to a replay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum ReplayAction {
    /// Stop creating jobs. The jobs that exist still run.
    Pause,
    /// Continue after a pause.
    Resume,
    /// End the replay and cancel its unfinished jobs. A backfill keeps its jobs, and its
    /// subscription begins to deliver.
    Cancel,
}

/// The result of a [`ReplayAction`].
#[derive(Debug, Clone)]
pub enum ReplayChanged {
    /// The replay is in the requested state.
    Done(Replay),
    /// The replay had already ended, and is unchanged.
    AlreadyFinished(Replay),
}
