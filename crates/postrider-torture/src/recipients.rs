//! The subscriptions, job kinds and endpoints of each load.
//!
//! Flags have the spelling that every release accepts. Pipelined recipients are left out unless
//! every program knows that setting.

use crate::kinds::Load;
use crate::machine::Machine;
use crate::names::{
    BACKFILLED, FLEET_JOBS, FLEET_SENT, GUILTY, HEALTHY, PROGRAMS, REPLAYED, TWIN_CHANGED,
    TWIN_CHOSEN, TWIN_COUNTED, TWIN_JOBS, TWIN_JOINED, TWIN_ORDERED_JOBS, TWIN_WAITER,
};
use crate::plan::Plan;

const PLACED: &str = "order.placed";
const PAID: &str = "order.paid";
const SHIPPED: &str = "order.shipped";
/// The types that share the plan's rate.
pub(crate) const ORDERS: [&str; 3] = [PLACED, PAID, SHIPPED];
/// The type for slow recipients: about one event per second at any rate.
pub(crate) const RARE: &str = "report.due";
/// The type of large events.
pub(crate) const LARGE: &str = "file.uploaded";
/// The type of the watched table's events.
pub(crate) const WATCHED: &str = "account.changed";
/// The type of the bursts that form batches.
pub(crate) const BURST: &str = "stock.counted";
/// The type of the bursts that form series: a third of its events have one key.
pub(crate) const SKEWED: &str = "price.quoted";
/// All types.
pub(crate) const TYPES: [&str; 8] = [PLACED, PAID, SHIPPED, RARE, LARGE, WATCHED, BURST, SKEWED];

/// The load, name, types and flags of each recipient. One without types is a job kind.
const RECIPIENTS: [(Load, &str, &[&str], &str); 52] = [
    (Load::Workers, "plain", &[PLACED, LARGE, WATCHED], ""),
    (Load::Workers, "ordered", &[PAID, LARGE, WATCHED], "--in-order block"),
    (Load::Workers, "limited", &[RARE, LARGE], "--lanes tenant --running 2"),
    (Load::Workers, "throttled", &[RARE], "--lanes subscription --running 5 --rate 5/1s"),
    (Load::Workers, "coalesced", &[SHIPPED], "--coalesce"),
    (Load::Workers, "transactional", &[SHIPPED], "--queue transactions"),
    (Load::Workers, "queued", &[RARE, LARGE], "--queue narrow"),
    (Load::Workers, "one-attempt", &[RARE], "--max-attempts 1"),
    (Load::Workers, "one-attempt-in-lane", &[RARE], "--max-attempts 1 --lanes tenant --running 20"),
    (Load::Commands, "command", &[RARE, LARGE], "--max-attempts 1"),
    (Load::Webhooks, "endpoint:1", &[PLACED, LARGE], "--tenant t0 --at-once 4"),
    (Load::Webhooks, "endpoint:2", &[RARE], "--tenant t1 --at-once 1"),
    (Load::Pull, "pull", &[PAID], "--sink pull"),
    (Load::Pull, "pull-ordered", &[PLACED, WATCHED], "--sink pull --in-order block"),
    (Load::Pull, "pull-queued", &[RARE, LARGE], "--sink pull --queue narrow"),
    (Load::Replays, REPLAYED, &[RARE], "--sink pull"),
    (Load::Replays, BACKFILLED, &[RARE, WATCHED], "--sink pull --in-order block --from beginning"),
    (Load::Sql, "function", &[PAID, WATCHED], "--sink sql --set function=torture.apply"),
    (Load::Jobs, "jobs", &[], ""),
    (Load::Jobs, "jobs-ordered", &[], "--in-order block"),
    (Load::Schedules, "ticks", &[], ""),
    (Load::Bulk, "chores", &[], "--lanes tenant --running 10"),
    (Load::Batches, "unbatched", &[BURST], ""),
    (Load::Batches, "batched", &[BURST, PLACED], "--batch 1000"),
    (Load::Batches, "batched-ordered", &[BURST, WATCHED], "--batch 50 --in-order block"),
    (Load::Batches, "batched-chores", &[BURST], "--batch 30"),
    (Load::Batches, "batched-pull", &[BURST], "--batch 150 --sink pull"),
    (Load::Batches, "batched-pull-ordered", &[BURST], "--batch 20 --sink pull --in-order block"),
    (Load::Batches, "batch-handler", &[BURST, LARGE], "--batch 40"),
    (Load::Batches, "batch-handler-ordered", &[BURST, PAID], "--batch 40 --in-order block"),
    (Load::Batches, "batch-handler-transactional", &[BURST], "--batch 25 --queue transactions"),
    (Load::Batches, "pipelined", &[SKEWED], "--pipelined"),
    (Load::Batches, "pipelined-pull", &[SKEWED], "--pipelined --batch 60 --sink pull"),
    (Load::Batches, "batch-handler-pipelined", &[SKEWED], "--pipelined --batch 40"),
    (
        Load::Batches,
        "batch-handler-pipelined-transactional",
        &[SKEWED],
        "--pipelined --batch 25 --queue transactions",
    ),
    (Load::Programs, PROGRAMS, &[], "--max-attempts 1000 --queue programs"),
    (Load::Neighbours, HEALTHY, &[], "--max-attempts 1 --timeout-ms 10000"),
    (Load::Neighbours, GUILTY, &[], "--timeout-ms 2000"),
    (Load::Logins, "endpoint:3", &[PAID], "--tenant t0 --at-once 4 --oauth-client-id shop"),
    (Load::Logins, "endpoint:4", &[PAID], "--tenant t1 --at-once 2 --oauth-client-id mill"),
    (Load::Moves, "twin-plain", &[TWIN_CHOSEN, TWIN_JOINED], ""),
    (Load::Moves, "twin-ordered", &[TWIN_CHANGED], "--in-order block"),
    (Load::Moves, "twin-batched", &[TWIN_COUNTED], "--batch 10"),
    (Load::Moves, "batch-handler-twin", &[TWIN_COUNTED], "--batch 8 --in-order block"),
    (Load::Moves, "twin-pipelined", &[TWIN_COUNTED], "--pipelined"),
    (Load::Moves, "batch-handler-twin-pipelined", &[TWIN_COUNTED], "--pipelined --batch 8"),
    (Load::Moves, TWIN_JOBS, &[], "--lanes tenant --running 4"),
    (Load::Moves, TWIN_ORDERED_JOBS, &[], "--in-order block"),
    (Load::Moves, TWIN_WAITER, &[], "--max-attempts 1000"),
    (Load::Fleet, "fleet-ordered", &[FLEET_SENT], "--in-order block"),
    (Load::Fleet, "fleet-transactional", &[FLEET_SENT], "--queue transactions"),
    (Load::Fleet, FLEET_JOBS, &[], ""),
];

