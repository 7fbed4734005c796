//! Runs a bulk operation for as long as one request allows.
//!
//! Returns 503 if the time runs out before any progress is reported. Otherwise the caller gets the
//! count so far and a cursor to continue from.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::http::StatusCode;
use postrider::admin::BulkProgress;

use super::Problem;

/// The result of one request's share of a bulk operation.
#[derive(Debug, PartialEq, Eq)]
pub struct BulkOutcome {
    /// The number of jobs processed.
    pub jobs: i64,
    /// The cursor for the next request, or `None` if the operation is complete.
    pub next: Option<String>,
}

/// Runs `work` until it completes or `limit` elapses.
pub async fn with_time_limit<F>(
    limit: Duration,
    work: impl FnOnce(ProgressTracker) -> F,
) -> Result<BulkOutcome, Problem>
where
    F: Future<Output = Result<i64, postrider::Error>>,
{
    let tracker = ProgressTracker::default();
    if let Ok(all) = tokio::time::timeout(limit, work(tracker.clone())).await {
        return Ok(BulkOutcome { jobs: all?, next: None });
    }

    let progress = tracker.last().ok_or_else(|| {
        let detail = "the database took too long to start the operation";
        Problem::new(StatusCode::SERVICE_UNAVAILABLE, "unavailable", detail).retry_after(1)
    })?;
    Ok(BulkOutcome { jobs: progress.jobs, next: Some(progress.place()) })
}

/// The latest progress of a bulk operation.
#[derive(Debug, Clone, Default)]
pub struct ProgressTracker(Arc<Mutex<Option<BulkProgress>>>);

impl ProgressTracker {
    /// Records the progress so far.
    pub fn record(&self, progress: BulkProgress) {
        // The value is replaced in one step, so it is valid even if the lock is poisoned.
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(progress);
    }

    /// The former name of `record`.
    #[doc(hidden)]
    pub fn take(&self, progress: BulkProgress) {
        self.record(progress);
    }

    fn last(&self) -> Option<BulkProgress> {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_timeout_returns_the_count_so_far_and_a_cursor() {
        let limit = Duration::from_millis(10);
        let endless = |tracker: ProgressTracker| async move {
            tracker.record(BulkProgress {
                jobs: 5,
                of_finished: true,
                looked_up_to: 5,
                last_id: 9,
            });
            std::future::pending().await
        };
        let cut = with_time_limit(limit, endless).await.unwrap();
        assert_eq!(cut, BulkOutcome { jobs: 5, next: Some("finished.5.9".into()) });

        let short = |_| std::future::ready(Ok(7));
        let whole = with_time_limit(limit, short).await.unwrap();
        assert_eq!(whole, BulkOutcome { jobs: 7, next: None });

        let silent = |_| std::future::pending();
        assert!(with_time_limit(limit, silent).await.is_err());
    }
}
