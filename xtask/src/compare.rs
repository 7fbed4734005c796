//! `cargo xtask compare`: builds and runs the comparison with other job queues in `compare/`.

use crate::process::{cargo, command, run as run_command};
use crate::setup::{self, NODE_CLIENT, PYTHON, Purpose};
use std::path::Path;
use tokio::process::Command;

const TARGET: &str = "target/compare";
/// The Python peers have an environment of their own, so that they cannot clash with test tools.
const PEERS_PYTHON: &str = "target/compare/python/bin/python";

/// Installs the peers and runs the comparison.
///
/// # Errors
///
/// If a peer cannot be installed, or the comparison fails.
pub(crate) async fn run(arguments: &[String]) -> anyhow::Result<()> {
    setup::run(Purpose::Comparison, false).await?;
    install_peers().await?;
    run_command(project("build", &["--release"])).await?;
    // The Python and Node packages run the program as their engine.
    run_command(cargo(["build", "--release"])).await?;
    run_command(command("npm", &["run", "--silent", "--prefix", NODE_CLIENT, "prepack"])).await?;
    let target = std::env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into());
    let program = std::path::absolute(Path::new(&target).join("release/postrider"))?;
    let mut driver = command(format!("{TARGET}/release/compare"), &[]);
    driver.args(arguments).env("POSTRIDER_PROGRAM", program);
    run_command(driver).await
}

/// Lints and type-checks the driver and the adapters.
///
/// # Errors
///
/// The error of the first check that fails.
pub(crate) async fn lint() -> anyhow::Result<()> {
    install_peers().await?;
    run_command(cargo(["fmt", "--check", "--manifest-path", "compare/Cargo.toml"])).await?;
    for check in [
        "ruff format --no-cache --config=packaging/ruff.toml --check",
        "ruff check --no-cache --config=packaging/ruff.toml",
        &format!("mypy --strict --cache-dir={TARGET}/mypy --python-executable={PEERS_PYTHON}"),
    ] {
        let mut python = command(PYTHON, &["-m"]);
        python.args(check.split(' ')).arg("compare/python");
        // The package has a check of its own, with the drivers that it names.
        python.args(check.starts_with("mypy").then_some("--follow-imports=silent"));
        python.env("MYPYPATH", "clients/python/src");
        run_command(python).await?;
    }
    let tool = |name| format!("{NODE_CLIENT}/node_modules/.bin/{name}");
    let biome = ["ci", "--error-on-warnings", "--config-path", NODE_CLIENT, "compare/node"];
    run_command(command(tool("biome"), &biome)).await?;
    run_command(command(tool("tsc"), &["--project", "compare/node"])).await?;
    run_command(project("clippy", &["--all-targets", "--", "--deny", "warnings"])).await
}

/// Installs the pinned peers from PyPI and npm. Does nothing if they are installed.
async fn install_peers() -> anyhow::Result<()> {
    if !Path::new(PEERS_PYTHON).exists() {
        run_command(command("python3", &["-m", "venv", &format!("{TARGET}/python")])).await?;
    }
    let mut pip = command(PEERS_PYTHON, &["-m", "pip", "install", "--quiet"]);
    pip.args(["--disable-pip-version-check", "--requirement", "compare/python/requirements.txt"]);
    run_command(pip).await?;
    let mut npm = command("npm", &["install", "--prefix", "compare/node", "--loglevel", "error"]);
    npm.args(["--no-package-lock", "--ignore-scripts", "--no-audit", "--no-fund"]);
    run_command(npm).await
}

/// Creates a cargo command for the comparison's own workspace.
fn project(task: &str, arguments: &[&str]) -> Command {
    let mut command = cargo([task, "--manifest-path", "compare/Cargo.toml"]);
    command.args(["--target-dir", TARGET]).args(arguments);
    command
}
