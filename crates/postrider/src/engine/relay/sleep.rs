//! What the relay does while nothing is owed.
//!
//! The leader keeps the wake lock while events and jobs come singly. Each writer then notifies, and
//! no scan is needed between them. But commits that notify run one at a time. So when notifications
//! come densely, the leader releases the lock for a moment, and then collects what the silent
//! writers have committed. While jobs keep coming, it announces them at intervals instead of taking
//! the lock again. A helper only waits for the poll, or for a request to help.

use std::time::Duration;

use futures_util::FutureExt as _;
use tokio::time::{Instant, sleep, timeout};

use super::pace::GATHER;
use super::{BACKOFF_MIN, Relay};
use crate::jitter::jittered;

/// How long the leader lets writers stay silent before it asks for the wake lock again.
const LINGER: Duration = Duration::from_millis(10);
/// The delay before retrying the wake lock while a silent writer's transaction is open.
const WAKE_LOCK_AGAIN: Duration = Duration::from_millis(50);
/// How often the workers are meanwhile told to look for the jobs of other silent writers.
const ANNOUNCE_EVERY: Duration = Duration::from_millis(250);

/// How often the owner of a stream looks for events if no notification reaches it. Its users expect
/// the latency of a broker, and only one engine pays for this.
const STREAM_SCAN_EVERY: Duration = Duration::from_millis(50);

/// The bounds of the time within which a notification comes *soon*. Between them it is twice the
/// time of a commit, because writers that queue for slow commits cannot notify any faster.
const SOON_MIN: Duration = Duration::from_millis(10);
const SOON_MAX: Duration = Duration::from_millis(200);
/// Notifications are dense once this many in a row have come soon.
const SOON_IN_A_ROW: u32 = 3;

/// Why the relay stopped waiting.
pub(super) enum Woken {
    /// A writer has announced events, and the relay still has the wake lock.
    ByEvent,
    ForScan,
}

/// How closely the writers' notifications follow each other.
#[derive(Debug, Default)]
pub(super) struct Arrivals {
    soon_in_a_row: u32,
    /// Whether the last one announced a job, and not an event.
    is_of_jobs: bool,
}

impl Arrivals {
    /// Notes a notification for which the leader `waited` this long.
    fn record(&mut self, waited: Duration, commit_time: Duration) {
        let is_soon = waited < (commit_time * 2).clamp(SOON_MIN, SOON_MAX);
        self.soon_in_a_row = if is_soon { self.soon_in_a_row.saturating_add(1) } else { 0 };
    }

    pub(super) fn are_dense(&self) -> bool {
        self.soon_in_a_row >= SOON_IN_A_ROW
    }
}

impl Relay {
    /// Waits until there may be work. May be cancelled only to stop the relay.
    pub(super) async fn idle(&mut self) -> Woken {
        let began = Instant::now();
        loop {
            self.signals.idle_watermark.send_replace(self.watermark.seq());
            if !self.wake_lock.try_lead().await {
                let wakes = &self.signals.wakes;
                let mut wait = self.sleep_max(began);
                if !wakes.is_listening() {
                    wait = wait.min(self.pace.sleep_max_unnotified());
                    if self.owner().is_some_and(|owner| !owner.owned().is_empty()) {
                        wait = wait.min(STREAM_SCAN_EVERY);
                    }
                }
                let _ = timeout(wait, wakes.relay.notified()).await;
                return Woken::ForScan;
            }
            if !self.wake_lock.is_acquired() && !self.fall_asleep().await {
                return Woken::ForScan;
            }

            let wakes = &self.signals.wakes;
            let asleep_at = Instant::now();
            let is_event = tokio::select! {
                () = wakes.owed.notified() => true,
                () = wakes.enqueued.notified() => false,
                () = wakes.relay.notified() => return Woken::ForScan,
                () = sleep(self.sleep_max(began)) => return Woken::ForScan,
            };

            self.arrivals.record(asleep_at.elapsed(), wakes.commit_time());
            self.arrivals.is_of_jobs = !is_event;
            if is_event {
                return Woken::ByEvent;
            }
            if self.arrivals.are_dense() {
                self.wake_lock.release().await;
            }
        }
    }

