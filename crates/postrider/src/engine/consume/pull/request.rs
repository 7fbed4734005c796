//! What a client asks for in a pull, and the limits of that.

use std::time::Duration;

use crate::{Error, Invalid};

/// The maximum number of events per pull, and of receipts per call.
pub const PULL_MAX: usize = 500;
/// The minimum and maximum lease duration.
const LEASE_MIN: Duration = Duration::from_secs(1);
const LEASE_MAX: Duration = Duration::from_secs(12 * 60 * 60);
/// The maximum time that a pull waits for an event; proxies often time out after a minute.
const WAIT_MAX: Duration = Duration::from_secs(50);

/// The parameters of a pull.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PullRequest {
    /// The maximum number of events or jobs, from 1 to [`PULL_MAX`]. 10 by default.
    pub events_max: usize,
    /// How long the events are leased to this client, from 1 s to 12 h. 30 s by default.
    pub lease: Duration,
    /// How long to wait if no event is due, at most 50 s. Zero by default.
    pub wait: Duration,
}

impl Default for PullRequest {
    fn default() -> Self {
        Self { events_max: 10, lease: Duration::from_secs(30), wait: Duration::ZERO }
    }
}

/// Rejects values out of range.
pub(super) fn check(request: &PullRequest) -> Result<(), Error> {
    let problem = match request {
        _ if !(1..=PULL_MAX).contains(&request.events_max) => {
            ("events_max", format!("must be between 1 and {PULL_MAX}, got {}", request.events_max))
        }
        _ if !(LEASE_MIN..=LEASE_MAX).contains(&request.lease) => {
            ("lease", format!("must be between 1 s and 12 h, got {:?}", request.lease))
        }
        _ if request.wait > WAIT_MAX => {
            ("wait", format!("must be at most 50 s, got {:?}", request.wait))
        }
        _ => return Ok(()),
    };
    Err(Invalid::new(problem.0, problem.1).into())
}
