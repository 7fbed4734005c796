//! The shop's orders: their state transitions, and plans for transactions that change several.
//!
//! An order is in at most one open plan, and each event increments its revision.

use postrider::error::Invalid;
use postrider::prelude::*;
use serde::{Deserialize, Serialize};

use super::rng::Rng;

/// What the subscribers read of the event that an order begins with.
#[derive(Debug, Serialize, Deserialize, TypedEvent)]
#[event(type = "order.placed")]
pub(super) struct OrderPlaced {
    pub(super) order_id: i64,
}

/// What the subscribers read of a payment.
#[derive(Debug, Serialize, Deserialize, TypedEvent)]
#[event(type = "order.paid")]
pub(super) struct OrderPaid {
    pub(super) order_id: i64,
    pub(super) amount_cents: i64,
}

/// The status of an order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Status {
    Placed,
    Paid,
    Cancelled,
    Shipped,
}

impl Status {
    /// Returns the value stored in the shop's table.
    pub(super) fn as_str(self) -> &'static str {
        match self {
            Self::Placed => "placed",
            Self::Paid => "paid",
            Self::Cancelled => "cancelled",
            Self::Shipped => "shipped",
        }
    }

    /// Returns the type of the event that moves an order into this status.
    pub(super) fn event_type(self) -> &'static str {
        match self {
            Self::Placed => OrderPlaced::TYPE,
            Self::Paid => OrderPaid::TYPE,
            Self::Cancelled => "order.cancelled",
            Self::Shipped => "order.shipped",
        }
    }
}

/// The shop's event types and their descriptions.
const EVENT_TYPES: [(&str, &str); 5] = [
    (OrderPlaced::TYPE, "A customer placed an order."),
    (OrderPaid::TYPE, "An order was paid."),
    ("order.cancelled", "An order was cancelled before it was paid."),
    ("order.shipped", "A paid order was shipped."),
    (ROW_CHANGED, "An order's row changed. Recorded automatically by a trigger."),
];

/// Returns the declarations of the shop's event types. All are external, because partners receive
/// the row changes too.
pub(super) fn declared_types() -> Result<Vec<EventType>, Invalid> {
    let declared = EVENT_TYPES
        .into_iter()
        .map(|(name, description)| Ok(EventType::new(name)?.description(description).external()));
    declared.collect()
}

/// The type of the events that come from the shop's table, not from its code.
pub(super) const ROW_CHANGED: &str = "order.row.changed";

/// An order as its producer knows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Order {
    pub(super) id: i64,
    pub(super) status: Status,
    pub(super) amount_cents: i64,
    pub(super) revision: i32,
}

impl Order {
    /// Creates a newly placed order.
    pub(super) fn placed(id: i64, rng: &mut Rng) -> Self {
        let amount_cents = i64::try_from(500 + rng.below(20_000)).unwrap_or(500);
        Self { id, status: Status::Placed, amount_cents, revision: 1 }
    }

    /// Returns the order after its next event, or `None` if its status is final.
    pub(super) fn next(&self, rng: &mut Rng) -> Option<Self> {
        let status = match self.status {
            Status::Placed if rng.percent(15) => Status::Cancelled,
            Status::Placed => Status::Paid,
            Status::Paid => Status::Shipped,
            Status::Cancelled | Status::Shipped => return None,
        };
        Some(Self { status, revision: self.revision + 1, ..self.clone() })
    }
}

/// The changes that one transaction will make. Each step has an order's previous state, if any, and
/// its new state.
#[derive(Debug, Default)]
pub(super) struct Plan {
    pub(super) steps: Vec<(Option<Order>, Order)>,
}

impl Plan {
    /// Picks `events` random steps. Each places an order or advances one taken from `open`.
    pub(super) fn draw(
        events: usize,
        open: &mut Vec<Order>,
        rng: &mut Rng,
        mut new_id: impl FnMut() -> i64,
    ) -> Self {
        let mut plan = Self::default();
        for _ in 0..events {
            let advances = !open.is_empty() && rng.percent(60);
            let before = advances.then(|| {
                // The length fits in memory, so the casts are lossless.
                let index = rng.below(open.len() as u64) as usize;
                open.swap_remove(index)
            });

            let after = before.as_ref().and_then(|order| order.next(rng));
            match after {
                Some(after) => plan.steps.push((before, after)),
                None => plan.steps.push((None, Order::placed(new_id(), rng))),
            }
        }
        plan
    }

    /// Returns the orders that can still advance after the commit or rollback.
    pub(super) fn left_open(self, committed: bool) -> impl Iterator<Item = Order> {
        self.steps.into_iter().filter_map(move |(before, after)| {
            if committed {
                matches!(after.status, Status::Placed | Status::Paid).then_some(after)
            } else {
                before
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plan_has_each_order_once_and_a_rollback_restores_them() {
        let mut rng = Rng::new(3, 0);
        let mut next = 0;
        let mut open = Vec::new();
        for _ in 0..50 {
            let new_id = || {
                next += 1;
                next
            };
            let known = open.clone();
            let plan = Plan::draw(8, &mut open, &mut rng, new_id);

            let mut ids: Vec<i64> = plan.steps.iter().map(|(_, after)| after.id).collect();
            ids.sort_unstable();
            ids.dedup();
            assert_eq!(ids.len(), 8);

            let committed = rng.percent(50);
            open.extend(plan.left_open(committed));
            if !committed {
                let sorted = |orders: &[Order]| {
                    let mut ids: Vec<_> = orders.iter().map(|o| (o.id, o.revision)).collect();
                    ids.sort_unstable();
                    ids
                };
                assert_eq!(sorted(&open), sorted(&known));
            }
        }
    }

    #[test]
    fn every_status_has_its_declared_event_type() {
        for status in [Status::Placed, Status::Paid, Status::Cancelled, Status::Shipped] {
            let found = EVENT_TYPES.iter().any(|(name, _)| *name == status.event_type());
            assert!(found && status.event_type().ends_with(status.as_str()));
        }
    }
}