    /// The time until the relay, which is idle `since` then, has work that the poll does not see.
    fn sleep_max(&self, since: Instant) -> Duration {
        let left_of = |wait: Duration| wait.saturating_sub(since.elapsed());
        let step =
            if self.refunds.is_empty() { self.watermark.until_step() } else { Duration::ZERO };
        let search = self.watermark.until_search().unwrap_or(Duration::MAX);

        step.max(left_of(jittered(self.config.sweep)))
            .min(search)
            .min(left_of(self.retry_search.sleep_max()))
    }

    /// Takes the wake lock, and makes a last scan under it. Returns `false` if the relay must stay
    /// awake.
    async fn fall_asleep(&mut self) -> bool {
        // Lingering is skipped while a silent writer's transaction is open, because each try for
        // the wake lock is followed by a scan anyway.
        if !self.wake_lock_refused {
            if self.announce_steady_jobs().await {
                sleep(GATHER).await;
                return false;
            }

            sleep(LINGER).await;
            if !self.is_quiet().await {
                return false;
            }
        }

        // A scan follows in any case, and serves the notifications that have come so far.
        let _ = self.signals.wakes.owed.notified().now_or_never();
        let _ = self.signals.wakes.enqueued.notified().now_or_never();

        let wait = match self.wake_lock.acquire().await {
            Ok(true) => {
                self.wake_lock_refused = false;
                self.watermark.force_full_scan();
                return self.is_quiet().await;
            }
            Ok(false) => {
                self.wake_lock_refused = true;
                self.announce_jobs().await;
                WAKE_LOCK_AGAIN
            }
            Err(error) => {
                tracing::debug!(%error, "could not acquire the wake lock");
                self.config.sweep.min(BACKOFF_MIN)
            }
        };

        // Writers notify while the relay asks for the lock, which ends this wait at once.
        let wakes = &self.signals.wakes;
        tokio::select! {
            () = wakes.owed.notified() => {}
            () = wakes.relay.notified() => {}
            () = sleep(wait) => {}
        }
        false
    }

    /// Tells the workers of new jobs if those come steadily, and returns whether they do.
    async fn announce_steady_jobs(&mut self) -> bool {
        if !(self.arrivals.are_dense() && self.arrivals.is_of_jobs) {
            return false;
        }

        // The scan that follows reports any error.
        let newest = self.store.announce_jobs(self.pace.steady_job_id()).await;
        newest.is_ok_and(|newest| self.pace.note_job_id(newest))
    }

    /// Tells the workers that jobs may be due, which taking the wake lock would have done.
    async fn announce_jobs(&mut self) {
        if self.last_announcement.elapsed() >= ANNOUNCE_EVERY {
            self.last_announcement = Instant::now();
            // The scan that follows reports any error.
            let _ = self.store.notify("due").await;
        }
    }

    /// Scans once, and returns whether there was nothing to fan out. After an error the relay scans
    /// again, and so reports it.
    async fn is_quiet(&mut self) -> bool {
        let found = match self.may_be_owed().await {
            Ok(true) => self.pass().await,
            Ok(false) => Ok(0),
            Err(error) => Err(error),
        };

        if let Err(error) = &found {
            tracing::debug!(%error, "the scan before sleeping failed");
            self.watermark.forget();
        }
        let is_quiet = matches!(found, Ok(0));
        if !is_quiet {
            self.wake_lock.release().await;
        }
        is_quiet
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn are_dense(waits_ms: &[u64], commit_ms: u64) -> bool {
        let mut arrivals = Arrivals::default();
        for waited in waits_ms {
            arrivals.record(Duration::from_millis(*waited), Duration::from_millis(commit_ms));
        }
        arrivals.are_dense()
    }

    #[test]
    fn notifications_are_dense_after_several_that_came_soon_and_until_a_pause() {
        assert!(!are_dense(&[500, 1, 1], 1));
        assert!(are_dense(&[500, 1, 1, 1], 1));
        assert!(!are_dense(&[1, 1, 1, 50], 1));
    }

    #[test]
    fn writers_that_queue_for_slow_commits_count_as_dense() {
        assert!(!are_dense(&[40, 40, 40], 1));
        assert!(are_dense(&[40, 40, 40], 40));
    }
}
