//! A document of the provider, fetched when it is needed.
//!
//! Invariant: however many people sign in, there is one fetch at a time, and a pause after each
//! failure and after each early refetch.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::Instant;

use super::failure::Failure;

/// How long a document is used. A key that the provider withdraws is trusted for this long.
const AGE_MAX: Duration = Duration::from_secs(300);
/// How long a failure is repeated without asking the provider.
const FAILURE_PAUSE: Duration = Duration::from_secs(2);
/// The least time between two refetches of a document that has not expired.
const REFETCH_PAUSE: Duration = Duration::from_secs(10);

pub(super) struct Cache<T>(Mutex<State<T>>);

struct State<T> {
    /// The last result, and when it expires.
    kept: Option<(Result<Arc<T>, Failure>, Instant)>,
    refetched_at: Option<Instant>,
}

impl<T> Cache<T> {
    pub(super) fn new() -> Self {
        Self(Mutex::new(State { kept: None, refetched_at: None }))
    }

    /// Returns the document. `outdated` is a copy that the caller wants replaced, if possible.
    pub(super) async fn get(
        &self,
        outdated: Option<&Arc<T>>,
        fetch: impl Future<Output = Result<T, Failure>>,
    ) -> Result<Arc<T>, Failure> {
        let mut state = self.0.lock().await;
        let now = Instant::now();
        let live = state.kept.clone().filter(|(_, until)| now < *until).map(|(kept, _)| kept);

        if let Some(kept) = &live {
            let is_outdated =
                matches!((kept, outdated), (Ok(kept), Some(other)) if Arc::ptr_eq(kept, other));
            if !is_outdated || state.refetched_at.is_some_and(|at| now < at + REFETCH_PAUSE) {
                return kept.clone();
            }
            state.refetched_at = Some(now);
        }

        let fetched = fetch.await.map(Arc::new);
        // A failed refetch does not replace a live document, which still works for other sign-ins.
        if fetched.is_ok() || live.is_none() {
            let lifetime = if fetched.is_ok() { AGE_MAX } else { FAILURE_PAUSE };
            state.kept = Some((fetched.clone(), Instant::now() + lifetime));
        }
        fetched
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_document_is_refetched_when_it_expires_and_at_most_every_ten_seconds_before() {
        let cache = Cache::new();
        let first = cache.get(None, ready(Ok(1))).await.unwrap();
        assert_eq!(*cache.get(None, ready(Ok(0))).await.unwrap(), 1);
        let second = cache.get(Some(&first), ready(Ok(2))).await.unwrap();
        assert_eq!(*cache.get(Some(&second), ready(Ok(0))).await.unwrap(), 2);
        advance(REFETCH_PAUSE).await;
        assert_eq!(*cache.get(Some(&first), ready(Ok(0))).await.unwrap(), 2, "already replaced");
        assert_eq!(*cache.get(Some(&second), ready(Ok(3))).await.unwrap(), 3);
        advance(AGE_MAX).await;
        assert_eq!(*cache.get(None, ready(Ok(4))).await.unwrap(), 4);
    }

    #[tokio::test(start_paused = true)]
    async fn a_failure_is_repeated_briefly_and_does_not_replace_a_valid_document() {
        let cache = Cache::new();
        let down = Failure::Unreachable("down".to_owned());
        assert!(cache.get(None, ready(Err(down.clone()))).await.is_err());
        assert_eq!(cache.get(None, ready(Ok(0))).await, Err(down.clone()));
        advance(FAILURE_PAUSE).await;
        let first = cache.get(None, ready(Ok(1))).await.unwrap();
        assert!(cache.get(Some(&first), ready(Err(down))).await.is_err());
        assert_eq!(*cache.get(None, ready(Ok(0))).await.unwrap(), 1);
    }
}
