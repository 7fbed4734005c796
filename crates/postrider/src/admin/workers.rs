//! The list of workers: engines and the clients that pull, with what each serves and runs.

use serde::Serialize;
use time::OffsetDateTime;

use super::{Admin, Process, ProcessState};
use crate::Error;
use crate::model::session::{SessionWork, Workload};
use crate::store::SessionInfo;

/// An engine, or a client that pulls.
// It omits the session's id, with which a consumer could act as that worker.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct WorkerInfo {
    /// The name; defaults to the host and process id.
    pub name: String,
    /// The machine. For a pull worker or an older engine, it is the name's part before a colon.
    pub host: Option<String>,
    /// The engine's release of Postrider, or the package that a pull worker names.
    pub version: Option<String>,
    /// How it receives its jobs.
    pub transport: WorkerTransport,
    /// `Python` or `Node`, if the name ends as those packages' default names do.
    pub language: Option<String>,
    /// Whether it fans events out.
    pub runs_relay: bool,
    /// The state.
    pub state: ProcessState,
    /// When its session began.
    #[serde(with = "time::serde::rfc3339")]
    pub started_at: OffsetDateTime,
    /// When its session ran out; `None` while it is alive.
    #[serde(with = "time::serde::rfc3339::option")]
    pub ended_at: Option<OffsetDateTime>,
    /// What it serves and runs.
    #[serde(flatten)]
    pub work: Workload,
}

/// How a worker receives its jobs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[serde(rename_all = "snake_case")]
pub enum WorkerTransport {
    /// It runs an engine itself: `postrider serve`, or a Rust program.
    Engine,
    /// Its engine is a child process.
    Pipe,
    /// It pulls.
    Pull,
}

impl Admin {
    /// Returns up to 1,000 workers by name: the live ones, then those lost within the last hour.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn workers(&self) -> Result<Vec<WorkerInfo>, Error> {
        let sessions = self.store.sessions().await?;
        let ids = Vec::from_iter(sessions.iter().map(|session| session.id));
        let mut work = self.store.session_work(&ids).await?;
        let described = |session: SessionInfo| Some(describe(work.remove(&session.id)?, session));
        let mut workers = Vec::from_iter(sessions.into_iter().filter_map(described));
        workers.sort_by_cached_key(|one| (one.state != ProcessState::Alive, one.name.clone()));
        Ok(workers)
    }
}

fn describe(work: SessionWork, session: SessionInfo) -> WorkerInfo {
    let transport = if !session.is_engine {
        WorkerTransport::Pull
    } else if work.is_piped {
        WorkerTransport::Pipe
    } else {
        WorkerTransport::Engine
    };

    let Process { name, version, runs_relay, state, .. } = session.into();
    // A pull without a worker has no package, and is named after its subscription.
    let version = Some(version).filter(|version| version != "pull");
    let own_name = if version.is_some() { name.as_str() } else { "" };

    let language = match own_name.rsplit_once(' ') {
        Some((_, "python")) => Some("Python".to_owned()),
        Some((_, "node")) => Some("Node".to_owned()),
        _ => None,
    };

    WorkerInfo {
        host: work.host.or_else(|| Some(own_name.split_once(':')?.0.to_owned())),
        name,
        version,
        transport,
        language,
        runs_relay,
        state,
        started_at: work.started_at,
        ended_at: (state != ProcessState::Alive).then_some(work.over_at),
        work: work.work,
    }
}
