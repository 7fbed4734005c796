//! Lower bounds on due times, which let claims skip dead index entries.
//!
//! While an old snapshot is open, vacuum cannot remove the entries of finished jobs, and a claim
//! from the start of the index reads them all: 22,000 buffers instead of 5,000 after 30,000 jobs. A
//! claim reports the longest-due job at its priority, so no earlier job is waiting. Later claims
//! start there, minus [`SLACK`] for fan-outs that commit out of order.
//!
//! Lanes use two such bounds: the *turn* of the last lane served, which is when it became the next
//! in line, and the due time of the last *wake-up* drained, which is a row that announces a lane's
//! job. Turns only move forward, because a lane that was full goes behind the waiting lanes and a
//! lane that is woken late gets its turn at the bound.
//!
//! A bound can hide a job that committed late or was resumed, so a full scan follows within ten
//! times the duration of the last full scan (50 ms to 10 s). After a bounded claim that left
//! nothing, the caller must not sleep past the next full scan. To spare a single job that second
//! claim, quick full scans are repeated sooner while each claim drains the queue.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use time::OffsetDateTime;
use tokio::time::Instant;

use super::duration::pause_after;

/// The positions of the two lane bounds, which use a separate [`Bounds`].
pub(crate) const TURN: i16 = 1;
pub(crate) const WAKE_UP: i16 = 2;

/// Priorities are numbered from 1 to this.
const PRIORITIES: usize = 4;
/// How late a fan-out may commit and still be found without a full scan: the duration of a fan-out
/// on a busy server.
pub(crate) const SLACK: Duration = Duration::from_millis(25);
/// The minimum interval between full scans.
const FULL_SCAN_MIN: Duration = Duration::from_millis(50);
/// The minimum delay between an empty bounded scan and the following full scan.
const SCAN_AGAIN: Duration = Duration::from_millis(1);

/// A claim that takes no longer than this has spent most of it on its round trip and its commit.
const QUICK_SCAN: Duration = Duration::from_millis(10);
/// The duration from which an empty full scan sets bounds. A faster one is due again by the next
/// poll anyway.
const SLOW_SCAN: Duration = Duration::from_millis(100);
/// How far this process's clock may be ahead of the database's before jobs wait for a full scan.
const CLOCK_SKEW: Duration = Duration::from_secs(60);

/// The due time at which a claim starts, per priority. The epoch means no bound.
pub(crate) type Since = [OffsetDateTime; PRIORITIES];

/// From the beginning at every priority.
pub(crate) const FROM_THE_BEGINNING: Since = [OffsetDateTime::UNIX_EPOCH; PRIORITIES];

/// The bounds of one index scan.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Bounds {
    from: Since,
    full_scan: Option<FullScan>,
    /// Whether the last claim left no due job.
    is_drained: bool,
}

/// The end time and duration of the last full scan.
#[derive(Debug, Clone, Copy)]
struct FullScan {
    at: Instant,
    took: Duration,
}

impl Default for Bounds {
    fn default() -> Self {
        Self { from: FROM_THE_BEGINNING, full_scan: None, is_drained: false }
    }
}

impl Bounds {
    /// The bounds for the next claim.
    pub(crate) fn next(&self) -> Since {
        let is_rested =
            |last: FullScan| last.took <= QUICK_SCAN && last.at.elapsed() >= last.took * 3;
        let is_early = self.is_drained && self.full_scan.is_some_and(is_rested);
        if is_early || self.until_full_scan().is_zero() { FROM_THE_BEGINNING } else { self.from }
    }

    /// Notes whether the last claim left no due job.
    pub(crate) fn set_drained(&mut self, is_drained: bool) {
        self.is_drained = is_drained;
    }

    /// The time until a full scan is due.
    fn until_full_scan(&self) -> Duration {
        let Some(last) = self.full_scan else { return Duration::ZERO };
        let due = pause_after(last.took, 10).max(FULL_SCAN_MIN);
        due.saturating_sub(last.at.elapsed())
    }

