//! The retry schedule for attempts whose receiver was unreachable.
//!
//! An outage is not the event's fault, so such an attempt is not counted. It is logged with its
//! error as `snoozed`, an outcome that released programs know, and `job.unreached_since` records
//! the start of the outage. Under any policy, delays grow to at least a minute to keep the log
//! short. After five days the job fails permanently.
//!
//! A sink reports an event as unreached if it has no connection or the broker has no destination
//! for the event. A connection that breaks mid-batch proves nothing, since an event may be the
//! cause; it counts as an outage only if reconnecting fails too.

use std::time::Duration;

use postrider_core::Backoff;

/// How long a job's receiver may be unreachable, excluding time in which no engine ran.
const LIMIT: Duration = Duration::from_secs(5 * 24 * 60 * 60);
/// The longest delay during a broker outage, which bounds the time to resume afterwards.
const OUTAGE_WAIT_MAX: Duration = Duration::from_secs(60);
/// The number of backoff steps considered, which is the maximum length of a backoff list.
const STEPS_MAX: i32 = 100;

/// An attempt whose receiver was unreachable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Unreached {
    /// The error message.
    pub(crate) error: String,
    /// The minimum delay before the next attempt, possibly requested by the receiver.
    pub(crate) wait_min: Duration,
    /// The maximum delay before the next attempt.
    pub(crate) wait_max: Duration,
}

impl Unreached {
    /// A broker outage.
    pub(crate) fn outage(error: String) -> Self {
        Self { error, wait_min: Duration::ZERO, wait_max: OUTAGE_WAIT_MAX }
    }

    /// A cause that may affect only this job, which is retried on its policy's schedule.
    pub(crate) fn by_policy(error: String, wait_min: Duration) -> Self {
        Self { error, wait_min, wait_max: Duration::MAX }
    }

    /// Whether the whole broker is out of reach, and not only the job's destination.
    pub(crate) fn is_outage(&self) -> bool {
        self.wait_max == OUTAGE_WAIT_MAX
    }

    /// The next delay for a job that has been unreached for `so_far`: the backoff step that the
    /// policy would have reached by now, counting from `attempt`. `None` means permanent failure.
    pub(crate) fn wait(
        &self,
        backoff: &Backoff,
        attempt: i32,
        so_far: Duration,
        chance: f64,
    ) -> Option<Duration> {
        let left = LIMIT.checked_sub(so_far).filter(|left| !left.is_zero())?;

        let mut step = attempt;
        let mut waited = Duration::ZERO;
        for _ in 0..STEPS_MAX {
            waited += backoff.delay(step, 0.0).min(self.wait_max);
            // Jitter may have shortened each delay by a tenth.
            if waited.mul_f64(0.85) > so_far {
                break;
            }
            step = step.saturating_add(1);
        }

        let wait = backoff.delay(step, chance).min(self.wait_max);
        let grown = (so_far / 10).min(OUTAGE_WAIT_MAX);
        Some(wait.max(grown).max(self.wait_min).min(left))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The delays during an endless outage, and their total.
    fn waits(unreached: &Unreached, backoff: &Backoff, chance: f64) -> (Vec<f64>, Duration) {
        let mut waits = Vec::new();
        let mut so_far = Duration::ZERO;
        while let Some(wait) = unreached.wait(backoff, 1, so_far, chance) {
            waits.push(wait.as_secs_f64());
            so_far += wait;
        }
        (waits, so_far)
    }

    #[test]
    fn a_broker_that_is_away_is_tried_each_minute_for_five_days() {
        let unreached = Unreached::outage(String::new());
        let (slow, total) = waits(&unreached, &Backoff::default(), 0.0);
        assert_eq!(slow[..7], [2.0, 4.0, 8.0, 16.0, 32.0, 60.0, 60.0]);
        assert_eq!(total, LIMIT);
        // A policy of many attempts a second would fill the log.
        let eager = Backoff::list([Duration::from_millis(100)]).expect("valid");
        let (eager, total) = waits(&unreached, &eager, 0.0);
        assert!(eager.len() < slow.len() + 100, "{} waits", eager.len());
        assert_eq!(total, LIMIT);
    }

    #[test]
    fn a_job_without_a_destination_waits_by_the_steps_of_its_policy() {
        let hours = |hours: u64| Duration::from_secs(hours * 60 * 60);
        let steps = [Duration::from_secs(5), Duration::from_secs(300), hours(2), hours(10)];
        let backoff = Backoff::list(steps).expect("valid");
        for chance in [-1.0, 0.0, 1.0] {
            let unreached = Unreached::by_policy(String::new(), Duration::ZERO);
            let (waits, total) = waits(&unreached, &backoff, chance);
            for (wait, expected) in waits.iter().zip([5.0, 300.0, 7200.0, 36_000.0, 36_000.0]) {
                assert!((wait / expected - 1.0).abs() < 0.11, "{chance}: {waits:?}");
            }
            assert_eq!(total, LIMIT);
        }
        let asked = Unreached::by_policy(String::new(), hours(1));
        assert_eq!(asked.wait(&backoff, 1, Duration::ZERO, 0.0), Some(hours(1)));
    }
}
