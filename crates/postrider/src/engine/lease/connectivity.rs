//! Tracks how long this process has had uninterrupted access to the database.
//!
//! A process that misses heartbeats is either dead or affected by an outage, and only a process
//! whose own heartbeats succeed can tell which. Other sessions are therefore expired only after our
//! own renewals have succeeded for a whole lease. After an outage or a machine suspend, every
//! process gets that long to reconnect.
//!
//! A failed or late renewal restarts the period, and so does a server restart.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::model::session::{ConnectedPeriod, Renewal};

/// This process's recent history of reaching the database.
#[derive(Debug)]
pub(crate) struct Connectivity {
    lease: Duration,
    connected: Mutex<Option<ConnectedPeriod>>,
}

impl Connectivity {
    pub(crate) fn new(lease: Duration) -> Self {
        Self { lease, connected: Mutex::default() }
    }

    /// How long a session of this process lives without being renewed.
    pub(crate) fn lease(&self) -> Duration {
        self.lease
    }

    /// Records that the session was opened or renewed.
    pub(crate) fn renewed(&self, renewal: Renewal) {
        // Renewals are a third of a lease apart, so an outage that goes unnoticed between two
        // renewals still leaves other processes a sixth of a lease to reconnect.
        let late = self.lease / 3 + (self.lease / 6).max(Duration::from_secs(1));

        let mut connected = self.lock();
        let goes_on = connected.filter(|before| {
            let apart = (renewal.at - before.last.at).unsigned_abs();
            before.last.server_started_at == renewal.server_started_at && apart <= late
        });
        let since = goes_on.map_or(renewal.at, |before| before.since);
        *connected = Some(ConnectedPeriod { since, last: renewal, lease: self.lease, late });
    }

    /// Records that the database was unreachable.
    pub(crate) fn broke(&self) {
        *self.lock() = None;
    }

    /// Counts `by` as time in which this process was connected, for tests.
    pub(crate) fn advance(&self, by: Duration) {
        if let Some(connected) = self.lock().as_mut() {
            connected.since -= by;
        }
    }

    /// The period since the last interruption, or `None` during an interruption.
    pub(crate) fn connected(&self) -> Option<ConnectedPeriod> {
        *self.lock()
    }

    fn lock(&self) -> MutexGuard<'_, Option<ConnectedPeriod>> {
        // A panic cannot leave the value inconsistent.
        self.connected.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use time::OffsetDateTime;

    use super::*;

    fn second(at: i64) -> OffsetDateTime {
        OffsetDateTime::UNIX_EPOCH + Duration::from_secs(at.unsigned_abs())
    }

    /// The start of the connected period for a 15 s lease, given pairs of renewal time and server
    /// start time in seconds.
    fn since(renewals: &[(i64, i64)]) -> i64 {
        let connectivity = Connectivity::new(Duration::from_secs(15));
        for (at, started) in renewals {
            connectivity.renewed(Renewal { at: second(*at), server_started_at: second(*started) });
        }
        connectivity.connected().expect("a renewal was recorded").since.unix_timestamp()
    }

    #[test]
    fn it_lasts_while_each_renewal_is_on_time() {
        assert_eq!(since(&[(100, 1)]), 100);
        assert_eq!(since(&[(100, 1), (105, 1), (112, 1), (117, 1)]), 100);
    }

    #[test]
    fn it_begins_anew_after_a_late_renewal_and_after_another_start_of_the_server() {
        assert_eq!(since(&[(100, 1), (108, 1), (113, 1)]), 108, "as after a machine stood still");
        assert_eq!(since(&[(100, 1), (105, 102), (110, 102)]), 105);
        assert_eq!(since(&[(100, 1), (50, 1), (55, 1)]), 50, "the clock was set back");
    }

    #[test]
    fn it_is_broken_from_a_failure_to_the_next_renewal() {
        let connectivity = Connectivity::new(Duration::from_secs(15));
        let renewal = |at| Renewal { at: second(at), server_started_at: second(1) };
        connectivity.renewed(renewal(100));
        connectivity.broke();
        assert_eq!(connectivity.connected(), None);
        connectivity.renewed(renewal(103));
        assert_eq!(connectivity.connected().map(|connected| connected.since), Some(second(103)));
    }
}
