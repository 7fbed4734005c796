//! The low-latency fan-out of the single event that woke the relay.
//!
//! It runs on the idle lock connection, whose backend has the statement planned and cached. That
//! takes one message instead of four, half the work, and no pooled connection. The statement covers
//! only the common case and otherwise changes nothing. A normal pass follows immediately and picks
//! up the remaining events. If the response is lost, the worker is told to return any started jobs.

use super::Relay;
use crate::Error;
use crate::sql;
use crate::store::{Started, fanned_single};

impl Relay {
    /// Fans out one event directly to the idle local worker. Returns `false` if a normal pass is
    /// needed.
    pub(super) async fn fan_out_single(&mut self, bound: i64) -> Result<bool, Error> {
        if self.special_for > 0 {
            return Ok(false);
        }

        let Some(offer) = self.handover.offer() else { return Ok(false) };
        let session = offer.session();
        let subscriptions = offer.subscriptions();
        let query =
            sql::FanoutSingle { above: &bound, session: &session, subscriptions: &subscriptions };

        let rows = match self.wake_lock.fan_out(query, self.store.clock.shift()).await {
            Ok(rows) => rows,
            Err(error) => {
                // The commit is in doubt. The worker returns the jobs, and after a rollback the
                // next pass finds the event.
                tracing::debug!(%error, "the lock connection broke in a fan-out");
                drop(offer);
                self.signals.wakes.work.notify_one();
                return Ok(false);
            }
        };

        let (fanned, started) = fanned_single(&rows)?;
        let started = match started {
            Started::Here(started) => Ok(started),
            Started::Apart(token) => self.store.read_started(token).await,
        };

        let has_started_all =
            started.as_ref().is_ok_and(|jobs| i64::try_from(jobs.len()) == Ok(fanned.jobs));
        match started {
            Ok(started) => offer.hand_over(started),
            Err(error) => {
                tracing::debug!(%error, "could not read the jobs that a fan-out started");
                drop(offer);
            }
        }

        if fanned.events == 0 {
            return Ok(false);
        }
        if has_started_all {
            self.signals.wakes.fanned_and_started();
        } else {
            self.signals.wakes.fanned();
        }

        // Let the handler start before any bookkeeping.
        tokio::task::yield_now().await;
        self.signals.counters.fanned_out(fanned.events);
        self.succeeded += 1;
        self.wake_lock_refused = false;
        tracing::debug!(events = fanned.events, jobs = fanned.jobs, "fanned out");
        Ok(true)
    }
}
