//! Event-by-event fan-out, used after a failed pass or a suspected relay crash.
//!
//! Each event is moved to `fanout_failure`, and its attempt committed, before it is tried. A bad
//! event thus blocks no others, and an event that crashes the process is recognized afterwards. A
//! crash is suspected if another relay's session was lost recently, missed a heartbeat, or belongs
//! to a vanished process on this host. Healthy relays cause no slowdown.
//!
//! An event is poisoned only after five failures of its own. A lost connection, a failover, a
//! missing grant or table, a deadlock, or several identical failures without any success use up no
//! attempt. But an event that fails while others succeed is blamed unless the error is momentary:
//! otherwise an event that always kills its connection would pass for an outage.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use super::Relay;
use crate::model::pace::Pace;
use crate::store::{DueFailure, Failure, Fanned};
use crate::{Error, ErrorKind};

/// The number of identical failures, without a success, that indicate an outage.
const ALIKE: usize = 3;
/// The number of later events to try before identical failures count as an outage.
const PROBES: i64 = 3;
/// The maximum number of keys per `fanout_behind` statement.
const BEHIND_KEYS_MAX: i64 = 1_000;
/// The longest pause after a slow search for events to retry.
const SEARCH_PAUSE_MAX: Duration = Duration::from_secs(10);
/// The relay sleeps at least this long before it makes up for a skipped search. Waking sooner would
/// make it poll after each burst of events.
const SEARCH_SLEEP_MIN: Duration = Duration::from_secs(1);

/// Paces the search for events to retry, which would otherwise follow every scan. The search has no
/// lower bound, so it reads the index entries of all resolved failures that an open snapshot keeps.
/// Only searches that find nothing count, so a backlog of due retries is worked off without pauses.
pub(super) struct RetrySearch {
    pace: Pace,
    /// Whether the last scan ended without a search.
    was_skipped: bool,
}

impl RetrySearch {
    pub(super) fn new() -> Self {
        Self { pace: Pace::new(SEARCH_PAUSE_MAX), was_skipped: false }
    }

    /// How long the relay may sleep. It must make up for a skipped search, because the notification
    /// of a requeued event is not repeated.
    pub(super) fn sleep_max(&self) -> Duration {
        if self.was_skipped { self.pace.until_due().max(SEARCH_SLEEP_MIN) } else { Duration::MAX }
    }
}

/// The failed attempts of one round.
type Round = Vec<(Failure, Error)>;

impl Relay {
    /// Fans out up to `events_max` events singly. Stops early when `suspects` events have succeeded
    /// in a row, nothing is owed, or `stop` turns true.
    ///
    /// Identical failures may be an outage or a series of bad events. A few later events are probed
    /// to decide; one success rules out an outage.
    pub(super) async fn try_suspects(&mut self, stop: &watch::Receiver<bool>) -> Result<(), Error> {
        self.watermark.begin(&self.store).await?;

        let mut round = Round::new();
        let mut in_a_row = 0;
        let mut probes = 0;
        let mut all_tried = false;
        let mut tried_up_to = self.watermark.base();

        for _ in 0..self.config.events_max {
            if *stop.borrow() || in_a_row >= self.suspects {
                break;
            }

            let probing = is_outage(self.succeeded, &round);
            if probing && (probes == PROBES || is_database_fault(&round[0].1)) {
                break;
            }
            probes += i64::from(probing);

            let failed = round.len();
            let probe = if probing { probes } else { 0 };
            match self.next_suspect(&round, probe, &mut tried_up_to).await {
                Ok(Some(failure)) => self.try_one(failure, &mut round).await,
                Ok(None) => {
                    all_tried = !probing;
                    break;
                }
                Err(error) => {
                    self.refund(&round).await;
                    return Err(error);
                }
            }
            in_a_row = if round.len() > failed { 0 } else { in_a_row + 1 };
        }

        let failed = !round.is_empty();
        if let Some(outage) = self.conclude(round).await? {
            return Err(outage);
        }

        self.suspects = match (all_tried, failed) {
            (true, _) => 0,
            // More bad events may follow, and any of them would fail a whole pass.
            (false, true) => self.config.events_max,
            (false, false) => self.suspects - in_a_row,
        };
        Ok(())
    }

