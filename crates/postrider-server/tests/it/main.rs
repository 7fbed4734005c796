//! End-to-end tests of the binary against PostgreSQL: commands, output and exit codes.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on may say so by panicking")]

mod administration;
mod alerts;
mod api;
mod api_conformance;
mod attention;
mod backpressure;
mod base_path;
mod batch_setting;
mod browser;
mod check;
mod concurrent_starts;
mod connecting;
mod database_roles;
mod doctor;
mod endpoints;
mod error_pages;
mod exit_codes;
mod http;
mod idempotency;
mod input;
mod jobs;
mod keys;
mod logs;
mod manual;
mod master_keys;
#[cfg(feature = "mcp")]
mod mcp;
mod migrate;
mod oidc;
mod pagination;
mod panel;
mod panel_endpoints;
mod panel_layout;
mod panel_sinks;
mod plan;
mod portal;
mod portal_content;
mod program;
mod pull;
mod queues;
mod record;
mod redaction;
mod replay;
mod retention;
mod role_matrix;
mod roles;
mod serve;
mod settings;
mod sql;
mod standards;
mod tail;
mod telemetry;
#[cfg(feature = "torture")]
mod torture;
mod trail;
mod trust;
mod untrusted_text;
mod up;
mod usage;
mod verify;
mod watch;
mod webhooks;
mod workers;
