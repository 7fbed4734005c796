//! Leases events and enqueued jobs to pull clients.
//!
//! Only a subscription or kind whose sink is `pull` can be pulled, or one for handlers by a worker
//! that may stand in for them, and never a reserved one. Events and jobs have separate calls, so a
//! client cannot receive work that it does not understand.

use std::collections::HashSet;
use std::time::Duration;

use postrider_core::Outcome;
use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio::time::Instant;
use uuid::Uuid;

use super::receipt::Receipt;
use super::request::{PullRequest, check};
use crate::admin::{Admin, reserved, subscriptions};
use crate::engine::claim::claimer::claim;
use crate::engine::consume::outgoing::mark_replay;
use crate::engine::settle::{AttemptEnd, AttemptResult, Decisions, Outage, write};
use crate::model::job_context::delivery_key;
use crate::model::scan_bounds::Scope;
use crate::store::{ClaimRequest, ClaimedJob, JobPayload, PullOpening, Pullable};
use crate::{Error, ErrorKind, Event, Headers, REPLAY_ID_HEADER, SinkKind, Source};

/// A pull stops adding jobs once their payloads reach this size.
const BYTES_MAX: usize = 8 * 1024 * 1024;
/// The interval while jobs must wait for running jobs before they can change lanes. It is long
/// because each check scans many jobs.
const LANE_CHANGE_INTERVAL: Duration = Duration::from_secs(2);

/// An event leased to a client.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Pulled {
    /// The receipt for acknowledging or returning the event, or extending its lease.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub receipt: Receipt,
    /// The number of this attempt, 1 for the first.
    pub attempt: i32,
    /// Whether this is a replay or a manual redelivery.
    pub is_replay: bool,
    /// The event.
    pub event: Event,
}

impl Pulled {
    /// Returns the id of the replay that this delivery belongs to. The event carries it in the
    /// header `postrider-replay-id`.
    #[must_use]
    pub fn replay_id(&self) -> Option<i64> {
        self.event.headers.get(REPLAY_ID_HEADER)?.parse().ok()
    }
}

/// An event leased to a client, with the fields that are newer than [`Pulled`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct PulledDelivery {
    /// The event and its receipt.
    pub pulled: Pulled,
    /// See [`crate::Delivery::idempotency_key`].
    pub idempotency_key: Uuid,
    /// The subscription's timeout for this attempt. The client enforces it, and the lease does not.
    pub timeout: Duration,
    /// The id of the delivery's job, which is the same for every attempt.
    pub job_id: i64,
    /// Whether the delivery has no attempt left after this one.
    pub is_last_attempt: bool,
}

/// An enqueued job leased to a client.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct PulledJob {
    /// The receipt for acknowledging or refusing the job, or extending its lease.
    #[cfg_attr(feature = "openapi", schema(value_type = String))]
    pub receipt: Receipt,
    /// The job id, which is the same for every attempt.
    pub id: i64,
    /// The job kind.
    pub kind: String,
    /// The arguments.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub arguments: Box<RawValue>,
    /// The number of this attempt, 1 for the first.
    pub attempt: i32,
    /// The owning tenant; empty in a single-tenant application.
    pub tenant: String,
    /// The key given when the job was enqueued, if any.
    pub key: Option<String>,
    /// The scheduled time, if a periodic job enqueued this job.
    #[serde(with = "time::serde::rfc3339::option")]
    pub tick_at: Option<OffsetDateTime>,
    /// When the job was enqueued.
    #[serde(with = "time::serde::rfc3339")]
    pub enqueued_at: OffsetDateTime,
    /// How long this attempt may take, in milliseconds from the pull.
    pub timeout_ms: u64,
    /// Whether the job is ordered or limited, and so must stop once its lease may have expired.
    pub is_in_lane: bool,
    /// Whether the job has no attempt left after this one.
    pub is_last_attempt: bool,
    /// The headers given when the job was enqueued.
    #[cfg_attr(feature = "openapi", schema(value_type = BTreeMap<String, String>))]
    pub headers: Headers,
    /// A key for other systems: the same for every attempt, and shared by no job of any database.
    pub idempotency_key: Uuid,
}

/// Who pulls.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Puller {
    pub(super) worker: Option<Uuid>,
    /// Whether the caller may stand in for a handler.
    pub(super) may_handle: bool,
}

