//! A process's share of the connections to one server.
//!
//! An engine reserves all the connections that it may hold before it starts, so that no running
//! engine waits for the connections of another. Requests are granted in their order. When no engine
//! is awake, one request may exceed the share. Otherwise a small budget, or a few long jobs of
//! retired engines, would stop all work on the server.

use std::collections::VecDeque;

use tokio::sync::watch;

#[derive(Debug, Default)]
struct BudgetState {
    /// The number of connections that this process may reserve.
    limit: usize,
    /// The number of reserved connections, including those of retired engines.
    used: usize,
    /// The number of reservations that are granted and not retired.
    awake: usize,
    /// The tickets of the requests that are not granted yet, oldest first.
    waiting: VecDeque<u64>,
    next_ticket: u64,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Budget(watch::Sender<BudgetState>);

/// A request for connections, which waits in line until it is granted. Dropping it withdraws the
/// request, or returns the connections.
#[derive(Debug)]
pub(super) struct Reservation {
    budget: Budget,
    ticket: u64,
    connections: usize,
    /// Whether the request was granted, and has not retired since.
    is_awake: bool,
}

impl Budget {
    pub(super) fn set_limit(&self, limit: usize) {
        self.0.send_if_modified(|state| std::mem::replace(&mut state.limit, limit) != limit);
    }

    /// Puts a new request at the end of the line.
    pub(super) fn request(&self) -> Reservation {
        let mut ticket = 0;
        self.0.send_modify(|state| {
            ticket = state.next_ticket;
            state.next_ticket += 1;
            state.waiting.push_back(ticket);
        });
        Reservation { budget: self.clone(), ticket, connections: 0, is_awake: false }
    }

    /// Whether engines should give up connections: a request waits, or several engines are awake
    /// while the limit is exceeded.
    pub(super) fn is_short(&self) -> bool {
        self.0.borrow().is_short()
    }

    pub(super) async fn until_short(&self) {
        let _ = self.0.subscribe().wait_for(BudgetState::is_short).await;
    }
}

impl BudgetState {
    fn is_short(&self) -> bool {
        !self.waiting.is_empty() || (self.used > self.limit && self.awake > 1)
    }
}

impl Reservation {
    pub(super) fn is_granted(&self) -> bool {
        self.is_awake
    }

    /// Takes `connections` if this request is the oldest and the budget allows it. Returns whether
    /// the request is granted.
    pub(super) fn try_take(&mut self, connections: usize) -> bool {
        self.budget.0.send_if_modified(|state| {
            let fits = state.used + connections <= state.limit;
            let may_exceed = state.awake == 0 && state.used <= state.limit.max(connections);
            let is_oldest = state.waiting.front() == Some(&self.ticket);
            if !is_oldest || !(fits || may_exceed) {
                return false;
            }

            state.waiting.pop_front();
            state.used += connections;
            state.awake += 1;
            self.connections = connections;
            self.is_awake = true;
            true
        });
        self.is_awake
    }

    /// Waits for `connections`. Cancel-safe: the request keeps its position in the line.
    pub(super) async fn take(&mut self, connections: usize) {
        let mut changes = self.budget.0.subscribe();
        while !self.try_take(connections) {
            let _ = changes.changed().await;
        }
    }

    /// Returns all but `kept` connections to the budget, and stops counting as an awake engine.
    pub(super) fn retire(&mut self, kept: usize) {
        self.budget.0.send_modify(|state| {
            state.used = state.used + kept - std::mem::replace(&mut self.connections, kept);
            state.awake -= usize::from(std::mem::take(&mut self.is_awake));
            state.waiting.retain(|ticket| *ticket != self.ticket);
        });
    }
}

impl Drop for Reservation {
    fn drop(&mut self) {
        self.retire(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_granted_in_order_within_the_limit_or_for_the_only_engine() {
        let budget = Budget::default();
        budget.set_limit(18);
        let [mut first, mut second, mut third, mut small] = [(); 4].map(|()| budget.request());
        assert!(first.try_take(8) && second.try_take(8));
        assert!(!third.try_take(8) && !small.try_take(2) && budget.is_short());

        first.retire(3);
        assert!(!third.try_take(8));
        drop((first, small));
        assert!(third.try_take(8) && !budget.is_short());

        budget.set_limit(0);
        assert!(budget.is_short(), "more processes share the budget now");

        second.retire(3);
        third.retire(3);
        assert!(budget.request().try_take(8));
        third.retire(6);
        assert!(!budget.request().try_take(8), "retired engines must not pile up");
    }
}
