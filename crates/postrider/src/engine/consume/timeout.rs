//! Times a call without charging it for another call that blocks the runtime.
//!
//! The timeout is slept in short parts. A sleep that ends far too late shows that the runtime was
//! blocked, and counts only with its planned length. The call that blocked it is still charged,
//! because the time spent in polling its future is measured too.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::{Instant, sleep};

/// The number of parts of a timeout. Each stall of the runtime costs other calls one part at most.
const PARTS: u32 = 100;
const PART_MIN: Duration = Duration::from_millis(10);
/// A timer that is later than this was stalled.
const LATENESS_MAX: Duration = Duration::from_millis(50);

/// The timeout of one call.
pub(super) struct Timeout {
    limit: Duration,
    /// How long the call has kept a thread, in microseconds.
    busy: Arc<AtomicU64>,
}

impl Timeout {
    pub(super) fn new(limit: Duration) -> Self {
        Self { limit, busy: Arc::default() }
    }

    pub(super) fn limit(&self) -> Duration {
        self.limit
    }

    /// Measures how long `work` keeps its thread.
    pub(super) fn measure<F: Future>(&self, work: F) -> impl Future<Output = F::Output> + use<F> {
        let busy = Arc::clone(&self.busy);
        async move {
            let mut work = pin!(work);
            let measured = std::future::poll_fn(|context| {
                let began = Instant::now();
                let polled = work.as_mut().poll(context);
                let micros = u64::try_from(began.elapsed().as_micros()).unwrap_or_default();
                busy.fetch_add(micros, Ordering::Relaxed);
                polled
            });
            measured.await
        }
    }

    /// Resolves when the call has used up its time. A part does not count if the timeout
    /// `is_paused` at its end. The time begins anew whenever the number of `renewals` changes.
    pub(super) async fn elapsed(&self, is_paused: impl Fn() -> bool, renewals: impl Fn() -> usize) {
        let mut spent = Duration::ZERO;
        let mut uncounted_busy = Duration::ZERO;
        let mut renewed = 0;

        while spent.max(self.busy().saturating_sub(uncounted_busy)) < self.limit {
            let part = (self.limit / PARTS).max(PART_MIN).min(self.limit.saturating_sub(spent));
            let began = Instant::now();
            let busy_before = self.busy();
            sleep(part).await;

            let took = began.elapsed();
            let own = self.busy().saturating_sub(busy_before);
            if renewals() != renewed {
                renewed = renewals();
                spent = Duration::ZERO;
                uncounted_busy = self.busy();
            } else if is_paused() {
                uncounted_busy += own;
            } else {
                spent += if took > part + LATENESS_MAX { own.clamp(part, took) } else { took };
            }
        }
    }

    fn busy(&self) -> Duration {
        Duration::from_micros(self.busy.load(Ordering::Relaxed))
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use tokio::time::advance;

    use super::*;

    const LIMIT: Duration = Duration::from_secs(60);

    #[tokio::test(start_paused = true)]
    async fn an_undisturbed_attempt_gets_its_limit() {
        let began = Instant::now();
        Timeout::new(LIMIT).elapsed(|| false, || 0).await;
        assert_eq!(began.elapsed().as_secs(), LIMIT.as_secs());
    }

    #[tokio::test(start_paused = true)]
    async fn a_pause_does_not_count() {
        let began = Instant::now();
        Timeout::new(LIMIT).elapsed(|| began.elapsed() <= 2 * LIMIT, || 0).await;
        assert_eq!(began.elapsed().as_secs(), 3 * LIMIT.as_secs());
    }

    #[tokio::test(start_paused = true)]
    async fn each_renewal_gives_the_whole_limit_again() {
        let began = Instant::now();
        let renewals = || usize::try_from(began.elapsed().as_secs() / 45).unwrap().min(4);
        Timeout::new(LIMIT).elapsed(|| false, renewals).await;
        assert_eq!(began.elapsed().as_secs(), 4 * 45 + LIMIT.as_secs());
    }

    #[tokio::test(start_paused = true)]
    async fn a_stall_counts_only_against_the_attempt_that_caused_it() {
        let healthy = Timeout::new(LIMIT);
        let guilty = Timeout::new(LIMIT);
        let mut of_healthy = pin!(healthy.elapsed(|| false, || 0));
        let mut of_guilty = pin!(guilty.elapsed(|| false, || 0));
        assert_eq!([(&mut of_healthy).now_or_never(), (&mut of_guilty).now_or_never()], [None; 2]);

        // The clock jumps within one poll, as it does for a blocking call.
        guilty.measure(advance(Duration::from_secs(50))).await;

        let began = Instant::now();
        let seconds = |()| began.elapsed().as_secs();
        assert_eq!(tokio::join!(of_healthy.map(seconds), of_guilty.map(seconds)), (59, 10));
    }
}
