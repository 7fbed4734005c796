//! Retries from a step, and what an operator should know before any retry.

use uuid::Uuid;

use super::Admin;
use crate::model::bulk::JobSelection;
use crate::model::job::{JobView, Retried};
use crate::model::retry_preview::{
    RetryPreview, StepEffect, joined, warning_about, warning_about_cancelled, warning_about_parents,
};
use crate::model::step::{JobStep, JobSteps, StepState};
use crate::{Error, ErrorKind};

impl Admin {
    /// Like [`Admin::retry_job`], but first forgets `step` and every step that did not finish
    /// before it, so that they run again. If the job cannot be retried, it keeps its steps.
    ///
    /// Waits get their events again. The exception is `step` itself, if the job's last attempt has
    /// failed because a client library could not read its event, and a newer one has been
    /// recorded: the first is then passed over.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the job has no such step; nothing is changed then.
    pub async fn retry_job_from(&self, id: i64, step: &str) -> Result<Retried, Error> {
        if let Some(event) = self.unreadable_event(id, step).await? {
            return self.retry_without(id, step, event).await;
        }

        let steps = self.store.job_steps(id).await?;
        let store = self.store.acting("job.retry_from_step", format_args!("job/{id}"));

        match first_forgotten(id, &steps, step) {
            Ok(Some(first)) => store.retry_job_from(id, &first.name, None).await,
            Ok(None) => store.retry_job(id).await,
            // The store reports a job that cannot be retried before it reports the unknown step.
            Err(_) => store.retry_job_from(id, step, None).await,
        }
    }

    /// Like [`Admin::retry_job_from`], but passes over the event that `wait` has taken. No wait of
    /// this job gets it again.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the job has no such step, and [`ErrorKind::Invalid`] when that
    /// has no event.
    pub async fn retry_job_past_event(&self, id: i64, wait: &str) -> Result<Retried, Error> {
        if self.store.find_job(id).await?.is_none() {
            return Ok(Retried::NotFound);
        }

        let event = self.job_step(id, wait).await?.event.ok_or_else(|| no_event(id, wait))?;
        self.retry_without(id, wait, event.id).await
    }

    async fn retry_without(&self, id: i64, wait: &str, event: Uuid) -> Result<Retried, Error> {
        let store = self.store.acting("job.retry_past_event", format_args!("job/{id}"));
        store.retry_job_from(id, wait, Some(event)).await
    }

    /// Returns the event of `wait`, if the job's last attempt has failed because of it. The client
    /// libraries say so in the hint of their error, in the words that the worker protocol gives.
    async fn unreadable_event(&self, id: i64, wait: &str) -> Result<Option<Uuid>, Error> {
        let Some(event) = self.store.job_step(id, wait).await?.and_then(|step| step.event) else {
            return Ok(None);
        };

        let error = self.job(id).await?.and_then(|mut job| job.attempts.pop()?.error);
        let words = format!("passes over event {}", event.id);
        if !error.is_some_and(|error| error.contains(&words)) {
            return Ok(None);
        }

        // Without a corrected event, it is the code that has been mended.
        Ok(self.store.has_next_event(&event).await?.then_some(event.id))
    }

    /// Like [`Admin::preview_retry`], for [`Admin::retry_job_past_event`].
    ///
    /// # Errors
    /// See [`Admin::retry_job_past_event`].
    pub async fn preview_retry_past_event(
        &self,
        id: i64,
        wait: &str,
    ) -> Result<Option<RetryPreview>, Error> {
        let Some(mut preview) = self.preview_retry(id, Some(wait)).await? else { return Ok(None) };
        preview.taken_event_id.ok_or_else(|| no_event(id, wait))?;

        preview.pass_over_event(wait);
        Ok(Some(preview))
    }

    /// Says what [`Admin::retry_job`] would do, or with a step [`Admin::retry_job_from`]. Returns
    /// `None` if the job does not exist, is running or has completed.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the job has no such step.
    pub async fn preview_retry(
        &self,
        id: i64,
        from_step: Option<&str>,
    ) -> Result<Option<RetryPreview>, Error> {
        let state = self.store.find_job(id).await?.map(|job| job.summary.state);
        if matches!(state, None | Some(JobView::Running | JobView::Completed)) {
            return Ok(None);
        }

        let steps = self.store.job_steps(id).await?;
        let from = from_step.map_or(Ok(None), |name| first_forgotten(id, &steps, name))?;
        let keeps_children = match from.filter(|step| step.children.is_some()) {
            Some(step) => self.store.keeps_children(id, &step.name).await?,
            None => false,
        };
        let has_ended = matches!(state, Some(JobView::Discarded | JobView::Cancelled));
        let mut preview = RetryPreview::new(&steps, has_ended, from, keeps_children);

        if let Some(wait) = from.filter(|step| Some(step.name.as_str()) == from_step)
            && wait.state == StepState::Received
        {
            let taken = self.store.job_step(id, &wait.name).await?.and_then(|step| step.event);
            preview.taken_event_id = taken.map(|event| event.id);
            if self.unreadable_event(id, &wait.name).await?.is_some() {
                preview.pass_over_event(&wait.name);
            }
        }

        if preview.warning.is_none() {
            preview.warning = self.warning_about_relatives(id, &steps, &preview).await?;
        }

        let children = retried_children(&steps, &preview);
        preview.warning = joined([
            preview.warning.take(),
            self.warning_about_ends(&[id], "this job").await?,
            self.warning_about_ends(&children, "a child of this job").await?,
        ]);
        Ok(Some(preview))
    }

