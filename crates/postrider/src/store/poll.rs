//! The statements with which an engine looks for all kinds of work at once.

use std::time::Duration;

use time::OffsetDateTime;
use tokio_postgres::Row;
use uuid::Uuid;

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
    /// How many index entries the poll read, with those of deleted rows.
    pub(crate) entries_read: u32,
}

/// Whose work a single run waits for.
pub(crate) struct OutlookRequest<'a> {
    pub(crate) session: Uuid,
    /// The subscriptions and job kinds that the process has handlers for.
    pub(crate) names: &'a [String],
    pub(crate) sinks: &'a [&'static str],
    pub(crate) relays: bool,
}

/// Whether a single run may end, and when the next has work.
pub(crate) struct Outlook {
    pub(crate) is_idle: bool,
    pub(crate) next_due_at: Option<OffsetDateTime>,
}

impl Store {
    pub(crate) async fn outlook(&self, request: OutlookRequest<'_>) -> Result<Outlook, Error> {
        let query = sql::EngineOutlook {
            session: &request.session,
            names: &request.names,
            sinks: &request.sinks,
            relays: &request.relays,
        };

        let row = self.only_row(query).await?;
        Ok(Outlook { is_idle: row.try_get("is_idle")?, next_due_at: row.try_get("next_due_at")? })
    }

    /// Names work that is due, but that the process cannot take.
    pub(crate) async fn untaken(&self, request: OutlookRequest<'_>) -> Result<Vec<String>, Error> {
        let OutlookRequest { names, sinks, relays, .. } = request;
        let query = sql::EngineUntaken { names: &names, sinks: &sinks, relays: &relays };

        let rows = self.query(query).await?;
        rows.iter().map(|row| Ok(row.try_get("work")?)).collect()
    }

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
            entries_read: entries_read(&row)?,
        })
    }
}

/// How many index entries a statement has read, from its backend's counts before and after.
pub(super) fn entries_read(row: &Row) -> Result<u32, Error> {
    let before: i64 = row.try_get("entries_before")?;
    let after: i64 = row.try_get("entries_after")?;
    Ok(u32::try_from((after - before).max(0)).unwrap_or(u32::MAX))
}