    /// Records a claim that started at `from`. `reached` is the priority and new bound, or `None`
    /// if the claim found nothing.
    pub(crate) fn record_scan(
        &mut self,
        from: Since,
        took: Duration,
        reached: Option<(i16, OffsetDateTime)>,
    ) {
        let was_full = from == FROM_THE_BEGINNING;
        if was_full {
            self.full_scan = Some(FullScan { at: Instant::now(), took });
        }

        let Some((priority, reached)) = reached else { return };
        let index = usize::try_from(priority).unwrap_or(0).wrapping_sub(1);
        let Some(bound) = self.from.get_mut(index) else { return };
        // A full scan may lower the bound: more jobs can come after the job that it found.
        *bound = if was_full { reached } else { reached.max(*bound) };
    }

    /// Raises the bounds to shortly before `now`, if a slow full scan has found no job. An idle
    /// worker would otherwise repeat that scan at every poll, since only a job gives it a bound.
    ///
    /// Not for lanes: their bound also becomes a lane's turn, which only the database's clock may
    /// decide.
    pub(crate) fn record_no_job(&mut self, from: Since, took: Duration, now: OffsetDateTime) {
        if from == FROM_THE_BEGINNING && took >= SLOW_SCAN {
            self.from = self.from.map(|bound| bound.max(now - CLOCK_SKEW));
        }
    }

    /// How long the caller may sleep after an empty scan that started at `from`.
    pub(crate) fn rest_after(&self, from: &Since) -> Duration {
        if *from == FROM_THE_BEGINNING {
            Duration::MAX
        } else {
            self.until_full_scan().max(SCAN_AGAIN)
        }
    }
}

/// The jobs that one scan covers: those of some subscriptions, either in lanes or outside them.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Scope<'a> {
    pub(crate) subscriptions: &'a [i32],
    pub(crate) in_lanes: bool,
}

/// Bounds per subscription, because a claim covers only the subscriptions that have free slots.
#[derive(Debug, Default)]
pub(crate) struct ScanBounds(Mutex<HashMap<(i32, bool), Bounds>>);

impl ScanBounds {
    /// The bounds for the next scan: the oldest of the subscriptions' bounds.
    pub(crate) fn of(&self, scope: Scope<'_>) -> Bounds {
        let all = self.lock();
        let known = |id: &i32| all.get(&(*id, scope.in_lanes)).copied().unwrap_or_default();

        let earlier = |one: Bounds, other: Bounds| Bounds {
            from: std::array::from_fn(|priority| one.from[priority].min(other.from[priority])),
            full_scan: match (one.full_scan, other.full_scan) {
                (Some(one), Some(other)) => Some(if one.at <= other.at { one } else { other }),
                _ => None,
            },
            is_drained: one.is_drained && other.is_drained,
        };

        scope.subscriptions.iter().map(known).reduce(earlier).unwrap_or_default()
    }

    /// Stores the bounds after a scan.
    pub(crate) fn keep(&self, scope: Scope<'_>, bounds: Bounds) {
        self.lock().extend(scope.subscriptions.iter().map(|id| ((*id, scope.in_lanes), bounds)));
    }

