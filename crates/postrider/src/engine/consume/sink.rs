//! The consumer that gives batches of events to a broker's [`Sink`].
//!
//! Sinks answer per event, so a timeout or panic retries only the unanswered events. No database
//! connection is held during a delivery, and no error leaves with a secret of the settings in it.

use std::sync::Arc;

use postrider_core::{Answer, Answers, BoxFuture, Outcome, Settings, Sink};

use super::consumer::{Attempt, Consumer, Input, Silence};
use crate::engine::settle::{End, Unreached};

/// An open sink, with the settings that opened it.
pub(super) struct Broker {
    pub(super) sink: Arc<dyn Sink>,
    pub(super) settings: Settings,
}

impl Consumer for Broker {
    fn consume(self: Arc<Self>, jobs: Vec<Input>, attempt: Arc<Attempt>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let mut batch = Vec::new();
            let mut indexes = Vec::new();
            for (index, job) in jobs.into_iter().enumerate() {
                match job.into_outgoing() {
                    Ok(outgoing) => {
                        batch.push(outgoing);
                        indexes.push(index);
                    }
                    Err(error) => attempt.set(index, End::Outcome(Outcome::Discard(error))),
                }
            }
            let answers = Answers::new(batch.len());
            let forward = Forward { answers, indexes, attempt, settings: &self.settings };
            if !batch.is_empty() {
                self.sink.deliver(&batch, &forward.answers).await;
            }
        })
    }

    fn explain(&self, silence: &Silence) -> String {
        match silence {
            Silence::Timeout(limit) => format!("no response within {} ms", limit.as_millis()),
            Silence::Panic(_) => "the sink panicked".to_owned(),
            Silence::Return => "the sink returned no result".to_owned(),
        }
    }
}

/// Reports a sink's answers when its delivery ends, in whatever way.
struct Forward<'a> {
    answers: Answers,
    /// The position in the attempt of each event of the batch.
    indexes: Vec<usize>,
    attempt: Arc<Attempt>,
    settings: &'a Settings,
}

impl Drop for Forward<'_> {
    fn drop(&mut self) {
        let scrub = |error: String| self.settings.scrub(&error);
        for (index, answer) in self.indexes.iter().zip(self.answers.take_answers()) {
            let end = match answer {
                Some(Answer::Outcome(outcome)) => End::Outcome(match outcome {
                    Outcome::Retry(error) => Outcome::Retry(scrub(error)),
                    Outcome::Discard(error) => Outcome::Discard(scrub(error)),
                    outcome => outcome,
                }),
                Some(Answer::Unreachable { error, is_outage, .. }) => {
                    End::Unreached(match is_outage {
                        true => Unreached::outage(scrub(error)),
                        false => Unreached::by_policy(scrub(error), std::time::Duration::ZERO),
                    })
                }
                Some(Answer::Duplicate) => End::Duplicate,
                // An answer variant from a later version counts as no answer.
                _ => continue,
            };
            self.attempt.set(*index, end);
        }
    }
}
