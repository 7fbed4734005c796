//! The session's lease: renewing it, telling the running jobs how it stands, and rescuing the jobs
//! of sessions that have lost theirs.

mod connectivity;
mod heartbeat;
pub(super) mod neighbours;
pub(super) mod rescue;
mod status;
pub(super) mod watchdog;

pub(super) use connectivity::Connectivity;
pub(super) use heartbeat::{Heartbeat, LEASE};
pub(super) use status::{Phase, SessionStatus, Status};
