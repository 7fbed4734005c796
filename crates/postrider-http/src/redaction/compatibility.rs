//! The items of version 0.1.1 that take or return the library's own handles.
//!
//! Pages written for that release read through [`Admin`], and redact each result themselves with a
//! [`Visibility`]. The functions that hand out unredacted handles are deprecated, and the crates of
//! the API, the panel and the MCP server deny deprecated items, so they cannot use these.
//!
//! Invariant: this file decides nothing about redaction. It asks the same
//! [`Judge`](super::visibility::Judge) as [`RedactedAdmin`].

use std::collections::HashMap;
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;
use std::{mem, slice};

use postrider::admin::{
    Admin, Attention, Concern, ErrorGroup, EventDetail, EventSummary, EventTrail, HeldKey,
    JobContext, JobDetail, JobDocuments, JobSteps, JobSummary, PeriodicInfo, StepKind, StepState,
    SubscriptionInfo,
};
use postrider::webhook::{Delivered, Endpoints};
use postrider::{Error, Payload, Periodic};
use serde_json::value::to_raw_value;

use super::redact::Redact;
use super::visibility::CallerVisibility;
use super::{RedactedAdmin, ShownJob};
// tidy: circle — these methods need the unredacted handle, which is private to `redaction`.
use crate::{
    As, Databases, DeclaredSchedule, FleetFilter, FleetPage, Keys, PortalLink, PortalSession,
    Problem, RequiredRole,
};

impl<R: RequiredRole> As<R> {
    /// Returns the admin handle: read-only when `R` is [`Viewer`](crate::Viewer), and audited for
    /// operators and admins. Pass each result through [`As::visibility`] before you show it.
    #[deprecated(since = "0.2.0", note = "its results are not redacted; use `As::redacted`")]
    pub fn admin(&self) -> &Admin {
        &self.redacted().unredacted
    }

    /// Returns a handle to the endpoints and deliveries of all tenants. Pass each result through
    /// [`As::visibility`] before you show it.
    #[deprecated(
        since = "0.2.0",
        note = "its results are not redacted; use `As::redacted_endpoints`"
    )]
    pub fn endpoints(&self) -> Endpoints {
        self.redacted_endpoints().unredacted
    }

    /// Returns the caller's view of payloads, which may be redacted.
    pub fn visibility(&self) -> Visibility {
        Visibility(self.redacted().visibility.clone())
    }

    /// The former name of [`As::visibility`].
    #[doc(hidden)]
    pub fn sight(&self) -> Visibility {
        self.visibility()
    }

    /// Rejects a viewer's search in errors while redaction is on, because the matches would reveal
    /// their contents.
    pub fn check_search(&self, error: Option<&str>) -> Result<(), Problem> {
        self.redacted().check_error_search(error)
    }

    /// Returns the concerns about all subscriptions or the named one, redacted for the caller.
    ///
    /// # Errors
    /// Any database error.
    pub async fn subscription_attention(&self, name: Option<&str>) -> Result<Attention, Problem> {
        Ok(self.redacted().subscription_attention(name).await?)
    }
}

impl PortalSession {
    /// Returns a handle restricted to the tenant's endpoints.
    #[deprecated(
        since = "0.2.0",
        note = "its results are not redacted; use `PortalSession::redacted_endpoints`"
    )]
    pub fn endpoints(&self) -> Endpoints {
        self.redacted_endpoints().unredacted
    }
}

impl PortalLink {
    /// Creates a link under `address` and records that in the audit log.
    pub async fn new(
        admin: &Admin,
        keys: &Keys,
        address: &str,
        tenant: &str,
        lifetime: Duration,
    ) -> Result<Self, Problem> {
        Self::in_database(None, admin, keys, address, tenant, lifetime).await
    }

