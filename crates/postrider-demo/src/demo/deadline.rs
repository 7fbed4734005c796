//! When a run of the demo gives up.

use std::time::Duration;

use tokio::time::Instant;

/// How long a run may record and handle nothing.
const STALL_MAX: Duration = Duration::from_secs(60);

/// The time at which a run gives up.
pub(super) struct Deadline {
    at: Instant,
    /// Whether progress postpones it.
    follows_progress: bool,
    /// The most work that was done so far.
    done: i64,
}

impl Deadline {
    /// Returns a deadline so many `seconds` from now, or else one that only a stalled run meets.
    pub(super) fn new(seconds: Option<u32>) -> Self {
        let limit = seconds.map_or(STALL_MAX, |seconds| Duration::from_secs(seconds.into()));
        Self { at: Instant::now() + limit, follows_progress: seconds.is_none(), done: 0 }
    }

    /// Notes how much work is `done` by `now`, and returns whether the run must give up.
    pub(super) fn has_passed(&mut self, done: i64, now: Instant) -> bool {
        if self.follows_progress && done > self.done {
            self.done = done;
            self.at = now + STALL_MAX;
        }
        now >= self.at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn progress_postpones_only_the_default_deadline() {
        let mut default = Deadline::new(None);
        let mut fixed = Deadline::new(Some(90));
        let later = Instant::now() + Duration::from_secs(100);

        assert!(fixed.has_passed(1, later));
        assert!(!default.has_passed(1, later));
        assert!(!default.has_passed(1, later + STALL_MAX / 2));
        assert!(default.has_passed(1, later + STALL_MAX));
    }
}
