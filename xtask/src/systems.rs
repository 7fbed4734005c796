//! `cargo xtask systems`: type-checks and lints the program and the test kit for Windows and macOS.
//!
//! Nothing is linked, so this needs neither system's C compiler. It leaves out the Kafka sink,
//! whose build does.

use crate::process::{self, announce, command, output, run as run_command};
use crate::setup::{self, OTHER_TARGETS, Purpose};
use anyhow::Context as _;

/// The program and the test kit, with all that they use.
const PROGRAM: &[&str] =
    &["--package=postrider-server", "--package=postrider-testkit", "--features=pubsub,sns,sqs"];

/// The crates that have most of the code for other systems, and few dependencies.
const SYSTEM_CRATES: &[&str] = &["--package=postrider-system", "--package=postrider-embedded"];

/// Runs Clippy for each system.
///
/// # Errors
///
/// If the standard libraries cannot be installed, or on a warning.
pub(crate) async fn lint() -> anyhow::Result<()> {
    setup::run(Purpose::OtherSystems, false).await?;
    let toolchain = setup::cross_toolchain().context("no toolchain has the other targets")?;

    // The toolchain from conda-forge is older than the crates require, and can build only a few.
    let mut selection = PROGRAM;
    if setup::is_second_toolchain(&toolchain) {
        let command = format!("rustup target add {}", OTHER_TARGETS.join(" "));
        announce(&format!("without `{command}`, most of the program is NOT checked"));
        selection = SYSTEM_CRATES;
    }

    let options = ["clippy", "--locked", "--ignore-rust-version"];
    let mut clippy = command(toolchain.join("cargo"), &options);
    clippy.args(selection).arg("--target-dir=target/systems");

    // Cargo runs no build script for a native library that has settings.
    let ring = library_of_ring().await?;
    for target in OTHER_TARGETS {
        clippy.arg(format!("--target={target}"));
        clippy.arg(format!("--config=target.{target}.{ring}.rustc-link-lib=[]"));
    }
    clippy.args(["--", "--deny", "warnings"]);

    let path = std::env::join_paths([toolchain].into_iter().chain(process::search_path()))?;
    clippy.env("PATH", path).env_remove("CARGO");
    process::remove_package_variables(&mut clippy);
    run_command(clippy).await
}

/// Returns the name of the only C library, which contains the version of its crate.
async fn library_of_ring() -> anyhow::Result<String> {
    let id = output(&mut process::cargo(["pkgid", "ring"])).await?;
    let (_, version) = id.trim().rsplit_once('@').context("ring has no version")?;
    Ok(format!("ring_core_{}_", version.replace('.', "_")))
}
