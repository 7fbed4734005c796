//! What the kills and the webhooks have come to so far.

use std::sync::atomic::AtomicU64;

/// Running totals for the live view.
#[derive(Debug, Default)]
pub(super) struct Tally {
    /// Workers killed.
    pub(super) kills: AtomicU64,
    /// Jobs that were running in a worker when it was killed.
    pub(super) running_at_kill: AtomicU64,
    /// Interrupted jobs that were rescued.
    pub(super) rescued: AtomicU64,
    /// Webhooks that partners accepted.
    pub(super) webhooks: AtomicU64,
    /// Webhooks that partners rejected.
    pub(super) refused_webhooks: AtomicU64,
}
