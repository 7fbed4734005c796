//! The periodic work of an engine. Each loop is safe to run in several processes at once.

pub(super) mod alerts;
pub(super) mod backpressure;
pub(super) mod housekeeping;
pub(super) mod periodic;
pub(super) mod replay;
pub(super) mod schedules;
pub(super) mod waits;
