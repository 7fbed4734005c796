//! `cargo xtask systems`: type-checks and lints the program and the test kit for Windows and macOS.
//!
//! Nothing is linked, so this needs neither system's C compiler. It leaves out the Kafka sink,
//! whose build does.

use crate::process::{cargo, output, run as run_command};
use crate::setup::{self, OTHER_TARGETS, Purpose};
use anyhow::Context as _;

/// The program and the test kit, with all that they use.
const PROGRAM: &[&str] =
    &["--package=postrider-server", "--package=postrider-testkit", "--features=pubsub,sns,sqs"];

/// Runs Clippy for each system.
///
/// # Errors
///
/// If the standard libraries cannot be installed, or on a warning.
pub(crate) async fn lint() -> anyhow::Result<()> {
    setup::run(Purpose::OtherSystems, false).await?;

    let mut clippy = cargo(["clippy", "--locked", "--target-dir=target/systems"]);
    clippy.args(PROGRAM);

    // Cargo runs no build script for a native library that has settings.
    let ring = library_of_ring().await?;
    for target in OTHER_TARGETS {
        clippy.arg(format!("--target={target}"));
        clippy.arg(format!("--config=target.{target}.{ring}.rustc-link-lib=[]"));
    }
    clippy.args(["--", "--deny", "warnings"]);
    run_command(clippy).await
}

/// Returns the name of the only C library, which contains the version of its crate.
async fn library_of_ring() -> anyhow::Result<String> {
    let id = output(&mut cargo(["pkgid", "ring"])).await?;
    let (_, version) = id.trim().rsplit_once('@').context("ring has no version")?;
    Ok(format!("ring_core_{}_", version.replace('.', "_")))
}
