//! A Rust toolchain with the standard libraries of Windows and macOS.
//!
//! Rustup adds them to the usual toolchain. If it cannot, micromamba installs a second toolchain
//! into `target`.

use super::detect::program;
use super::paths::TOOLS;
use crate::process::{command, run as run_command};
use std::path::{Path, PathBuf};
use std::process::Command;

/// The targets that are linted besides this machine's. Our code is the same for the other
/// processor of macOS, and for the MinGW target of the Windows packages.
pub(crate) const OTHER_TARGETS: [&str; 2] = ["x86_64-pc-windows-msvc", "aarch64-apple-darwin"];

/// The version of the second toolchain: the latest that conda-forge has for these targets.
const VERSION: &str = "1.96";

fn prefix() -> PathBuf {
    Path::new(TOOLS).join(format!("rust-{VERSION}"))
}

/// Returns the `bin` directory of a toolchain that has all targets.
pub(crate) fn cross_toolchain() -> Option<PathBuf> {
    let has_targets = |root: &PathBuf| {
        OTHER_TARGETS.iter().all(|target| root.join("lib/rustlib").join(target).is_dir())
    };
    let root = [ask_rustc("sysroot").ok()?.into(), prefix()].into_iter().find(has_targets)?;
    std::path::absolute(root.join("bin")).ok()
}

/// Returns whether a `bin` directory is that of the toolchain from conda-forge.
pub(crate) fn is_second_toolchain(bin: &Path) -> bool {
    bin.ends_with(prefix().join("bin"))
}

/// Installs the targets.
pub(super) async fn install() -> anyhow::Result<()> {
    let add = [["target", "add"], OTHER_TARGETS].concat();
    let added = run_command(command("rustup", &add)).await;
    if added.is_ok() || !cfg!(target_os = "linux") || !program("micromamba") {
        return added;
    }

    // The dependencies are a C compiler and its libraries, which this machine has.
    let mut create = command("micromamba", &["create", "--yes", "--quiet", "--no-deps"]);
    create.args(["--channel", "conda-forge", "--prefix"]).arg(std::path::absolute(prefix())?);
    create.arg(format!("rust={VERSION}.0"));

    let host = ask_rustc("host-tuple")?;
    for target in OTHER_TARGETS.into_iter().chain([host.as_str()]) {
        create.arg(format!("rust-std-{target}={VERSION}.0"));
    }
    run_command(create).await
}

fn ask_rustc(subject: &str) -> anyhow::Result<String> {
    let output = Command::new("rustc").args(["--print", subject]).output()?;
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}
