//! Tables `job` and `job_history`: listing and counting jobs, and grouping their errors.

use serde_json::Value;
use tokio_postgres::Row;

use super::job::summary;
use super::{Store, check_time};
use crate::Error;
use crate::model::count::{COUNT_MAX, Count};
use crate::model::job::{JobFilter, JobSummary, JobView};
use crate::model::job_search::{ErrorGroup, ErrorGroups, JobSearch, StateCount};
use crate::sql::{self, Query};

/// The maximum number of jobs whose errors are grouped.
const GROUPED_MAX: i64 = 1_000;
/// The maximum number of jobs whose errors are grouped for the summary of one subscription.
const SUMMARIZED_MAX: i64 = 500;
/// The rows read to count a state that has no index of its own.
const STATE_SCAN_MAX: i64 = 2_000;

/// Makes a statement that includes the part `job_filter` from that part's parameters.
type OfList = for<'a> fn(sql::JobFilter<'a>) -> Query<'a>;

impl Store {
    /// A page of jobs, newest first, plus an extra row if another page follows. Also returns where
    /// the scan stopped, if it was cut short.
    pub(crate) async fn jobs(
        &self,
        filter: &JobFilter,
        search: &JobSearch,
    ) -> Result<(Vec<JobSummary>, Option<i64>), Error> {
        let page: OfList = |job_filter| sql::JobPage { job_filter }.into();
        let (rows, scanned_to) = self.scan_jobs(page, filter, search, filter.limit + 1).await?;
        Ok((rows.iter().map(summary).collect::<Result<_, Error>>()?, scanned_to))
    }

    /// The errors of the newest matching jobs, in groups.
    pub(crate) async fn job_errors(
        &self,
        filter: &JobFilter,
        search: &JobSearch,
    ) -> Result<ErrorGroups, Error> {
        let errors: OfList = |job_filter| sql::JobErrors { job_filter }.into();
        let (rows, scanned_to) = self.scan_jobs(errors, filter, search, GROUPED_MAX).await?;
        let groups = error_groups(&rows, GROUPED_MAX)?;
        Ok(ErrorGroups { is_partial: groups.is_partial || scanned_to.is_some(), ..groups })
    }

    /// The errors of some of a subscription's discarded jobs, or else of its retryable ones.
    pub(crate) async fn subscription_errors(
        &self,
        name: &str,
        discarded: bool,
    ) -> Result<ErrorGroups, Error> {
        let query = sql::SubscriptionErrors {
            subscription: &name,
            discarded: &discarded,
            jobs_max: &SUMMARIZED_MAX,
        };
        error_groups(&self.query(query).await?, SUMMARIZED_MAX)
    }

    /// The number of jobs in each state, or only in `states`. `for_workers` leaves out the jobs
    /// that no worker can run.
    pub(crate) async fn job_counts(
        &self,
        subscription: Option<&str>,
        queue: Option<&str>,
        for_workers: bool,
        states: Option<&[JobView]>,
    ) -> Result<Vec<StateCount>, Error> {
        let states = states.map(|states| Vec::from_iter(states.iter().map(ToString::to_string)));
        let query = sql::JobCounts {
            count_max: &COUNT_MAX,
            subscription: &subscription,
            queue: &queue,
            for_workers: &for_workers,
            states: &states,
            scan_max: &STATE_SCAN_MAX,
        };
        self.query(query).await?.iter().map(state_count).collect()
    }

