//! How far the branches of a race have got.

use super::Branch;
use super::rank::End;

/// A race whose branches have begun in this run.
pub(super) struct Race {
    /// The branch around it.
    pub(super) outer: Option<Branch>,
    pub(super) runners: Vec<Runner>,
    pub(super) is_over: bool,
    /// `None` also after a race that was left.
    pub(super) winner: Option<String>,
}

/// How far one branch has got.
pub(super) struct Runner {
    pub(super) branch: Branch,
    /// Its latest call, if that has returned.
    pub(super) last: Option<LastCall>,
    /// The latest end among its calls.
    pub(super) reached: Option<End>,
    pub(super) has_called: bool,
    pub(super) arrival: Option<Arrival>,
}

pub(super) struct LastCall {
    pub(super) name: String,
    pub(super) has_failed: bool,
}

#[derive(Clone, Copy)]
pub(super) struct Arrival {
    pub(super) end: End,
    pub(super) has_failed: bool,
    /// Whether every later run would end the branch in the same way.
    pub(super) is_final: bool,
}

impl Race {
    /// Returns the branch that has ended first so far.
    pub(super) fn first(&self) -> Option<(&Branch, Arrival)> {
        let arrived = self.runners.iter().filter_map(|it| Some((&it.branch, it.arrival?)));
        arrived.min_by_key(|(_, arrival)| arrival.end.at)
    }
}
