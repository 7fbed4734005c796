//! What a rule reports, before the timeline turns it into a finding.

use crate::Rule;
use crate::evidence::Name;
use crate::id::Id;

/// The things that a violation concerns, which select the entries of its timeline.
#[derive(Default)]
pub(crate) struct Subject {
    /// The summary refers to the first two as `{0}` and `{1}`.
    pub(crate) items: Vec<Id>,
    pub(crate) recipient: Name,
    pub(crate) events: Vec<i64>,
    pub(crate) jobs: Vec<i64>,
}

/// A finding without its names and timeline.
pub(crate) struct Violation {
    pub(crate) rule: Rule,
    pub(crate) summary: String,
    pub(crate) subject: Subject,
}
