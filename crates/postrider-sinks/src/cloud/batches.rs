//! The sink for a cloud service: sends a batch in rounds of concurrent requests.
//!
//! After an event fails, the later events with its key are not sent, and use no attempt. A request
//! that is refused as a whole is sent again message by message, to find the one at fault. An outage
//! ends the batch.

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use postrider_core::{Answers, BoxFuture, HandlerError, Outcome, Outgoing, Sink};

use super::plan::{self, Item};
use super::{Cause, Failure, Service};

/// Delivers batches to a service.
pub(crate) struct Batches<S>(pub(crate) S);

/// The state of one batch.
struct Progress<'a> {
    answers: &'a Answers,
    /// The messages that are still to be sent, in order at the start of each round.
    waiting: Vec<Item<'a>>,
    has_one_destination: bool,
    outage: Option<Failure>,
}

impl<S: Service> Batches<S> {
    async fn send(&self, credentials: &S::Credentials, batch: &[Outgoing], answers: &Answers) {
        let service = &self.0;
        let rules = self.0.rules();
        let prepared: Vec<_> = batch.iter().map(|outgoing| service.prepare(outgoing)).collect();

        let has_one_destination = rules.has_one_destination;
        let mut progress =
            Progress { answers, waiting: Vec::new(), has_one_destination, outage: None };

        for (index, (prepared, outgoing)) in prepared.iter().zip(batch).enumerate() {
            match prepared {
                Ok(prepared) => progress.waiting.push(Item {
                    index,
                    destination: &prepared.destination,
                    key: &outgoing.event.key,
                    bytes: prepared.bytes,
                    is_alone: false,
                }),
                Err(problem) => answers.set(index, Outcome::Discard(problem.clone())),
            }
        }

        while !progress.waiting.is_empty() && progress.outage.is_none() {
            let mut requests = FuturesUnordered::new();
            for items in plan::round(&mut progress.waiting, rules) {
                let sendable = items.iter().flat_map(|item| &prepared[item.index]);
                let messages: Vec<&S::Message> = sendable.map(|one| &one.message).collect();
                requests.push(async move {
                    let results = service.send(credentials, items[0].destination, &messages).await;
                    (items, results)
                });
            }

            while let Some((items, results)) = requests.next().await {
                progress.record(items, results);
            }
            progress.waiting.sort_by_key(|item| item.index);
        }

        if let Some(outage) = progress.outage {
            answers.unreachable_all(self.noted(outage));
        }
    }

    /// Returns the text of a failure. After a refused login, the credentials are loaded anew.
    fn noted(&self, failure: Failure) -> String {
        if failure.cause == Cause::Login {
            self.0.forget_credentials();
        }
        failure.text
    }
}

impl<'a> Progress<'a> {
    /// Records the response to one request.
    fn record(&mut self, items: Vec<Item<'a>>, results: Result<Vec<Result<(), Failure>>, Failure>) {
        let results = match results {
            Ok(results) => results,
            Err(Failure { cause: Cause::Permanent | Cause::Other, .. }) if items.len() > 1 => {
                self.waiting.extend(items.into_iter().map(|item| Item { is_alone: true, ..item }));
                return;
            }
            Err(failure) => vec![Err(failure); items.len()],
        };

        for (item, result) in items.into_iter().zip(results) {
            match result {
                Ok(()) => self.answers.set(item.index, Outcome::Done(None)),
                Err(failure) => self.fail(item, failure),
            }
        }
    }

    fn fail(&mut self, item: Item<'a>, failure: Failure) {
        let cause = match failure.cause {
            // No event can be sent, so this counts as an outage, which ends soon after the
            // permission is granted.
            Cause::Denied if self.has_one_destination => Cause::Outage,
            cause => cause,
        };

        match cause {
            Cause::Outage | Cause::Login => self.outage = Some(failure),
            Cause::Permanent => self.answers.set(item.index, Outcome::Discard(failure.text)),
            Cause::Denied | Cause::Missing => {
                self.give_up_waiting(&failure.text, |other| other.destination == item.destination);
                self.answers.unreachable(item.index, failure.text);
            }
            Cause::Other => {
                let reason = format!("an earlier event with its key failed: {}", failure.text);
                let lane = (item.destination, item.key);
                self.give_up_waiting(&reason, |other| (other.destination, other.key) == lane);
                self.answers.set(item.index, Outcome::Retry(failure.text));
            }
        }
    }

    /// Gives up on some waiting messages, without using their attempts.
    fn give_up_waiting(&mut self, reason: &str, is_affected: impl Fn(&Item<'a>) -> bool) {
        for item in self.waiting.extract_if(.., |item| is_affected(item)) {
            self.answers.unreachable(item.index, reason);
        }
    }
}

impl<S: Service> Sink for Batches<S> {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let Some(credentials) = answers.connected(self.0.credentials()).await else { return };
            self.send(&credentials, batch, answers).await;
        })
    }

    fn unchecked(&self) -> Option<&'static str> {
        self.0.unchecked()
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async move {
            let credentials = self.0.credentials().await?;
            self.0.check(&credentials).await.map_err(|failure| self.noted(failure).into())
        })
    }
}
