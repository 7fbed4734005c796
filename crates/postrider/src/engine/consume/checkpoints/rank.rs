//! The order in which the calls of a job have ended.

/// When a call ended, compared with the others of its job.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// In an earlier run, after this many others.
    Stored(usize),
    /// A wait whose event had come when the judge looked, perhaps long before.
    Found(usize),
    /// A wait whose deadline had passed when the job continued, after this many others.
    Overdue(usize),
    /// During this run.
    New(usize),
}
