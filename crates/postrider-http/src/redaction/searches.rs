//! The operations that select by the text of jobs. Their matches would reveal masked values one
//! letter at a time, so they refuse such a search to a viewer while redaction is on.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use postrider::admin::{
    AuditEntry, AuditFilter, BulkAction, ErrorGroups, EventFilter, EventPage, EventSearch,
    EventSummary, JobFilter, JobSearch, JobSelection, JobSummary, Page,
};

use super::RedactedAdmin;
use super::copies::masked_target;
use super::redact::redacted;
use crate::{BulkOutcome, Problem, with_time_limit};

impl RedactedAdmin {
    /// Refuses a search that `reads_job_text`, unless the caller may make it.
    pub(crate) fn check_search(&self, reads_job_text: bool) -> Result<(), Problem> {
        if !reads_job_text || self.visibility.may_search {
            return Ok(());
        }
        let detail =
            "while redaction is on, a search in errors or arguments needs the role operator";
        Err(Problem::forbidden(detail).hint("search by subject, key or id instead"))
    }

    /// Refuses a search for the text `error`, unless the caller may make it.
    pub(super) fn check_error_search(&self, error: Option<&str>) -> Result<(), Problem> {
        self.check_search(error.is_some_and(|text| !text.trim().is_empty()))
    }

    /// Returns a page of the matching events, newest first.
    pub async fn search_events(
        &self,
        filter: &EventFilter,
        search: &EventSearch,
    ) -> Result<Page<EventSummary>, Problem> {
        self.check_search(search.reads_job_text())?;
        Ok(redacted(self.unredacted.search_events(filter, search).await?, self.judge()).await?)
    }

    /// Returns a page of the matching events, and whether the search has read them all.
    pub async fn event_page(
        &self,
        filter: &EventFilter,
        search: &EventSearch,
    ) -> Result<EventPage, Problem> {
        self.check_search(search.reads_job_text())?;
        Ok(redacted(self.unredacted.event_page(filter, search).await?, self.judge()).await?)
    }

    /// Returns a page of the matching jobs, newest first.
    pub async fn search_jobs(
        &self,
        filter: &JobFilter,
        search: &JobSearch,
    ) -> Result<Page<JobSummary>, Problem> {
        self.check_search(search.reads_job_text())?;
        Ok(redacted(self.unredacted.search_jobs(filter, search).await?, self.judge()).await?)
    }

    /// Groups the errors of the newest matching jobs.
    pub async fn job_errors(
        &self,
        filter: &JobFilter,
        search: &JobSearch,
    ) -> Result<ErrorGroups, Problem> {
        self.check_search(search.reads_job_text())?;
        Ok(redacted(self.unredacted.job_errors(filter, search).await?, self.judge()).await?)
    }

    /// Returns a page of the audit log, newest first.
    pub async fn audit(&self, filter: &AuditFilter) -> Result<Page<AuditEntry>, Problem> {
        let quotes_error =
            |target: &String| masked_target(target).is_some_and(|all| all != *target);
        self.check_search(filter.target.as_ref().is_some_and(quotes_error))?;
        Ok(redacted(self.unredacted.audit(filter).await?, self.judge()).await?)
    }

    /// Counts the jobs that an action would change, for up to `time_limit`.
    pub async fn preview_jobs(
        &self,
        action: BulkAction,
        selection: &JobSelection,
        time_limit: Duration,
    ) -> Result<BulkOutcome, Problem> {
        self.check_error_search(selection.error.as_deref())?;
        let counted = with_time_limit(time_limit, |tracker| {
            self.unredacted.preview_jobs(action, selection, move |counted| tracker.record(counted))
        });
        counted.await
    }

    /// Returns a warning if the action retries jobs that have recorded their discard event.
    pub async fn bulk_warning(
        &self,
        action: BulkAction,
        selection: &JobSelection,
    ) -> Result<Option<String>, Problem> {
        if action != BulkAction::Retry {
            return Ok(None);
        }
        self.check_error_search(selection.error.as_deref())?;
        Ok(self.unredacted.bulk_retry_warning(selection).await?)
    }

    /// Changes jobs for up to `time_limit`. Also returns the number of those that were left out.
    pub async fn change_jobs(
        &self,
        action: BulkAction,
        selection: &JobSelection,
        time_limit: Duration,
    ) -> Result<(BulkOutcome, i64), Problem> {
        self.check_error_search(selection.error.as_deref())?;

        let left_out = &AtomicI64::new(0);
        let changed = with_time_limit(time_limit, |tracker| async move {
            let progress = move |progress, left| {
                left_out.store(left, Ordering::Relaxed);
                tracker.record(progress);
            };
            Ok(self.unredacted.change_jobs(action, selection, progress).await?.jobs)
        });
        let changed = changed.await?;
        Ok((changed, left_out.load(Ordering::Relaxed)))
    }
}
