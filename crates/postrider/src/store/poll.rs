//! The one statement with which an idle engine looks for all kinds of work.

use std::time::Duration;

use super::{Store, micros};
use crate::{Error, sql};

/// Whose work to look for.
pub(crate) struct PollRequest<'a> {
    /// The subscriptions that the process has handlers for.
    pub(crate) subscriptions: &'a [i32],
    pub(crate) sinks: &'a [&'static str],
    /// The number above which to look for owed events; `None` for not at all.
    pub(crate) watermark: Option<i64>,
    /// How far back to look for sessions to rescue; `None` for not at all.
    pub(crate) ended_within: Option<Duration>,
}

/// What a poll found.
pub(crate) struct Polled {
    /// The names of the conditions that hold.
    pub(crate) conditions: Vec<String>,
    /// The newest number that was drawn for an event.
    pub(crate) newest_seq: i64,
    /// Whether jobs may wait for events.
    pub(crate) has_awaited_types: bool,
    /// A text that changes with the settings that a worker keeps in memory.
    pub(crate) settings: String,
    pub(crate) has_leader: bool,
    pub(crate) is_read_only: bool,
}

impl Store {
    pub(crate) async fn poll(&self, request: PollRequest<'_>) -> Result<Polled, Error> {
        let query = sql::EnginePoll {
            subscriptions: &request.subscriptions,
            sinks: &request.sinks,
            watermark: &request.watermark,
            ended_within_us: &request.ended_within.map(micros),
        };

        let row = self.only_row(query).await?;
        Ok(Polled {
            conditions: row.try_get("conditions")?,
            newest_seq: row.try_get("newest_seq")?,
            has_awaited_types: row.try_get("has_awaited_types")?,
            settings: row.try_get("settings")?,
            has_leader: row.try_get("has_leader")?,
            is_read_only: row.try_get("is_read_only")?,
        })
    }
}
