//! Rust's standard libraries for Windows and macOS.

use crate::process::{command, run as run_command};
use std::path::Path;
use std::process::Command;

/// The targets that are linted besides this machine's. Our code is the same for the other
/// processor of macOS, and for the MinGW target of the Windows packages.
pub(crate) const OTHER_TARGETS: [&str; 2] = ["x86_64-pc-windows-msvc", "aarch64-apple-darwin"];

pub(super) fn has_all() -> bool {
    let Ok(printed) = Command::new("rustc").args(["--print", "sysroot"]).output() else {
        return false;
    };
    let libraries = Path::new(String::from_utf8_lossy(&printed.stdout).trim()).join("lib/rustlib");
    OTHER_TARGETS.iter().all(|target| libraries.join(target).is_dir())
}

pub(super) async fn install() -> anyhow::Result<()> {
    run_command(command("rustup", &[["target", "add"], OTHER_TARGETS].concat())).await
}
