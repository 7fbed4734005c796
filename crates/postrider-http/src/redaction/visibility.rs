//! What one caller may read, and the decision on the text that a job has produced.
//!
//! Invariant: a job's errors and results are withheld unless it is known that nothing is masked in
//! any document that its handler had, including those of the other jobs of the same call, and
//! those of its descendants.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use postrider::Error;
use postrider::admin::{Admin, JobDocuments, Role};
use postrider::webhook::DELIVERY;
use serde_json::value::RawValue;

use super::{MASK, Redaction, Rule};

/// The prefix of filter errors, in which PostgreSQL quotes the offending value.
const FILTER_ERROR_PREFIX: &str = "filter: ";

/// The largest document that is loaded for a job in a list, in bytes. A page may need many.
const LISTED_BYTES_MAX: i32 = 16 << 10;
/// The largest document that is loaded for a single job, in bytes.
const SINGLE_BYTES_MAX: i32 = 8 << 20;
/// The most neighbours and descendants that are loaded for one list or job.
const NEIGHBOURS_MAX: usize = 1_000;
/// What an erasure or a move leaves of an error.
const ERASED: [&str; 3] = ["[erased]", "[erased with its batch]", "[left behind with its batch]"];

/// The redaction that applies to one caller.
#[derive(Clone)]
pub(super) struct CallerVisibility {
    /// `None` if nothing is masked.
    rules: Option<Arc<Redaction>>,
    /// Whether the caller may search in errors and arguments. The matches reveal their contents.
    pub(super) may_search: bool,
}

impl CallerVisibility {
    /// Returns the visibility of somebody who may read everything.
    pub(super) fn whole() -> Self {
        Self { rules: None, may_search: true }
    }

    /// Returns the visibility of somebody who may read no payload and no text of a job.
    pub(super) fn nothing() -> Self {
        let everything = Redaction(vec![Rule::Below(Vec::new())]);
        Self { rules: Some(Arc::new(everything)), may_search: false }
    }

    /// Returns the visibility of a role. Operators may search, since they already control where
    /// events go.
    pub(super) fn of(role: Role, rules: &Redaction) -> Self {
        if role == Role::Admin || rules.0.is_empty() {
            return Self::whole();
        }
        Self { rules: Some(Arc::new(rules.clone())), may_search: role.includes(Role::Operator) }
    }

    /// Returns the judge of what `admin` has read, unless nothing is masked.
    pub(super) fn judge<'a>(&'a self, admin: &'a Admin) -> Option<Judge<'a>> {
        self.judge_from(DocumentSource::Database(admin))
    }

    /// Returns a judge that takes `documents` for those of every job, unless nothing is masked.
    pub(super) fn judge_by<'a>(&'a self, documents: &'a JobDocuments) -> Option<Judge<'a>> {
        self.judge_from(DocumentSource::Given(documents))
    }

    fn judge_from<'a>(&'a self, source: DocumentSource<'a>) -> Option<Judge<'a>> {
        Some(Judge { source, rules: self.rules.as_deref()?, may_search: self.may_search })
    }
}

/// Where a judge gets the documents of a job.
#[derive(Clone, Copy)]
enum DocumentSource<'a> {
    Database(&'a Admin),
    /// For the functions of `compatibility.rs` that have no database handle and cannot wait.
    Given(&'a JobDocuments),
}

/// Which documents of a job have a masked value.
#[derive(Debug, Clone, Copy)]
pub(super) struct Masked {
    /// Its payload, its headers, an awaited event, a step's result, or any document of a neighbour
    /// or a descendant.
    pub(super) input: bool,
    pub(super) progress: bool,
    pub(super) output: bool,
}

impl Masked {
    /// What is assumed of a job whose documents cannot all be inspected.
    const UNKNOWN: Self = Self { input: true, progress: true, output: true };

    pub(super) fn any(self) -> bool {
        self.input || self.progress || self.output
    }
}

/// What is masked in a job's own documents, and the jobs whose documents it could quote too.
struct Inspected {
    masked: Masked,
    neighbours: Vec<i64>,
    descendants: Vec<i64>,
}

/// Decides which texts of jobs a caller may read. Ask it after reading them, so that it finds every
/// document that they could quote.
pub(super) struct Judge<'a> {
    source: DocumentSource<'a>,
    pub(super) rules: &'a Redaction,
    pub(super) may_search: bool,
}