    /// Creates a link to a `listed` database of a fleet, or else to the main database. `admin` is
    /// for that database, and `keys` are always the main database's.
    pub async fn in_database(
        listed: Option<&str>,
        admin: &Admin,
        keys: &Keys,
        address: &str,
        tenant: &str,
        lifetime: Duration,
    ) -> Result<Self, Problem> {
        Self::create(listed, &admin.clone().into(), keys, address, tenant, lifetime).await
    }
}

impl DeclaredSchedule {
    /// Declares a periodic job.
    pub async fn declare(admin: &Admin, periodic: &Periodic) -> Result<Self, Error> {
        Self::declare_with(&admin.clone().into(), periodic).await
    }
}

impl FleetPage {
    /// Reads a page from the fleet's main database.
    ///
    /// # Errors
    /// Those of [`FleetPage::read_with`].
    pub async fn read(main: &Admin, filter: &FleetFilter) -> Result<Self, Problem> {
        Self::read_with(&main.clone().into(), filter).await
    }
}

impl Databases {
    /// Returns the database in which the tenant has endpoints. The one with the tenant's name goes
    /// first, and is also chosen if there are none.
    ///
    /// # Errors
    /// 409 if no reachable database has such endpoints, or several do.
    pub async fn of_tenant(&self, main: &Admin, tenant: &str) -> Result<String, Problem> {
        self.find_tenant(&main.clone().into(), tenant).await
    }
}

/// Redacts for one caller what was read through an [`Admin`].
///
/// The deprecated methods can inspect only the documents that they are given. Unlike
/// [`RedactedAdmin`], they miss an error or a result that quotes an enqueued job's headers, another
/// job of the same call, or a schedule's earlier arguments.
#[derive(Clone)]
pub struct Visibility(CallerVisibility);

impl Visibility {
    /// Returns full visibility, which tenants have for their own deliveries.
    pub fn whole() -> Self {
        Self(CallerVisibility::whole())
    }

    /// Redacts an event.
    pub fn event(&self, mut detail: EventDetail) -> EventDetail {
        self.redact_by(&JobDocuments::default(), slice::from_mut(&mut detail));
        detail
    }

    /// Redacts an event and the errors of its recipients' jobs.
    pub async fn trail(&self, admin: &Admin, mut trail: EventTrail) -> Result<EventTrail, Problem> {
        self.redact(admin, slice::from_mut(&mut trail)).await?;
        Ok(trail)
    }

    /// Masks the errors of listed events entirely, since their payloads are not loaded.
    pub fn events(&self, events: &mut [EventSummary]) {
        self.redact_by(&JobDocuments::default(), events);
    }

    /// Redacts a job that cannot have steps, such as a webhook delivery.
    #[deprecated(since = "0.2.0", note = "it can miss a quoted value; use `As::redacted`")]
    #[expect(deprecated, reason = "both methods have the same gap")]
    pub fn job(&self, job: JobDetail) -> JobDetail {
        self.job_and_steps(job, &mut JobSteps::default())
    }

    /// Redacts a job and its steps.
    #[deprecated(since = "0.2.0", note = "it can miss a quoted value; use `As::redacted`")]
    pub fn job_and_steps(&self, job: JobDetail, steps: &mut JobSteps) -> JobDetail {
        let documents = documents_of(&job, steps);
        let context = JobContext::default();
        let mut shown = ShownJob { detail: job, context, steps: mem::take(steps) };
        self.redact_by(&documents, slice::from_mut(&mut shown));

        *steps = shown.steps;
        shown.detail
    }

    /// Redacts the errors of listed jobs.
    pub async fn jobs(&self, admin: &Admin, jobs: &mut [JobSummary]) -> Result<(), Problem> {
        self.redact(admin, jobs).await
    }

    /// Loads and redacts the arguments of listed jobs, as JSON by job id. Large ones are omitted.
    pub async fn arguments(
        &self,
        admin: &Admin,
        jobs: &[JobSummary],
    ) -> Result<HashMap<i64, String>, Problem> {
        let admin = RedactedAdmin { unredacted: admin.clone(), visibility: self.0.clone() };
        Ok(admin.job_arguments(jobs).await?)
    }

