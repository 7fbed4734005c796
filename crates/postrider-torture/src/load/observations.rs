//! What handlers and receivers see in the databases of a fleet.
//!
//! The checker's history names work by its ids, which differ between databases and change with a
//! move. Here work is named by its tenant, its recipient and the `label` in its payload. A payload
//! may also have a `position`, which grows within its key, and a time `not_before`.

use postrider_checker::now;
use serde_json::Value;

use crate::journal::SECOND;
use crate::kinds::Target;
use crate::world::World;
use crate::world::observations::{Attempt, Success, Tenant, Work};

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
