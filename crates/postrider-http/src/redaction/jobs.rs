//! Redacts events, jobs and webhook deliveries.

use std::slice;

use postrider::admin::{
    ErrorGroup, EventDetail, EventSummary, EventTrail, JobContext, JobDetail, JobStep, JobSteps,
    JobSummary, Recipient, Timeline,
};
use postrider::webhook::{DELIVERY, Delivered, EndpointTrail, TestSent};
use postrider::{Error, LogPage};
use serde_json::value::RawValue;

use super::copies::masked_alert;
use super::redact::Redact;
use super::visibility::{Judge, Masked, foreign, withhold};
use super::{Redaction, mask};

/// The job kind that sends alerts.
const ALERT: &str = "webhook.alert";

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

/// A page of one job's log.
pub(super) struct ShownLog {
    pub(super) job_id: i64,
    pub(super) page: LogPage,
}

/// Masks the arguments of an enqueued job.
pub(super) fn masked_arguments(rules: &Redaction, kind: &str, json: &RawValue) -> Box<RawValue> {
    match kind {
        ALERT => rules.masked(&masked_alert(json)),
        _ => rules.masked(json),
    }
}

/// Masks a step's result, a progress or an output, entirely if it `may_quote` another document.
fn mask_result(rules: &Redaction, result: &mut Box<RawValue>, may_quote: bool) {
    *result = if may_quote { mask() } else { rules.nested().masked(result) };
}

fn mask_detail(rules: &Redaction, job: &mut JobDetail, masked: Masked) {
    let subscription = job.summary.subscription.as_str();
    if let Some(event) = &mut job.event {
        rules.mask_event(event);
    }
    if let Some(arguments) = &mut job.arguments {
        *arguments = masked_arguments(rules, subscription, arguments);
    }

    match &mut job.output {
        // The output of a completed delivery is the report of its last attempt.
        Some(report) if subscription == DELIVERY => {
            *report = rules.masked_report(report, masked.input);
        }
        Some(output) => mask_result(rules, output, masked.input || masked.progress),
        None => {}
    }
    for report in job.attempts.iter_mut().filter_map(|attempt| attempt.report.as_mut()) {
        *report = rules.masked_report(report, masked.input);
    }

    if masked.any() {
        let errors = job.attempts.iter_mut().map(|attempt| &mut attempt.error);
        let errors = errors.chain([&mut job.summary.last_error]);
        errors.filter_map(|error| foreign(subscription, error.as_mut())).for_each(withhold);
    }
}

fn mask_step(rules: &Redaction, step: &mut JobStep, masked: Masked) {
    if let Some(event) = &mut step.event {
        rules.mask_event(event);
    }
    if let Some(result) = &mut step.result {
        mask_result(rules, result, masked.any());
    }
    // A filter may spell out the value of a masked field of the awaited event.
    if let Some(filter) = &mut step.filter {
        withhold(filter);
    }

    if masked.any() {
        let errors = step.failed_attempts.iter_mut().map(|attempt| &mut attempt.error);
        errors.chain([&mut step.error]).flatten().for_each(withhold);
    }
}

impl Redact for JobDetail {
    async fn redact(jobs: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        for job in jobs {
            let masked = judge.job(job.summary.id).await?;
            mask_detail(judge.rules, job, masked);
        }
        Ok(())
    }
}

impl Redact for ShownJob {
    async fn redact(jobs: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        let rules = judge.rules;
        for Self { detail, context, steps } in jobs {
            let masked = judge.job(detail.summary.id).await?;
            mask_detail(rules, detail, masked);
            rules.mask_headers(&mut context.headers);

            for step in &mut steps.steps {
                mask_step(rules, step, masked);
            }
            if let Some(progress) = &mut steps.progress {
                mask_result(rules, progress, masked.input || masked.output);
            }
        }
        Ok(())
    }
}

impl Redact for ShownLog {
    async fn redact(logs: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        for Self { job_id, page } in logs {
            let masked = judge.job(*job_id).await?;
            for entry in page.entries.iter_mut().filter(|entry| entry.dropped == 0) {
                mask_result(judge.rules, &mut entry.value, masked.any());
            }
        }
        Ok(())
    }
}