    /// Takes the next owed event or, if `probe` is positive, a later event. Probes are spread
    /// evenly between the last failure and the newest event.
    async fn next_suspect(
        &self,
        round: &Round,
        probe: i64,
        tried_up_to: &mut i64,
    ) -> Result<Option<Failure>, Error> {
        let wait = self.config.retry_wait;
        if probe > 0 {
            let last = round.last().map_or(0, |(failure, _)| failure.seq);
            let newest = self.store.newest_seq().await?;
            let bound = last + (newest - 1 - last).max(0) / (PROBES + 1 - probe);
            return self.store.suspect_next(bound, wait).await;
        }

        // Skip the deleted rows of events already tried. At the end, start over once to catch
        // events that committed late or that another relay released.
        for bound in [*tried_up_to, self.watermark.base()] {
            if let Some(failure) = self.store.suspect_next(bound, wait).await? {
                *tried_up_to = failure.seq;
                return Ok(Some(failure));
            }
        }

        Ok(None)
    }

    /// Retries failed events and releases those behind them, if a search for them is due.
    pub(super) async fn retry_if_due(&mut self, stop: &watch::Receiver<bool>) -> Result<(), Error> {
        self.retry_search.was_skipped = !self.retry_search.pace.until_due().is_zero();
        if !self.retry_search.was_skipped && self.try_failures(stop).await? {
            self.try_behind(stop).await?;
        }
        Ok(())
    }

    /// Retries the failed events that are due, until `stop` turns true. The preceding pass
    /// succeeded, so an apparent outage here only postpones these events and does not stall the
    /// relay. Returns whether events may be waiting behind others of their key.
    async fn try_failures(&mut self, stop: &watch::Receiver<bool>) -> Result<bool, Error> {
        let mut round = Round::new();
        let mut may_have_behind = true;

        for _ in 0..self.config.events_max {
            if *stop.borrow() {
                break;
            }

            let tried: Vec<i64> = round.iter().map(|(failure, _)| failure.seq).collect();
            let began = Instant::now();
            let failure = match self.store.claim_failure(self.config.retry_wait, &tried).await {
                Ok(DueFailure::Claimed(failure)) => failure,
                Ok(DueFailure::None { has_behind }) => {
                    self.retry_search.pace.record_scan(began);
                    may_have_behind = has_behind;
                    break;
                }
                Err(error) => {
                    self.conclude(round).await?;
                    return Err(error);
                }
            };

            if failure.attempt > self.config.attempts_max {
                self.poison_silent(failure).await?;
                continue;
            }

            self.try_one(failure, &mut round).await;
            if is_outage(self.succeeded, &round) {
                break;
            }
        }

        let judged = !round.is_empty();
        let outage = self.conclude(round).await?;
        if judged {
            self.succeeded = 0;
        }

        if let Some(outage) = outage {
            crate::log_rarely!(
                warn,
                cause = outage,
                error = &outage as &dyn std::error::Error,
                "all retried events failed with the same error; assuming an outage"
            );
        }
        Ok(may_have_behind)
    }

    /// Fans out events whose failed predecessor with the same key has been resolved. On error, the
    /// first event of each key is treated as failed and retried singly.
    async fn try_behind(&mut self, stop: &watch::Receiver<bool>) -> Result<(), Error> {
        while !*stop.borrow() {
            let began = Instant::now();
            match self.store.fan_out_behind(BEHIND_KEYS_MAX, self.config.events_max).await {
                Ok(fanned) if fanned.events == 0 => {
                    self.retry_search.pace.record_scan(began);
                    break;
                }
                Ok(_) => {
                    self.signals.wakes.fanned();
                    self.wake_lock.release().await;
                }
                Err(error) if is_database_fault(&error) => return Err(error),
                Err(error) => {
                    crate::log_rarely!(
                        warn, cause = error,
                        %error, "fanning out waiting events failed; retrying singly"
                    );
                    return self.store.part_behind().await;
                }
            }
        }
        Ok(())
    }

