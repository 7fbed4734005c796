//! `cargo xtask systems`: type-checks and lints the program and the test kit for Windows and macOS.
//!
//! Nothing is linked, so this needs neither system's C compiler. It leaves out the Kafka sink,
//! whose build does.

use crate::process::{self, command, output, run as run_command};
use crate::setup::{self, OTHER_TARGETS, Purpose};
use anyhow::{Context as _, ensure};

/// What is linted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Extent {
    /// The crates that have most of the code for other systems, and few dependencies.
    SystemCrates,
    /// The program and the test kit, with all that they use.
    Program,
}

impl Extent {
    fn selection(self) -> &'static [&'static str] {
        match self {
            Self::SystemCrates => &["--package=postrider-system", "--package=postrider-embedded"],
            Self::Program => &[
                "--package=postrider-server",
                "--package=postrider-testkit",
                "--features=pubsub,sns,sqs",
            ],
        }
    }
}

/// Runs Clippy for each system.
///
/// # Errors
///
/// If the standard libraries cannot be installed, or on a warning.
pub(crate) async fn lint(extent: Extent) -> anyhow::Result<()> {
    setup::run(Purpose::OtherSystems, false).await?;
    let toolchain = setup::cross_toolchain().context("no toolchain has the other targets")?;

    // The toolchain from conda-forge is older than the crates require, and can build only a few.
    ensure!(
        extent == Extent::SystemCrates || !setup::is_second_toolchain(&toolchain),
        "linting the whole program needs `rustup target add {}`",
        OTHER_TARGETS.join(" ")
    );
    let options = ["clippy", "--locked", "--ignore-rust-version"];
    let mut clippy = command(toolchain.join("cargo"), &options);
    clippy.args(extent.selection()).arg("--target-dir=target/systems");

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
