//! Sinks against real brokers: one suite for all of them, and what is particular to each.
//!
//! `cargo xtask test` starts the brokers. A test that needs one which is not there fails and says
//! so.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on may say so by panicking")]

mod cases_b26;
mod cases_b27;
mod cases_b28;
mod cases_b29;
mod cases_b30;
mod cluster;
mod conformance;
mod connecting;
mod engine;
mod kafka;
mod mqtt;
mod nats;
mod pages;
mod rabbitmq;
mod redis;
mod restarts;
mod server;
mod sql;
mod support;
