//! The real binary against real PostgreSQL: what a user types, sees, and gets as exit code.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on may say so by panicking")]

mod administration;
mod alerts;
mod answers;
mod api;
mod base_path;
mod browser;
mod concurrent_starts;
mod connecting;
mod database_roles;
mod doctor;
mod endpoints;
mod fails;
mod http;
mod input;
mod jobs;
mod keys;
mod logs;
mod migrate;
mod odd_texts;
mod pages;
mod panel;
mod panel_endpoints;
mod panel_sinks;
mod plan;
mod portal;
mod program;
mod pull;
mod record;
mod redaction;
mod repeated;
mod roles;
mod serve;
mod sql;
mod standards;
mod tail;
mod telemetry;
mod trust;
mod up;
mod verify;
mod watch;
mod webhooks;
