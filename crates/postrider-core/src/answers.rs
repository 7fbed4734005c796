//! The per-event results that a sink reports while it delivers a batch.
//!
//! The first result for an event wins, and is kept even if the rest of the batch times out. An
//! unreachable destination differs from a failure: only a failure consumes an attempt.

use std::fmt::{self, Display};
use std::future::Future;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::Poll;

use crate::Outcome;

/// The result for one event of a batch.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Answer {
    /// The attempt ended with this outcome.
    Outcome(Outcome),
    /// The event did not reach the destination. This does not consume an attempt.
    #[non_exhaustive]
    Unreachable {
        /// A human-readable reason.
        error: String,
        /// Whether the whole destination is down. If so, the event is retried within a minute;
        /// otherwise the normal backoff applies.
        is_outage: bool,
    },
    /// The destination already had the event, from an attempt whose response was lost.
    Duplicate,
}

/// Collects the results for a batch as they become known.
#[derive(Debug)]
pub struct Answers(Mutex<State>);

#[derive(Debug)]
struct State {
    answers: Vec<Option<Answer>>,
    /// Whether the sink is still connecting, so events without a result count as unreachable.
    is_connecting: bool,
    lease: Option<LeaseCheck>,
}

/// Tells whether the engine still has the right to send the batch.
struct LeaseCheck(Box<dyn Fn() -> bool + Send>);

impl fmt::Debug for LeaseCheck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("LeaseCheck").finish_non_exhaustive()
    }
}

impl Answers {
    /// Creates a collector for a batch of `count` events.
    #[must_use]
    pub fn new(count: usize) -> Self {
        let answers = (0..count).map(|_| None).collect();
        Self(Mutex::new(State { answers, is_connecting: false, lease: None }))
    }

    /// Makes [`Answers::before_send`] depend on the engine's lease.
    #[doc(hidden)]
    #[must_use]
    pub fn under_lease(self, is_valid: impl Fn() -> bool + Send + 'static) -> Self {
        self.state().lease = Some(LeaseCheck(Box::new(is_valid)));
        self
    }

