//! The commands of the `postrider` program, including the demo and the benchmarks.
//!
//! Errors go to standard error with a hint. The exit code is 1 for a negative result or a failed
//! operation, 2 for invalid usage or configuration, and 3 for an unreachable database.
//!
//! The caller supplies the panel's pages, so that changing them does not recompile this crate.

mod bench;
mod broker;
mod cli;
mod database_url;
mod demo;
mod telemetry;

pub use cli::main;
