//! The engine's work for webhooks: the fan-out to endpoints, deliveries, and alert messages.

pub(super) mod alerts;
pub(super) mod deliver;
pub(super) mod fanout;
mod loader;