    /// Resets all bounds, which may be invalid after an error.
    pub(crate) fn forget(&self) {
        self.lock().clear();
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<(i32, bool), Bounds>> {
        // A panic cannot leave the bounds inconsistent.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(ms: i64) -> OffsetDateTime {
        OffsetDateTime::UNIX_EPOCH + time::Duration::days(20_000) + time::Duration::milliseconds(ms)
    }

    #[tokio::test(start_paused = true)]
    async fn claims_scan_from_the_job_due_longest_until_a_full_scan_is_due() {
        let mut bounds = Bounds::default();
        assert_eq!(bounds.next(), FROM_THE_BEGINNING);
        bounds.record_scan(FROM_THE_BEGINNING, Duration::from_millis(30), Some((2, at(500))));
        let mut expected = FROM_THE_BEGINNING;
        expected[1] = at(500);
        assert_eq!(bounds.next(), expected, "other priorities are looked at as a whole");
        bounds.record_scan(expected, Duration::from_secs(9), Some((2, at(900))));
        assert_eq!(bounds.next()[1], at(900));
        bounds.record_scan(bounds.next(), Duration::ZERO, Some((2, at(880))));
        assert_eq!(bounds.next()[1], at(900), "a bound does not go back by itself");
        tokio::time::advance(Duration::from_millis(300)).await;
        assert_eq!(bounds.next(), FROM_THE_BEGINNING, "ten times what the full scan took");
    }

    #[tokio::test(start_paused = true)]
    async fn a_worker_that_has_never_found_a_job_paces_its_slow_full_scans_too() {
        let mut bounds = Bounds::default();
        let mut scan_in_vain = |took| {
            let from = bounds.next();
            bounds.record_scan(from, took, None);
            bounds.record_no_job(from, took, at(60_000));
            from
        };

        assert_eq!(scan_in_vain(Duration::from_millis(1)), FROM_THE_BEGINNING);
        assert_eq!(scan_in_vain(Duration::from_millis(500)), FROM_THE_BEGINNING, "one was fast");
        tokio::time::advance(Duration::from_millis(4_999)).await;
        assert_eq!(scan_in_vain(Duration::ZERO), [at(0); PRIORITIES]);
        tokio::time::advance(Duration::from_millis(1)).await;
        assert_eq!(scan_in_vain(Duration::ZERO), FROM_THE_BEGINNING);
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_quick_full_scan_that_drained_the_queue_is_repeated_early() {
        for (took_ms, is_drained, is_early) in
            [(8, true, true), (8, false, false), (11, true, false)]
        {
            let mut bounds = Bounds::default();
            bounds.record_scan(
                FROM_THE_BEGINNING,
                Duration::from_millis(took_ms),
                Some((1, at(0))),
            );
            bounds.set_drained(is_drained);

            tokio::time::advance(Duration::from_millis(40)).await;
            assert_eq!(bounds.next() == FROM_THE_BEGINNING, is_early);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn what_a_full_scan_finds_below_the_bound_takes_the_bound_back() {
        let mut bounds = Bounds::default();
        bounds.record_scan(FROM_THE_BEGINNING, Duration::from_millis(30), Some((1, at(9000))));
        bounds.record_scan(FROM_THE_BEGINNING, Duration::from_millis(30), Some((1, at(1000))));
        assert_eq!(bounds.next()[0], at(1000));
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_scan_that_was_delayed_hides_jobs_for_ten_seconds_at_most() {
        let mut bounds = Bounds::default();
        let minute = Duration::from_secs(60);
        for (took, apart) in [(Duration::ZERO, FULL_SCAN_MIN), (minute, Duration::from_secs(10))] {
            bounds.record_scan(FROM_THE_BEGINNING, took, Some((4, at(0))));
            assert_eq!(bounds.until_full_scan(), apart);
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_subscription_that_was_full_lowers_the_shared_bounds_to_its_own() {
        let each = ScanBounds::default();
        let claim = |subscriptions: &[i32], reached| {
            let scope = Scope { subscriptions, in_lanes: false };
            let mut bounds = each.of(scope);
            let from = bounds.next();
            bounds.record_scan(from, Duration::from_secs(1), Some((1, at(reached))));
            each.keep(scope, bounds);
            from[0]
        };
        assert_eq!(claim(&[1, 2], 500), FROM_THE_BEGINNING[0]);
        assert_eq!(claim(&[1], 900), at(500));
        assert_eq!(claim(&[1], 950), at(900));
        assert_eq!(claim(&[1, 2], 960), at(500), "the other may have some since then");
        assert_eq!(claim(&[2], 970), at(960));
        assert_eq!(claim(&[2, 3], 980), FROM_THE_BEGINNING[0], "one that is new");
        tokio::time::advance(Duration::from_secs(10)).await;
        assert_eq!(claim(&[1], 990), FROM_THE_BEGINNING[0], "a full scan is due");
        assert_eq!(claim(&[2], 990), FROM_THE_BEGINNING[0], "and one at the other");
    }
}
