//! `cargo xtask demo`: builds the program as the tests need it, and runs its demo.
//!
//! `cargo run -- demo` gives the dependencies other features than the tests do, so the tests would
//! compile most of them again.

use crate::build::Build;
use crate::process::{announce, remove_package_variables};
use anyhow::Context as _;
use std::os::unix::process::CommandExt as _;
use tokio::process::Command;

/// Builds the program, and replaces this process with `postrider demo ARGUMENTS`.
///
/// # Errors
///
/// If the build fails.
pub(crate) async fn run(arguments: &[String]) -> anyhow::Result<()> {
    announce("the demo: build (minutes the first time), run");
    let program = Build::chosen().program().await?;

    let mut demo = Command::new(&program);
    demo.arg("demo").args(arguments.strip_prefix(&["--".to_owned()]).unwrap_or(arguments));
    remove_package_variables(&mut demo);
    Err(demo.as_std_mut().exec()).with_context(|| format!("cannot run {}", program.display()))
}
