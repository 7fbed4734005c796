//! An engine's use of a limit that its queue shares with the other databases of a fleet.
//!
//! A claim takes only as many jobs as it has permits, and engines that find none wait in line.
//! Slots could not be shared instead: they stay taken while their database does not respond. A
//! permit returns when its handler ends, or when a claim has kept it for too long.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::AbortHandle;

use crate::engine::signals::Signals;

/// How long a claim may keep permits, and how long a claimed job waits for one.
pub(crate) const PERMIT_WAIT: Duration = Duration::from_secs(1);

type ByQueue = Mutex<HashMap<String, Arc<Semaphore>>>;

/// The limits of a process's queues. By default there are none.
#[derive(Clone, Default)]
pub(crate) struct ProcessLimits(Option<Arc<ByQueue>>);

impl ProcessLimits {
    pub(crate) fn of_fleet() -> Self {
        Self(Some(Arc::default()))
    }

    pub(crate) fn of(&self, queue: &str, limit: usize) -> Option<Arc<Semaphore>> {
        let mut all = self.0.as_ref()?.lock().unwrap_or_else(PoisonError::into_inner);
        Some(Arc::clone(all.entry(queue.into()).or_insert_with(|| Semaphore::new(limit).into())))
    }
}

#[derive(Debug)]
pub(crate) struct Permits {
    limit: Arc<Semaphore>,
    signals: Arc<Signals>,
    stock: Mutex<Stock>,
}

/// The permits for the next or the current claim.
#[derive(Debug, Default)]
struct Stock {
    permits: Vec<OwnedSemaphorePermit>,
    waiting: Option<Task>,
    expiry: Option<Task>,
}

#[derive(Debug)]
struct Task(AbortHandle);

impl Drop for Task {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Permits {
    pub(crate) fn new(limit: &Arc<Semaphore>, signals: &Arc<Signals>) -> Arc<Self> {
        let limit = Arc::clone(limit);
        let signals = Arc::clone(signals);
        Arc::new(Self { limit, signals, stock: Mutex::default() })
    }

    /// Gathers up to `most` permits, and returns their number. If there is none, the worker is
    /// woken when this engine's turn has come.
    pub(super) fn gather(self: &Arc<Self>, most: usize) -> usize {
        let mut stock = self.stock();
        let this = Arc::downgrade(self);
        let free = std::iter::from_fn(|| Arc::clone(&self.limit).try_acquire_owned().ok());
        let lacking = most.saturating_sub(stock.permits.len());
        stock.permits.extend(free.take(lacking));
        if !stock.permits.is_empty() {
            let expiry = tokio::spawn(async move {
                tokio::time::sleep(PERMIT_WAIT).await;
                this.upgrade().inspect(|this| this.give_back());
            });
            stock.expiry = Some(Task(expiry.abort_handle()));
        } else if most > 0 && stock.waiting.is_none() {
            let turn = Arc::clone(&self.limit).acquire_owned();
            let waiting = tokio::spawn(async move {
                let (permit, Some(this)) = (turn.await, this.upgrade()) else { return };
                this.stock().permits.extend(permit);
                this.stock().waiting = None;
                this.gather(1);
                this.signals.wakes.work.notify_one();
            });
            stock.waiting = Some(Task(waiting.abort_handle()));
        }
        stock.permits.len().min(most)
    }

    /// Takes one of the gathered permits for a job.
    pub(super) fn take(&self) -> Option<OwnedSemaphorePermit> {
        self.stock().permits.pop()
    }

    /// Returns the gathered permits that no job has taken.
    pub(super) fn give_back(&self) {
        self.stock().permits.clear();
    }

    fn stock(&self) -> MutexGuard<'_, Stock> {
        self.stock.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn the_permits_of_a_claim_that_hangs_go_to_the_next_in_line() {
        let limit = Arc::new(Semaphore::new(2));
        let signals = Arc::default();
        let [hanging, next, late] = [(); 3].map(|()| Permits::new(&limit, &signals));
        assert_eq!((hanging.gather(5), next.gather(5)), (2, 0));
        let _running = hanging.take();
        tokio::time::timeout(PERMIT_WAIT * 9, signals.wakes.work.notified()).await.unwrap();
        assert_eq!((late.gather(5), next.gather(5)), (0, 1));
    }
}
