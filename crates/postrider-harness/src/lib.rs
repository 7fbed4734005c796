//! What it takes to run a program under faults: a [`Proxy`] that breaks its network, and a
//! [`Process`] that watches and signals it.
//!
//! The demo, the torture runs and the test kit share this crate. It is not a stable interface.

mod process;
mod proxy;

#[cfg(unix)]
pub use nix::sys::signal::Signal;
pub use process::{Exit, Pipes, Process};
pub use proxy::{Conditions, Direction, Message, Proxy, Tap, Upstream};
