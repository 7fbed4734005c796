//! A process's share of the connections to one server.
//!
//! An engine reserves all the connections that it may hold before it starts, so none waits for
//! another's. Requests are granted in their order. When no engine is awake, one may exceed the
//! share, so that neither a small budget nor a few long jobs of retired engines stop a server.

use std::collections::VecDeque;

use tokio::sync::watch;

#[derive(Debug, Default)]
struct State {
    limit: usize,
    used: usize,
    /// The number of reservations that are not retired.
    awake: usize,
    waiting: VecDeque<u64>,
    tickets: u64,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Budget(watch::Sender<State>);

/// Connections, or the place in the line for them. Released when this is dropped.
#[derive(Debug)]
pub(super) struct Reservation {
    budget: Budget,
    ticket: u64,
    connections: usize,
    is_awake: bool,
}

impl Budget {
    pub(super) fn set_limit(&self, limit: usize) {
        self.0.send_if_modified(|state| std::mem::replace(&mut state.limit, limit) != limit);
    }

    /// Joins the line.
    pub(super) fn request(&self) -> Reservation {
        let mut ticket = 0;
        self.0.send_modify(|state| {
            ticket = state.tickets;
            state.tickets += 1;
            state.waiting.push_back(ticket);
        });
        Reservation { budget: self.clone(), ticket, connections: 0, is_awake: false }
    }

    /// Whether engines should make room.
    pub(super) fn is_short(&self) -> bool {
        self.0.borrow().is_short()
    }

    pub(super) async fn until_short(&self) {
        let _ = self.0.subscribe().wait_for(State::is_short).await;
    }
}

impl State {
    fn is_short(&self) -> bool {
        !self.waiting.is_empty() || self.used > self.limit && self.awake > 1
    }
}

impl Reservation {
    pub(super) fn is_granted(&self) -> bool {
        self.is_awake
    }

    /// Takes `connections` if it is this request's turn. Returns whether it has them.
    pub(super) fn try_take(&mut self, connections: usize) -> bool {
        self.budget.0.send_if_modified(|state| {
            let fits = state.used + connections <= state.limit
                || state.awake == 0 && state.used <= state.limit.max(connections);
            if !fits || state.waiting.front() != Some(&self.ticket) {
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

    /// Waits for `connections`. Cancel-safe: the request keeps its place.
    pub(super) async fn take(&mut self, connections: usize) {
        let mut changes = self.budget.0.subscribe();
        while !self.try_take(connections) {
            let _ = changes.changed().await;
        }
    }

    /// Releases all but `kept` connections.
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
