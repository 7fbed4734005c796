//! The documents that a job's handler had, which its errors and results could quote.

use serde_json::value::RawValue;

/// The JSON that is stored for one job. The default is empty and incomplete.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct JobDocuments {
    /// Its arguments or its event's data, and the data of the events that it has waited for.
    pub payloads: Vec<Box<RawValue>>,
    /// The headers of each of those.
    pub headers: Vec<Box<RawValue>>,
    /// The results of its steps.
    pub step_results: Vec<Box<RawValue>>,
    /// Its last progress.
    pub progress: Option<Box<RawValue>>,
    /// Its output.
    pub output: Option<Box<RawValue>>,
    /// The other jobs of the calls in which it failed.
    pub neighbours: Vec<i64>,
    /// Its children, their children, and so on.
    pub descendants: Vec<i64>,
    /// Whether that is all. It is not after an erasure or a retry from an earlier step, if the
    /// output is too large, or if the neighbours or descendants are unknown or too many.
    pub is_complete: bool,
}
