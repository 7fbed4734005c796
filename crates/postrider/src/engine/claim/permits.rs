//! An engine's use of a limit that its queue shares with the other databases of a fleet.
//!
//! A claim takes only as many jobs as it has permits, and engines that find none wait in line.
//! The engines share permits and not slots, because a slot stays taken until its job is settled,
//! also while its database does not respond. A permit returns when its handler ends, or when a
//! claim has kept it for too long.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::AbortHandle;

use crate::engine::signals::Signals;

/// How long a claim may keep permits, and how long a claimed job waits for one.
const PERMIT_WAIT: Duration = Duration::from_secs(1);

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

/// Returns a permit of `limit` for a job that has none from its claim, if one comes in time.
pub(crate) async fn wait_for_permit(limit: &Arc<Semaphore>) -> Option<OwnedSemaphorePermit> {
    tokio::time::timeout(PERMIT_WAIT, Arc::clone(limit).acquire_owned()).await.ok()?.ok()
}

/// One engine's access to the limit of one queue.
#[derive(Debug)]
pub(crate) struct Permits {
    limit: Arc<Semaphore>,
    signals: Arc<Signals>,
    gathered: Mutex<GatheredPermits>,
}

/// The permits for the next or the current claim.
#[derive(Debug, Default)]
struct GatheredPermits {
    permits: Vec<OwnedSemaphorePermit>,
    /// The task that waits in line for a permit.
    waiting: Option<AbortOnDrop>,
    /// The task that returns the permits after [`PERMIT_WAIT`].
    expiry: Option<AbortOnDrop>,
}

#[derive(Debug)]
struct AbortOnDrop(AbortHandle);

impl Drop for AbortOnDrop {
    fn drop(&mut self) {
        self.0.abort();
    }
}

impl Permits {
    pub(crate) fn new(limit: &Arc<Semaphore>, signals: &Arc<Signals>) -> Arc<Self> {
        let limit = Arc::clone(limit);
        let signals = Arc::clone(signals);
        Arc::new(Self { limit, signals, gathered: Mutex::default() })
    }

    /// Gathers up to `most` permits, and returns their number. If there is none, the worker is
    /// woken when this engine's turn has come.
    pub(super) fn gather(self: &Arc<Self>, most: usize) -> usize {
        let mut gathered = self.gathered();
        let free = std::iter::from_fn(|| Arc::clone(&self.limit).try_acquire_owned().ok());
        let lacking = most.saturating_sub(gathered.permits.len());
        gathered.permits.extend(free.take(lacking));

        if !gathered.permits.is_empty() {
            gathered.expiry = Some(self.give_back_later());
        } else if most > 0 && gathered.waiting.is_none() {
            gathered.waiting = Some(self.wait_in_line());
        }
        gathered.permits.len().min(most)
    }

    fn give_back_later(self: &Arc<Self>) -> AbortOnDrop {
        let this = Arc::downgrade(self);
        let task = tokio::spawn(async move {
            tokio::time::sleep(PERMIT_WAIT).await;
            this.upgrade().inspect(|this| this.give_back());
        });
        AbortOnDrop(task.abort_handle())
    }

    /// Starts a task that gathers the next permit that this engine can get, and wakes its worker.
    fn wait_in_line(self: &Arc<Self>) -> AbortOnDrop {
        let this = Arc::downgrade(self);
        let turn = Arc::clone(&self.limit).acquire_owned();
        let task = tokio::spawn(async move {
            let permit = turn.await;
            let Some(this) = this.upgrade() else { return };

            this.gathered().permits.extend(permit);
            this.gathered().waiting = None;
            // Starts the expiry of the permit, in case the worker does not use it.
            this.gather(1);
            this.signals.wakes.work.notify_one();
        });
        AbortOnDrop(task.abort_handle())
    }

    /// Takes one of the gathered permits for a job.
    pub(super) fn take(&self) -> Option<OwnedSemaphorePermit> {
        self.gathered().permits.pop()
    }

    /// Returns the gathered permits that no job has taken.
    pub(super) fn give_back(&self) {
        self.gathered().permits.clear();
    }

    fn gathered(&self) -> MutexGuard<'_, GatheredPermits> {
        self.gathered.lock().unwrap_or_else(PoisonError::into_inner)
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
