//! Keeps an outage from filling the log with equal lines.
//!
//! A loop that retries, or each of many jobs and requests, meets the same error again and again.
//! [`log_rarely!`](crate::log_rarely) logs it at once and then once a minute, with the number of
//! `repeats` in between. Those are logged at the level `debug`.
//!
//! Invariant: a line with a new cause is never suppressed.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// The time between two lines with the same cause.
const QUIET_FOR: Duration = Duration::from_secs(60);
/// The most causes that one place in the code remembers.
const CAUSES_MAX: usize = 1_000;

/// Logs as the macro of `tracing` that `$level` names, unless this place in the code has logged the
/// same `$cause` within the last minute. A cause is anything that displays.
#[doc(hidden)]
#[macro_export]
macro_rules! log_rarely {
    ($level:ident, cause = $cause:expr, target: $target:expr, $($line:tt)+) => {{
        static REPEATS: $crate::Repeats = $crate::Repeats::new();
        match REPEATS.note(&$cause.to_string(), ::std::time::Instant::now()) {
            Some(suppressed) => {
                let repeats = (suppressed > 0).then_some(suppressed);
                ::tracing::$level!(target: $target, repeats = repeats, $($line)+);
            }
            None => ::tracing::debug!(target: $target, is_repeat = true, $($line)+),
        }
    }};
    ($level:ident, cause = $cause:expr, $($line:tt)+) => {
        $crate::log_rarely!($level, cause = $cause, target: module_path!(), $($line)+)
    };
}

/// The causes that one place in the code has logged, by their hashes.
#[derive(Debug, Default)]
pub struct Repeats(Mutex<BTreeMap<u64, Logged>>);

#[derive(Debug)]
struct Logged {
    at: Instant,
    suppressed: u64,
}

impl Repeats {
    /// Creates the memory of a place that has logged nothing.
    #[must_use]
    pub const fn new() -> Self {
        Self(Mutex::new(BTreeMap::new()))
    }

    /// Notes that a cause has occurred. If it is to be logged, returns how often it was suppressed
    /// since its last line.
    pub fn note(&self, cause: &str, now: Instant) -> Option<u64> {
        let mut hasher = DefaultHasher::new();
        cause.hash(&mut hasher);
        let hash = hasher.finish();

        let is_recent = |logged: &Logged| now.saturating_duration_since(logged.at) < QUIET_FOR;
        let mut causes = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(logged) = causes.get_mut(&hash).filter(|logged| is_recent(logged)) {
            logged.suppressed += 1;
            return None;
        }

        let suppressed = causes.remove(&hash).map_or(0, |logged| logged.suppressed);
        if causes.len() == CAUSES_MAX {
            causes.retain(|_, logged| is_recent(logged));
        }
        if causes.len() < CAUSES_MAX {
            causes.insert(hash, Logged { at: now, suppressed: 0 });
        }
        Some(suppressed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cause_is_logged_once_a_minute_with_its_repeats_and_another_at_once() {
        let repeats = Repeats::new();
        let start = Instant::now();
        let note = |cause, seconds| repeats.note(cause, start + Duration::from_secs(seconds));

        assert_eq!([note("down", 0), note("down", 1), note("down", 59)], [Some(0), None, None]);
        assert_eq!(note("refused", 59), Some(0));
        assert_eq!([note("down", 60), note("down", 61)], [Some(2), None]);
    }

    #[test]
    fn countless_causes_are_all_logged_and_take_limited_memory() {
        let repeats = Repeats::new();
        let start = Instant::now();
        for number in 0..2 * CAUSES_MAX {
            assert_eq!(repeats.note(&number.to_string(), start), Some(0));
        }
        assert_eq!(repeats.0.lock().unwrap().len(), CAUSES_MAX);

        let later = start + QUIET_FOR;
        assert_eq!([repeats.note("down", later), repeats.note("down", later)], [Some(0), None]);
    }
}