/// One claim of a pull.
struct PullClaim<'a> {
    found: &'a Pullable,
    request: &'a PullRequest,
    /// The session that gets the jobs: the worker's, or one that the claim opens.
    session: Uuid,
    worker: Option<Uuid>,
}

/// The result of a pull. At most one of the lists has entries.
#[derive(Default)]
pub(super) struct LeasedJobs {
    pub(super) events: Vec<PulledDelivery>,
    pub(super) jobs: Vec<PulledJob>,
}

impl Admin {
    /// Leases due events from a subscription whose sink is `pull`.
    ///
    /// Report each event's outcome with its receipt, through [`Admin::acknowledge`],
    /// [`Admin::refuse`] or [`Admin::snooze`]. An event without an outcome comes again when its
    /// lease expires, unless you [extend](Admin::extend) that.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when a value is out of range or the subscription has another sink,
    /// [`ErrorKind::NotFound`] when the subscription does not exist.
    pub async fn pull(&self, name: &str, request: &PullRequest) -> Result<Vec<Pulled>, Error> {
        let deliveries = self.pull_deliveries(name, request).await?;
        Ok(deliveries.into_iter().map(|delivery| delivery.pulled).collect())
    }

    /// Like [`Admin::pull`], with each delivery's idempotency key and timeout.
    ///
    /// # Errors
    /// See [`Admin::pull`].
    pub async fn pull_deliveries(
        &self,
        name: &str,
        request: &PullRequest,
    ) -> Result<Vec<PulledDelivery>, Error> {
        Ok(self.lease_due(name, Source::Events, request, Puller::default()).await?.events)
    }

    /// Leases up to `request.events_max` due jobs of a kind declared with
    /// [`crate::Kind::for_pull`]. The lease ends at most five seconds after the kind's timeout.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when a value is out of range or the kind is not for pull clients,
    /// [`ErrorKind::NotFound`] when the kind does not exist.
    pub async fn pull_jobs(
        &self,
        kind: &str,
        request: &PullRequest,
    ) -> Result<Vec<PulledJob>, Error> {
        reserved::reject("kind", kind)?;
        Ok(self.lease_due(kind, Source::Enqueue, request, Puller::default()).await?.jobs)
    }

    /// Claims until something is leased or the wait is over.
    pub(super) async fn lease_due(
        &self,
        name: &str,
        source: Source,
        request: &PullRequest,
        puller: Puller,
    ) -> Result<LeasedJobs, Error> {
        check(request)?;
        let mut waiter = self.pulls.waiter(name, Instant::now() + request.wait);
        loop {
            let (found, mut again_in) = self.look(name, source, puller).await?;

            // Workers advance a pending lane change too, but none may be running.
            let is_changing_lanes = match found.lanes_change_up_to {
                Some(up_to) => !self.store.change_lanes(found.id, up_to).await?,
                None => false,
            };
            // `has_due` does not cover jobs that have just changed lanes.
            let may_have_due = found.has_due || found.lanes_change_up_to.is_some();

            if is_changing_lanes {
                let next_check = Instant::now() + LANE_CHANGE_INTERVAL;
                tokio::time::sleep_until(waiter.deadline.min(next_check)).await;
                again_in = Duration::ZERO;
            } else if may_have_due {
                waiter.step_aside();

                // A pull from a limited queue gets a session of its own even in a worker, because a
                // share of the queue lasts as long as its session.
                let reused = puller.worker.filter(|_| found.limited_queue.is_none());
                let session = reused.unwrap_or_else(Uuid::new_v4);
                let pull = PullClaim { found: &found, request, session, worker: puller.worker };
                let (jobs, more_due_in) = self.claim_for(pull).await?;

                let leased = self.issue_receipts(name, source, session, jobs).await?;
                if !leased.events.is_empty() || !leased.jobs.is_empty() {
                    return Ok(leased);
                }
                again_in = more_due_in;
            }

            if !waiter.wait(&self.store, again_in).await {
                return Ok(LeasedJobs::default());
            }
        }
    }

