//! End-to-end demo tests, with the real binary, real workers and a database per test.

#![expect(clippy::unwrap_used, reason = "test helpers fail the test by panicking")]

mod bench;
mod interference;
mod run;
mod support;
mod verdict;
