//! Checks for jobs that have completed although a step failed unseen.

use super::{Finding, short_list};
use crate::Error;
use crate::admin::Admin;

/// How many of the newest jobs with such a step are examined.
const JOBS_MAX: i64 = 1_000;

const ADVICE: &str = "see which step with: postrider jobs show ID, and make up for its work; then \
    await the step in the handler, or in Python and Node set `strict`, which retries such a job. \
    This warning ends when you purge these jobs or they leave the history, by default after a day";

/// Returns one warning if the history has such jobs.
pub(super) async fn completed_without(admin: &Admin) -> Result<Option<Finding>, Error> {
    let ids = admin.store.jobs_with_unseen_steps(JOBS_MAX).await?;
    let Some(&newest) = ids.first() else { return Ok(None) };

    let names = Vec::from_iter(ids.iter().map(|id| format!("job {id}")));
    let jobs = short_list(&names, ", ");
    let found = format!("completed although a step failed and nothing awaited it: {jobs}");

    let finding = Finding::warning("unseen failures", found, ADVICE);
    Ok(Some(finding.number("jobs", ids.len()).number("job_id", newest)))
}
