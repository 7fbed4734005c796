//! Gets PostgreSQL by the download that `postrider demo` uses.

use crate::build::Build;
use crate::process::{command, run_and_read};
use anyhow::Context as _;
use std::os::unix::process::CommandExt as _;

/// The variable that tells this program and the tests where PostgreSQL is.
const VARIABLE: &str = "POSTRIDER_POSTGRES_BIN";

/// Downloads PostgreSQL unless the demo or an earlier run did, and starts this program again with
/// [`VARIABLE`] set. Returns only if that fails.
pub(super) async fn and_start_again() -> anyhow::Result<()> {
    // The demo's build has an example that downloads, and the tests need that build anyway.
    let find = Build::chosen().program().await?.with_file_name("examples/find");
    let mut directory = String::new();
    run_and_read(command(find, &[]), |line| line.clone_into(&mut directory))
        .await
        .context("the tests have no PostgreSQL")?;

    let mut again = std::process::Command::new(std::env::current_exe()?);
    let error = again.args(std::env::args_os().skip(1)).env(VARIABLE, directory).exec();
    Err(error).context("cannot start again with the downloaded PostgreSQL")
}
