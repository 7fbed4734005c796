//! Stopping attempts, on cancellation and at shutdown.
//!
//! At shutdown, handlers may finish within the drain limit; the remaining jobs are stopped and
//! returned to pending or rescued. After a lost session, the worker waits for its aborted handlers
//! to exit, because the process's next session may claim the same jobs.

use std::collections::HashMap;
use std::time::Duration;

use tokio::sync::watch;

use super::{Stop, Worker};
use crate::JobLease;
use crate::engine::attempt::STOP_GRACE;

impl Worker {
    /// Stops the handlers of cancelled jobs.
    pub(super) fn cancel(&mut self, jobs: &[i64]) {
        for job in jobs {
            if let Some((_, stop)) = self.running.remove(job) {
                // Fails harmlessly if the attempt has already ended.
                let _ = stop.send(());
            } else if let Some(unstarted) = self.prefetches.cancel(*job) {
                // The settler lives as long as the worker.
                let _ = self.finished.send(unstarted);
            }
        }
    }

    pub(super) fn forget(&mut self, lease: JobLease) {
        if self.running.get(&lease.job_id).is_some_and(|(held, _)| *held == lease) {
            self.running.remove(&lease.job_id);
        }
    }

    pub(super) fn forget_ended(&mut self) {
        while let Ok(lease) = self.ended.try_recv() {
            self.forget(lease);
        }
    }

    /// Lets handlers finish within the drain limit, then stops the rest. A lost session skips the
    /// wait, because every outcome would be stale.
    pub(super) async fn finish(&mut self, lost: bool, stop: &mut watch::Receiver<Stop>) {
        for unstarted in self.prefetches.end() {
            // The settler lives as long as the worker.
            let _ = self.finished.send(unstarted);
        }
        if !lost {
            let deadline = tokio::time::Instant::now() + self.config.drain_limit;
            while !self.running.is_empty() {
                tokio::select! {
                    Some(lease) = self.ended.recv() => self.forget(lease),
                    () = tokio::time::sleep_until(deadline) => break,
                    _ = stop.wait_for(|stop| *stop == Stop::SessionLost) => break,
                }
            }
        }
        if self.running.is_empty() {
            return;
        }
        tracing::info!(handlers = self.running.len(), "stopping unfinished handlers");
        if lost || *stop.borrow() == Stop::SessionLost {
            return self.drop_running().await;
        }
        for (_, (_, stop)) in self.running.drain() {
            // Fails harmlessly if the attempt has already ended.
            let _ = stop.send(());
        }
    }

    /// Aborts all handlers and waits for them to exit.
    async fn drop_running(&mut self) {
        let mut left: HashMap<i64, JobLease> =
            self.running.drain().map(|(job, (lease, _))| (job, lease)).collect();
        let gone = async {
            while !left.is_empty()
                && let Some(lease) = self.ended.recv().await
            {
                if left.get(&lease.job_id) == Some(&lease) {
                    left.remove(&lease.job_id);
                }
            }
        };
        if tokio::time::timeout(STOP_GRACE + Duration::from_secs(1), gone).await.is_err() {
            tracing::warn!("some handlers cannot be stopped; their jobs may run twice at once");
        }
    }
}