    /// Tries one event whose attempt is already counted.
    async fn try_one(&mut self, failure: Failure, round: &mut Round) {
        self.wake_lock.release().await;
        match self.fan_out_declaring(failure).await {
            Ok(fanned) => {
                self.succeeded += usize::from(fanned.events > 0);
                if fanned.deferred > 0 {
                    // Waiting for an earlier event of the same key is not a failure.
                    self.refunds.push(failure.seq);
                }
                self.signals.wakes.fanned();
                self.signals.counters.fanned_out(fanned.events);
            }
            Err(error) => round.push((failure, error)),
        }
    }

    async fn fan_out_declaring(&self, failure: Failure) -> Result<Fanned, Error> {
        let checkpoint = self.watermark.numbers();
        let fanned = self.store.fan_out_failure(failure, &checkpoint).await?;
        if fanned.undeclared.is_empty() {
            return Ok(fanned);
        }

        self.declare_unknown(fanned.undeclared).await?;
        self.store.fan_out_failure(failure, &checkpoint).await
    }

    /// Charges a round's failures to their events. In an outage, refunds the attempts instead and
    /// returns the error.
    async fn conclude(&mut self, round: Round) -> Result<Option<Error>, Error> {
        let nobody_succeeded = self.succeeded == 0;
        if !nobody_succeeded {
            self.outage = None;
        }

        let goes_on = |(_, error): &(Failure, Error)| self.outage.as_ref() == Some(&cause(error));
        if is_outage(self.succeeded, &round)
            || nobody_succeeded && round.iter().any(|(_, error)| is_database_fault(error))
            || nobody_succeeded && !round.is_empty() && round.iter().all(goes_on)
        {
            self.outage = round.first().map(|(_, error)| cause(error));
            self.refund(&round).await;
            return Ok(round.into_iter().next().map(|(_, error)| error));
        }

        for (failure, error) in round {
            if is_momentary(&error) {
                self.refund(&vec![(failure, error)]).await;
                continue;
            }

            let text = describe(&error);
            let most = self.config.attempts_max;
            if self.store.note_failure(failure, &text, most).await? {
                tracing::error!(seq = failure.seq, error = text, "an event is poisoned");
            } else {
                tracing::warn!(
                    seq = failure.seq,
                    attempt = failure.attempt,
                    error = text,
                    "the fan-out of an event failed"
                );
            }
        }
        Ok(None)
    }

    /// Refunds the round's attempts now or, if the database is down, at the next scan.
    async fn refund(&mut self, round: &Round) {
        self.refunds.extend(round.iter().map(|(failure, _)| failure.seq));
        if let Err(error) = self.flush_refunds().await {
            tracing::debug!(%error, "could not refund attempts yet");
        }
    }

    /// Writes the outstanding refunds.
    pub(super) async fn flush_refunds(&mut self) -> Result<(), Error> {
        if !self.refunds.is_empty() {
            self.store.refund_failures(&self.refunds).await?;
            self.refunds.clear();
        }
        Ok(())
    }

    /// Poisons an event whose attempts all ended without a recorded result.
    async fn poison_silent(&self, failure: Failure) -> Result<(), Error> {
        let most = self.config.attempts_max;
        let text = format!("the process died in each of {most} attempts to fan this event out");
        self.store.note_failure(failure, &text, most).await?;
        tracing::error!(seq = failure.seq, error = text, "an event is poisoned");
        Ok(())
    }
}

/// Whether several events failed identically and none succeeded.
fn is_outage(succeeded: usize, round: &Round) -> bool {
    let Some((_, first)) = round.first() else { return false };
    succeeded == 0
        && round.len() >= ALIKE
        && round.iter().all(|(_, error)| cause(error) == cause(first))
}

/// Whether an error points to the database or its setup rather than to the event.
fn is_database_fault(error: &Error) -> bool {
    error.is_transient()
        || matches!(error.kind(), ErrorKind::Unreachable | ErrorKind::Schema | ErrorKind::Busy)
        // Missing grants, a full notification queue, and a statement cancelled from outside.
        || matches!(error.sqlstate(), Some("42501" | "54000" | "57014"))
}

