//! Counts the outcomes of requests in memory, and writes them at most once a second.
//!
//! The counts are only for display. Those of the last second are lost when the process ends, and so
//! are those whose write fails.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::cache::lock;
use crate::store::Store;
use crate::webhook::{Reply, RequestOutcome};

/// The pause after each write of the counts.
const PAUSE: Duration = Duration::from_secs(1);

struct OutcomeCount {
    requests: u64,
    last_at: Instant,
    reason: Option<String>,
}

pub(super) struct RequestCounts {
    store: Store,
    /// The counts by source and outcome; `None` while no task writes them.
    unwritten: Mutex<Option<HashMap<(String, RequestOutcome), OutcomeCount>>>,
}

impl RequestCounts {
    pub(super) fn new(store: Store) -> Arc<Self> {
        Arc::new(Self { store, unwritten: Mutex::default() })
    }

    /// Counts a request to a source that exists.
    pub(super) fn add(self: &Arc<Self>, source: &str, reply: &Reply) {
        let key = (source.to_owned(), reply.outcome);
        let reason = (reply.outcome.status() != 200).then(|| reply.text.clone());

        let mut unwritten = lock(&self.unwritten);
        let counts = unwritten.get_or_insert_with(|| {
            tokio::spawn(Arc::clone(self).write());
            HashMap::new()
        });
        let requests = counts.get(&key).map_or(0, |count| count.requests) + 1;
        counts.insert(key, OutcomeCount { requests, last_at: Instant::now(), reason });
    }

    async fn write(self: Arc<Self>) {
        while let Some(counts) = self.take() {
            if let Err(error) = self.store.count_requests(&counts).await {
                crate::log_rarely!(
                    warn, cause = error,
                    %error, "could not count the requests to sources"
                );
            }
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Takes the unwritten counts as JSON rows. Without any, it notes that the writing task ends.
    fn take(&self) -> Option<Value> {
        let mut unwritten = lock(&self.unwritten);
        let counts = unwritten.take().filter(|counts| !counts.is_empty())?;
        let now = Instant::now();
        *unwritten = Some(HashMap::new());

        let rows = counts.into_iter().map(|((source, outcome), count)| {
            json!({
                "source": source, "outcome": outcome.as_str(), "requests": count.requests,
                "age": (now - count.last_at).as_secs_f64(), "reason": count.reason,
            })
        });
        Some(rows.collect())
    }
}
