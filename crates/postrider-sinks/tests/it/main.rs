//! Sinks against real brokers: one suite for all of them, and what is particular to each.
//!
//! `cargo xtask test` starts the brokers. A test that needs one which is not there fails and says
//! so.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on may say so by panicking")]

mod cluster;
mod conformance;
mod connecting;
mod engine;
mod kafka;
mod mqtt;
mod mqtt_disconnects;
mod nats;
mod nats_buffering;
mod pages;
mod rabbitmq;
mod rabbitmq_blocked;
mod rabbitmq_unroutable;
mod redis;
mod redis_trimming;
mod restarts;
mod server;
mod sql;
mod support;
