//! `cargo xtask quick`: the checks to run after each small change, in under a minute.
//!
//! Formatting, tidy, lints and unit tests, which need no services. Stops at the first failure.

use crate::process::{self, run as run_command};
use crate::setup::{self, Purpose};
use crate::{build, tidy};

/// The targets that contain unit tests.
const TARGETS: [&str; 2] = ["--lib", "--bins"];

/// Runs the checks.
///
/// # Errors
///
/// The error of the first check that fails.
pub(crate) async fn run() -> anyhow::Result<()> {
    setup::run(Purpose::Quick, false).await?;
    run_command(process::cargo(["fmt", "--all", "--check"])).await?;
    tidy::run().await?;
    build::run(&["test", "--no-run"], &TARGETS).await?.without_warnings()?;
    let tests = ["nextest", "run", "--workspace", "--all-features"];
    run_command(build::cargo(tests.into_iter().chain(TARGETS))).await
}
