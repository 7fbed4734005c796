//! Checks that the pool can serve every task that may hold a connection.
//!
//! This rules out deadlock: a task that waits for a connection never depends on another waiter.

use std::collections::BTreeMap;

use postrider_core::SinkKind;

use super::EngineBuilder;
use crate::engine::session::QUEUE_LIMIT_DEFAULT;
use crate::{Error, ErrorKind};

/// Connections that the engine's loops may hold at once; [`OWN_USERS`] lists them.
const OWN_CONNECTIONS: usize = 6;
/// The users of those connections, for the error message.
const OWN_USERS: &str = "relay, claims, settles, lease, maintenance, and one for callers";
/// The maximum number of concurrent SQL sink calls, regardless of pool size.
const CALLS_MAX: usize = 16;

/// How an engine uses its pool.
pub(super) struct PoolUse {
    /// The smallest pool that cannot be exhausted.
    pub(super) needed: usize,
    /// How many connections the calls of SQL sinks may hold at once.
    pub(super) function_slots: usize,
}

impl EngineBuilder {
    /// Rejects a pool that could be exhausted.
    pub(super) fn check_pool(&self) -> Result<PoolUse, Error> {
        let queues = self.transactional_queues();
        let handlers: usize = queues.values().sum();
        let calls = usize::from(self.sinks.iter().any(|sink| sink.kind == SinkKind::Sql));
        let needed = OWN_CONNECTIONS + handlers + calls;
        let size = self.database.pool_size_max();
        if needed <= size {
            return Ok(PoolUse { needed, function_slots: (size - needed + calls).min(CALLS_MAX) });
        }

        let connections = if size == 1 { "connection" } else { "connections" };
        let mut message = format!(
            "the pool has {size} {connections}, but {needed} may be held at once: \
             {OWN_CONNECTIONS} by the engine ({OWN_USERS})"
        );
        let mut hint = format!("set pool_size to {needed}");
        if calls > 0 {
            message.push_str(&format!(", {calls} by a function that a sink calls"));
        }
        if !queues.is_empty() {
            let limits = queues.iter().map(|(queue, limit)| format!("{limit} in queue `{queue}`"));
            let limits = Vec::from_iter(limits).join(", ");
            message.push_str(&format!(" and {handlers} by handlers in transactions ({limits})"));
            hint.push_str(", or lower the limits of those queues");
        }

        Err(Error::new(ErrorKind::Configuration, message).with_field("pool_size").with_hint(hint))
    }

    /// Returns the limit of each queue in which a handler holds a connection while it runs.
    fn transactional_queues(&self) -> BTreeMap<&str, usize> {
        self.subscriptions
            .iter()
            .filter(|(_, handler)| handler.occupies_connection())
            .map(|(subscription, _)| subscription.policy.queue.as_str())
            .map(|queue| (queue, self.queues.get(queue).copied().unwrap_or(QUEUE_LIMIT_DEFAULT)))
            .collect()
    }
}
