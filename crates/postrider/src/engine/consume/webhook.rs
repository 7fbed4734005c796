//! The consumer that sends one signed request per attempt and acts on the response.
//!
//! A delivery is a job of the kind `webhook.delivery`, keyed by its endpoint. The endpoint's lane
//! enforces concurrency, rate and the pause after failures. The report of request and response
//! becomes the job's output on success and is stored with the attempt otherwise, so a successful
//! delivery needs no extra row.
//!
//! Nothing is sent to a disabled or deleted endpoint. Failing endpoints get at most half of the
//! process's slots, so they cannot delay healthy endpoints.

mod loader;

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use postrider_core::{BoxFuture, Outcome};
use postrider_http_client::FailureKind;
use tokio::sync::{Semaphore, SemaphorePermit};

use self::loader::{Loader, Lookup};
use super::call::{CallContext, CallResult};
use super::consumer::{Consumer, JobInput};
use crate::Error;
use crate::engine::settle::{AttemptEnd, Unreached};
use crate::store::{JobPayload, Store};
use crate::webhook::health::{FAILURES_TO_HOLD, HOLD, SLOW_DOWN};
use crate::webhook::verdict::{RETRY_AFTER_MAX, Verdict, has_retry_after, judge};
use crate::webhook::{Content, Loaded, Sent, Webhooks};

/// The delay for a delivery that found no free slot or could not reach the database.
const AGAIN: Duration = Duration::from_secs(5);
/// How long a receiver may postpone a delivery without using attempts: the whole retry schedule.
const PUT_OFF_MAX: Duration = Duration::from_secs(128 * 60 * 60);

/// Sends the webhooks of a process.
pub(crate) struct WebhookConsumer {
    store: Store,
    webhooks: Webhooks,
    loader: Arc<Loader>,
    slots_of_failing: Semaphore,
}

impl Consumer for WebhookConsumer {
    fn consume(
        self: Arc<Self>,
        mut jobs: Vec<JobInput>,
        _: Arc<CallContext>,
    ) -> BoxFuture<'static, CallResult> {
        Box::pin(async move {
            let Some(delivery) = jobs.first_mut() else { return CallResult::default() };
            delivery.mark_database();

            match self.admit(delivery).await {
                Ok((endpoint, _slot)) => self.send(delivery, &endpoint).await,
                Err(end) => CallResult::of(end),
            }
        })
    }

    fn sends(&self) -> bool {
        true
    }
}

impl WebhookConsumer {
    /// Creates the consumer for a process that runs up to `slots` deliveries at once.
    pub(crate) fn new(store: Store, webhooks: Webhooks, slots: usize) -> Self {
        let loader = Loader::new(store.clone(), webhooks.clone());
        Self { store, webhooks, loader, slots_of_failing: Semaphore::new((slots / 2).max(1)) }
    }

    /// Loads the endpoint, with a slot if it is failing. Otherwise says why nothing is sent.
    async fn admit(
        &self,
        delivery: &JobInput,
    ) -> Result<(Arc<Loaded>, Option<SemaphorePermit<'_>>), AttemptEnd> {
        let Some(id) = delivery.key.as_deref().and_then(|key| key.parse().ok()) else {
            return Err(AttemptEnd::Outcome(Outcome::Discard("the job has no endpoint".into())));
        };

        let endpoint = match self.loader.load(id).await {
            Ok(Lookup::Ready(endpoint)) => endpoint,
            Ok(Lookup::Closed(error)) => {
                return Err(AttemptEnd::Outcome(
                    Box::pin(self.put_off(delivery, id, &error)).await,
                ));
            }
            Ok(Lookup::Gone) => {
                let error = "the endpoint was deleted".to_owned();
                return Err(AttemptEnd::Unwanted { error, reason: crate::EndReason::Deleted });
            }
            Err(error) => {
                crate::log_rarely!(
                    warn, cause = error,
                    endpoint = id, %error, "could not load an endpoint"
                );
                return Err(AttemptEnd::Outcome(Outcome::Snooze(AGAIN)));
            }
        };

        if let Some(reason) = &endpoint.disabled_reason {
            let error = format!("the endpoint is disabled: {reason}");
            return Err(AttemptEnd::Unwanted { error, reason: crate::EndReason::Disabled });
        }
        let slot = endpoint.is_failing.then(|| self.slots_of_failing.try_acquire()).transpose();
        Ok((endpoint, slot.map_err(|_| AttemptEnd::Outcome(Outcome::Snooze(AGAIN)))?))
    }

    /// Postpones a delivery whose endpoint's secret cannot be decrypted. This counts as an endpoint
    /// failure, to make it visible, but not as an attempt, because nothing was sent.
    async fn put_off(&self, delivery: &JobInput, id: i64, error: &Error) -> Outcome {
        crate::log_rarely!(
            warn, cause = format!("{id} {error}"),
            endpoint = id, %error, "an endpoint cannot be called"
        );
        let kind = delivery.subscription_id;
        let error = format!("not sent: {error}");

        match self.failed(kind, id, &error, SLOW_DOWN, false).await {
            Ok(true) => Outcome::Discard(error),
            Ok(false) => Outcome::Snooze(AGAIN),
            Err(error) => {
                crate::log_rarely!(
                    warn, cause = error,
                    endpoint = id, %error, "could not update an endpoint's health"
                );
                Outcome::Snooze(AGAIN)
            }
        }
    }

