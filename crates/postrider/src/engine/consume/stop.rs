//! The request that a call ends early.

use serde::Serialize;

/// Why a consumer should stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum StopReason {
    Timeout,
    Cancelled,
    Shutdown,
    /// Another process may be running the jobs.
    LeaseLost,
}