    /// Runs a statement that includes `job_list`. Also returns where the scan was cut short.
    async fn scan_jobs(
        &self,
        statement: OfList,
        filter: &JobFilter,
        search: &JobSearch,
        limit: i64,
    ) -> Result<(Vec<Row>, Option<i64>), Error> {
        check_time("since", search.since)?;
        check_time("until", search.until)?;

        let reasons = Vec::from_iter(search.reasons.iter().map(|reason| reason.as_str()));
        let reasons = Some(reasons).filter(|reasons| !reasons.is_empty());
        let stored = match filter.state {
            Some(view) => Some(vec![view.stored().as_str()]),
            // Spares the scan of the completed jobs, which have no reason.
            None => reasons.as_ref().map(|_| vec!["pending", "discarded", "cancelled"]),
        };
        let (due, tried): (Option<&str>, Option<bool>) = match filter.state {
            Some(JobView::Pending) => (Some("now"), None),
            Some(JobView::Scheduled) => (Some("later"), Some(false)),
            Some(JobView::Retryable) => (Some("later"), Some(true)),
            _ => (None, None),
        };

        let scanned_to = match filter.look_max {
            Some(most) if searches(filter, search) => {
                let query = sql::JobScanBound {
                    before_id: &filter.before,
                    states: &stored,
                    rows_max: &most,
                };
                self.only_row(query).await?.try_get("down_to")?
            }
            _ => None,
        };

        let arguments = search.arguments.as_deref();
        let object = arguments.filter(|text| is_json_object(text));
        let text = arguments.filter(|_| object.is_none());

        let job_filter = sql::JobFilter {
            before_id: &filter.before,
            states: &stored,
            due: &due,
            was_tried: &tried,
            subscription: &filter.subscription,
            queue: &filter.queue,
            tenant: &filter.tenant,
            rows_max: &limit,
            down_to_id: &scanned_to,
            subject: &search.subject,
            arguments_text: &text,
            arguments_json: &object,
            error: &search.error,
            reasons: &reasons,
            only_waiting: &search.only_waiting,
            no_children: &search.no_children,
            since: &search.since,
            until: &search.until,
        };
        Ok((self.query(statement(job_filter)).await?, scanned_to))
    }
}

/// Whether the filter may match so few jobs that it needs a long scan. Running jobs are found
/// through their leases instead.
fn searches(filter: &JobFilter, search: &JobSearch) -> bool {
    use JobView::{Pending, Retryable, Running, Scheduled};
    let is_part = matches!(filter.state, Some(Pending | Retryable | Scheduled));
    let has_more =
        filter.subscription.is_some() || filter.queue.is_some() || filter.tenant.is_some();
    filter.state != Some(Running) && (is_part || has_more || !search.is_empty())
}

fn is_json_object(text: &str) -> bool {
    serde_json::from_str::<Value>(text).is_ok_and(|value| value.is_object())
}

/// Reads the groups of errors among at most `jobs_max` jobs.
fn error_groups(rows: &[Row], jobs_max: i64) -> Result<ErrorGroups, Error> {
    let scanned: i64 = rows.first().map_or(Ok(0), |row| row.try_get("scanned"))?;
    let mut items = rows.iter().map(error_group).collect::<Result<Vec<_>, Error>>()?;
    remove_ambiguous_texts(&mut items);
    Ok(ErrorGroups { items, is_partial: scanned == jobs_max })
}

fn state_count(row: &Row) -> Result<StateCount, Error> {
    let is_cut = row.try_get("is_cut")?;
    let waiting: Option<i64> = row.try_get("waiting")?;
    let failed: Option<i64> = row.try_get("failed")?;
    Ok(StateCount {
        state: row.try_get::<_, &str>("state")?.parse()?,
        jobs: Count::scanned(row.try_get("jobs")?, is_cut),
        waiting: waiting.map(|jobs| Count::scanned(jobs, is_cut)),
        failed: failed.map(Count::of),
    })
}

/// Removes each common text that would also select another group of the same subscription.
fn remove_ambiguous_texts(groups: &mut [ErrorGroup]) {
    let errors: Vec<_> = groups
        .iter()
        .map(|group| (group.job_id, group.subscription.clone(), group.error.to_lowercase()))
        .collect();

    for group in groups {
        let Some(text) = group.common_text.as_deref().map(str::to_lowercase) else { continue };
        let is_ambiguous = errors.iter().any(|(job_id, subscription, error)| {
            *job_id != group.job_id && *subscription == group.subscription && error.contains(&text)
        });
        if is_ambiguous {
            group.common_text = None;
        }
    }
}

fn error_group(row: &Row) -> Result<ErrorGroup, Error> {
    let constant_parts = row.try_get::<_, &str>("pattern")?.split('\n').map(str::trim);
    let longest = constant_parts.max_by_key(|part| part.len());
    Ok(ErrorGroup {
        subscription: row.try_get("subscription")?,
        jobs: row.try_get("jobs")?,
        job_id: row.try_get("job_id")?,
        error: row.try_get("error")?,
        common_text: longest.filter(|part| !part.is_empty()).map(str::to_owned),
    })
}
