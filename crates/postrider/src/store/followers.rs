//! Notifies a database's followers of ended jobs and log entries, while it has any.
//! `follower.rs` describes their side.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;

use super::Store;

/// How long a follower counts as present after it has announced itself. It does so more often.
const PRESENT_FOR: Duration = Duration::from_secs(60);
/// The shortest pause between two notifications.
const PACE: Duration = Duration::from_millis(5);

/// What an engine knows of the followers.
#[derive(Debug, Default)]
pub(crate) struct Followers {
    present_until: Mutex<Option<Instant>>,
    news: Notify,
}

impl Followers {
    /// Notes that a follower has announced itself. The answer tells it that notifications get
    /// through, and covers whatever has happened since its check.
    pub(crate) fn note_announcement(&self) {
        *self.present_until() = Some(Instant::now() + PRESENT_FOR);
        self.news.notify_one();
    }

    /// Notes that this engine has committed something that a follower may be waiting for.
    pub(crate) fn note_news(&self) {
        if self.present_until().is_some_and(|until| Instant::now() < until) {
            self.news.notify_one();
        }
    }

    fn present_until(&self) -> MutexGuard<'_, Option<Instant>> {
        self.present_until.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Store {
    /// Passes on the news.
    pub(crate) async fn notify_followers(&self) -> ! {
        loop {
            self.followers.news.notified().await;
            // Followers also poll.
            drop(self.notify("news").await);
            tokio::time::sleep(PACE).await;
        }
    }
}
