//! Where a session stands with the ownership of a stream.

use tokio::time::Instant;

/// How well a session suits as an owner. The numbers are stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// Its latest calls have not reached the broker.
    CutOff = 0,
    /// It stops when the due work is done.
    SingleRun = 1,
    WithoutRelay = 2,
    WithRelay = 3,
    Leader = 4,
}

/// What a session knows of the ownership of one stream.
#[derive(Debug, Default)]
pub(super) struct Standing {
    /// The rank of the last bid, unless the stream has been released since.
    pub(super) rank: Option<Rank>,
    /// When to bid again, even with the same rank.
    pub(super) bid_at: Option<Instant>,
    /// When to check the sink, after an outage has cost the session the stream.
    pub(super) check_at: Option<Instant>,
    /// Since when the session is the owner.
    pub(super) owned_since: Option<Instant>,
    /// The latest lease that it has received. `None` until it may start jobs.
    pub(super) last_token: Option<i64>,
    /// Whether the owner is another session, whose relay gets the stream's jobs without a claim.
    pub(super) is_with_other_relay: bool,
    /// Whether the session is done with the stream.
    pub(super) is_forgotten: bool,
}

impl Standing {
    /// Asks for a bid, because the stream may have another owner.
    pub(super) fn doubt(&mut self) {
        self.bid_at = Some(Instant::now());
    }
}
