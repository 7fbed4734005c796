//! How the whole instance stands: the first thing that a person wants to know.
//!
//! How it fails: the database's error. Invariant: every count has an end, so a look costs the same
//! with millions of jobs.

use serde::Serialize;
use time::OffsetDateTime;

use super::Admin;
use crate::Error;
use crate::model::count::Count;
use crate::store::{Holder, SessionInfo, SessionState};

/// How the whole instance stands.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Overview {
    /// When it was looked at, by the database's clock.
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
    /// Events whose fan-out is still to be done.
    pub owed: Count,
    /// How long the oldest of them has been owed, in milliseconds.
    pub owed_age_ms: Option<i64>,
    /// Events whose fan-out failed and is tried again.
    pub failing: Count,
    /// Events that wait for a person.
    pub poisoned: Count,
    /// The processes that run an engine, and those that died or were lost lately.
    pub processes: Vec<Process>,
    /// Who holds vacuum back, the oldest first, five at most.
    pub holders: Vec<VacuumHolder>,
}

/// A process that runs an engine, or did.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Process {
    /// Its name: host and process id unless it was given one.
    pub name: String,
    /// The version of Postrider in it.
    pub version: String,
    /// Whether it fans events out.
    pub runs_relay: bool,
    /// How it stands.
    pub state: ProcessState,
    /// For how long it has been over, in milliseconds; `None` while it lives.
    pub over_ms: Option<i64>,
}

/// How a process stands.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum ProcessState {
    /// It is renewed in time.
    Alive,
    /// It fell silent, and its jobs are being taken back.
    Dead,
    /// It was lost within the last hour.
    Lost,
}

impl ProcessState {
    /// The word for people and JSON.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Alive => "alive",
            Self::Dead => "dead",
            Self::Lost => "lost",
        }
    }
}

/// Who keeps finished rows from being removed.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct VacuumHolder {
    /// `session`, `prepared`, `slot` or `standby`.
    pub kind: String,
    /// A process id or a name.
    pub name: String,
    /// The application's name, if it gave one.
    pub application: String,
    /// User, database and state, as far as they may be seen.
    pub detail: String,
    /// How many transactions back.
    pub transactions: i64,
    /// Since when, in milliseconds; `None` where the server does not know.
    pub held_ms: Option<i64>,
}

impl From<Holder> for VacuumHolder {
    fn from(holder: Holder) -> Self {
        let Holder { kind, name, application, detail, transactions, held_ms, .. } = holder;
        Self { kind, name, application, detail, transactions, held_ms }
    }
}

impl From<SessionInfo> for Process {
    fn from(look: SessionInfo) -> Self {
        let state = match look.state {
            SessionState::Lives => ProcessState::Alive,
            SessionState::Late | SessionState::Holds => ProcessState::Dead,
            SessionState::Lost => ProcessState::Lost,
        };
        let over_ms = (state != ProcessState::Alive).then_some(look.over_ms);
        let SessionInfo { name, version, runs_relay, .. } = look;
        Self { name, version, runs_relay, state, over_ms }
    }
}

impl Admin {
    /// How the whole instance stands.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn overview(&self) -> Result<Overview, Error> {
        let backlog = self.store.backlog().await?;
        let processes = self.store.sessions().await?.into_iter().map(Into::into).collect();
        let holders = self.store.horizon_holders().await?.into_iter().map(Into::into).collect();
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
