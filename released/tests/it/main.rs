//! Compatibility with past releases: users' programs keep working, their data survives an upgrade,
//! and they can roll back.

#![expect(clippy::unwrap_used, reason = "tests may panic")]

mod api;
mod batches;
mod client_tests;
mod contract;
mod custom_sinks;
mod data;
mod fleet;
mod followed;
mod functions;
mod help;
mod http;
mod items;
mod java;
mod libraries;
mod moves;
mod notation;
mod older_releases;
mod operations;
mod output;
mod packages;
mod programs;
mod receiver;
mod recorded;
mod release;
mod restored;
mod restored_openapi;
mod restored_portal;
mod resumed;
mod retention;
mod rollback;
mod scratch;
mod users;
mod waits;
mod workflows;
mod wrong_uses;
