//! `cargo xtask package` and `test-install`, which run the scripts in `packaging/`.
//!
//! The scripts are Python because its standard library has the archive formats and hashes. As
//! crates, those would slow down the first run of every other task.

use crate::process::{self, command, run as run_command};
use crate::setup::{self, NODE_CLIENT, PYTHON, Purpose};

/// Builds the packages. `arguments` go to the script.
///
/// # Errors
///
/// If a tool cannot be installed or the script fails.
pub(crate) async fn build(arguments: &[String]) -> anyhow::Result<()> {
    setup::run(Purpose::Packaging, false).await?;
    setup::run(Purpose::PackageParts(arguments), false).await?;
    script("packaging/package.py", arguments).await
}

/// Installs the packages and runs them. `arguments` go to the script.
///
/// # Errors
///
/// If a tool cannot be installed or a test fails.
pub(crate) async fn test(arguments: &[String]) -> anyhow::Result<()> {
    setup::run(Purpose::InstallTests, false).await?;
    setup::run(Purpose::InstallParts(arguments), false).await?;
    script("packaging/test_install.py", arguments).await
}

/// Lints and type-checks the scripts.
///
/// # Errors
///
/// The error of the first check that fails.
pub(crate) async fn lint() -> anyhow::Result<()> {
    for check in [
        "ruff format --no-cache --check",
        "ruff check --no-cache",
        "mypy --strict --cache-dir=target/mypy",
    ] {
        let mut python = command(PYTHON, &["-m"]);
        python.args(check.split(' ')).arg("packaging");
        run_command(python).await?;
    }
    lint_launcher().await
}

/// Checks the npm package's launcher with the tools of the Node client.
async fn lint_launcher() -> anyhow::Result<()> {
    for (tool, options) in [
        ("biome", "ci --error-on-warnings --config-path=clients/node"),
        (
            "tsc",
            "--noEmit --checkJs --strict --skipLibCheck --module node16 --lib es2021 \
             --types node --typeRoots clients/node/node_modules/@types",
        ),
    ] {
        let mut check = command(format!("{NODE_CLIENT}/node_modules/.bin/{tool}"), &[]);
        check.args(options.split(' ')).arg("packaging/launcher.cjs");
        run_command(check).await?;
    }
    Ok(())
}

async fn script(path: &str, arguments: &[String]) -> anyhow::Result<()> {
    // No bytecode files in the repository, unbuffered output, and UTF-8 in any locale.
    let mut python = command(PYTHON, &["-Bu", "-Xutf8", path]);
    python.args(arguments);
    process::remove_package_variables(&mut python);
    run_command(python).await
}