/// Whether an error is momentary, and so never the event's fault even while others succeed: a
/// deadlock, lock timeout, failover or resource shortage.
fn is_momentary(error: &Error) -> bool {
    error.is_transient() && error.kind() != ErrorKind::Unreachable
}

/// The kind and SQLSTATE by which errors are compared.
pub(super) type Cause = (ErrorKind, Option<String>);

fn cause(error: &Error) -> Cause {
    (error.kind(), error.sqlstate().map(str::to_owned))
}

/// Formats an error and its causes for storage.
fn describe(error: &Error) -> String {
    postrider_core::text::storable(&error.chain())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use futures_util::FutureExt as _;

    use super::*;
    use crate::engine::relay::RelayConfig;
    use crate::store::stopped_clock::{StoppedClock, taking};

    fn relay(test: &StoppedClock) -> Relay {
        let config = RelayConfig {
            events_max: 10,
            events_max_if_batched: 10,
            sweep: Duration::from_secs(3_600),
            uses_sessions: false,
            attempts_max: 5,
            retry_wait: Duration::ZERO,
        };

        let store = test.store.clone();
        let database = test.database.clone();
        Relay::new(store, config, Arc::default(), Arc::default(), Default::default(), database)
    }

    #[tokio::test]
    async fn a_slow_search_for_retries_is_followed_by_a_pause_that_the_relay_does_not_oversleep() {
        let test = StoppedClock::new().await;
        let (_running, stop) = watch::channel(false);
        let mut relay = relay(&test);
        taking(Duration::from_millis(500), relay.retry_if_due(&stop)).await.unwrap();

        // tidy: sql — the data of a test.
        test.sql("insert into event_type (type) values ('a'); select record('a', 'x')").await;
        test.store.suspect_next(0, Duration::ZERO).await.unwrap().unwrap();
        relay.scan(&stop).await.unwrap();
        assert_eq!(test.count("fanout_failure").await, 1);

        assert!(wakes_within(&mut relay, Duration::from_millis(5_002)).await);
        relay.scan(&stop).await.unwrap();
        assert_eq!(test.count("fanout_failure").await, 0);
        assert!(!wakes_within(&mut relay, Duration::from_secs(60)).await);
    }

    async fn wakes_within(relay: &mut Relay, duration: Duration) -> bool {
        let mut idle = std::pin::pin!(relay.idle());
        assert!(idle.as_mut().now_or_never().is_none());

        tokio::time::advance(duration).await;
        tokio::task::yield_now().await;
        idle.now_or_never().is_some()
    }

    fn failed(seq: i64, sqlstate: &str) -> (Failure, Error) {
        let error = crate::TransactionError::new("x").sqlstate(sqlstate).into();
        (Failure { seq, attempt: 1 }, error)
    }

    #[test]
    fn one_event_that_fails_alone_is_no_outage() {
        assert!(!is_outage(0, &vec![failed(1, "22012")]));
    }

    #[test]
    fn several_events_that_fail_alike_with_none_succeeding_are_an_outage() {
        let alike = vec![failed(1, "P0001"), failed(2, "P0001"), failed(3, "P0001")];
        assert!(is_outage(0, &alike));
        assert!(!is_outage(1, &alike));
        assert!(!is_outage(0, &vec![failed(1, "P0001"), failed(2, "22012"), failed(3, "P0001")]));
    }

    #[test]
    fn a_lost_connection_a_failover_and_a_missing_grant_are_the_databases() {
        for sqlstate in ["08006", "57P01", "25006", "40P01", "42501", "42P01", "53300"] {
            assert!(is_database_fault(&failed(1, sqlstate).1), "{sqlstate}");
        }
        assert!(!is_database_fault(&failed(1, "22012").1));
    }

    #[test]
    fn a_deadlock_is_of_the_moment_and_a_lost_connection_may_be_the_events_doing() {
        for sqlstate in ["40P01", "55P03", "25006", "53200"] {
            assert!(is_momentary(&failed(1, sqlstate).1), "{sqlstate}");
        }
        for sqlstate in ["57P01", "08006", "P0001", "42P01"] {
            assert!(!is_momentary(&failed(1, sqlstate).1), "{sqlstate}");
        }
    }
}
