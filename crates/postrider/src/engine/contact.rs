//! For how long this process has reached the database without a break.
//!
//! A process that does not renew its lease is dead, or it cannot reach the database. Only who
//! renews a lease of its own can tell the two apart. So the silence of others counts from when our
//! own renewals began to arrive: after an outage, or after a machine stood still, everybody has a
//! whole lease to come back before anybody is taken for dead.
//!
//! How it fails: a renewal that fails or comes late begins the time anew, and so does another start
//! of the server. Invariant: who does not renew its own lease takes nobody for dead.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::model::session::{Heard, Unbroken};

/// What one process knows of its way to the database.
#[derive(Debug)]
pub(crate) struct Contact {
    lease: Duration,
    unbroken: Mutex<Option<Unbroken>>,
}

impl Contact {
    pub(crate) fn new(lease: Duration) -> Self {
        Self { lease, unbroken: Mutex::default() }
    }

    /// How long a session of this process lives without being renewed.
    pub(crate) fn lease(&self) -> Duration {
        self.lease
    }

    /// A lease was opened or renewed.
    pub(crate) fn heard(&self, heard: Heard) {
        // Renewals are a third of the lease apart. So an outage that hides between two of them
        // leaves others a sixth of a lease to come back.
        let late = self.lease / 3 + (self.lease / 6).max(Duration::from_secs(1));
        let mut unbroken = self.lock();
        let goes_on = unbroken.filter(|before| {
            let apart = (heard.at - before.last.at).unsigned_abs();
            before.last.server_started_at == heard.server_started_at && apart <= late
        });
        let since = goes_on.map_or(heard.at, |before| before.since);
        *unbroken = Some(Unbroken { since, last: heard, lease: self.lease, late });
    }

    /// The database could not be reached.
    pub(crate) fn broke(&self) {
        *self.lock() = None;
    }

    /// The time since the last break; `None` while there is one.
    pub(crate) fn unbroken(&self) -> Option<Unbroken> {
        *self.lock()
    }

    fn lock(&self) -> MutexGuard<'_, Option<Unbroken>> {
        // A time is whole whoever panicked beside it.
        self.unbroken.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use time::OffsetDateTime;

    use super::*;

    fn second(at: i64) -> OffsetDateTime {
        OffsetDateTime::UNIX_EPOCH + Duration::from_secs(at.unsigned_abs())
    }

    /// Since when the contact is unbroken after renewals at these seconds, of a lease of 15 s. Each
    /// comes with the second in which the server was started.
    fn since(renewals: &[(i64, i64)]) -> i64 {
        let contact = Contact::new(Duration::from_secs(15));
        for (at, started) in renewals {
            contact.heard(Heard { at: second(*at), server_started_at: second(*started) });
        }
        contact.unbroken().expect("something was heard").since.unix_timestamp()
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
        let contact = Contact::new(Duration::from_secs(15));
        let heard = |at| Heard { at: second(at), server_started_at: second(1) };
        contact.heard(heard(100));
        contact.broke();
        assert_eq!(contact.unbroken(), None);
        contact.heard(heard(103));
        assert_eq!(contact.unbroken().map(|unbroken| unbroken.since), Some(second(103)));
    }
}
