//! Leases events and enqueued jobs to pull clients.
//!
//! Only a subscription or kind whose sink is `pull` can be pulled, and never a reserved one. Events
//! and jobs have separate calls, so a client cannot receive work that it does not understand.

use std::time::Duration;

use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio::time::Instant;
use uuid::Uuid;

use super::{PullRequest, Pulled, Receipt, check};
use crate::admin::{Admin, reserved, subscriptions};
use crate::model::attempt::AttemptOutcome;
use crate::store::{Claimed, Ended, Found, Pullable};
use crate::{Error, ErrorKind, SinkKind, Source};

/// How often a waiting pull polls.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The poll interval while jobs must wait for running jobs before they can change lanes. It is
/// longer because each poll scans many jobs.
const LANE_CHANGE_POLL_INTERVAL: Duration = Duration::from_secs(2);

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
    /// How long this attempt may take, in milliseconds from the pull.
    pub timeout_ms: u64,
}

/// The result of a pull. At most one of the lists has entries.
#[derive(Default)]
struct Leased {
    events: Vec<Pulled>,
    jobs: Vec<PulledJob>,
}

impl Admin {
    /// Leases due events from a subscription whose sink is `pull`.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when a value is out of range or the subscription has another sink,
    /// [`ErrorKind::NotFound`] when the subscription does not exist.
    pub async fn pull(&self, name: &str, request: &PullRequest) -> Result<Vec<Pulled>, Error> {
        Ok(self.lease_due(name, Source::Events, request).await?.events)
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
        Ok(self.lease_due(kind, Source::Enqueue, request).await?.jobs)
    }

    /// Polls until something is leased or the wait is over.
    async fn lease_due(
        &self,
        name: &str,
        source: Source,
        request: &PullRequest,
    ) -> Result<Leased, Error> {
        check(request)?;
        let deadline = Instant::now() + request.wait;
        loop {
            let found = pullable(self.store.find_pullable(name).await?, name, source)?;
            // Workers advance a pending lane change too, but none may be running.
            let is_in_lanes = match found.lanes_change_up_to {
                Some(up_to) => self.store.change_lanes(found.id, up_to).await?,
                None => true,
            };
            // `has_due` does not cover jobs that have just changed lanes.
            if is_in_lanes && (found.has_due || found.lanes_change_up_to.is_some()) {
                let (most, lease) = (request.events_max, request.lease);
                let (session, jobs) = self.store.claim_for_pull(&found, name, most, lease).await?;
                let leased = self.issue_receipts(name, source, session, jobs).await?;
                if !leased.events.is_empty() || !leased.jobs.is_empty() {
                    return Ok(leased);
                }
            }
            let now = Instant::now();
            if now >= deadline {
                return Ok(Leased::default());
            }
            let interval = if is_in_lanes { POLL_INTERVAL } else { LANE_CHANGE_POLL_INTERVAL };
            tokio::time::sleep_until(deadline.min(now + interval)).await;
        }
    }

    /// Creates receipts. Discards any job without its payload, which only a manual edit can cause.
    async fn issue_receipts(
        &self,
        name: &str,
        source: Source,
        session: Uuid,
        claimed: Vec<Claimed>,
    ) -> Result<Leased, Error> {
        let (mut leased, mut broken) = (Leased::default(), Vec::new());
        let lanes: Vec<i64> = claimed.iter().filter_map(|job| Some(job.lane?.id)).collect();
        for mut job in claimed {
            job.add_replay_header();
            let (lease, attempt, is_replay) = (job.lease, job.attempt, job.is_replay());
            let receipt = Receipt { session, lease, lane: job.lane.map(|lane| lane.id) };
            let mut discard = |error: String| {
                let (outcome, error, report, parks) =
                    (AttemptOutcome::Discarded, Some(error), None, None);
                broken.push(Ended { lease, outcome, error, may_be_settled: false, report, parks });
            };
            match (job.found, source) {
                (Ok(Found::Event(event)), Source::Events) => {
                    leased.events.push(Pulled { receipt, attempt, is_replay, event });
                }
                (Ok(Found::Enqueued(enqueued)), Source::Enqueue) => leased.jobs.push(PulledJob {
                    receipt,
                    id: lease.job_id,
                    kind: name.to_owned(),
                    arguments: enqueued.arguments,
                    attempt,
                    tenant: enqueued.tenant,
                    key: enqueued.key,
                    tick_at: enqueued.tick_at,
                    timeout_ms: u64::try_from(job.policy.timeout.as_millis()).unwrap_or(u64::MAX),
                }),
                (Ok(_), Source::Events) => discard("the job has no event to deliver".into()),
                (Ok(_), Source::Enqueue) => discard("the job has no arguments".into()),
                (Err(error), _) => discard(error.to_string()),
            }
        }
        if !broken.is_empty() {
            self.store.settle_ended(session, &broken, &lanes).await?;
        }
        Ok(leased)
    }
}

/// Checks that `name` exists, has the expected source and is meant for pull clients.
fn pullable(found: Option<Pullable>, name: &str, source: Source) -> Result<Pullable, Error> {
    let wants_jobs = source == Source::Enqueue;
    let found = found.ok_or_else(|| match wants_jobs {
        true => Error::new(ErrorKind::NotFound, format!("job kind `{name}` does not exist"))
            .with_hint(format!("declare it: postrider jobs declare {name} --sink pull")),
        false => subscriptions::not_found(name),
    })?;
    let invalid = |problem: String| {
        let field = if wants_jobs { "kind" } else { "subscription" };
        Error::new(ErrorKind::Invalid, format!("cannot pull: {problem}")).with_field(field)
    };
    Err(match (wants_jobs, found.job_timeout.is_some()) {
        (false, true) => invalid(format!("`{name}` is a job kind, not a subscription"))
            .with_hint(format!("use POST /v1/kinds/{name}/pull")),
        (true, false) => invalid(format!("`{name}` is a subscription, not a job kind"))
            .with_hint(format!("use POST /v1/subscriptions/{name}/pull")),
        _ if found.sink == SinkKind::Pull.as_str() => return Ok(found),
        (true, _) => invalid(format!("the jobs of `{name}` go to handlers"))
            .with_hint("to change that, repeat its `postrider jobs declare` with --sink pull"),
        (false, _) => invalid(format!("the events of `{name}` go to its sink, `{}`", found.sink)),
    })
}
