//! Applies redaction for one caller to events, jobs and their results, in both the panel and the
//! API.
//!
//! Redacting a list of jobs loads their payloads, which can fail with a database error. Invariant:
//! Postrider's own webhook delivery errors are shown unchanged; all other errors, including those
//! of endpoint filters, may quote a payload. They are withheld unless it is known that nothing in
//! the payload is masked.

use std::collections::HashMap;
use std::sync::Arc;

use postrider::admin::{
    Admin, Concern, ErrorGroup, EventDetail, EventSummary, EventTrail, HeldKey, JobContext,
    JobDetail, JobSteps, JobSummary, PeriodicInfo, Role, StepState, SubscriptionInfo,
};
use postrider::webhook::{DELIVERY, Delivered};

use super::{MASK, Redaction, mask};
use crate::Problem;
use crate::settings::Settings;

/// The prefix of filter errors, in which PostgreSQL quotes the offending value.
const FILTER_ERROR_PREFIX: &str = "filter: ";

/// The redaction that applies to one caller.
#[derive(Clone)]
pub struct Visibility(Option<Arc<Settings>>);

/// All that a caller may see of one job.
#[derive(Debug)]
pub struct ShownJob {
    /// The job with its attempts and its event.
    pub detail: JobDetail,
    /// Its headers and its idempotency key.
    pub context: JobContext,
    /// Its steps, progress and groups.
    pub steps: JobSteps,
}

impl Visibility {
    /// Returns full visibility, which tenants have for their own deliveries.
    pub fn whole() -> Self {
        Self(None)
    }

    /// Returns the visibility of a role.
    pub(crate) fn of(role: Role, settings: Arc<Settings>) -> Self {
        let is_whole = role == Role::Admin || settings.redaction.0.is_empty();
        Self((!is_whole).then_some(settings))
    }

    /// Returns whether nothing is masked.
    pub(crate) fn is_whole(&self) -> bool {
        self.0.is_none()
    }

    fn rules(&self) -> Option<&Redaction> {
        self.0.as_ref().map(|settings| &settings.redaction)
    }

    /// Redacts an event.
    pub fn event(&self, mut detail: EventDetail) -> EventDetail {
        let Some(rules) = self.rules() else { return detail };
        let hides = detail.event.as_mut().is_none_or(|event| rules.mask_event(event));
        if let Some(failure) = &mut detail.failure {
            redact_error(&mut failure.last_error, hides);
        }
        detail
    }

    /// Redacts an event and the errors of its recipients' jobs.
    pub async fn trail(&self, admin: &Admin, mut trail: EventTrail) -> Result<EventTrail, Problem> {
        trail.detail = self.event(trail.detail);
        let mut errors = Vec::new();
        for one in trail.subscriptions.iter_mut().chain(&mut trail.endpoints) {
            if let Some(job) = &mut one.job
                && !(one.endpoint_id.is_some() && is_own(DELIVERY, job.last_error.as_deref()))
            {
                errors.push((job.id, &mut job.last_error));
            }
        }
        self.errors(admin, errors).await?;
        Ok(trail)
    }

    /// Masks the errors of listed events entirely, since their payloads are not loaded.
    pub fn events(&self, events: &mut [EventSummary]) {
        if !self.is_whole() {
            events.iter_mut().for_each(|event| redact_error(&mut event.last_error, true));
        }
    }

    /// Redacts a job that cannot have steps or headers, such as a webhook delivery.
    pub fn job(&self, job: JobDetail) -> JobDetail {
        self.job_and_parts(job, &mut JobContext::default(), &mut JobSteps::default())
    }

    /// Loads and redacts all parts of a job, since each decides what may be shown of the others.
    /// Returns `None` if there is no such job.
    pub async fn load_job(&self, admin: &Admin, id: i64) -> Result<Option<ShownJob>, Problem> {
        let Some(detail) = admin.job(id).await? else { return Ok(None) };
        let mut context = admin.job_context(&detail).await?;
        let mut steps = admin.job_steps(id).await?;

        let detail = self.job_and_parts(detail, &mut context, &mut steps);
        Ok(Some(ShownJob { detail, context, steps }))
    }

    /// Redacts a job and its parts. Its headers and the events that it has waited for count as its
    /// input, its progress as its output, and the results of steps as both.
    fn job_and_parts(
        &self,
        mut job: JobDetail,
        context: &mut JobContext,
        steps: &mut JobSteps,
    ) -> JobDetail {
        let Some(rules) = self.rules() else { return job };
        // If the event has expired, nothing says what the job's results may quote.
        let is_expired = job.summary.event_seq.is_some();
        let mut hides = job.event.as_mut().map_or(is_expired, |event| rules.mask_event(event));
        hides |= rules.mask_headers(&mut context.headers);
        if let Some(arguments) = &mut job.arguments {
            hides |= rules.hides(arguments);
            *arguments = rules.masked(arguments);
        }
        for wait in steps.steps.iter_mut().filter(|step| step.state == StepState::Received) {
            hides |= wait.event.as_mut().is_none_or(|event| {
                rules.mask_event(event) || event.headers.contains_key("postrider-erased")
            });
        }
        hides |= steps.steps.iter().any(|step| {
            step.result.as_ref().map_or(step.omitted_bytes.is_some(), |result| rules.hides(result))
        });
        let nested = rules.nested();
        let results = steps.steps.iter_mut().filter_map(|step| step.result.as_mut());
        for result in results.chain(&mut steps.progress) {
            *result = if hides { mask() } else { nested.masked(result) };
        }
        let is_delivery = job.summary.subscription == DELIVERY;
        if let Some(output) = &mut job.output {
            // The output of a completed delivery is the report of its last attempt.
            *output = match is_delivery {
                true => rules.masked_report(output, hides),
                false if hides => mask(),
                false => nested.masked(output),
            };
        }
        for attempt in &mut job.attempts {
            if let Some(report) = &mut attempt.report {
                *report = rules.masked_report(report, hides);
            }
            if !is_own(&job.summary.subscription, attempt.error.as_deref()) {
                redact_error(&mut attempt.error, hides);
            }
        }
        if !is_own(&job.summary.subscription, job.summary.last_error.as_deref()) {
            redact_error(&mut job.summary.last_error, hides);
        }
        job
    }

