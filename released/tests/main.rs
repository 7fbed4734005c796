//! The data of every release opens whole, and the work in it is finished.

#![expect(clippy::unwrap_used, reason = "tests may panic")]

mod data;
mod dump;
mod followed;
mod functions;
mod http;
mod lenient;
mod operations;
mod order;
mod portal;
mod programs;
mod receiver;
mod release;
mod resumed;
mod sinks;
mod streams;
mod workflows;
