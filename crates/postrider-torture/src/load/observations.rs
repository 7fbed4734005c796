//! What handlers and receivers see in the databases of a fleet.
//!
//! The checker's history names work by its ids, which differ between databases and change with a
//! move. Here work is named by its tenant, its recipient and the `label` in its payload. A payload
//! may also have a `position`, which grows within its key, and a time `not_before`.

use std::collections::{BTreeMap, BTreeSet};

use postrider_checker::{Micros, now};
use serde_json::Value;

use crate::journal::SECOND;
use crate::kinds::Target;
use crate::world::World;

/// A delivery, job or step of one tenant.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Work {
    pub(super) recipient: String,
    pub(super) label: String,
}

/// An attempt that has started.
pub(super) struct Attempt {
    pub(super) tenant: String,
    pub(super) work: Work,
    /// The key and the position in it, if the recipient is ordered.
    pub(super) position_in_key: Option<(String, u64)>,
}

/// The work of all tenants.
#[derive(Default)]
pub(crate) struct Observations {
    tenants: BTreeMap<String, Tenant>,
    /// The worker that last started a job in each database.
    workers: BTreeMap<String, Target>,
}

/// The work of one tenant.
#[derive(Default)]
pub(super) struct Tenant {
    /// The database that the tenant writes to.
    pub(super) home: &'static str,
    pub(super) has_moved: bool,
    /// The work that its producer has committed, if the load keeps track of that.
    pub(super) committed: BTreeSet<Work>,
    /// The latest success of each work.
    succeeded: BTreeMap<Work, Micros>,
    /// The idempotency key and event time of each work, which no retry or move may change.
    identities: BTreeMap<Work, String>,
    /// The highest position that has succeeded, by recipient and key.
    positions: BTreeMap<(String, String), u64>,
}

/// How a success relates to the earlier ones.
#[derive(Debug, PartialEq)]
enum Success {
    First,
    Repeat { earlier: Micros },
    OutOfOrder { after: u64 },
}

impl std::fmt::Display for Work {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "`{}` in `{}`", self.label, self.recipient)
    }
}

impl Observations {
    pub(super) fn of(&mut self, tenant: &str) -> &mut Tenant {
        self.tenants.entry(tenant.into()).or_default()
    }
}

impl Tenant {
    /// Returns the work that has succeeded at least once.
    pub(super) fn done(&self) -> BTreeSet<Work> {
        self.succeeded.keys().cloned().collect()
    }

    fn succeed(&mut self, attempt: &Attempt, at: Micros) -> Success {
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

/// Judges the line with which a worker starts an attempt, if that is for a load of the fleet.
pub(super) fn start(world: &World, worker: Target, line: &Value) -> Option<Attempt> {
    let text = |field: &str| line[field].as_str().unwrap_or_default();
    let recipient = world.recipients.iter().find(|known| known.name == text("subscription"));
    let recipient = recipient.filter(|recipient| recipient.load.needs_fleet())?;

    // The event of a group has its counts, and no label.
    let data = &line["data"];
    let label = data["label"].as_str();
    let label = label.map_or_else(|| format!("{} {data}", text("key")), Into::into);
    let position = data["position"].as_u64().filter(|_| recipient.is_ordered());
    let attempt = Attempt {
        tenant: text("tenant").into(),
        work: Work { recipient: recipient.name.clone(), label },
        position_in_key: position.map(|position| (text("key").into(), position)),
    };

    let mut observations = world.observations.borrow_mut();
    let last_worker = observations.workers.insert(text("database").into(), worker);
    if last_worker.is_some_and(|last| last != worker) {
        world.journal.count("worker changes", text("database"), 1);
    }

    judge_start(world, observations.of(&attempt.tenant), &attempt, line);
    Some(attempt)
}

fn judge_start(world: &World, tenant: &mut Tenant, attempt: &Attempt, line: &Value) {
    let find = |rule, problem: String| {
        let summary = format!("{} of {} {problem}", attempt.work, attempt.tenant);
        world.journal.find(rule, summary, now(), now(), Vec::new());
    };
    world.journal.count("checked", "database", 1);

    // A process that has lost its lease may start a job after the job has moved.
    let database = line["database"].as_str().unwrap_or("the main database");
    let is_excused = tenant.has_moved && world.was_disturbed_since(now());
    if database != tenant.home && !is_excused {
        find("database", format!("started in {database} instead of {}", tenant.home));
    }

    let identity = line["identity"].to_string();
    if let Some(earlier) = tenant.identities.insert(attempt.work.clone(), identity.clone())
        && earlier != identity
    {
        find("duplicate", format!("had the idempotency key and time {earlier}, then {identity}"));
    }

    if let Some(due) = line["data"]["not_before"].as_i64().filter(|due| now() < *due)
        && !world.was_disturbed_since(now())
    {
        find("early", format!("started {} ms before its time", (due - now()) * 1000 / SECOND));
    }
}

/// Judges the success of an attempt. No fault excuses a first success out of order.
pub(super) fn succeed(world: &World, attempt: Attempt) {
    let Attempt { tenant, work, .. } = &attempt;
    let success = world.observations.borrow_mut().of(tenant).succeed(&attempt, now());
    world.journal.count("deliveries", &work.recipient, 1);

    match success {
        Success::Repeat { earlier } if !world.was_disturbed_since(earlier) => {
            let summary =
                format!("{work} of {tenant} succeeded again, although nothing had cut it");
            world.journal.find("repeat", summary, earlier, now(), Vec::new());
        }
        Success::OutOfOrder { after } => {
            let summary = format!("{work} of {tenant} came after position {after} of its key");
            world.journal.find("order", summary, now(), now(), Vec::new());
        }
        Success::First | Success::Repeat { .. } => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_first_success_within_one_key_can_be_out_of_order() {
        let mut tenant = Tenant::default();
        let mut succeed = |key: &str, position: u64, at| {
            let work = Work { recipient: "mail".into(), label: format!("event {position}") };
            let position_in_key = Some((key.into(), position));
            tenant.succeed(&Attempt { tenant: "acme".into(), work, position_in_key }, at)
        };

        assert_eq!(succeed("ann", 1, 10), Success::First);
        assert_eq!(succeed("ann", 4, 20), Success::First);
        assert_eq!(succeed("bob", 2, 30), Success::First);
        assert_eq!(succeed("ann", 1, 40), Success::Repeat { earlier: 10 });
        assert_eq!(succeed("ann", 3, 50), Success::OutOfOrder { after: 4 });
    }
}
