//! Gets PostgreSQL without root, by the download that `postrider demo` uses.

use crate::process::{cargo, run_and_read};
use anyhow::Context as _;
use std::os::unix::process::CommandExt as _;

/// The variable that tells this program and the tests where PostgreSQL is.
const VARIABLE: &str = "POSTRIDER_POSTGRES_BIN";

/// Downloads PostgreSQL unless that was done before, and starts this program again with
/// [`VARIABLE`] set. Returns only if that fails.
pub(super) async fn and_start_again() -> anyhow::Result<()> {
    // A separate program, so that no other task has to wait for a TLS library to compile.
    let example = ["run", "--package=postrider-embedded", "--features=download", "--example=find"];
    let mut directory = String::new();
    run_and_read(cargo(example), |line| line.clone_into(&mut directory)).await?;
    let mut again = std::process::Command::new(std::env::current_exe()?);
    let error = again.args(std::env::args_os().skip(1)).env(VARIABLE, directory).exec();
    Err(error).context("cannot start again with the downloaded PostgreSQL")
}
