//! The renewals of a session's lease, by the clock of the database.

use std::time::Duration;

use time::OffsetDateTime;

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