    async fn send(&self, delivery: &JobInput, endpoint: &Loaded) -> CallResult {
        let JobPayload::Event(event) = &delivery.payload else {
            return ended(Outcome::Discard("the job has no event to send".into()));
        };

        let envelopes = &self.webhooks.envelopes;
        let format = (!endpoint.style.omits_envelope).then_some(endpoint.format);
        let content = Content::of(event, format, envelopes, delivery.is_replay);
        let sent = self.webhooks.send(endpoint, &content).await;

        // The scheduled delay with maximum jitter, which overrides a shorter requested delay.
        let scheduled = delivery.policy.backoff.delay(delivery.step, 1.0);
        let permanent = &endpoint.permanent_statuses;
        let verdict = judge(&sent.called, permanent, scheduled, SystemTime::now());
        if matches!(verdict, Verdict::Delivered) && !endpoint.is_failing {
            return ended(Outcome::Done(sent.report));
        }

        // Boxed, so that the usual delivery does not allocate and copy room for database calls.
        Box::pin(self.react(delivery, endpoint, sent, verdict)).await
    }

    /// Handles a failure, or the first success after failures.
    async fn react(
        &self,
        delivery: &JobInput,
        endpoint: &Loaded,
        sent: Sent,
        verdict: Verdict,
    ) -> CallResult {
        let is_requested = has_retry_after(&sent.called, SystemTime::now());
        let noted = self.note(delivery, endpoint, &verdict, is_requested).await;
        let is_endpoint_gone = noted.unwrap_or_else(|error| {
            let endpoint = endpoint.id;
            crate::log_rarely!(
                warn, cause = error,
                endpoint, %error, "could not update an endpoint's health"
            );
            false
        });

        let outcome = match verdict {
            // A disabled or deleted endpoint gets no retry.
            Verdict::Retry(error)
            | Verdict::Overloaded(error)
            | Verdict::Unreachable(_, error)
            | Verdict::After(_, error)
                if is_endpoint_gone =>
            {
                Outcome::Discard(error)
            }
            Verdict::Delivered => return ended(Outcome::Done(sent.report)),
            Verdict::Retry(error) | Verdict::Overloaded(error) => Outcome::Retry(error),
            Verdict::Unreachable(wait, error) => {
                let end = AttemptEnd::Unreached(Unreached::by_policy(error, wait));
                return CallResult::of(end).with_report(sent.report);
            }
            Verdict::After(wait, error) => self.later(delivery, wait, error).await,
            Verdict::Never { error, .. } => Outcome::Discard(error),
        };

        let mut result = ended(outcome).with_report(sent.report);
        result.has_timed_out =
            sent.called.is_err_and(|failure| failure.kind() == FailureKind::TimedOut);
        result
    }

    /// Handles a receiver's request to retry after `wait`. The delay is at least the scheduled
    /// backoff. No attempt is used until [`PUT_OFF_MAX`], after which attempts count again so that
    /// the delivery eventually ends.
    async fn later(&self, delivery: &JobInput, wait: Duration, error: String) -> Outcome {
        let found = self.store.delivery_put_off(delivery.lease.job_id).await;
        let (age, times) = found.unwrap_or_else(|error| {
            crate::log_rarely!(
                warn, cause = error,
                %error, "could not read how often a delivery was postponed"
            );
            (Duration::ZERO, 0)
        });
        if age >= PUT_OFF_MAX {
            return Outcome::Retry(error);
        }

        let scheduled = delivery.policy.backoff.delay(delivery.step.saturating_add(times), 1.0);
        Outcome::Snooze(wait.max(scheduled).min(RETRY_AFTER_MAX))
    }

    /// Updates the endpoint's health. Returns whether the endpoint is now disabled or deleted.
    async fn note(
        &self,
        delivery: &JobInput,
        endpoint: &Loaded,
        verdict: &Verdict,
        is_requested: bool,
    ) -> Result<bool, Error> {
        let kind = delivery.subscription_id;
        let id = endpoint.id;
        let (error, pause) = match verdict {
            Verdict::Delivered => {
                self.store.endpoint_recovered(kind, id).await?;
                return Ok(false);
            }
            Verdict::Never { error, gone: true } => {
                return self.store.give_endpoint_up(id, error).await;
            }
            Verdict::After(wait, error) | Verdict::Unreachable(wait, error) => (error, *wait),
            Verdict::Overloaded(error) => (error, SLOW_DOWN),
            Verdict::Retry(error) | Verdict::Never { error, .. } => (error, Duration::ZERO),
        };
        self.failed(kind, id, error, pause, is_requested).await
    }

    /// Records a failure and holds the endpoint for `pause`, or longer after repeated failures.
    /// `is_requested` says that the receiver asked for the pause with `Retry-After`.
    /// Returns whether the endpoint is now disabled or deleted.
    async fn failed(
        &self,
        kind: i32,
        id: i64,
        error: &str,
        pause: Duration,
        is_requested: bool,
    ) -> Result<bool, Error> {
        let Some(failures) = self.store.endpoint_failed(id, error).await? else {
            // The endpoint was disabled or deleted meanwhile.
            return Ok(true);
        };

        let hold = if failures.count < FAILURES_TO_HOLD { pause } else { pause.max(HOLD) };
        if !hold.is_zero() {
            let is_requested = is_requested && hold == pause;
            let ending = if is_requested { " with Retry-After" } else { "" };
            let reason = format!("{error}{ending}");
            self.store.hold_endpoint(kind, id, &reason, is_requested, failures.now + hold).await?;
        }
        self.store.judge_endpoint(&failures).await
    }
}

fn ended(outcome: Outcome) -> CallResult {
    CallResult::of(AttemptEnd::Outcome(outcome))
}
