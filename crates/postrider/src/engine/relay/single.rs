//! The low-latency fan-out of the single event that woke the relay.
//!
//! It runs on the listener's connection, whose backend has just delivered the notification and has
//! the statement planned. That takes one message instead of four, half the work, and no pooled
//! connection. The statement covers only the common case, and otherwise changes nothing. If the
//! response is lost, the worker is told to return any started jobs.

use super::Relay;
use crate::Error;
use crate::sql;
use crate::store::{Started, fanned_single};

impl Relay {
    /// Fans out one event directly to the idle local worker. Returns whether more may be owed above
    /// `bound`, or `None` if the event needs a normal pass.
    pub(super) async fn fan_out_single(&mut self, bound: i64) -> Result<Option<bool>, Error> {
        if self.special_for > 0 {
            return Ok(None);
        }

        let Some(offer) = self.handover.offer() else { return Ok(None) };
        let session = offer.session();
        let subscriptions = offer.subscriptions();
        let query =
            sql::FanoutSingle { above: &bound, session: &session, subscriptions: &subscriptions };

        let rows = match self.wake_lock.fan_out(query).await {
            Ok(rows) => rows,
            Err(error) => {
                // The commit is in doubt. The worker returns the jobs, and after a rollback the
                // next pass finds the event.
                tracing::debug!(%error, "the listening connection broke in a fan-out");
                drop(offer);
                self.signals.wakes.work.notify_one();
                return Ok(None);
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
        // The slots that the offer did not use are free again.
        self.signals.wakes.slots.notify_one();

        if fanned.events == 0 {
            return Ok(None);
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

        let payload = if has_started_all { &"started" } else { &"fanned" };
        Ok(Some(self.wake_lock.announce(sql::FanoutAnnounce { payload, above: &bound }).await))
    }
}
