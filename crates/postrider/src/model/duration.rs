//! Durations in the texts of alerts and findings, and the bound on durations from callers.

use std::time::Duration;

/// Caps a caller's duration at a century, so that adding it to a time cannot overflow and panic.
pub(crate) fn bounded(duration: Duration) -> Duration {
    duration.min(Duration::from_secs(100 * 365 * 24 * 60 * 60))
}

/// Formats a duration for display. From minutes on it is rounded to the nearest unit, so that a
/// sleep of three days does not have two left a moment after its start.
pub(crate) fn duration(ms: i64) -> String {
    let seconds = ms / 1000;
    match seconds {
        i64::MIN..1 => format!("{ms} ms"),
        1..120 => format!("{seconds} s"),
        120..7_200 => format!("{} min", (seconds + 30) / 60),
        7_200..172_800 => format!("{} h", (seconds + 1_800) / 3_600),
        _ => format!("{} days", (seconds + 43_200) / 86_400),
    }
}

/// Returns the pause after a repeated query that `took` this long, which keeps the query to a share
/// of the time. It is ten seconds at most, because the query may only have waited for a lock or a
/// connection.
pub(crate) fn pause_after(took: Duration, factor: u32) -> Duration {
    took.saturating_mul(factor).min(Duration::from_secs(10))
}