impl Redact for JobSummary {
    async fn redact(jobs: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        let errors = Vec::from_iter(jobs.iter_mut().filter_map(|job| {
            Some((Some(job.id), foreign(&job.subscription, job.last_error.as_mut())?))
        }));
        judge.errors(errors).await
    }
}

impl Redact for ErrorGroup {
    async fn redact(groups: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        let errors = Vec::from_iter(groups.iter_mut().filter_map(|group| {
            Some((Some(group.job_id), foreign(&group.subscription, Some(&mut group.error))?))
        }));
        judge.errors(errors).await?;

        // The common text is a part of the error, and of use only for a search.
        for group in groups {
            let is_withheld = group.error == super::MASK;
            group.common_text.take_if(|_| is_withheld || !judge.may_search);
        }
        Ok(())
    }
}

impl Redact for EventDetail {
    async fn redact(events: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        for detail in events {
            let may_quote = detail.event.as_mut().is_none_or(|event| judge.rules.mask_event(event));
            let error = detail.failure.as_mut().and_then(|failure| failure.last_error.as_mut());
            if let Some(error) = error.filter(|_| may_quote) {
                withhold(error);
            }
        }
        Ok(())
    }
}

/// The payloads of listed events are not loaded, so their errors are always withheld.
impl Redact for EventSummary {
    async fn redact(events: &mut [Self], _: &Judge<'_>) -> Result<(), Error> {
        events.iter_mut().filter_map(|event| event.last_error.as_mut()).for_each(withhold);
        Ok(())
    }
}

impl Redact for Recipient {
    async fn redact(recipients: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        let errors = Vec::from_iter(recipients.iter_mut().filter_map(|recipient| {
            let subscription = if recipient.endpoint_id.is_some() { DELIVERY } else { "" };
            let job = recipient.job.as_mut()?;
            Some((Some(job.id), foreign(subscription, job.last_error.as_mut())?))
        }));
        judge.errors(errors).await
    }
}

impl Redact for EventTrail {
    async fn redact(trails: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        for trail in trails {
            EventDetail::redact(slice::from_mut(&mut trail.detail), judge).await?;
            Recipient::redact(&mut trail.subscriptions, judge).await?;
            Recipient::redact(&mut trail.endpoints, judge).await?;
        }
        Ok(())
    }
}

/// A timeline has names, ids, times and counts, and three things that come from documents: errors,
/// the winners of races, which are results of steps, and the changed columns of a payload.
impl Redact for Timeline {
    async fn redact(timelines: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        for timeline in timelines {
            let mut texts = Vec::new();
            for entry in &mut timeline.items {
                if !entry.changed_columns.is_empty() {
                    let payload = serde_json::json!({ "changed": entry.changed_columns });
                    let payload = serde_json::value::to_raw_value(&payload);
                    if payload.ok().is_none_or(|payload| judge.rules.hides(&payload)) {
                        entry.changed_columns.clear();
                    }
                }

                let job_id = entry.job_id;
                let error = foreign(&entry.name, entry.error.as_mut());
                texts.extend(error.into_iter().chain(&mut entry.winner).map(|text| (job_id, text)));
            }
            judge.errors(texts).await?;
        }
        Ok(())
    }
}

impl Redact for EndpointTrail {
    async fn redact(trails: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        for trail in trails {
            Recipient::redact(slice::from_mut(&mut trail.recipient), judge).await?;
        }
        Ok(())
    }
}

impl Redact for Delivered {
    async fn redact(deliveries: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        let errors = Vec::from_iter(deliveries.iter_mut().filter_map(|delivery| {
            Some((Some(delivery.id), foreign(DELIVERY, delivery.last_error.as_mut())?))
        }));
        judge.errors(errors).await
    }
}

/// A test message has no customer's data, but the receiver's response may have some.
impl Redact for TestSent {
    async fn redact(tests: &mut [Self], judge: &Judge<'_>) -> Result<(), Error> {
        for report in tests.iter_mut().filter_map(|test| test.report.as_mut()) {
            *report = judge.rules.masked_report(report, false);
        }
        Ok(())
    }
}