impl Judge<'_> {
    /// Returns which documents of one job have a masked value.
    pub(super) async fn job(&self, id: i64) -> Result<Masked, Error> {
        let mut found = self.jobs(&[id], SINGLE_BYTES_MAX).await?;
        Ok(found.remove(&id).unwrap_or(Masked::UNKNOWN))
    }

    /// Withholds each error unless nothing of its job is masked. One without a job is withheld.
    pub(super) async fn errors(
        &self,
        errors: Vec<(Option<i64>, &mut String)>,
    ) -> Result<(), Error> {
        let ids = Vec::from_iter(errors.iter().filter_map(|(job, _)| *job));
        let found = self.jobs(&ids, LISTED_BYTES_MAX).await?;

        for (job, error) in errors {
            if job.and_then(|id| found.get(&id)).is_none_or(|masked| masked.any()) {
                withhold(error);
            }
        }
        Ok(())
    }

    /// Inspects jobs, their neighbours and their descendants. Omits those of which too little is
    /// known.
    async fn jobs(&self, ids: &[i64], bytes_max: i32) -> Result<HashMap<i64, Masked>, Error> {
        let inspected = self.inspect(ids, bytes_max).await?;

        let listed = inspected.values().filter(|job| !job.masked.input);
        let related = listed.flat_map(|job| job.neighbours.iter().chain(&job.descendants));
        let mut others = BTreeSet::from_iter(related.copied());
        others.retain(|id| !ids.contains(id));
        let others = Vec::from_iter(others.into_iter().take(NEIGHBOURS_MAX));
        let others = self.inspect(&others, LISTED_BYTES_MAX).await?;

        let harmless =
            |id: &i64| inspected.get(id).or_else(|| others.get(id)).filter(|job| !job.masked.any());
        // A descendant's error may quote its own neighbours, which are not inspected.
        let is_harmless_alone =
            |id: &i64| harmless(id).is_some_and(|job| job.neighbours.is_empty());
        let judged = inspected.iter().map(|(id, job)| {
            let input = job.masked.input
                || job.neighbours.iter().any(|id| harmless(id).is_none())
                || !job.descendants.iter().all(is_harmless_alone);
            (*id, Masked { input, ..job.masked })
        });
        Ok(judged.collect())
    }

    /// Returns what is masked in each job's own documents.
    async fn inspect(&self, ids: &[i64], bytes_max: i32) -> Result<HashMap<i64, Inspected>, Error> {
        let mut inspected = HashMap::new();
        if ids.is_empty() || self.rules.masks_everything() {
            return Ok(inspected);
        }

        match self.source {
            DocumentSource::Database(admin) => {
                for (id, documents) in Box::pin(admin.job_documents(ids, bytes_max)).await? {
                    if let Some(masked) = self.masked_in(&documents) {
                        let JobDocuments { neighbours, descendants, .. } = documents;
                        inspected.insert(id, Inspected { masked, neighbours, descendants });
                    }
                    // Other requests, such as health checks, get their turn between jobs.
                    tokio::task::yield_now().await;
                }
            }
            DocumentSource::Given(documents) => {
                if let Some(masked) = self.masked_in(documents) {
                    let alone = || Inspected { masked, neighbours: vec![], descendants: vec![] };
                    inspected.extend(ids.iter().map(|id| (*id, alone())));
                }
            }
        }
        Ok(inspected)
    }

    /// Returns what is masked in one job's own documents, or `None` if they are incomplete.
    fn masked_in(&self, documents: &JobDocuments) -> Option<Masked> {
        let JobDocuments { payloads, headers, step_results, progress, output, .. } = documents;
        if !documents.is_complete {
            return None;
        }

        // A result may wrap a payload, so the paths of the rules must match at any depth in it.
        let nested = self.rules.nested();
        let hides = |result: Option<&RawValue>| result.is_some_and(|result| nested.hides(result));
        let input = payloads.iter().any(|payload| self.rules.hides(payload))
            || headers.iter().any(|headers| self.rules.hides_header(headers))
            || step_results.iter().any(|result| nested.hides(result));

        let progress = hides(progress.as_deref());
        Some(Masked { input, progress, output: hides(output.as_deref()) })
    }
}

/// Replaces an error that could quote a masked value.
pub(super) fn withhold(error: &mut String) {
    if !ERASED.contains(&error.as_str()) {
        MASK.clone_into(error);
    }
}

/// Returns the error, unless Postrider itself wrote it about a webhook delivery.
pub(super) fn foreign<'a>(
    subscription: &str,
    error: Option<&'a mut String>,
) -> Option<&'a mut String> {
    error.filter(|error| subscription != DELIVERY || error.starts_with(FILTER_ERROR_PREFIX))
}
