//! The history that both twins of the load `moves` get: a seeded sequence of transactions.
//!
//! What handlers see of it does not depend on timing. Waits outlast the run, and a unique job
//! counts in every state. Statements that belong together are spread over several transactions, so
//! that a move can come between them.

use std::collections::BTreeMap;

use postrider_checker::now;
use serde_json::{Value, json};

use crate::journal::SECOND;
use crate::names::{
    TWIN_CHANGED, TWIN_CHOSEN, TWIN_COUNTED, TWIN_JOBS, TWIN_JOINED, TWIN_ORDERED_JOBS, TWIN_WAITER,
};
use crate::random::Random;

/// Two types that jobs wait for, and that nobody subscribes to.
const PAID: &str = "twin.paid";
const PACKED: &str = "twin.packed";
pub(super) const TYPES: [&str; 6] =
    [TWIN_CHANGED, TWIN_COUNTED, TWIN_CHOSEN, TWIN_JOINED, PAID, PACKED];

/// The placeholder for the tenant in statements.
pub(super) const TENANT: &str = "TENANT";

/// Over how many transactions the statements that belong together are spread.
const SPREAD: u32 = 25;

/// The source of the transactions.
pub(super) struct History {
    random: Random,
    /// The number of the next transaction.
    transaction: u32,
    /// The number last given to an event, job or order.
    last: u32,
    /// The statements of later transactions.
    planned: BTreeMap<u32, String>,
}

impl History {
    pub(super) fn new(seed: u64) -> Self {
        Self {
            random: Random::new(seed, "twins"),
            transaction: 0,
            last: 0,
            planned: BTreeMap::new(),
        }
    }

    /// Returns the statements of the next transaction.
    pub(super) fn next_transaction(&mut self) -> String {
        self.plan_events(TWIN_CHANGED, 1);
        match self.random.between(1, 10) {
            1 => {
                let count = self.random.between(5, 25);
                self.plan_events(TWIN_COUNTED, count);
            }
            2 | 3 => self.plan_ordered_jobs(),
            4 => self.plan_delayed_job(),
            5 | 6 => self.plan_unique_job(),
            7 | 8 => self.plan_chosen_id(),
            _ => self.plan_order(),
        }

        let statements = self.planned.remove(&self.transaction).unwrap_or_default();
        self.transaction += 1;
        statements
    }

    /// Returns all statements that are still planned, with which every job can end.
    pub(super) fn finish(self) -> String {
        self.planned.into_values().collect()
    }

    fn plan_events(&mut self, event_type: &str, count: u32) {
        for _ in 0..count {
            let account = if count > 1 { self.random.skewed() } else { self.random.between(1, 3) };
            let subject = format!("account:{account}");
            let data = self.payload("event");
            self.plan(0, &record(event_type, &subject, &data, ""));
        }
    }

    fn plan_ordered_jobs(&mut self) {
        for _ in 0..self.random.between(1, 4) {
            let key = format!("account:{}", self.random.between(1, 2));
            let arguments = self.payload("job");
            self.plan(0, &enqueue(TWIN_ORDERED_JOBS, &arguments, json!({ "key": key })));
        }
    }

    fn plan_delayed_job(&mut self) {
        let seconds = self.random.between(1, 5);
        let mut arguments = self.payload("delayed job");
        arguments["not_before"] = (now() + i64::from(seconds) * SECOND).into();
        self.plan(0, &enqueue(TWIN_JOBS, &arguments, json!({ "delay": format!("{seconds} s") })));
    }

    /// Enqueues a unique job three times. Only the first may run, and the labels tell them apart.
    fn plan_unique_job(&mut self) {
        let invoice = self.number();
        let delay = format!("{} s", self.random.between(0, 3));
        let states = ["pending", "running", "completed"];
        let options = json!({ "unique_by": ["invoice"], "unique_states": states, "delay": delay });

        let mut after = 0;
        for call in 1..=3 {
            let label = format!("call {call} for unique job {invoice}");
            let arguments = json!({ "label": label, "invoice": invoice });
            self.plan(after, &enqueue(TWIN_JOBS, &arguments, options.clone()));
            after += self.random.between(1, SPREAD / 2);
        }
    }

    /// Records an event twice with the same id. The second call must record nothing.
    fn plan_chosen_id(&mut self) {
        let data = self.payload("event with a chosen id");
        // A version 4 UUID, because the timestamp of a version 7 would be validated.
        let id =
            format!(", id => overlay(md5('{TENANT} {}') placing '4' from 13)::uuid", self.last);

        let statement = record(TWIN_CHOSEN, "account:1", &data, &id);
        self.plan(0, &statement);
        self.plan_later(&statement);
    }

    /// A job waits for two instalments, a parcel and a group, each of which may come before it.
    fn plan_order(&mut self) {
        let order = format!("order:{}", self.number());
        let waits = [PAID, "*.paid", PACKED, TWIN_JOINED];
        let arguments = json!({ "subject": order, "waits": waits, "child": TWIN_JOBS });
        self.plan_later(&enqueue(TWIN_WAITER, &arguments, json!({})));

        for event_type in [PAID, PAID, PACKED] {
            let data = self.payload("awaited event");
            self.plan_later(&record(event_type, &order, &data, ""));
        }

        let mut after = 0;
        for _ in 0..self.random.between(1, 3) {
            let delay = format!("{} s", self.random.between(0, 2));
            let arguments = self.payload("member");
            self.plan(
                after,
                &enqueue(TWIN_JOBS, &arguments, json!({ "group": order, "delay": delay })),
            );
            after += self.random.between(0, SPREAD / 3);
        }
        self.plan(
            after,
            &format!("select postrider.close_group('{order}', '{TWIN_JOINED}', '{TENANT}');"),
        );
    }

    /// Adds a statement to a later transaction. With `after` 0, that is the next one.
    fn plan(&mut self, after: u32, statement: &str) {
        *self.planned.entry(self.transaction + after).or_default() += statement;
    }

    fn plan_later(&mut self, statement: &str) {
        let after = self.random.between(0, SPREAD);
        self.plan(after, statement);
    }

    fn payload(&mut self, noun: &str) -> Value {
        let number = self.number();
        json!({ "label": format!("{noun} {number}"), "position": number })
    }

    fn number(&mut self) -> u32 {
        self.last += 1;
        self.last
    }
}

fn record(event_type: &str, subject: &str, data: &Value, options: &str) -> String {
    let arguments = format!("'{event_type}', '{subject}', '{data}', tenant => '{TENANT}'{options}");
    format!("select postrider.record({arguments});")
}

fn enqueue(kind: &str, arguments: &Value, mut options: Value) -> String {
    options["kind"] = kind.into();
    options["arguments"] = arguments.clone();
    options["tenant"] = TENANT.into();
    format!("select postrider.enqueue_many('[{options}]');")
}
