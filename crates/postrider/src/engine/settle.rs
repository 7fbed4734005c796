//! From the end of an attempt to the job's next state.
//!
//! [`rule`] decides, without a database. [`Decisions`] groups the results by statement, and
//! [`write()`] stores them, each only under the token of its claim. In an engine the [`Settler`]
//! does this for all consumers; a pull does it in the client's request.

mod chunk;
mod decisions;
mod end;
mod neighbours;
mod rule;
mod settler;
mod unreached;
mod write;

pub(super) use decisions::Decisions;
pub(super) use end::{AttemptEnd, AttemptResult, ClaimTerms, JobResources, SeriesId, SlotAction};
pub(super) use neighbours::neighbours_report;
pub(super) use rule::{Outage, not_stored};
pub(super) use settler::Settler;
pub(super) use unreached::Unreached;
pub(super) use write::write;
