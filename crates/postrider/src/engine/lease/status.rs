//! How a session stands: its phase, its lease and its cancelled jobs.
//!
//! The heartbeat and the session write this one value. The worker and every attempt watch it, so
//! nothing needs a list of the running jobs.
//!
//! Whether the lease has expired is read from the clock, and is not a flag. After a freeze, all
//! tasks resume at once, and some would act before the heartbeat could set a flag.

use std::collections::HashSet;

use tokio::sync::watch;
use tokio::time::Instant;

/// The phases of a session, in their order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub(crate) enum Phase {
    #[default]
    Working,
    /// Nothing is claimed any more, and attempts may finish.
    Draining,
    /// Attempts are asked to stop, and their jobs return to pending.
    Stopping,
    /// The session has ended, so other processes may be running its jobs.
    Lost,
}

/// How a session stands at one moment.
#[derive(Debug)]
pub(crate) struct Status {
    pub(crate) phase: Phase,
    /// An instant no later than the end of the lease in the database.
    expires_at: Instant,
    /// Counts the renewals.
    pub(crate) renewals: u64,
    /// The running jobs that the last renewal found cancelled.
    cancelled: HashSet<i64>,
}

impl Status {
    /// Whether the lease has run out. A late renewal makes it valid again.
    pub(crate) fn is_expired(&self) -> bool {
        Instant::now() >= self.expires_at
    }

    pub(super) fn expires_at(&self) -> Instant {
        self.expires_at
    }

    /// Whether other processes may have taken the session's jobs.
    pub(crate) fn has_lease_ended(&self) -> bool {
        self.phase == Phase::Lost || self.is_expired()
    }

    /// Whether a job that was claimed after renewal number `claimed_at` is cancelled. Only later
    /// renewals count, because the others may report the cancellation of an earlier attempt.
    pub(crate) fn is_cancelled(&self, job: i64, claimed_at: u64) -> bool {
        self.renewals > claimed_at && self.cancelled.contains(&job)
    }
}

/// The shared status of one session.
#[derive(Debug, Clone)]
pub(crate) struct SessionStatus(watch::Sender<Status>);

impl SessionStatus {
    /// Creates the status of a new session, whose first lease lasts until `expires_at`.
    pub(crate) fn new(expires_at: Instant) -> Self {
        let cancelled = HashSet::new();
        let status = Status { phase: Phase::default(), expires_at, renewals: 0, cancelled };
        Self(watch::Sender::new(status))
    }

    /// Reads the status.
    pub(crate) fn read<T>(&self, read: impl FnOnce(&Status) -> T) -> T {
        read(&self.0.borrow())
    }

    /// Resolves when `condition` holds.
    pub(crate) async fn until(&self, condition: impl FnMut(&Status) -> bool) {
        // `self` is a sender, so only the condition ends the wait.
        let _ = self.0.subscribe().wait_for(condition).await;
    }

    /// Enters `phase`, unless the session is past it.
    pub(crate) fn enter(&self, phase: Phase) {
        self.0.send_modify(|status| status.phase = status.phase.max(phase));
    }

    /// Wakes those who wait for the lease to run out.
    pub(super) fn announce_expiry(&self) {
        self.0.send_modify(|_| {});
    }

    /// Notes a renewal. Wakes the attempts only if there is news for them.
    pub(super) fn renew(&self, expires_at: Instant, cancelled: Vec<i64>) {
        self.0.send_if_modified(|status| {
            let has_news = status.is_expired() || !cancelled.is_empty();
            status.expires_at = status.expires_at.max(expires_at);
            status.renewals += 1;
            status.cancelled = cancelled.into_iter().collect();
            has_news
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cancellation_does_not_stop_a_later_attempt_at_the_same_job() {
        let status = SessionStatus::new(Instant::now());
        let first = status.read(|status| status.renewals);
        status.renew(Instant::now(), vec![7]);
        let second = status.read(|status| status.renewals);
        let is_cancelled = |job, at| status.read(|status| status.is_cancelled(job, at));
        assert!(is_cancelled(7, first) && !is_cancelled(8, first) && !is_cancelled(7, second));
        status.renew(Instant::now(), vec![7]);
        assert!(is_cancelled(7, second));
    }

    #[test]
    fn a_lost_session_stays_lost() {
        let status = SessionStatus::new(Instant::now());
        status.enter(Phase::Lost);
        status.enter(Phase::Stopping);
        assert_eq!(status.read(|status| status.phase), Phase::Lost);
    }
}
