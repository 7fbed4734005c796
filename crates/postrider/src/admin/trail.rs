//! Traces an event to every subscription and endpoint.
//!
//! A fan-out records only the jobs that it creates. The reason for a missing job is reconstructed
//! on demand from the history of settings, so explaining costs the fan-out nothing.

#[cfg(feature = "webhook")]
pub(super) mod endpoint;
mod reasons;

use super::Admin;
use crate::model::event::{EventDetail, EventRef, EventState};
use crate::model::trail::{EventOutcome, EventTrail, Recipient};
use crate::store::trail::Candidate;
use crate::{Error, Event};
use reasons::{Fanout, WebhookStage};

/// The maximum number of subscriptions, and of endpoints, in a trail.
const LISTED_MAX: u16 = 500;

impl Admin {
    /// Returns what became of an event at every subscription and at every endpoint of its tenant:
    /// the job and what it waits for, or why there is none. `None` if the event does not exist.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn event_trail(&self, event: EventRef) -> Result<Option<EventTrail>, Error> {
        let Some(detail) = self.event(event).await? else { return Ok(None) };

        let mut subscriptions = Vec::new();
        let mut endpoints = Vec::new();
        let mut notes = Vec::new();
        let mut has_relay = true;
        let mut endpoints_found = 0;

        if let Some(event) = &detail.event {
            let fanout = self.fanout_of(event, &detail).await?;
            let found = self.store.trail_subscriptions(event, detail.routing_version).await?;
            subscriptions = self.recipients(&fanout, found).await?;

            let at = fanout.endpoints_chosen_at();
            let limit = i64::from(LISTED_MAX) + 1;
            let found = self.store.trail_endpoints(event, at, None, limit).await?;
            endpoints_found = found.len();
            endpoints = self.recipients(&fanout, found).await?;

            has_relay = fanout.routing.has_relay;
            if endpoints.is_empty()
                && fanout.routing.had_webhooks.is_some()
                && !fanout.routing.is_internal
            {
                notes.push(no_endpoints(&event.tenant));
            }
        }

        let all: Vec<&Recipient> = subscriptions.iter().chain(&endpoints).collect();
        let (mut outcome, mut summary) = summarize(&detail, &all, has_relay);

        let max = usize::from(LISTED_MAX);
        let mut waits = self.store.trail_waits(detail.seq, i64::from(LISTED_MAX) + 1).await?;
        count_waits(waits.len(), &mut outcome, &mut summary);
        if waits.len() > max {
            waits.truncate(max);
            notes.push(format!("only {max} of the waits that it ended are listed"));
        }

        let is_complete = subscriptions.len() <= max && endpoints_found <= max;
        if subscriptions.len() > max {
            notes.push(format!("only {max} of {} subscriptions are listed", subscriptions.len()));
        }
        if endpoints_found > max {
            outcome = outcome.min(EventOutcome::Unknown);
            notes.push(format!(
                "the tenant has more than {max} endpoints, so not all were checked; search an \
                 endpoint's deliveries for this event"
            ));
        }

