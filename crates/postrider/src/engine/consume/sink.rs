//! The consumer that gives events to a broker's [`Sink`].
//!
//! Sinks answer per event, so a timeout or panic retries only the unanswered events. No database
//! connection is held during a delivery, and the secrets of the settings are removed from errors.

use std::sync::Arc;
use std::time::Duration;

use postrider_core::{
    Answer, Answers, BoxFuture, Event, Outcome, Settings, Sink, TOMBSTONE_HEADER,
};

use super::call::{CallContext, CallExit, CallResult};
use super::consumer::{Consumer, JobInput};
use crate::engine::settle::{AttemptEnd, Unreached};

/// An open sink, with the settings that opened it.
pub(super) struct SinkConsumer {
    pub(super) sink: Arc<dyn Sink>,
    pub(super) settings: Settings,
    /// Whether the subscription gets the events of only one tenant.
    pub(super) has_tenant: bool,
}

impl Consumer for SinkConsumer {
    fn consume(
        self: Arc<Self>,
        jobs: Vec<JobInput>,
        context: Arc<CallContext>,
    ) -> BoxFuture<'static, CallResult> {
        Box::pin(async move {
            let has_series = jobs.iter().any(|job| job.series.is_some());
            let mut events = Vec::with_capacity(jobs.len());
            let mut ends = Vec::with_capacity(jobs.len());
            for job in jobs {
                match job.into_outgoing() {
                    Ok(mut outgoing) => {
                        if self.has_tenant {
                            delete_row_that_left(&mut outgoing.event);
                        }
                        events.push(outgoing);
                        ends.push(None);
                    }
                    Err(error) => ends.push(Some(AttemptEnd::Outcome(Outcome::Discard(error)))),
                }
            }

            let call = Arc::clone(&context);
            let answers = Answers::new(events.len()).under_lease(move || !call.has_lease_ended());
            let mut delivery = OpenDelivery { answers, ends, context, settings: &self.settings };
            match (events.is_empty(), has_series && self.takes_series()) {
                (true, _) => {}
                (false, true) => self.sink.deliver_runs(&events, &delivery.answers).await,
                (false, false) => self.sink.deliver(&events, &delivery.answers).await,
            }
            delivery.take_result()
        })
    }

    fn sends(&self) -> bool {
        true
    }

    fn takes_series(&self) -> bool {
        self.sink.takes_runs()
    }

    fn series_batch_max(&self) -> Option<usize> {
        self.sink.runs_batch_max().filter(|most| *most > 0 && self.takes_series())
    }

    fn is_portable(&self) -> bool {
        self.sink.is_portable()
    }

    fn is_reachable(&self) -> BoxFuture<'_, bool> {
        Box::pin(async { self.sink.check().await.is_ok() })
    }

    fn explain(&self, exit: &CallExit) -> String {
        match exit {
            CallExit::TimedOut(limit) => format!("no response within {} ms", limit.as_millis()),
            CallExit::Panicked(_) => "the sink panicked".to_owned(),
            _ => "the sink returned no result".to_owned(),
        }
    }
}

/// Marks a watched row as deleted if it has gone to another tenant. The sink would otherwise count
/// on the row's update to replace it, which a subscription of the old tenant never gets.
fn delete_row_that_left(event: &mut Event) {
    if let Some(changed) = event.headers.get_mut(TOMBSTONE_HEADER)
        && changed.split(',').any(|field| field == "tenant")
    {
        "deleted".clone_into(changed);
    }
}

/// Events that the sink is delivering. If the call is aborted or panics, dropping this saves the
/// answers that the sink has given so far.
struct OpenDelivery<'a> {
    answers: Answers,
    /// An entry for each job of the call: `None` for those whose events the sink got, in order.
    /// Empty once the result was taken.
    ends: Vec<Option<AttemptEnd>>,
    context: Arc<CallContext>,
    settings: &'a Settings,
}

impl OpenDelivery<'_> {
    fn take_result(&mut self) -> CallResult {
        let mut ends = std::mem::take(&mut self.ends);
        let of_sent = ends.iter_mut().filter(|end| end.is_none());
        for (end, answer) in of_sent.zip(self.answers.take_answers()) {
            *end = answer.and_then(|answer| self.end_of(answer));
        }
        CallResult::of_each(ends)
    }

    fn end_of(&self, answer: Answer) -> Option<AttemptEnd> {
        let scrub = |error: String| self.settings.scrub(&error);

        Some(match answer {
            Answer::Outcome(outcome) => AttemptEnd::Outcome(match outcome {
                Outcome::Retry(error) => Outcome::Retry(scrub(error)),
                Outcome::Discard(error) => Outcome::Discard(scrub(error)),
                outcome => outcome,
            }),
            Answer::Unreachable { error, is_outage: true, .. } => {
                AttemptEnd::Unreached(Unreached::outage(scrub(error)))
            }
            Answer::Unreachable { error, .. } => {
                AttemptEnd::Unreached(Unreached::by_policy(scrub(error), Duration::ZERO))
            }
            Answer::Duplicate => AttemptEnd::Duplicate,
            // An answer variant from a later release counts as no answer.
            _ => return None,
        })
    }
}

impl Drop for OpenDelivery<'_> {
    fn drop(&mut self) {
        if !self.ends.is_empty() {
            let result = self.take_result();
            self.context.save(|saved| *saved = result);
        }
    }
}
