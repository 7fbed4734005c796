//! Delivers: one signed request for each attempt, and what follows from its answer.
//!
//! How it fails: every end is an outcome of the attempt, with a report of what was sent and what
//! came back. Invariants: nothing is sent to an endpoint that is disabled or deleted; endpoints
//! that fail take at most half of the places of a process, so that the first attempts of others are
//! not kept waiting.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use postrider_core::Outcome;
use tokio::sync::Semaphore;

use super::loader::{Known, Loader};
use crate::Error;
use crate::engine::{Delivery, Handler};
use crate::store::Store;
use crate::webhook::health::{FAILURES_TO_HOLD, HOLD, SLOW_DOWN};
use crate::webhook::verdict::{RETRY_AFTER_MAX, Verdict, judge};
use crate::webhook::{Content, Loaded, Webhooks};

/// How soon a delivery comes back that found no place, or no database.
const AGAIN: Duration = Duration::from_secs(5);
/// For how long a receiver may put a delivery off without using an attempt: as long as all attempts
/// of the schedule take.
const PUT_OFF_MAX: Duration = Duration::from_secs(128 * 60 * 60);

/// What delivers in one process.
pub(crate) struct Deliverer {
    store: Store,
    webhooks: Webhooks,
    loader: Arc<Loader>,
    places_of_failing: Semaphore,
}

impl Deliverer {
    /// A handler that delivers; the process runs up to `places` at once.
    pub(crate) fn handler(store: Store, webhooks: Webhooks, places: usize) -> Handler {
        let loader = Loader::new(store.clone(), webhooks.clone());
        let places_of_failing = Semaphore::new((places / 2).max(1));
        let this = Arc::new(Self { store, webhooks, loader, places_of_failing });
        Handler::plain(move |delivery| {
            let this = Arc::clone(&this);
            async move { this.deliver(delivery).await }
        })
    }

    async fn deliver(&self, delivery: Delivery) -> Outcome {
        let Some(id) = delivery.background.key.as_deref().and_then(|key| key.parse().ok()) else {
            return Outcome::Discard("the job names no endpoint".into());
        };
        let endpoint = match self.loader.load(id).await {
            Ok(Known::Ready(endpoint)) => endpoint,
            Ok(Known::Closed(error)) => return self.put_off(&delivery, id, &error).await,
            Ok(Known::Gone) => return Outcome::Discard("the endpoint was deleted".into()),
            Err(error) => {
                tracing::warn!(endpoint = id, %error, "an endpoint was not read");
                return Outcome::Snooze(AGAIN);
            }
        };
        if let Some(reason) = &endpoint.disabled_reason {
            return Outcome::Discard(format!("the endpoint is disabled: {reason}"));
        }
        let _place = match endpoint.is_failing.then(|| self.places_of_failing.try_acquire()) {
            Some(Err(_)) => return Outcome::Snooze(AGAIN),
            place => place,
        };
        self.send(&delivery, &endpoint).await
    }

    /// Puts a delivery off whose endpoint cannot be called, because its secret does not open. That
    /// is a failure of the endpoint, or nobody would see it, and no attempt, since nothing was
    /// sent.
    async fn put_off(&self, delivery: &Delivery, id: i64, error: &Error) -> Outcome {
        tracing::warn!(endpoint = id, %error, "an endpoint cannot be called");
        let (kind, error) = (delivery.background.subscription_id, format!("not sent: {error}"));
        match self.failed(kind, id, &error, SLOW_DOWN).await {
            Ok(true) => Outcome::Discard(error),
            Ok(false) => Outcome::Snooze(AGAIN),
            Err(error) => {
                tracing::warn!(endpoint = id, %error, "the state of an endpoint was not noted");
                Outcome::Snooze(AGAIN)
            }
        }
    }