    /// Warns if the retry of these jobs would break an order or a deadline, or do outdated work.
    async fn warning_about_ends(&self, ids: &[i64], name: &str) -> Result<Option<String>, Error> {
        if ids.is_empty() {
            return Ok(None);
        }
        Ok(self.store.retry_risks_of(ids).await?.warning_about_ends(|_| name.to_owned()))
    }

    /// Warns of a parent that has moved on, of the discard event of a job's parent or of a child
    /// that would be retried with it, and of children that are gone.
    async fn warning_about_relatives(
        &self,
        id: i64,
        steps: &JobSteps,
        preview: &RetryPreview,
    ) -> Result<Option<String>, Error> {
        if let Some(parent) = self.parent_that_moved_on(id, steps).await? {
            return Ok(Some(warning_about_parents(&parent)));
        }

        let parent = Vec::from_iter(steps.parent.as_ref().map(|parent| parent.job_id));
        let children = retried_children(steps, preview);
        for (ids, words) in [(parent, "the parent"), (children, "a failed child")] {
            if ids.is_empty() {
                continue;
            }

            let risks = self.store.retry_risks_of(&ids).await?;
            let relative = format!("{words} of this job");
            if risks.discard_events.at_least > 0 {
                return Ok(Some(warning_about(&relative)));
            } else if risks.cancel_events.at_least > 0 {
                return Ok(Some(warning_about_cancelled(&relative)));
            }
        }

        for step in &preview.steps {
            if step.effect == StepEffect::FailedChildrenRetried
                && !self.store.keeps_children(id, &step.name).await?
            {
                let advice = "a failed child has expired or was removed, so its step will fail \
                              again; retry from that step to start new children";
                return Ok(Some(advice.to_owned()));
            }
        }
        Ok(None)
    }

    /// Names the job's parent, if that will not take its result any more.
    async fn parent_that_moved_on(&self, id: i64, job: &JobSteps) -> Result<Option<String>, Error> {
        let has_moved_on = self.store.retry_risks_of(&[id]).await?.left_children.at_least > 0;
        let number = job.parent.as_ref().map(|parent| format!(", job {},", parent.job_id));
        Ok(has_moved_on.then(|| format!("this job's parent{}", number.unwrap_or_default())))
    }

    /// Returns a warning if any of these jobs has recorded its discard event or has a parent that
    /// has moved on, or if its retry would break an order or a deadline.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn retry_warning(&self, ids: &[i64]) -> Result<Option<String>, Error> {
        Ok(self.store.retry_risks_of(ids).await?.warning())
    }

    /// Like [`Admin::retry_warning`], for the jobs of a bulk retry. It also tells of the jobs that
    /// this leaves out. It reads up to 20,000 jobs.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn bulk_retry_warning(
        &self,
        selection: &JobSelection,
    ) -> Result<Option<String>, Error> {
        Ok(self.store.retry_risks_in(selection).await?.warning())
    }
}

fn no_event(id: i64, step: &str) -> Error {
    Error::new(ErrorKind::Invalid, format!("step `{step}` of job {id} has no event to pass over"))
        .with_hint("name a wait that has received an event, or retry without passing over one")
}

/// Returns the step `name`, or the next stored one if it failed without being stored.
fn first_forgotten<'a>(
    id: i64,
    job: &'a JobSteps,
    name: &str,
) -> Result<Option<&'a JobStep>, Error> {
    let index = job.steps.iter().position(|step| step.name == name).ok_or_else(|| {
        Error::new(ErrorKind::NotFound, format!("job {id} has no step `{name}`"))
            .with_hint("name one of its steps; a plain retry continues with the one that failed")
    })?;
    Ok(job.steps[index..].iter().find(|step| step.is_stored))
}

/// Returns some of the children that would be retried with their parent.
fn retried_children(job: &JobSteps, preview: &RetryPreview) -> Vec<i64> {
    let both = job.steps.iter().zip(&preview.steps);
    both.filter(|(_, retried)| retried.effect == StepEffect::FailedChildrenRetried)
        .filter_map(|(step, _)| step.children.as_ref())
        .flat_map(|children| children.failed_job_ids.iter().copied())
        .collect()
}
