//! What the program `postrider` does: its commands, with the demo and the benches among them.
//!
//! How it fails: every error is a sentence on standard error with what to do, and an exit code: 1 a
//! negative answer or a failed operation, 2 usage or configuration, 3 database unreachable.
//! Invariant: it serves pages that it is given, so that a change of them does not compile it anew.

mod bench;
mod broker;
mod cli;
mod database_url;
mod demo;
mod telemetry;

pub use cli::main;
