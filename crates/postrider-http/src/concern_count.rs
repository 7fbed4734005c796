//! The latest number of concerns, so that not every page of the panel has to evaluate them.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

/// How long a count is reused, which is also how often engines check for alerts.
const LIFETIME: Duration = Duration::from_secs(10);

/// The counts by database.
#[derive(Default)]
pub(super) struct ConcernCount(Mutex<HashMap<String, (usize, Instant)>>);

impl ConcernCount {
    /// Returns the count, unless it is unknown or too old.
    pub(super) fn get(&self, database: &str) -> Option<usize> {
        let (count, at) = *self.0.lock().unwrap_or_else(PoisonError::into_inner).get(database)?;
        (at.elapsed() < LIFETIME).then_some(count)
    }

    /// Replaces or forgets the count.
    pub(super) fn set(&self, database: &str, count: Option<usize>) {
        let mut counts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        counts.retain(|name, (_, at)| name != database && at.elapsed() < LIFETIME);
        counts.extend(count.map(|count| (database.to_owned(), (count, Instant::now()))));
    }
}
