//! Runs Postrider under random load and faults, and has the checker judge what happened.
//!
//! The driver uses programs as their users do, through commands, SQL and HTTP, and causes every
//! fault from the outside. It acts only on servers and processes that it started.
//!
//! A `plan` names the `load` and each `fault`. A `run` carries it out in a `world`, where every
//! `process` reaches `postgres` through its own `proxy`. The `monitor` looks for stalls meanwhile,
//! and the `verdict` follows once the work is done.

mod args;
mod command;
mod databases;
mod fault;
mod http;
mod journal;
mod killer;
mod kinds;
mod load;
mod machine;
mod monitor;
mod names;
mod plan;
mod postgres;
mod process;
mod program;
mod protocol;
mod proxy;
mod random;
mod recipients;
mod report;
mod run;
mod sandbox;
mod shrink;
mod signature;
mod supervisor;
mod values;
mod verdict;
mod witness;
mod world;

use std::error::Error;
use std::pin::Pin;
use std::time::Duration;

pub use args::Args;
pub use command::main;
pub use program::{Part, next_number};

type Result<T = ()> = std::result::Result<T, Box<dyn Error>>;

/// Starts a task that ends with the run. Boxing lets all tasks share the runtime's code.
fn spawn(task: impl Future<Output = ()> + 'static) -> tokio::task::JoinHandle<()> {
    let task: Pin<Box<dyn Future<Output = ()>>> = Box::pin(task);
    tokio::task::spawn_local(task)
}

fn pause(milliseconds: u32) -> tokio::time::Sleep {
    tokio::time::sleep(Duration::from_millis(milliseconds.into()))
}

/// Returns an error's message with its cause.
fn describe(error: &dyn Error) -> String {
    error.source().map_or_else(|| error.to_string(), |cause| format!("{error}: {cause}"))
}
