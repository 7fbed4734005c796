//! Random variation of delays, so that processes do not act in lockstep.

use std::time::Duration;

/// Returns a random number from −1.0 to 1.0. Version 4 UUIDs are random enough to spread retries.
pub(crate) fn chance() -> f64 {
    let bits = uuid::Uuid::new_v4().as_u64_pair().1 as u32;
    f64::from(bits) / f64::from(u32::MAX) * 2.0 - 1.0
}

/// Varies a delay randomly by up to ten percent.
pub(crate) fn jittered(wait: Duration) -> Duration {
    wait.mul_f64(1.0 + 0.1 * chance())
}
