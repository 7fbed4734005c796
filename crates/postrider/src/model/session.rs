//! The renewals of a session's lease, by the clock of the database.

use std::time::Duration;

use time::OffsetDateTime;

/// What the server said of itself when it renewed a lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Heard {
    /// When that was, by its clock.
    pub(crate) at: OffsetDateTime,
    /// When it was started.
    pub(crate) server_started_at: OffsetDateTime,
}

/// A time without a break, by the clock of the database.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Unbroken {
    /// When the first renewal of it arrived.
    pub(crate) since: OffsetDateTime,
    pub(crate) last: Heard,
    /// How long the silence of others must last: the lease of this process.
    pub(crate) lease: Duration,
    /// How long after the last renewal the next one is late.
    pub(crate) late: Duration,
}
