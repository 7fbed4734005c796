//! The filters of the list of jobs, which its bulk actions take over.

use postrider::Invalid;
use postrider::admin::{JobFilter, JobSearch, ListedState};
use serde::Deserialize;

use crate::parts::address;
use crate::query::{non_empty, time_filter};

/// The maximum number of jobs scanned for a subject or arguments.
const PAYLOAD_SCAN_MAX: i64 = 10_000;

/// The query parameters of the list.
#[derive(Debug, Default, Clone, Deserialize)]
pub(super) struct Params {
    #[serde(default)]
    pub(super) state: String,
    #[serde(default)]
    pub(super) subscription: String,
    #[serde(default)]
    pub(super) queue: String,
    #[serde(default)]
    pub(super) tenant: String,
    #[serde(default)]
    pub(super) subject: String,
    #[serde(default)]
    pub(super) arguments: String,
    #[serde(default)]
    pub(super) error: String,
    #[serde(default)]
    pub(super) reason: String,
    #[serde(default)]
    pub(super) since: String,
    #[serde(default)]
    pub(super) until: String,
    #[serde(default)]
    pub(super) no_children: bool,
    pub(super) before: Option<i64>,
    pub(super) did: Option<String>,
}

impl Params {
    /// Parses the state filter.
    pub(super) fn listed(&self) -> Result<ListedState, Invalid> {
        non_empty(&self.state).map_or(Ok(ListedState::default()), |word| word.parse())
    }

    pub(super) fn filter(&self) -> Result<JobFilter, Invalid> {
        Ok(JobFilter {
            state: self.listed()?.state,
            subscription: non_empty(&self.subscription),
            queue: non_empty(&self.queue),
            tenant: non_empty(&self.tenant),
            before: self.before,
            look_max: Some(self.scan_max()),
            ..JobFilter::default()
        })
    }

    pub(super) fn search(&self) -> Result<JobSearch, Invalid> {
        Ok(JobSearch::default()
            .subject(non_empty(&self.subject))
            .arguments(non_empty(&self.arguments))
            .error(non_empty(&self.error))
            .reason(non_empty(&self.reason).map(|name| name.parse()).transpose()?)
            .waiting(self.listed()?.only_waiting)
            .no_children(self.no_children)
            .since(time_filter("since", &self.since)?)
            .until(time_filter("until", &self.until)?))
    }

    /// Returns whether the list is limited to a range of time.
    pub(super) fn has_times(&self) -> bool {
        non_empty(&self.since).or(non_empty(&self.until)).is_some()
    }

    /// Returns whether the search reads the event or the arguments of each job.
    pub(super) fn reads_payloads(&self) -> bool {
        non_empty(&self.subject).or(non_empty(&self.arguments)).is_some()
    }

    pub(super) fn scan_max(&self) -> i64 {
        if self.reads_payloads() { PAYLOAD_SCAN_MAX } else { super::SCAN_MAX }
    }

    /// Builds the URL for another state and page, keeping the other filters.
    pub(super) fn address(&self, state: &str, before: &str) -> String {
        self.address_at("/jobs", state, before)
    }

    /// Builds a URL for `path` with the current filters and page.
    pub(super) fn same_page_at(&self, path: &str) -> String {
        let before = self.before.map(|id| id.to_string()).unwrap_or_default();
        self.address_at(path, &self.state, &before)
    }

    fn address_at(&self, path: &str, state: &str, before: &str) -> String {
        let query = [
            ("state", state),
            ("subscription", &self.subscription),
            ("queue", &self.queue),
            ("tenant", &self.tenant),
            ("subject", &self.subject),
            ("arguments", &self.arguments),
            ("error", &self.error),
            ("reason", &self.reason),
            ("since", &self.since),
            ("until", &self.until),
            ("no_children", if self.no_children { "true" } else { "" }),
            ("before", before),
        ];
        address(path, &query)
    }
}
