//! The requests that a listener records even if their sender hangs up.
//!
//! They outlive their connections, so a stop must wait for them separately.

use std::time::Duration;

use tokio::sync::watch;

const REQUESTS_MAX: usize = 256;
/// How long a stop waits for detached requests. A body of 25 MB takes a second or two.
const FINISH_MAX: Duration = Duration::from_secs(20);

/// The sources of one listener's detached requests, once for each request. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Detached(watch::Sender<Vec<String>>);

/// Counts as a detached request until it is dropped.
pub(super) struct Entry {
    detached: Detached,
    source: String,
}

impl Detached {
    /// Adds a request to `source`, unless there are too many.
    pub(super) fn enter(&self, source: String) -> Option<Entry> {
        let has_room = self.0.send_if_modified(|sources| {
            let has_room = sources.len() < REQUESTS_MAX;
            sources.extend(has_room.then(|| source.clone()));
            has_room
        });
        has_room.then(|| Entry { detached: self.clone(), source })
    }

    /// Waits for the requests to end, and logs those that take too long.
    pub(crate) async fn finish(&self) {
        let mut sources = self.0.subscribe();
        let requests = sources.borrow().len();
        if requests == 0 {
            return;
        }

        tracing::warn!(requests, "waiting for large incoming webhooks to be recorded");
        if tokio::time::timeout(FINISH_MAX, sources.wait_for(Vec::is_empty)).await.is_ok() {
            return;
        }
        for source in self.0.borrow().iter() {
            tracing::error!(source, "shutdown gave up a large incoming webhook; redeliver it");
        }
    }
}

impl Drop for Entry {
    fn drop(&mut self) {
        self.detached.0.send_modify(|sources| {
            if let Some(position) = sources.iter().position(|source| *source == self.source) {
                sources.swap_remove(position);
            }
        });
    }
}