/// The recipients that handle only a few jobs at once. Above [`SLOW_RATE_MAX`] they get the rare
/// events instead of their own, or their backlog would take hours to drain.
const SLOW: [&str; 5] = ["transactional", "endpoint:1", "endpoint:3", "endpoint:4", "function"];
const SLOW_RATE_MAX: u32 = 200;

/// A subscription, job kind or endpoint.
pub(crate) struct Recipient {
    pub(crate) load: Load,
    pub(crate) name: String,
    pub(crate) types: &'static [&'static str],
    flags: &'static str,
}

/// Returns the recipients of a plan.
pub(crate) fn of(plan: &Plan, machine: &Machine) -> Vec<Recipient> {
    let listed = RECIPIENTS.map(|(load, name, types, flags)| Recipient {
        load,
        name: name.into(),
        types: if plan.rate > SLOW_RATE_MAX && SLOW.contains(&name) { &[RARE] } else { types },
        flags,
    });

    // A broker has one subscription, so the seed chooses its kind of order. With so few attempts,
    // an outage that used them would discard events.
    let (types, flags): (&'static [&'static str], _) =
        if machine.has_pipelining() && plan.seed % 2 == 1 {
            (&[SHIPPED, SKEWED], "--max-attempts 5 --in-order skip --pipelined")
        } else {
            (&[SHIPPED], "--max-attempts 5 --in-order skip")
        };
    let brokers = plan.brokers.iter().map(|broker| Recipient {
        load: Load::Brokers,
        name: broker.to_string(),
        types,
        flags,
    });

    let mut all = Vec::from_iter(listed.into_iter().chain(brokers));
    all.retain(|recipient| plan.has(recipient.load));
    all.retain(|recipient| {
        // A `--worker` would declare its subscriptions without the setting.
        let is_known = machine.workers.is_empty() || !recipient.runs_in_workers();
        !recipient.is_pipelined() || machine.has_pipelining() && is_known
    });

    // An endpoint's name has its id, which depends on the other loads.
    for (id, endpoint) in (1..).zip(all.iter_mut().filter(|recipient| recipient.is_endpoint())) {
        endpoint.name = format!("endpoint:{id}");
    }

    all
}

impl Recipient {
    /// Returns the flags that declare the recipient.
    pub(crate) fn flags(&self) -> String {
        let mut flags = self.flags.to_owned();
        flags.extend(self.types.iter().flat_map(|name| [" --type ", name]));

        if !self.is_endpoint() {
            flags += " --backoff 200ms..2s";
        }
        if !self.is_endpoint() && self.flag("--timeout-ms").is_none() {
            // No attempt times out during the longest outage.
            flags += " --timeout-ms 900000";
        }

        flags
    }

    fn is_endpoint(&self) -> bool {
        matches!(self.load, Load::Webhooks | Load::Logins)
    }

    /// Returns whether the checker judges the recipient's work by the history.
    pub(crate) fn is_in_history(&self) -> bool {
        !self.load.tests_handlers() && !self.load.needs_fleet()
    }

    /// Returns whether each key's work must be done in order.
    pub(crate) fn is_ordered(&self) -> bool {
        self.flag("--in-order").is_some() || self.is_pipelined()
    }

    pub(crate) fn is_pipelined(&self) -> bool {
        self.flags.contains("--pipelined")
    }

    pub(crate) fn coalesces(&self) -> bool {
        self.flags.contains("--coalesce")
    }

    pub(crate) fn runs_in_workers(&self) -> bool {
        self.load.needs_workers() && self.flag("--sink").is_none()
    }

    pub(crate) fn is_transactional(&self) -> bool {
        self.name.ends_with("transactional")
    }

    pub(crate) fn has_batch_handler(&self) -> bool {
        self.name.starts_with("batch-handler")
    }

    pub(crate) fn wants(&self, event_type: &str, tenant: &str) -> bool {
        self.types.contains(&event_type) && self.flag("--tenant").is_none_or(|own| own == tenant)
    }

    pub(crate) fn flag(&self, name: &str) -> Option<&str> {
        self.flags.split(' ').skip_while(|word| *word != name).nth(1)
    }
}
