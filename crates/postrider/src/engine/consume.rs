//! From a claimed job to the end of its attempt.
//!
//! A [`Consumer`] says how many jobs it takes and reports how they ended: [`handler`], [`pipe`],
//! [`sink`], [`sql`] and `webhook`. The [`supervisor`] runs every attempt under its timeout, its
//! cancellation and the session's lease. [`concurrent`] and [`serial`] are the two ways to line
//! attempts up. One more consumer, [`pull`], runs in its client, so the lease in the database
//! supervises it.

#[cfg(feature = "webhook")]
pub(super) mod alert;
mod batch;
mod checkpoints;
mod concurrent;
mod consumer;
mod delivery;
mod failure;
mod handler;
#[cfg(feature = "opentelemetry")]
mod handler_span;
mod job;
pub(super) mod pipe;
pub(super) mod pull;
mod serial;
mod sink;
mod sinks;
mod sql;
mod steps;
mod supervisor;
mod timeout;
mod together;
mod trace;
mod transaction;
#[cfg(feature = "webhook")]
pub(super) mod webhook;

pub use batch::Batch;
pub(super) use concurrent::Concurrent;
pub(super) use consumer::Consumer;
pub use delivery::Delivery;
pub use failure::FailedAttempt;
pub(super) use failure::FailureHooks;
pub(super) use handler::Handler;
pub use job::Job;
pub(super) use sinks::Sinks;
pub use steps::Steps;
pub(super) use supervisor::{STOP_GRACE, Supervision};
