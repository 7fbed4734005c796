//! Checks Postrider's guarantees from the outside, sharing no code with it.
//!
//! There are three sources of evidence:
//!
//! - Producers and receivers append what they observe to a [`History`], which [`check`] judges.
//! - A [`Witness`] adds what PostgreSQL's write-ahead log shows to the history.
//! - [`Database::inspect`] checks the tables, and [`Database::record_state`] adds their final state
//!   and the outcome of ambiguous commits to the history.
//!
//! A [`Report`] lists the violations of each [`Rule`], and what the evidence could not decide.

mod change;
mod database;
mod entry;
mod error;
mod evidence;
mod history;
mod id;
mod layout;
mod report;
mod rules;
mod state;
mod tables;
mod timeline;
mod violation;
mod wal;

pub use change::{Change, JobRow};
pub use database::Database;
pub use entry::{
    Action, Delivery, Effect, Entry, Fact, Fault, Item, Limit, Micros, Outcome, Per, Recipient,
};
pub use error::Error;
pub use history::{History, Writer, now};
pub use report::{Checked, Finding, Moment, Report, Rule, Source};
pub use rules::{Options, check};
pub use tables::Scope;
pub use wal::{Slot, Witness};