    /// Checks whether `name` can be pulled and has due jobs, so that an empty pull writes nothing.
    /// Also returns when a full scan is due.
    async fn look(
        &self,
        name: &str,
        source: Source,
        Puller { worker, may_handle }: Puller,
    ) -> Result<(Pullable, Duration), Error> {
        let last = self.pulls.last_seen(name);
        let subscriptions = last.map(|(id, _)| id);
        let in_lanes = last.is_some_and(|(_, lanes)| lanes);
        let scope = Scope { subscriptions: subscriptions.as_slice(), in_lanes };
        let mut bounds = self.pulls.bounds.of(scope);
        let from = bounds.next();

        let sent_at = Instant::now();
        let found = self.store.find_pullable(name, &from, worker).await?;
        if worker.is_some() && found.as_ref().is_some_and(|found| found.worker_name.is_none()) {
            return Err(worker_ended());
        }
        let found = pullable(found, name, source, may_handle)?;

        self.pulls.note_seen(name, (found.id, found.has_lanes));
        if !found.has_due {
            bounds.record_scan(from, sent_at.elapsed(), None);
            self.pulls.bounds.keep(scope, bounds);
        }
        Ok((found, bounds.rest_after(&from)))
    }

    /// Claims under the worker's session or a new one. Also returns when more jobs may be due.
    async fn claim_for(&self, pull: PullClaim<'_>) -> Result<(Vec<ClaimedJob>, Duration), Error> {
        let PullClaim { found, request, session, worker } = pull;
        let is_new = worker != Some(session);

        // A new session opens with the claim, to pay for only one synchronous commit.
        let opening = is_new.then(|| PullOpening::new(session, found, worker, request.lease));
        let mut first = opening.as_ref().map(PullOpening::query);

        let mut most = request.events_max;
        if let Some(queue) = &found.limited_queue
            && let Some(opening) = first.take()
        {
            self.store.query(opening).await?;
            let names = [queue.clone()];
            let wanted = [i32::try_from(most).unwrap_or(i32::MAX)];
            let shares = self.store.queue_shares(session, &names, &wanted, None).await?;
            // The limit may have been removed meanwhile.
            most = shares.get(&**queue).map_or(most, |share| share.slots);
        }

        let mut jobs = Vec::new();
        let mut again_in = Duration::MAX;
        if most > 0 {
            let scope = Scope { subscriptions: &[found.id], in_lanes: found.has_lanes };
            // A worker over HTTP runs its jobs side by side, so it gets one of each key.
            let keeps_order = found.sink == SinkKind::Pull.as_str() && worker.is_none();
            let request = ClaimRequest {
                first,
                is_batched: found.is_batched,
                may_pipeline: Vec::from_iter(keeps_order.then_some(found.id)),
                bytes_max: BYTES_MAX,
                is_repeated: false,
                ..ClaimRequest::new(session, scope, most)
            };
            let claimed = claim(&self.store, &self.pulls.bounds, &request).await;

            // A failed claim may have committed. Under a worker's session its jobs are left,
            // because the worker's next renewals find those that it does not know.
            if claimed.is_err()
                && is_new
                && let Err(error) = self.store.return_claims(session, &[]).await
            {
                tracing::debug!(%error, "the pulled jobs return when their lease expires");
            }

            let claimed = claimed?;
            jobs = claimed.jobs;
            again_in = claimed.again_in;
        }

        if is_new && (jobs.is_empty() || found.limited_queue.is_some() && jobs.len() < most) {
            // Release the unused slots.
            self.store.end_pulls(&[session], &[]).await?;
        }
        Ok((jobs, again_in))
    }