        subscriptions.truncate(max);
        endpoints.truncate(max);
        self.add_waiting(&mut subscriptions).await?;
        self.add_waiting(&mut endpoints).await?;
        Ok(Some(EventTrail {
            detail,
            outcome,
            summary,
            subscriptions,
            endpoints,
            waits,
            is_complete,
            notes,
        }))
    }

    /// Loads the facts about both stages of an event's fan-out.
    async fn fanout_of<'a>(
        &self,
        event: &'a Event,
        detail: &'a EventDetail,
    ) -> Result<Fanout<'a>, Error> {
        let routing = self.store.trail_routing(event, detail).await?;
        let Some(job) = detail.jobs.iter().find(|job| job.subscription == "webhook.fanout") else {
            return Ok(Fanout { event, detail, routing, stage: WebhookStage::None });
        };

        let id = job.job_id;
        let stage = match self.store.trail_jobs(&[id]).await?.remove(&id) {
            Some(mut job) => {
                if job.finished_at.is_none() {
                    job.waiting = self.waiting(&[id]).await?.remove(&id);
                }
                WebhookStage::Job(job)
            }
            None => WebhookStage::Expired,
        };
        Ok(Fanout { event, detail, routing, stage })
    }

    /// Gives each candidate its job or an explanation, and puts the most serious outcomes first.
    async fn recipients(
        &self,
        fanout: &Fanout<'_>,
        candidates: Vec<Candidate>,
    ) -> Result<Vec<Recipient>, Error> {
        let ids: Vec<i64> = candidates.iter().filter_map(|candidate| candidate.job_id).collect();
        let mut jobs = self.store.trail_jobs(&ids).await?;
        let mut recipients = Vec::with_capacity(candidates.len());

        for candidate in candidates {
            let job = candidate.job_id.and_then(|id| jobs.remove(&id));
            let why = job.is_none().then(|| fanout.explain(&candidate));
            let Candidate { name, endpoint_id, is_deleted, coalesced_into, replay_id, .. } =
                candidate;
            recipients.push(Recipient {
                name,
                endpoint_id,
                is_deleted,
                job,
                coalesced_into,
                replay_id,
                why,
            });
        }

        recipients.retain(|one| !one.is_deleted || one.outcome() != EventOutcome::NotSent);
        recipients.sort_by_key(|one| (one.outcome(), one.is_unrelated()));
        Ok(recipients)
    }

    /// Adds what each pending job is waiting for.
    async fn add_waiting(&self, recipients: &mut [Recipient]) -> Result<(), Error> {
        let ids: Vec<i64> = recipients
            .iter()
            .filter_map(|one| one.job.as_ref().filter(|job| job.finished_at.is_none()))
            .map(|job| job.id)
            .collect();

        let mut waiting = self.waiting(&ids).await?;
        for job in recipients.iter_mut().filter_map(|one| one.job.as_mut()) {
            job.waiting = waiting.remove(&job.id);
        }
        Ok(())
    }
}

fn no_endpoints(tenant: &str) -> String {
    let rule = "endpoints receive only their own tenant's events";
    match tenant {
        "" => format!("{rule}, and this event has no tenant"),
        _ => format!("{rule}, and `{tenant}` has no endpoints"),
    }
}

/// Returns the event's overall outcome, and a description of it.
fn summarize(
    detail: &EventDetail,
    recipients: &[&Recipient],
    has_relay: bool,
) -> (EventOutcome, String) {
    let is_behind = detail.failure.as_ref().is_some_and(|failure| failure.retry_at.is_none());
    let (outcome, text) = match detail.state {
        EventState::FannedOut => return count_states(recipients),
        EventState::Skipped => (EventOutcome::NotSent, "an operator skipped the event"),
        EventState::Poisoned => {
            (EventOutcome::Failed, "the fan-out is no longer retried; requeue or skip the event")
        }
        EventState::Failing if is_behind => (
            EventOutcome::InProgress,
            "waiting behind an earlier event with the same key, whose fan-out failed",
        ),
        _ if !has_relay => (
            EventOutcome::InProgress,
            "waiting for fan-out, but no relay is running; start `postrider serve` or an engine",
        ),
        EventState::Failing => (EventOutcome::Retrying, "the fan-out failed and will be retried"),
        EventState::Owed => (EventOutcome::InProgress, "waiting for a relay to create its jobs"),
    };
    (outcome, text.to_owned())
}

/// Counts the waits that an event has ended among its recipients.
fn count_waits(waits: usize, outcome: &mut EventOutcome, summary: &mut String) {
    let ended = match waits {
        0 => return,
        1 => "1 wait ended".to_owned(),
        _ if waits > usize::from(LISTED_MAX) => format!("over {LISTED_MAX} waits ended"),
        _ => format!("{waits} waits ended"),
    };

    if *outcome == EventOutcome::NotSent {
        *outcome = EventOutcome::Completed;
        *summary = ended;
    } else {
        *summary = format!("{summary}, {ended}");
    }
}

/// Counts the recipients by state, as in `1 discarded, 2 completed`.
fn count_states(recipients: &[&Recipient]) -> (EventOutcome, String) {
    const STATES: [&str; 11] = [
        "discarded",
        "retryable",
        "running",
        "pending",
        "scheduled",
        "waiting",
        "cancelled",
        "completed",
        "expired",
        "unknown",
        "not sent",
    ];

    let outcome = recipients.iter().map(|one| one.outcome()).min().unwrap_or(EventOutcome::NotSent);
    if outcome == EventOutcome::NotSent {
        return (outcome, "no subscription or endpoint received this event".to_owned());
    }

    let counts = STATES.into_iter().filter_map(|state| {
        let count =
            recipients.iter().filter(|one| one.state() == state && !one.is_unrelated()).count();
        (count > 0).then(|| format!("{count} {state}"))
    });
    (outcome, counts.collect::<Vec<_>>().join(", "))
}