    async fn send(&self, delivery: &Delivery, endpoint: &Loaded) -> Outcome {
        let envelopes = &self.webhooks.envelopes;
        let (format, is_replay) = (endpoint.format, delivery.is_replay);
        let content = Content::of(&delivery.event, format, envelopes, is_replay);
        let sent = self.webhooks.send(endpoint, &content).await;
        // The longest that the schedule may say: a receiver that asks for less gets the schedule.
        let scheduled =
            delivery.background.terms.backoff.delay(delivery.background.tries.step, 1.0);
        let permanent = &endpoint.permanent_statuses;
        let verdict = judge(&sent.called, permanent, scheduled, SystemTime::now());
        let is_over = self.note(delivery, endpoint, &verdict).await.unwrap_or_else(|error| {
            let endpoint = endpoint.id;
            tracing::warn!(endpoint, %error, "the state of an endpoint was not noted");
            false
        });
        let outcome = match verdict {
            // There is no other time for an endpoint that gets nothing more.
            Verdict::Again(error)
            | Verdict::Slower(error)
            | Verdict::Unreached(_, error)
            | Verdict::After(_, error)
                if is_over =>
            {
                Outcome::Discard(error)
            }
            Verdict::Delivered => return Outcome::Done(sent.report),
            Verdict::Again(error) | Verdict::Slower(error) => Outcome::Retry(error),
            Verdict::Unreached(wait, error) => {
                // Nobody else says so of this attempt.
                let _ = delivery.background.unreached.set(wait);
                Outcome::Retry(error)
            }
            Verdict::After(wait, error) => self.later(delivery, wait, error).await,
            Verdict::Never { error, .. } => Outcome::Discard(error),
        };
        if let Some(report) = sent.report {
            // Nobody else reports on this attempt.
            let _ = delivery.background.report.set(report);
        }
        outcome
    }

    /// What becomes of a delivery that its receiver puts off for `wait`. It uses no attempt, but
    /// the wait is no shorter than if it had, and after as long as the schedule takes it does use
    /// one: an event that a receiver never takes must not come for ever.
    async fn later(&self, delivery: &Delivery, wait: Duration, error: String) -> Outcome {
        let found = self.store.delivery_put_off(delivery.lease.job_id).await;
        let (age, times) = found.unwrap_or_else(|error| {
            tracing::warn!(%error, "how often a delivery was put off is not known");
            (Duration::ZERO, 0)
        });
        if age >= PUT_OFF_MAX {
            return Outcome::Retry(error);
        }
        let (backoff, tries) = (&delivery.background.terms.backoff, delivery.background.tries);
        let scheduled = backoff.delay(tries.step.saturating_add(times), 1.0);
        Outcome::Snooze(wait.max(scheduled).min(RETRY_AFTER_MAX))
    }

    /// Keeps the books on how the endpoint does. Returns whether it gets nothing more.
    async fn note(
        &self,
        delivery: &Delivery,
        endpoint: &Loaded,
        verdict: &Verdict,
    ) -> Result<bool, Error> {
        let (kind, id) = (delivery.background.subscription_id, endpoint.id);
        let (error, pause) = match verdict {
            Verdict::Delivered => {
                if endpoint.is_failing {
                    self.store.endpoint_is_well(kind, id).await?;
                }
                return Ok(false);
            }
            Verdict::Never { error, gone: true } => {
                return self.store.give_endpoint_up(id, error).await;
            }
            Verdict::After(wait, error) | Verdict::Unreached(wait, error) => (error, *wait),
            Verdict::Slower(error) => (error, SLOW_DOWN),
            Verdict::Again(error) | Verdict::Never { error, .. } => (error, Duration::ZERO),
        };
        self.failed(kind, id, error, pause).await
    }

    /// Notes that an endpoint failed, and leaves it alone for `pause`, or for longer when it fails
    /// again and again. Returns whether it gets nothing more.
    async fn failed(
        &self,
        kind: i32,
        id: i64,
        error: &str,
        pause: Duration,
    ) -> Result<bool, Error> {
        let Some(failures) = self.store.endpoint_failed(id, error).await? else {
            // It was disabled or deleted meanwhile.
            return Ok(true);
        };
        let pause = if failures.count < FAILURES_TO_HOLD { pause } else { pause.max(HOLD) };
        if !pause.is_zero() {
            self.store.hold_endpoint(kind, id, error, failures.now + pause).await?;
        }
        self.store.judge_endpoint(&failures).await
    }
}
