//! When the relay looks for work next.
//!
//! A fan-out, a claim and a settle each cost the server nearly as much for one job as for ten.
//! Under a steady load, the relay therefore lets work gather, as a group commit does. That paces
//! the claims and settles too, because they follow its wake-ups. An idle relay reacts at once.

use std::time::Duration;

use tokio::time::Instant;

/// The shortest interval between passes that are not full.
const INTERVAL_MIN: Duration = Duration::from_millis(10);
/// The interval under a steady load.
pub(super) const GATHER: Duration = Duration::from_millis(20);
/// On a busy server the interval grows to four times the duration of a pass, up to this limit. It
/// grows half as much if the load is not steady, because few events would share the next pass.
const INTERVAL_MAX: Duration = Duration::from_millis(40);
/// A load is steady while each interval brings this many events or jobs. Fewer may be a chain, in
/// which each waits for the last, so that gathering would only slow it down.
const STEADY_MIN: i64 = 3;
/// How long a relay without notifications expects a steady load to go on.
const EXPECTED_FOR: Duration = Duration::from_secs(1);

/// What the relay knows of the recent load.
#[derive(Debug, Default)]
pub(super) struct Pace {
    /// The earliest start of the next pass, after one that was not full.
    rests_until: Option<Instant>,
    /// How long the last pass took.
    took: Duration,
    /// When a pass last found a steady load.
    steady_at: Option<Instant>,
    /// The newest job id at the last look, plus the jobs of this relay's fan-outs since then.
    known_job_id: i64,
}

impl Pace {
    /// Notes a pass that began at `started`, and `found` this many events.
    pub(super) fn note_pass(&mut self, started: Instant, found: i64, is_full: bool) {
        let is_steady = found >= STEADY_MIN;
        if is_steady {
            self.steady_at = Some(Instant::now());
        }

        // One slow pass has delayed its events enough, and does not show a busy server.
        let took_before = std::mem::replace(&mut self.took, started.elapsed());
        let took = self.took.min(took_before);

        let (shortest, passes) = if is_steady { (GATHER, 4) } else { (INTERVAL_MIN, 2) };
        let interval = (took * passes).clamp(shortest, INTERVAL_MAX);
        self.rests_until = (found > 0 && !is_full).then_some(started + interval);
    }

    /// Returns when the next pass may start, if it must wait. The one after that need not.
    pub(super) fn take_rest(&mut self) -> Option<Instant> {
        self.rests_until.take()
    }

    /// How long a relay that gets no notifications may sleep. After a steady load that is as long
    /// as the load has paused, so that a short pause does not cost a whole poll interval.
    pub(super) fn sleep_max_unnotified(&self) -> Duration {
        let paused_for = self.steady_at.map(|at| at.elapsed()).filter(|it| *it < EXPECTED_FOR);
        paused_for.map_or(Duration::MAX, |paused_for| paused_for.max(INTERVAL_MIN))
    }

    /// The job id from which enqueued jobs count as a steady load.
    pub(super) fn steady_job_id(&self) -> i64 {
        self.known_job_id.saturating_add(STEADY_MIN)
    }

    /// Notes the newest job id. Returns whether jobs were enqueued steadily since the last call.
    pub(super) fn note_job_id(&mut self, newest: i64) -> bool {
        let is_steady = newest >= self.steady_job_id();
        self.known_job_id = newest;
        is_steady
    }

    /// Notes jobs that a fan-out has created, which draw their ids like enqueued ones.
    pub(super) fn note_fanned_jobs(&mut self, jobs: i64) {
        self.known_job_id = self.known_job_id.saturating_add(jobs);
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_steady_load_gathers_for_longer_than_a_chain_and_a_backlog_not_at_all() {
        let interval_ms = async |took_ms: [u64; 2], found, is_full| {
            let mut pace = Pace::default();
            let mut started = Instant::now();
            for took_ms in took_ms {
                started = Instant::now();
                advance(Duration::from_millis(took_ms)).await;
                pace.note_pass(started, found, is_full);
            }
            pace.take_rest().map(|until| (until - started).as_millis())
        };

        assert_eq!(interval_ms([1, 1], 0, false).await, None);
        assert_eq!(interval_ms([1, 1], 2, false).await, Some(10));
        assert_eq!(interval_ms([7, 7], 2, false).await, Some(14));
        assert_eq!(interval_ms([1, 1], 3, false).await, Some(20));
        assert_eq!(interval_ms([7, 7], 3, false).await, Some(28));
        assert_eq!(interval_ms([1, 90], 3, false).await, Some(20));
        assert_eq!(interval_ms([90, 90], 3, false).await, Some(40));
        assert_eq!(interval_ms([1, 1], 200, true).await, None);
    }

    #[tokio::test(start_paused = true)]
    async fn without_notifications_the_scans_get_rarer_after_a_steady_load_and_then_end() {
        let mut pace = Pace::default();
        pace.note_pass(Instant::now(), 1, false);
        assert_eq!(pace.sleep_max_unnotified(), Duration::MAX);

        pace.note_pass(Instant::now(), 5, false);
        let mut sleeps_ms = Vec::new();
        while pace.sleep_max_unnotified() < Duration::MAX {
            sleeps_ms.push(pace.sleep_max_unnotified().as_millis());
            advance(pace.sleep_max_unnotified()).await;
        }
        assert_eq!(sleeps_ms, [10, 10, 20, 40, 80, 160, 320, 640]);
    }

    #[test]
    fn only_enqueued_jobs_make_a_steady_load_of_jobs() {
        let mut pace = Pace::default();
        pace.note_job_id(100);
        assert!(pace.note_job_id(103));
        assert!(!pace.note_job_id(105));

        pace.note_fanned_jobs(9);
        assert!(!pace.note_job_id(115));
        assert!(!pace.note_job_id(1), "a restore has set the sequence back");
        assert!(pace.note_job_id(4));
    }
}
