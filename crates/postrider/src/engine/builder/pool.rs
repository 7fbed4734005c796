//! Checks that the pool can serve every task that may hold a connection.
//!
//! This rules out deadlock: a task that waits for a connection never depends on another waiter.

use postrider_core::{SinkKind, Subscription};

use super::EngineBuilder;
use crate::engine::session::QUEUE_LIMIT_DEFAULT;
use crate::{Error, ErrorKind};

/// Connections that the engine's loops may hold at once; [`OWN_HOLDERS`] lists them.
const OWN_CONNECTIONS: usize = 6;
/// The holders of those connections, for the error message.
const OWN_HOLDERS: &str = "relay, claims, settles, lease, maintenance, and one for callers";
/// The maximum number of concurrent SQL sink calls, regardless of pool size.
const CALLS_MAX: usize = 16;

impl EngineBuilder {
    /// Rejects a pool that could be exhausted. Returns the size that it needs, and the connections
    /// available to SQL sinks.
    pub(super) fn check_pool(&self) -> Result<(usize, usize), Error> {
        let queue_of = |subscription: &Subscription| subscription.policy.queue.clone();
        let holding: std::collections::BTreeSet<String> = self
            .subscriptions
            .iter()
            .filter(|(_, handler)| handler.holds_connection())
            .map(|(subscription, _)| queue_of(subscription))
            .collect();
        let limit = |queue: &String| self.queues.get(queue).copied().unwrap_or(QUEUE_LIMIT_DEFAULT);
        let handlers: usize = holding.iter().map(limit).sum();
        let calls = usize::from(self.sinks.iter().any(|sink| sink.kind == SinkKind::Sql));
        let needed = OWN_CONNECTIONS + handlers + calls;
        let size = self.database.pool_size_max();
        if needed <= size {
            return Ok((needed, (size - needed + calls).min(CALLS_MAX)));
        }
        let queues: Vec<String> =
            holding.iter().map(|queue| format!("{} in queue `{queue}`", limit(queue))).collect();
        let connections = if size == 1 { "connection" } else { "connections" };
        let mut message = format!(
            "the pool has {size} {connections}, but {needed} may be held at once: \
             {OWN_CONNECTIONS} by the engine ({OWN_HOLDERS})"
        );
        if calls > 0 {
            message.push_str(&format!(", {calls} by a function that a sink calls"));
        }
        let mut hint = format!("set pool_size to {needed}");
        if !queues.is_empty() {
            let queues = queues.join(", ");
            message.push_str(&format!(" and {handlers} by handlers in transactions ({queues})"));
            hint.push_str(", or lower the limits of those queues");
        }
        Err(Error::new(ErrorKind::Configuration, message).with_field("pool_size").with_hint(hint))
    }
}