    /// Masks the filter errors of listed deliveries entirely, since their payloads are not loaded.
    pub fn deliveries(&self, deliveries: &mut [Delivered]) {
        self.redact_by(&JobDocuments::default(), deliveries);
    }

    /// Redacts the errors of held keys.
    pub async fn keys(&self, admin: &Admin, keys: &mut [HeldKey]) -> Result<(), Problem> {
        self.redact(admin, keys).await
    }

    /// Redacts the job errors of concerns.
    pub async fn concerns(&self, admin: &Admin, concerns: &mut [Concern]) -> Result<(), Problem> {
        self.redact(admin, concerns).await
    }

    /// Redacts groups of errors. A redacted group loses its common text, which may be any part of
    /// the error.
    pub async fn error_groups(
        &self,
        admin: &Admin,
        groups: &mut [ErrorGroup],
    ) -> Result<(), Problem> {
        self.redact(admin, groups).await
    }

    /// Redacts a periodic job.
    #[deprecated(since = "0.2.0", note = "it can miss a quoted value; use `As::redacted`")]
    pub fn periodic(&self, mut info: PeriodicInfo) -> PeriodicInfo {
        let mut documents = JobDocuments::default();
        documents.payloads.push(info.arguments.clone());
        documents.is_complete = true;

        self.redact_by(&documents, slice::from_mut(&mut info));
        info
    }

    /// Masks a subscription's filter error, which may quote any event.
    pub fn subscription(&self, mut info: SubscriptionInfo) -> SubscriptionInfo {
        self.redact_by(&JobDocuments::default(), slice::from_mut(&mut info));
        info
    }

    /// Redacts `items`, judging their jobs by the documents in the database.
    async fn redact<T: Redact>(&self, admin: &Admin, items: &mut [T]) -> Result<(), Problem> {
        let Some(judge) = self.0.judge(admin) else { return Ok(()) };
        Ok(Box::pin(T::redact(items, &judge)).await?)
    }

    /// Redacts `items`, judging their jobs by `documents`. The default documents are incomplete, so
    /// with them every text of a job is withheld.
    fn redact_by<T: Redact>(&self, documents: &JobDocuments, items: &mut [T]) {
        let Some(judge) = self.0.judge_by(documents) else { return };

        let redaction = pin!(T::redact(items, &judge));
        let outcome = redaction.poll(&mut Context::from_waker(Waker::noop()));
        assert!(
            matches!(outcome, Poll::Ready(Ok(()))),
            "a judge without a database neither waits nor fails"
        );
    }
}

/// Collects the documents of a job that has already been loaded.
fn documents_of(job: &JobDetail, steps: &JobSteps) -> JobDocuments {
    let mut documents = JobDocuments::default();
    documents.payloads.extend(job.arguments.clone());
    documents.progress.clone_from(&steps.progress);
    documents.output.clone_from(&job.output);

    let has_expired_event = job.summary.event_seq.is_some() && job.event.is_none();
    documents.is_complete = !has_expired_event;

    let mut events = Vec::from_iter(&job.event);
    for step in &steps.steps {
        let has_lost_event = step.state == StepState::Received && step.event.is_none();
        documents.is_complete &= !has_lost_event && step.omitted_bytes.is_none();
        documents.is_complete &= step.kind != StepKind::Children;
        documents.step_results.extend(step.result.clone());
        events.extend(&step.event);
    }

    for event in events {
        let is_erased = event.headers.contains_key("postrider-erased");
        match (&event.payload, to_raw_value(&event.headers)) {
            (Payload::Json(data), Ok(headers)) if !is_erased => {
                documents.payloads.push(data.clone());
                documents.headers.push(headers);
            }
            _ => documents.is_complete = false,
        }
    }
    documents
}
