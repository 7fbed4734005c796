//! Sessions: who opens one, the renewals of its lease, and the work that it does.

use std::time::Duration;

use serde::Serialize;
use time::OffsetDateTime;

use super::count::Count;

/// What an engine says about itself when it opens a session.
#[derive(Debug)]
pub(crate) struct NewSession<'a> {
    pub(crate) name: &'a str,
    pub(crate) host: &'a str,
    pub(crate) runs_relay: bool,
    pub(crate) is_piped: bool,
    /// The kinds of sinks that it serves.
    pub(crate) sinks: Vec<&'a str>,
    pub(crate) master_key_ids: &'a [String],
}

/// The server's timestamps from one renewal of a lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Renewal {
    /// The time of the renewal.
    pub(crate) at: OffsetDateTime,
    /// When the server was started.
    pub(crate) server_started_at: OffsetDateTime,
}

/// A period of uninterrupted renewals, by the database's clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ConnectedPeriod {
    /// The time of the period's first renewal.
    pub(crate) since: OffsetDateTime,
    pub(crate) last: Renewal,
    /// This process's lease, which is how long other sessions must have missed heartbeats.
    pub(crate) lease: Duration,
    /// How long after the last renewal the next counts as late.
    pub(crate) late: Duration,
}

/// Where and when a session runs, and its work.
#[derive(Debug)]
pub(crate) struct SessionWork {
    pub(crate) host: Option<String>,
    pub(crate) is_piped: bool,
    pub(crate) started_at: OffsetDateTime,
    /// When it ended, or its lease runs out.
    pub(crate) over_at: OffsetDateTime,
    pub(crate) work: Workload,
}

/// What a worker serves and runs. Each list of names is sorted, and stops at 1,000.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Workload {
    /// The subscriptions that it serves.
    pub subscriptions: Vec<String>,
    /// The job kinds that it serves.
    pub kinds: Vec<String>,
    /// The queues of those subscriptions and kinds.
    pub queues: Vec<String>,
    /// The number of jobs that it has claimed.
    pub running: Count,
    /// Up to twenty of its jobs, longest-running first. One job stands for a whole batch.
    pub jobs: Vec<RunningJob>,
}

/// A job that a worker has claimed.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RunningJob {
    /// The job's id.
    pub id: i64,
    /// Its subscription or kind.
    pub subscription: String,
    /// When the attempt began.
    #[serde(with = "time::serde::rfc3339")]
    pub started_at: OffsetDateTime,
}
