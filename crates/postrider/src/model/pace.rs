//! Keeps a repeated scan to a tenth of the time.
//!
//! While an old snapshot is open, a scan from the start of an index reads the entries of all rows
//! that were deleted since. A scan that must miss nothing has no lower bound, so it gets ever
//! slower. Its share of the database's time stays constant if it also gets rarer.

use std::time::Duration;

use tokio::time::Instant;

/// The pause after a scan, as a multiple of the scan's duration.
const PAUSE_FACTOR: u32 = 10;

/// When a scan may run again.
#[derive(Debug)]
pub(crate) struct Pace {
    /// Limits how late the scan's work can be, also after a scan that only waited for a lock.
    pause_max: Duration,
    due_at: Instant,
}

impl Pace {
    /// Returns the pace of a scan that is due at once.
    pub(crate) fn new(pause_max: Duration) -> Self {
        Self { pause_max, due_at: Instant::now() }
    }

    /// The rest of the pause; zero if the scan is due.
    pub(crate) fn until_due(&self) -> Duration {
        self.due_at.saturating_duration_since(Instant::now())
    }

    /// Lengthens the pause for a scan that started at `began` and has just ended.
    pub(crate) fn record_scan(&mut self, began: Instant) {
        let pause = self.until_due() + began.elapsed().saturating_mul(PAUSE_FACTOR);
        self.due_at = Instant::now() + pause.min(self.pause_max);
    }

    /// Runs `scan` if it is due. A failed scan causes no pause, so that the timeouts of an outage
    /// delay nothing after it.
    pub(crate) async fn run_if_due<T, E>(
        &mut self,
        scan: impl Future<Output = Result<T, E>>,
    ) -> Result<Option<T>, E> {
        if !self.until_due().is_zero() {
            return Ok(None);
        }

        let began = Instant::now();
        let found = scan.await?;
        self.record_scan(began);
        Ok(Some(found))
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::{advance, sleep};

    use super::*;

    const PAUSE_MAX: Duration = Duration::from_secs(10);

    async fn scan(took: Duration, outcome: Result<(), ()>) -> Result<(), ()> {
        sleep(took).await;
        outcome
    }

    #[tokio::test(start_paused = true)]
    async fn a_scan_that_gets_slower_keeps_its_share_of_the_time() {
        for took in [10, 100, 1_000].map(Duration::from_millis) {
            let mut pace = Pace::new(PAUSE_MAX);
            let until = Instant::now() + Duration::from_secs(22);
            let mut busy = Duration::ZERO;

            while Instant::now() < until {
                match pace.run_if_due(scan(took, Ok(()))).await.unwrap() {
                    Some(()) => busy += took,
                    None => advance(Duration::from_millis(10)).await,
                }
            }
            assert_eq!(busy, Duration::from_secs(2), "with scans of {took:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_pause_has_a_limit_and_follows_no_failure() {
        let mut pace = Pace::new(PAUSE_MAX);

        pace.run_if_due(scan(PAUSE_MAX, Err(()))).await.unwrap_err();
        assert_eq!(pace.until_due(), Duration::ZERO);

        pace.run_if_due(scan(PAUSE_MAX, Ok(()))).await.unwrap();
        assert_eq!(pace.until_due(), PAUSE_MAX);
    }
}
