//! The committed changes that a witness reads from the write-ahead log.

use serde::{Deserialize, Serialize};

/// A committed change to one of Postrider's rows, without payloads. Events are known by `seq`.
/// A change to a batch appears as a change to each of its jobs.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Change {
    /// A witness started. Earlier changes may be incomplete or undone.
    Start,
    /// A subscription exists or was changed.
    Subscription {
        /// Its id.
        id: i64,
        /// Its name.
        name: String,
        /// The limit of each lane, unless it is ordered or has no lanes.
        running_max: Option<i64>,
    },
    /// A lane with a limit of its own was written.
    LaneLimit {
        /// Its id.
        lane: i64,
        /// The limit.
        running_max: i64,
    },
    /// An event was recorded.
    Event {
        /// Its number.
        seq: i64,
        /// Its name in the history.
        item: String,
    },
    /// An event became owed.
    Owed(i64),
    /// An event stopped being owed or set aside.
    Taken(i64),
    /// An event was set aside after a failure.
    SetAside(i64),
    /// An event was fanned out.
    FannedOut {
        /// Its number.
        seq: i64,
        /// Its jobs.
        jobs: Vec<i64>,
    },
    /// A lease was granted.
    Lease {
        /// Its token.
        token: i64,
        /// The session that has it.
        session: String,
    },
    /// The lease with this token was released.
    LeaseDeleted(i64),
    /// A job was created or retried.
    JobInserted(JobRow),
    /// An unfinished job changed.
    JobUpdated(JobRow),
    /// A job left the table of unfinished jobs.
    JobDeleted(i64),
    /// A job reached a final state.
    Finished {
        /// Its id.
        job: i64,
        /// The state.
        state: String,
        /// The session that settled it.
        session: Option<String>,
    },
    /// An attempt did not succeed.
    Attempt {
        /// The job's id.
        job: i64,
        /// The attempt's outcome.
        outcome: String,
        /// The session that ran it.
        session: Option<String>,
    },
    /// A discarded or cancelled job was retried or purged.
    HistoryDeleted(i64),
    /// The subscription with this id is batched, so its lanes do not tell its keys apart.
    Batched(i64),
    /// The subscription with this id is pipelined, so a lease may have several jobs of a key.
    Pipelined(i64),
    /// The subscription with this id is pipelined and has a sink, so several leases of one session
    /// may have jobs of a key.
    PipelinedSink(i64),
}

impl Change {
    /// Returns the name of the item that this change stores.
    pub(crate) fn item(&self) -> Option<&String> {
        match self {
            Self::Event { item, .. } => Some(item),
            Self::JobInserted(row) | Self::JobUpdated(row) => row.item.as_ref(),
            _ => None,
        }
    }
}

/// An unfinished job.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct JobRow {
    /// Its id.
    pub id: i64,
    /// The id of its subscription or kind.
    pub subscription: i64,
    /// The attempts so far.
    pub attempt: i64,
    /// Whether a fan-out created it, rather than a replay or an application.
    pub is_fanout: bool,
    /// The event that it delivers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub event: Option<i64>,
    /// The webhook endpoint that it delivers to.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<i64>,
    /// The name of an enqueued job in the history.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub item: Option<String>,
    /// Its lease, while it is running.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token: Option<i64>,
    /// Its lane.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lane: Option<i64>,
    /// Its position in an ordered lane.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub position: Option<i64>,
    /// A hash of its event's tenant and key, when a fan-out puts it into an ordered lane.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub key: Option<u64>,
}
