//! The commands of the `postrider` program.
//!
//! Errors go to standard error with a hint. The exit code is 1 for a negative result or a failed
//! operation, 2 for invalid usage or configuration, and 3 for an unreachable database.
//!
//! The caller supplies the panel's pages, so that changing them does not recompile this crate.

#[macro_use]
mod printing;

mod cli;
mod database_url;
mod telemetry;

pub use cli::main;
