//! From due jobs to the consumers that have room for them.
//!
//! [`claimer`] makes every claim, for workers and pulls alike. In an engine, the [`Scheduler`]
//! decides whose turn it is, [`capacity`] counts the slots, and [`leases`] hands the claimed jobs
//! to each subscription's [`Dispatcher`]. The [`Handover`] is a second source of jobs, which
//! consumers cannot tell from a claim.

mod capacity;
pub(super) mod claimer;
mod dispatcher;
mod handover;
mod isolation;
mod leases;
mod permits;
mod prefetch;
mod scheduler;
mod settings;

pub(super) use capacity::{Booking, Capacity, QueueSlots, Queues, ReservedSlots};
pub(super) use dispatcher::{Dispatcher, Dispatchers, JobWithSlot, Room};
pub(super) use handover::Handover;
pub(super) use isolation::{CRASHES_TO_ISOLATE, Isolation, Occupant};
pub(super) use leases::SessionLeases;
pub(super) use permits::{Permits, ProcessLimits, wait_for_permit};
pub(super) use scheduler::Scheduler;
