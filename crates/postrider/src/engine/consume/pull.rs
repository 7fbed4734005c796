//! The consumer that runs in a client, which fetches events or jobs and reports their outcomes.
//!
//! A pull leases events. Each comes with a receipt, which the client uses to acknowledge the event,
//! return it, or extend the lease. Events are redelivered when their lease expires. A late receipt
//! is reported as [`ReceiptStatus::Stale`], because another client may have the event by then.
//!
//! A single pull has a session of its own. A [`PullWorker`] has one for all its pulls.
//!
//! Access is checked once, when a client pulls (`fetch::pullable`). A receipt affects only the
//! events of its pull, because the session id in it cannot be guessed. Claims and outcomes go the
//! same way as those of a worker, so the same rules apply.

mod answer;
mod fetch;
mod receipt;
mod request;
mod worker;

pub use answer::{ReceiptStatus, Refusal};
pub use fetch::{Pulled, PulledDelivery, PulledJob};
pub use receipt::Receipt;
pub use request::{PULL_MAX, PullRequest};
pub use worker::{NewPullWorker, PullWorker, WORKER_JOBS_MAX};
