//! From due jobs to the consumers that have room for them.
//!
//! [`claimer`] makes every claim, for workers and pulls alike. In an engine, the [`Scheduler`]
//! decides whose turn it is, [`capacity`] counts the slots, and [`holdings`] passes the claimed
//! jobs on. The [`Handover`] is a second source of jobs, which consumers cannot tell from a claim.

mod capacity;
pub(super) mod claimer;
mod handover;
mod holdings;
mod isolation;
mod permits;
mod prefetch;
mod rules;
mod scheduler;
mod taker;

pub(super) use capacity::{Capacity, QueueSlots, Queues, Reserved};
pub(super) use handover::Handover;
pub(super) use holdings::Holdings;
pub(super) use isolation::{CRASHES_TO_ISOLATE, Isolation, Occupant};
pub(super) use permits::{PERMIT_WAIT, Permits, ProcessLimits};
pub(super) use scheduler::Scheduler;
pub(super) use taker::{Held, Room, Taker, Takers};