    /// Redacts the errors of listed jobs.
    pub async fn jobs(&self, admin: &Admin, jobs: &mut [JobSummary]) -> Result<(), Problem> {
        let is_other =
            |job: &&mut JobSummary| !is_own(&job.subscription, job.last_error.as_deref());
        let others = jobs.iter_mut().filter(is_other);
        self.errors(admin, others.map(|job| (job.id, &mut job.last_error)).collect()).await
    }

    /// Loads and redacts the arguments of listed jobs, as JSON by job id. Large ones are omitted.
    pub async fn arguments(
        &self,
        admin: &Admin,
        jobs: &[JobSummary],
    ) -> Result<HashMap<i64, String>, Problem> {
        let enqueued = jobs.iter().filter(|job| job.event_seq.is_none());
        let ids = Vec::from_iter(enqueued.map(|job| job.id));
        let mut shown = HashMap::new();
        if !ids.is_empty() {
            for (id, arguments) in admin.job_arguments(&ids).await? {
                let masked = self.rules().map(|rules| rules.masked(&arguments));
                shown.insert(id, masked.unwrap_or(arguments).get().to_owned());
            }
        }
        Ok(shown)
    }

    /// Masks the filter errors of listed deliveries entirely, since their payloads are not loaded.
    pub fn deliveries(&self, deliveries: &mut [Delivered]) {
        if self.is_whole() {
            return;
        }
        for delivered in deliveries {
            if !is_own(DELIVERY, delivered.last_error.as_deref()) {
                redact_error(&mut delivered.last_error, true);
            }
        }
    }

    /// Redacts the errors of held keys.
    pub async fn keys(&self, admin: &Admin, keys: &mut [HeldKey]) -> Result<(), Problem> {
        let is_other = |key: &&mut HeldKey| !is_own(&key.subscription, key.reason.as_deref());
        let of_jobs = keys.iter_mut().filter(is_other);
        let errors = of_jobs.filter_map(|key| Some((key.job_id?, &mut key.reason)));
        self.errors(admin, errors.collect()).await
    }

    /// Redacts the job errors of concerns.
    pub async fn concerns(&self, admin: &Admin, concerns: &mut [Concern]) -> Result<(), Problem> {
        let is_other = |one: &&mut Concern| !is_own(&one.about, one.error.as_deref());
        let others = concerns.iter_mut().filter(is_other);
        let errors = others.filter_map(|one| Some((one.job_id?, &mut one.error)));
        self.errors(admin, errors.collect()).await
    }

    /// Redacts groups of errors. A redacted group loses its common text, which may be any part of
    /// the error.
    pub async fn error_groups(
        &self,
        admin: &Admin,
        groups: &mut [ErrorGroup],
    ) -> Result<(), Problem> {
        let mut shown = Vec::new();
        for group in &*groups {
            let is_other = !is_own(&group.subscription, Some(&group.error));
            shown.push((group.job_id, is_other.then(|| group.error.clone())));
        }
        let errors = shown.iter_mut().map(|(job, error)| (*job, error)).collect();
        self.errors(admin, errors).await?;
        for (group, (_, error)) in groups.iter_mut().zip(shown) {
            if let Some(error) = error.filter(|error| *error != group.error) {
                (group.error, group.common_text) = (error, None);
            }
        }
        Ok(())
    }

    /// Withholds each error if anything in its job's payload is masked.
    async fn errors(
        &self,
        admin: &Admin,
        mut errors: Vec<(i64, &mut Option<String>)>,
    ) -> Result<(), Problem> {
        errors.retain(|(_, error)| error.is_some());
        let Some(rules) = self.rules().filter(|_| !errors.is_empty()) else { return Ok(()) };
        let jobs: Vec<i64> = errors.iter().map(|(job, _)| *job).collect();
        let payloads = admin.job_payloads(&jobs).await?;
        for (job, error) in errors {
            let parts = payloads.get(&job);
            redact_error(
                error,
                parts.is_none_or(|parts| parts.iter().any(|part| rules.hides(part))),
            );
            // Other requests, such as health checks, get their turn between payloads.
            tokio::task::yield_now().await;
        }
        Ok(())
    }

    /// Redacts a periodic job.
    pub fn periodic(&self, mut info: PeriodicInfo) -> PeriodicInfo {
        if let Some(rules) = self.rules() {
            redact_error(&mut info.last_error, rules.hides(&info.arguments));
            info.arguments = rules.masked(&info.arguments);
        }
        info
    }

    /// Masks a subscription's filter error, which may quote any event.
    pub fn subscription(&self, mut info: SubscriptionInfo) -> SubscriptionInfo {
        if !self.is_whole() {
            redact_error(&mut info.filter_error, true);
        }
        info
    }
}

/// Returns whether Postrider itself wrote this error about a webhook delivery.
fn is_own(subscription: &str, error: Option<&str>) -> bool {
    subscription == DELIVERY && !error.is_some_and(|error| error.starts_with(FILTER_ERROR_PREFIX))
}

fn redact_error(error: &mut Option<String>, withholds: bool) {
    if let Some(error) = error.as_mut().filter(|_| withholds) {
        MASK.clone_into(error);
    }
}
