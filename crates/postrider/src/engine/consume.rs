//! From a claimed job to the end of its attempt.
//!
//! A [`Consumer`] does the work of jobs and returns how they ended: [`handler`], [`pipe`],
//! [`sink`], [`sql`] and `webhook`. The [`supervisor`] makes every [`call`] of a consumer, under
//! its timeout, its cancellation and the session's lease. One more consumer, [`pull`], runs in its
//! client, so the lease in the database supervises it.
//!
//! A dispatcher decides which jobs share a call, and when it starts. There are three ways:
//!
//! - [`concurrent`] gives each job of a handler a call and a task of its own.
//! - [`together`] does the same for a batched subscription in one task, and gathers the outcomes so
//!   that a batch's row can be settled whole. It also forms the calls of batch handlers.
//! - [`serial`] makes the calls of a sink or a SQL function one after another.
//!
//! A pipelined subscription to a sink has no dispatcher. It is a [`stream`], whose owner gets its
//! jobs and writes their ends itself.
//!
//! The steps of workflows are in [`checkpoints`]. The supervisor knows of them only through
//! [`step_seam`].

#[cfg(feature = "webhook")]
pub(super) mod alert;
mod around;
mod batch;
mod call;
mod caller;
mod checkpoints;
mod children;
mod concurrent;
mod consumer;
mod delivery;
mod dropped_output;
mod failure;
mod handler;
#[cfg(feature = "opentelemetry")]
mod handler_span;
mod job;
mod lease_guard;
mod log_writer;
mod outgoing;
mod overlaps;
mod payload;
pub(super) mod pipe;
pub(super) mod pull;
mod race;
pub(super) mod rehearsal;
mod run_end;
mod serial;
mod series;
mod sink;
mod sink_threads;
mod sinks;
mod sql;
mod step_calls;
mod step_seam;
mod steps;
mod stop;
mod stream;
mod supervisor;
mod task;
mod timeout;
mod together;
mod trace;
mod transaction;
mod typed_wait;
mod undeclared;
#[cfg(feature = "webhook")]
pub(super) mod webhook;
mod workflow;

pub use around::{HandlerCall, HandlerEnd};
pub use batch::Batch;
pub use children::{ChildResults, Children};
pub(super) use concurrent::ConcurrentDispatcher;
pub(super) use consumer::Consumer;
pub use delivery::Delivery;
pub use failure::FailedAttempt;
pub(super) use failure::FailureHooks;
#[cfg(feature = "sqlx")]
pub use handler::JobTransaction;
pub use handler::{AnyEvents, HandlerFn, HandlerResult, Parameters};
pub(super) use handler::{Handler, HandlerMode, Surroundings};
pub use job::Job;
pub use log_writer::JobLogWriter;
pub use race::{Branches, Race, Winner};
pub(super) use sinks::Sinks;
pub use steps::Steps;
pub(super) use stream::{LocalOwner, Owner};
pub(super) use supervisor::SupervisorContext;
pub(super) use task::STOP_GRACE;
pub use typed_wait::{AwaitedEvent, IntoWait, TypedWait};
pub use workflow::{SendWork, Workflow};