    /// Returns at once while the engine has its lease on the batch. Otherwise it gives control back
    /// to the engine, which drops the delivery and uses no attempt.
    ///
    /// A process can freeze in the middle of a batch, and resume when another has sent newer
    /// events. The engine checks its lease whenever a sink resumes from a wait. Await this in a
    /// loop that sends events without waiting between them.
    pub async fn before_send(&self) {
        std::future::poll_fn(|context| match &self.state().lease {
            Some(LeaseCheck(is_valid)) if !is_valid() => {
                context.waker().wake_by_ref();
                Poll::Pending
            }
            _ => Poll::Ready(()),
        })
        .await;
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn report(&self, index: usize, answer: Answer) {
        if let Some(entry @ None) = self.state().answers.get_mut(index) {
            *entry = Some(answer);
        }
    }

    fn report_all(&self, answer: &Answer) {
        for entry in self.state().answers.iter_mut().filter(|entry| entry.is_none()) {
            *entry = Some(answer.clone());
        }
    }

    /// Sets the outcome of the event at `index` in the batch.
    pub fn set(&self, index: usize, outcome: Outcome) {
        self.report(index, Answer::Outcome(outcome));
    }

    /// Sets the outcome of every event that has no result yet.
    pub fn set_all(&self, outcome: &Outcome) {
        self.report_all(&Answer::Outcome(outcome.clone()));
    }

    /// Reports that the destination of the event at `index` is unreachable, such as a missing
    /// queue. The event is retried with backoff for five days, without consuming attempts.
    /// It then fails permanently.
    pub fn unreachable(&self, index: usize, error: impl Into<String>) {
        self.report(index, Answer::Unreachable { error: error.into(), is_outage: false });
    }

    /// Reports an outage for every event that has no result yet: the destination is down or accepts
    /// nothing. The events are retried within a minute, for five days, without consuming attempts.
    /// They then fail permanently.
    pub fn unreachable_all(&self, error: impl Into<String>) {
        self.report_all(&Answer::Unreachable { error: error.into(), is_outage: true });
    }

    /// Reports that the destination already had the event at `index`, from an attempt whose
    /// response was lost. The event counts as delivered, and no second copy was stored.
    pub fn duplicate(&self, index: usize) {
        self.report(index, Answer::Duplicate);
    }

    /// Waits for a connection. If connecting fails, reports an outage and returns `None`. An
    /// attempt that times out while connecting also counts as an outage.
    ///
    /// ```
    /// use postrider_core::Answers;
    /// # async fn connect() -> Result<(), std::io::Error> { Ok(()) }
    /// # async fn deliver(answers: &Answers) {
    /// let Some(connection) = answers.connected(connect()).await else { return };
    /// # }
    /// ```
    pub fn connected<T, E: Display>(
        &self,
        connecting: impl Future<Output = Result<T, E>>,
    ) -> impl Future<Output = Option<T>> {
        // Boxed because the futures of client libraries are large.
        let connecting = Box::pin(connecting);
        async move {
            self.state().is_connecting = true;
            let connected = connecting.await;
            self.state().is_connecting = false;
            connected.map_err(|error| self.unreachable_all(error.to_string())).ok()
        }
    }

    /// Reconnects after the connection broke or stalled with events in flight, and returns the new
    /// connection. If reconnecting fails, this is an outage. If it succeeds, the events in flight
    /// fail with `reason`, because one of them may have broken the connection.
    pub fn lost<T, E: Display>(
        &self,
        reason: &str,
        connecting: impl Future<Output = Result<T, E>>,
    ) -> impl Future<Output = Option<T>> {
        let connecting = Box::pin(connecting);
        async move {
            let connecting = async {
                let connected = connecting.await;
                connected.map_err(|error| format!("{reason}; reconnecting failed: {error}"))
            };
            let connection = self.connected(connecting).await?;
            self.set_all(&Outcome::Retry(reason.to_owned()));
            Some(connection)
        }
    }

    /// Takes the results as outcomes, with `None` for each event that has no result.
    #[must_use]
    pub fn take(&self) -> Vec<Option<Outcome>> {
        let outcome = |answer| match answer {
            Answer::Outcome(outcome) => outcome,
            Answer::Unreachable { error, .. } => Outcome::Retry(error),
            Answer::Duplicate => Outcome::Done(None),
        };
        self.take_answers().into_iter().map(|answer| answer.map(outcome)).collect()
    }

    /// Takes the results, with `None` for each event that has no result.
    #[must_use]
    pub fn take_answers(&self) -> Vec<Option<Answer>> {
        let mut state = self.state();
        let fallback = state.is_connecting.then(|| Answer::Unreachable {
            error: "no connection was made before the attempt timed out".to_owned(),
            is_outage: true,
        });
        let answers = std::mem::take(&mut state.answers);
        answers.into_iter().map(|answer| answer.or_else(|| fallback.clone())).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};
    use std::pin::pin;
    use std::task::{Context, Poll, Waker};

    use super::*;

    /// Polls a future once, which is enough if it completes immediately or never.
    fn poll<T>(future: impl Future<Output = T>) -> Poll<T> {
        pin!(future).poll(&mut Context::from_waker(Waker::noop()))
    }

    /// Describes each result.
    fn summaries(answers: &Answers) -> Vec<String> {
        let summary = |answer| match answer {
            None => "no result".to_owned(),
            Some(Answer::Outcome(Outcome::Retry(error))) => format!("failed: {error}"),
            Some(Answer::Outcome(_)) => "done".to_owned(),
            Some(Answer::Unreachable { error, is_outage: true }) => format!("outage: {error}"),
            Some(Answer::Unreachable { error, .. }) => format!("unreachable: {error}"),
            Some(Answer::Duplicate) => "duplicate".to_owned(),
        };
        answers.take_answers().into_iter().map(summary).collect()
    }

    #[test]
    fn the_first_result_wins_and_a_missing_one_is_none() {
        let answers = Answers::new(2);
        answers.set(1, Outcome::Done(None));
        answers.set(1, Outcome::Retry("late".into()));
        answers.set(7, Outcome::Done(None));
        assert!(matches!(answers.take().as_slice(), [None, Some(Outcome::Done(None))]));
    }

    #[test]
    fn take_maps_unreachable_to_retry() {
        let answers = Answers::new(3);
        answers.duplicate(0);
        answers.unreachable(1, "no queue");
        answers.unreachable_all("refused");
        let outcomes = answers.take();
        assert!(matches!(&outcomes[0], Some(Outcome::Done(None))));
        for (outcome, expected) in outcomes[1..].iter().zip(["no queue", "refused"]) {
            assert!(matches!(outcome, Some(Outcome::Retry(error)) if error == expected));
        }
    }

    #[test]
    fn events_without_a_result_are_unreachable_until_connected() {
        let answers = Answers::new(2);
        answers.set(0, Outcome::Done(None));
        let refused = poll(answers.connected(ready(Err::<(), _>("refused"))));
        assert_eq!(refused, Poll::Ready(None));
        assert_eq!(summaries(&answers), ["done", "outage: refused"]);

        let answers = Answers::new(1);
        assert!(poll(answers.connected(pending::<Result<(), &str>>())).is_pending());
        let expected = "outage: no connection was made before the attempt timed out";
        assert_eq!(summaries(&answers), [expected]);

        let answers = Answers::new(1);
        assert_eq!(poll(answers.connected(ready(Ok::<_, &str>(7)))), Poll::Ready(Some(7)));
        assert_eq!(
            summaries(&answers),
            ["no result"],
            "once connected, the event may have arrived"
        );
    }

    #[test]
    fn a_lost_connection_is_an_outage_only_if_reconnecting_fails() {
        let answers = Answers::new(1);
        assert_eq!(poll(answers.lost("reset", ready(Ok::<_, &str>(7)))), Poll::Ready(Some(7)));
        assert_eq!(summaries(&answers), ["failed: reset"]);

        let answers = Answers::new(1);
        assert_eq!(poll(answers.lost("reset", ready(Err::<(), _>("refused")))), Poll::Ready(None));
        assert_eq!(summaries(&answers), ["outage: reset; reconnecting failed: refused"]);
    }
}
