//! A status summary of the whole instance.
//!
//! Every count is capped, so the overview stays cheap with millions of jobs.

use serde::Serialize;
use time::OffsetDateTime;

use super::Admin;
use crate::Error;
use crate::model::count::Count;
use crate::store::{OldSnapshot, SessionInfo, SessionState};

/// A status summary of the whole instance.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Overview {
    /// When the summary was taken, by the database's clock.
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
    /// Owed events: recorded, but not yet fanned out.
    pub owed: Count,
    /// The age of the oldest owed event, in milliseconds.
    pub owed_age_ms: Option<i64>,
    /// Events whose fan-out failed and will be retried.
    pub failing: Count,
    /// Events whose fan-out failed too often; an operator must requeue or skip them.
    pub poisoned: Count,
    /// The engine processes, including the ones that recently died or were lost.
    pub processes: Vec<Process>,
    /// Up to five old snapshots that block vacuum, oldest first.
    pub holders: Vec<VacuumHolder>,
}

/// A current or former engine process.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Process {
    /// The name; defaults to the host and process id.
    pub name: String,
    /// The release of Postrider that the process runs.
    pub version: String,
    /// Whether it fans events out.
    pub runs_relay: bool,
    /// The state.
    pub state: ProcessState,
    /// The time since the process ended, in milliseconds; `None` while it is alive.
    pub over_ms: Option<i64>,
}

/// The state of a process.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum ProcessState {
    /// The process renews its lease on time.
    Alive,
    /// The process stopped sending heartbeats, and its jobs are being rescued.
    Dead,
    /// The process was lost within the last hour.
    Lost,
}

postrider_core::names!(pub ProcessState {
    Alive = "alive",
    Dead = "dead",
    Lost = "lost",
});

/// A session, transaction, slot or standby that keeps vacuum from removing dead rows.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct VacuumHolder {
    /// `session`, `prepared`, `slot` or `standby`.
    pub kind: String,
    /// A process id or a name.
    pub name: String,
    /// The application name, if set.
    pub application: String,
    /// User, database and state, where visible.
    pub detail: String,
    /// The age of the snapshot, in transactions.
    pub transactions: i64,
    /// The age of the snapshot, in milliseconds; `None` if the server does not know it.
    pub held_ms: Option<i64>,
}

impl From<OldSnapshot> for VacuumHolder {
    fn from(snapshot: OldSnapshot) -> Self {
        let OldSnapshot { kind, name, application, detail, transactions, held_ms, .. } = snapshot;
        Self { kind, name, application, detail, transactions, held_ms }
    }
}

impl From<SessionInfo> for Process {
    fn from(session: SessionInfo) -> Self {
        let state = match session.state {
            SessionState::Lives => ProcessState::Alive,
            SessionState::Late | SessionState::AwaitsRescue => ProcessState::Dead,
            SessionState::Lost => ProcessState::Lost,
        };
        let over_ms = (state != ProcessState::Alive).then_some(session.over_ms);
        let SessionInfo { name, version, runs_relay, .. } = session;
        Self { name, version, runs_relay, state, over_ms }
    }
}

impl Admin {
    /// Returns a status summary of the whole instance.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn overview(&self) -> Result<Overview, Error> {
        let backlog = self.store.backlog().await?;
        let processes = self.store.sessions().await?.into_iter().map(Into::into).collect();
        let holders = self.store.old_snapshots().await?.into_iter().map(Into::into).collect();
        Ok(Overview {
            at: self.store.now().await?,
            owed: backlog.owed,
            owed_age_ms: backlog.oldest_age_ms,
            failing: backlog.failing,
            poisoned: backlog.poisoned,
            processes,
            holders,
        })
    }
}
