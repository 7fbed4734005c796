//! Throttles token guessing.
//!
//! After ten invalid tokens from one address within a minute, its tokens are looked up one at a
//! time for the rest of that minute, and concurrent attempts are rejected. This keeps the database
//! available to other callers. Many clients can share an address, so a previously valid token is
//! always looked up. Memory use is bounded.

use std::collections::{HashMap, HashSet};
use std::net::IpAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tokio::sync::{Semaphore, SemaphorePermit};

/// How often an address may fail within [`WINDOW`].
const FAILURES_MAX: u32 = 10;
/// How long failures count.
const WINDOW: Duration = Duration::from_secs(60);
/// How many addresses are remembered, and how many tokens.
const REMEMBERED_MAX: usize = 10_000;

/// Failed authentication attempts, by address.
#[derive(Debug)]
pub(crate) struct Throttle {
    failures: Mutex<HashMap<IpAddr, Failures>>,
    /// The hashes of tokens that were valid when last used.
    good: Mutex<HashSet<[u8; 32]>>,
    /// The single lookup permit shared by all throttled addresses.
    lookup: Semaphore,
}

#[derive(Debug, Clone, Copy)]
struct Failures {
    since: Instant,
    count: u32,
}

impl Default for Throttle {
    fn default() -> Self {
        let failures = Mutex::default();
        let good = Mutex::default();
        Self { failures, good, lookup: Semaphore::new(1) }
    }
}

impl Throttle {
    /// Takes the lookup permit for a throttled address, if it is free.
    pub(super) fn try_permit(&self) -> Option<SemaphorePermit<'_>> {
        self.lookup.try_acquire().ok()
    }

    /// Returns whether the token with this hash was valid when last used.
    pub(super) fn knows(&self, hash: &[u8; 32]) -> bool {
        lock(&self.good).contains(hash)
    }

    /// Records whether the token with this hash is valid.
    pub(super) fn remember(&self, hash: [u8; 32], is_valid: bool) {
        let mut good = lock(&self.good);
        if !is_valid {
            good.remove(&hash);
            return;
        }

        if good.len() >= REMEMBERED_MAX {
            good.clear();
        }
        good.insert(hash);
    }

    /// Returns how much longer the address is throttled, if it is.
    pub(super) fn wait(&self, address: IpAddr, now: Instant) -> Option<Duration> {
        let known = lock(&self.failures).get(&address).copied()?;
        let left = WINDOW.checked_sub(now.saturating_duration_since(known.since))?;
        (known.count >= FAILURES_MAX && !left.is_zero()).then_some(left)
    }

    /// Records a failure.
    pub(super) fn failed(&self, address: IpAddr, now: Instant) {
        let mut known = lock(&self.failures);
        if known.len() >= REMEMBERED_MAX && !known.contains_key(&address) {
            known.retain(|_, failures| now.saturating_duration_since(failures.since) < WINDOW);
            if known.len() >= REMEMBERED_MAX {
                let oldest = known.iter().min_by_key(|(_, failures)| failures.since);
                let oldest = oldest.map(|(address, _)| *address);
                oldest.and_then(|address| known.remove(&address));
            }
        }

        let failures = known.entry(address).or_insert(Failures { since: now, count: 0 });
        if now.saturating_duration_since(failures.since) >= WINDOW {
            *failures = Failures { since: now, count: 0 };
        }
        failures.count += 1;
    }
}

fn lock<T>(remembered: &Mutex<T>) -> MutexGuard<'_, T> {
    // The data stays valid even if the lock is poisoned.
    remembered.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ten_failures_throttle_an_address_for_the_rest_of_the_minute() {
        let throttle = Throttle::default();
        let start = Instant::now();
        let bad = IpAddr::from([1, 1, 1, 1]);
        let good = IpAddr::from([2, 2, 2, 2]);

        for _ in 0..9 {
            throttle.failed(bad, start);
        }
        assert_eq!(throttle.wait(bad, start), None);

        throttle.failed(bad, start);
        let later = start + Duration::from_secs(20);
        assert_eq!(throttle.wait(bad, later), Some(Duration::from_secs(40)));
        assert_eq!(throttle.wait(good, later), None);

        let over = start + WINDOW;
        assert_eq!(throttle.wait(bad, over), None);
        throttle.failed(bad, over);
        assert_eq!(throttle.wait(bad, over), None, "the count restarts");
    }

    #[test]
    fn memory_use_is_bounded() {
        let throttle = Throttle::default();
        let start = Instant::now();
        for number in 0..=u32::try_from(REMEMBERED_MAX).unwrap() {
            throttle.failed(IpAddr::from(number.to_be_bytes()), start);
        }
        assert_eq!(lock(&throttle.failures).len(), REMEMBERED_MAX);
    }
}
