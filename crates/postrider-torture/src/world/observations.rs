//! What is known about the work of each tenant of a fleet.

use std::collections::{BTreeMap, BTreeSet};

use postrider_checker::Micros;

use crate::kinds::Target;

/// A delivery, job or step of one tenant.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Work {
    pub(crate) recipient: String,
    pub(crate) label: String,
}

impl std::fmt::Display for Work {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "`{}` in `{}`", self.label, self.recipient)
    }
}

/// An attempt that has started.
pub(crate) struct Attempt {
    pub(crate) tenant: String,
    pub(crate) work: Work,
    /// The key and the position in it, if the recipient is ordered.
    pub(crate) position_in_key: Option<(String, u64)>,
}

/// The work of all tenants.
#[derive(Default)]
pub(crate) struct Observations {
    pub(crate) tenants: BTreeMap<String, Tenant>,
    /// The worker that last started a job in each database.
    pub(crate) workers: BTreeMap<String, Target>,
}

impl Observations {
    pub(crate) fn of(&mut self, tenant: &str) -> &mut Tenant {
        self.tenants.entry(tenant.into()).or_default()
    }
}

/// The work of one tenant.
#[derive(Default)]
pub(crate) struct Tenant {
    /// The database that the tenant writes to.
    pub(crate) home: &'static str,
    pub(crate) has_moved: bool,
    /// The work that its producer has committed, if the load keeps track of that.
    pub(crate) committed: BTreeSet<Work>,
    /// The latest success of each work.
    pub(crate) succeeded: BTreeMap<Work, Micros>,
    /// The idempotency key and event time of each work, which no retry or move may change.
    pub(crate) identities: BTreeMap<Work, String>,
    /// The highest position that has succeeded, by recipient and key.
    pub(crate) positions: BTreeMap<(String, String), u64>,
}

impl Tenant {
    /// Returns the work that has succeeded at least once.
    pub(crate) fn done(&self) -> BTreeSet<Work> {
        self.succeeded.keys().cloned().collect()
    }

    pub(crate) fn succeed(&mut self, attempt: &Attempt, at: Micros) -> Success {
        if let Some(earlier) = self.succeeded.insert(attempt.work.clone(), at) {
            return Success::Repeat { earlier };
        }
        let Some((key, position)) = &attempt.position_in_key else { return Success::First };

        let lane = (attempt.work.recipient.clone(), key.clone());
        let highest = self.positions.entry(lane).or_default();
        if *position < *highest {
            return Success::OutOfOrder { after: *highest };
        }
        *highest = *position;
        Success::First
    }
}

/// How a success relates to the earlier ones.
#[derive(Debug, PartialEq)]
pub(crate) enum Success {
    First,
    Repeat { earlier: Micros },
    OutOfOrder { after: u64 },
}