    /// Creates receipts. Discards any job without its payload, which only a manual edit can cause.
    async fn issue_receipts(
        &self,
        name: &str,
        source: Source,
        session: Uuid,
        claimed: Vec<ClaimedJob>,
    ) -> Result<LeasedJobs, Error> {
        let mut leased = LeasedJobs::default();
        let mut broken = Decisions::default();
        let mut interrupted = HashSet::new();

        for job in claimed {
            let lease = job.lease;
            let attempt = job.attempt;
            let is_replay = job.is_replay();
            let is_last_attempt = job.is_last_attempt();
            let receipt = Receipt { session, lease, lane: job.lane.map(|lane| lane.id) };
            let unstarted = AttemptResult::of(&job, AttemptEnd::Unstarted);
            let series = unstarted.series();
            if series.is_some_and(|series| interrupted.contains(&series)) {
                broken.add(&unstarted, Outage::default());
                continue;
            }

            if let Some(end) = AttemptEnd::if_erased(&job) {
                interrupted.extend(series);
                broken.add(&AttemptResult { end, ..unstarted }, Outage::default());
                continue;
            }

            let discard = |error: String| {
                interrupted.extend(series);
                let end = AttemptEnd::Outcome(Outcome::Discard(error));
                broken.add(&AttemptResult { end, ..unstarted }, Outage::default());
            };

            match (job.payload, source) {
                (Ok(JobPayload::Event(mut event)), Source::Events) => {
                    mark_replay(&mut event, job.replay_id);
                    let idempotency_key =
                        delivery_key(&event, job.policy.name_in_keys(name), job.own_key);
                    leased.events.push(PulledDelivery {
                        pulled: Pulled { receipt, attempt, is_replay, event },
                        idempotency_key,
                        timeout: job.policy.timeout,
                        job_id: lease.job_id,
                        is_last_attempt,
                    });
                }
                (Ok(JobPayload::Enqueued(enqueued)), Source::Enqueue) => {
                    leased.jobs.push(PulledJob {
                        receipt,
                        id: lease.job_id,
                        kind: name.to_owned(),
                        arguments: enqueued.arguments,
                        attempt,
                        tenant: enqueued.tenant,
                        key: enqueued.key,
                        tick_at: enqueued.tick_at,
                        enqueued_at: enqueued.enqueued_at,
                        timeout_ms: u64::try_from(job.policy.timeout.as_millis())
                            .unwrap_or(u64::MAX),
                        is_in_lane: receipt.is_in_lane(),
                        is_last_attempt,
                        headers: enqueued.headers,
                        idempotency_key: enqueued.idempotency_key,
                    });
                }
                (Ok(_), Source::Events) => discard("the job has no event to deliver".into()),
                (Ok(_), Source::Enqueue) => discard("the job has no arguments".into()),
                (Err(error), _) => discard(error.chain()),
            }
        }

        write(&self.store, session, &mut broken).await?;
        Ok(leased)
    }
}

pub(super) fn worker_ended() -> Error {
    Error::new(ErrorKind::NotFound, "the worker's session has ended")
        .with_field("worker")
        .with_hint("stop its handlers, and open a new session")
}

/// Checks that `name` exists, has the expected source and is meant for this client.
pub(super) fn pullable(
    found: Option<Pullable>,
    name: &str,
    source: Source,
    may_handle: bool,
) -> Result<Pullable, Error> {
    let wants_jobs = source == Source::Enqueue;
    let Some(found) = found else {
        if !wants_jobs {
            return Err(subscriptions::not_found(name));
        }
        return Err(Error::new(ErrorKind::NotFound, format!("job kind `{name}` does not exist"))
            .with_hint(format!("declare it: postrider jobs declare {name} --sink pull")));
    };

    let invalid = |problem: String| {
        let field = if wants_jobs { "kind" } else { "subscription" };
        Error::new(ErrorKind::Invalid, format!("cannot pull: {problem}")).with_field(field)
    };
    let is_for_handlers = found.sink == SinkKind::Handler.as_str();
    let allow = format!("give a worker a token from `postrider tokens create --handles {name}`");

    Err(match (wants_jobs, found.job_timeout.is_some()) {
        (false, true) => invalid(format!("`{name}` is a job kind, not a subscription"))
            .with_hint(format!("use POST /v1/kinds/{name}/pull")),
        (true, false) => invalid(format!("`{name}` is a subscription, not a job kind"))
            .with_hint(format!("use POST /v1/subscriptions/{name}/pull")),
        _ if found.sink == SinkKind::Pull.as_str() => return Ok(found),
        _ if is_for_handlers && may_handle => return Ok(found),
        (true, _) => invalid(format!("the jobs of `{name}` go to handlers"))
            .with_hint(format!("repeat its `postrider jobs declare` with --sink pull, or {allow}")),
        (false, _) if is_for_handlers => {
            invalid(format!("the events of `{name}` go to its sink, `handler`")).with_hint(allow)
        }
        (false, _) => invalid(format!("the events of `{name}` go to its sink, `{}`", found.sink)),
    })
}
