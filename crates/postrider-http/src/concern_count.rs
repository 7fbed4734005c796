//! The latest number of concerns, so that not every page of the panel has to evaluate them.

use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// How long a count is reused, which is also how often engines check for alerts.
const LIFETIME: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(super) struct ConcernCount(Mutex<Option<(usize, Instant)>>);

impl ConcernCount {
    /// Returns the count, unless it is unknown or too old.
    pub(super) fn get(&self) -> Option<usize> {
        let (count, at) = (*self.0.lock().unwrap_or_else(PoisonError::into_inner))?;
        (at.elapsed() < LIFETIME).then_some(count)
    }

    /// Replaces or forgets the count.
    pub(super) fn set(&self, count: Option<usize>) {
        let entry = count.map(|count| (count, Instant::now()));
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = entry;
    }
}
