//! `cargo xtask compare`: builds and runs the comparison with other job queues in `compare/`.

use crate::process::{cargo, command, output, run as run_command, run_and_read};
use crate::setup::{self, NODE_CLIENT, PYTHON, Purpose};
use anyhow::ensure;
use std::path::Path;
use tokio::process::Command;

const TARGET: &str = "target/compare";
const DRIVER: &str = "target/compare/release/compare";
/// The Python peers have an environment of their own, so that they cannot clash with test tools.
const PEERS_PYTHON: &str = "target/compare/python/bin/python";
const GO_ADAPTER: &str = "compare/go";
const JAVA_ADAPTERS: &str = "compare/java";

/// Builds and installs what the chosen systems need, and runs the comparison.
///
/// # Errors
///
/// If a peer cannot be installed, or the comparison fails.
pub(crate) async fn run(arguments: &[String]) -> anyhow::Result<()> {
    setup::postgresql().await?;
    run_command(project("build", &["--release", "--bin=compare"])).await?;
    prepare(&needs(arguments).await?).await?;

    let target = std::env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into());
    let program = std::path::absolute(Path::new(&target).join("release/postrider"))?;
    let mut driver = command(DRIVER, &[]);
    driver.args(arguments).env("POSTRIDER_PROGRAM", program);
    run_command(driver).await
}

/// Asks the driver what the chosen systems need, which also checks the arguments.
async fn needs(arguments: &[String]) -> anyhow::Result<Vec<String>> {
    let mut driver = command(DRIVER, &["--needs"]);
    driver.args(arguments);
    let mut needs = Vec::new();
    run_and_read(driver, |line| needs.extend(line.strip_prefix("needs ").map(str::to_owned)))
        .await?;

    needs.sort();
    needs.dedup();
    if needs.iter().any(|need| need == "program-with-kafka") {
        needs.retain(|need| need != "program");
    }
    Ok(needs)
}

async fn prepare(needs: &[String]) -> anyhow::Result<()> {
    setup::run(Purpose::Comparison(needs), false).await?;

    let mut adapters = Vec::new();
    for need in needs {
        match need.as_str() {
            "python" => install_python_peers().await?,
            "node" => install_node_peers().await?,
            "go" => build_go_adapter().await?,
            "java" => build_java_adapters("run").await?,
            // The setup has installed these.
            "kafka" | "pooler" => {}
            "node-client" => {
                let build = ["run", "--silent", "--prefix", NODE_CLIENT, "build"];
                run_command(command("npm", &build)).await?;
            }
            // The client libraries run the program as their engine.
            "program" => run_command(cargo(["build", "--release"])).await?,
            "program-with-kafka" => {
                run_command(cargo(["build", "--release", "--features=kafka"])).await?;
            }
            adapter => adapters.extend(["--bin", adapter]),
        }
    }

    if !adapters.is_empty() {
        adapters.push("--release");
        run_command(project("build", &adapters)).await?;
    }

    Ok(())
}

/// Checks the format of the driver and the adapters, and runs the lints that need no peer.
///
/// # Errors
///
/// The error of the first check that fails.
pub(crate) async fn lint_sources() -> anyhow::Result<()> {
    run_command(cargo(["fmt", "--check", "--manifest-path", "compare/Cargo.toml", "--all"]))
        .await?;

    for check in ["format --check", "check"] {
        let mut ruff = command(PYTHON, &["-m", "ruff"]);
        ruff.args(check.split(' ')).args(["--no-cache", "--config=packaging/ruff.toml"]);
        ruff.arg("compare/python");
        run_command(ruff).await?;
    }

    let biome = ["ci", "--error-on-warnings", "--config-path", NODE_CLIENT, "compare/node"];
    run_command(command(node_tool("biome"), &biome)).await
}

/// Installs the peers, and type-checks and lints the driver and the adapters against them.
///
/// # Errors
///
/// The error of the first check that fails.
pub(crate) async fn lint_against_peers() -> anyhow::Result<()> {
    install_python_peers().await?;
    let mut mypy = command(PYTHON, &["-m", "mypy", "--strict", "compare/python"]);
    mypy.arg(format!("--cache-dir={TARGET}/mypy")).args(["--python-executable", PEERS_PYTHON]);
    // The package has a check of its own, with the drivers that it names.
    mypy.arg("--follow-imports=silent").env("MYPYPATH", "clients/python/src");
    run_command(mypy).await?;

    install_node_peers().await?;
    run_command(command(node_tool("tsc"), &["--project", "compare/node"])).await?;

    lint_go_adapter().await?;
    build_java_adapters("checks").await?;

    run_command(project("clippy", &["--all-targets", "--", "--deny", "warnings"])).await
}

fn node_tool(name: &str) -> String {
    format!("{NODE_CLIENT}/node_modules/.bin/{name}")
}

/// Compiles the Java adapters against the checkout's libraries, with a profile of their POM.
async fn build_java_adapters(profile: &str) -> anyhow::Result<()> {
    run_command(command("clients/java/install.sh", &[])).await?;

    // Maven would not check classes that are up to date. A first build has none to remove.
    let _ = std::fs::remove_dir_all(format!("{JAVA_ADAPTERS}/target/classes"));

    let mut maven = command("mvn", &["--batch-mode", "--file", JAVA_ADAPTERS, "compile"]);
    maven.args(["--no-transfer-progress", "--activate-profiles", profile]);
    // The options that Error Prone needs are in the library's `.mvn`.
    maven.env("MAVEN_BASEDIR", std::path::absolute("clients/java")?);
    run_command(maven).await
}

/// Checks the Go adapter if a Go that can build it is installed. Debian 12's is too old.
async fn lint_go_adapter() -> anyhow::Result<()> {
    if !has_recent_go().await {
        eprintln!("{GO_ADAPTER} is not checked, because that needs Go 1.27 or later");
        return Ok(());
    }

    let unformatted = output(&mut command("gofmt", &["-l", GO_ADAPTER])).await?;
    ensure!(unformatted.is_empty(), "run `gofmt -w` on {}", unformatted.trim());
    run_command(go(&["vet", "."])).await
}

async fn build_go_adapter() -> anyhow::Result<()> {
    ensure!(
        has_recent_go().await,
        "river needs Go 1.27 or later. Install it, or choose other systems with --systems"
    );

    let mut build = go(&["build", "-buildvcs=false", "-o"]);
    build.arg(std::path::absolute(DRIVER)?.with_file_name("river-adapter"));
    run_command(build).await
}

/// Returns whether Go is installed and accepts the version that the adapter's `go.mod` asks for.
async fn has_recent_go() -> bool {
    output(&mut go(&["list", "-m"])).await.is_ok()
}

/// Creates a command for the installed Go in the adapter's module.
fn go(arguments: &[&str]) -> Command {
    let mut go = command("go", arguments);
    go.current_dir(GO_ADAPTER).env("GOTOOLCHAIN", "local").env("CGO_ENABLED", "0");
    go
}

/// Installs the pinned peers from PyPI. Does nothing if they are installed.
async fn install_python_peers() -> anyhow::Result<()> {
    if !Path::new(PEERS_PYTHON).exists() {
        run_command(command("python3", &["-m", "venv", &format!("{TARGET}/python")])).await?;
    }
    let mut pip = command(PEERS_PYTHON, &["-m", "pip", "install", "--quiet"]);
    pip.args(["--disable-pip-version-check", "--requirement", "compare/python/requirements.txt"]);
    run_command(pip).await
}

/// Installs the pinned peers from npm. Does nothing if they are installed.
async fn install_node_peers() -> anyhow::Result<()> {
    let mut npm = command("npm", &["install", "--prefix", "compare/node", "--loglevel", "error"]);
    npm.args(["--no-package-lock", "--ignore-scripts", "--no-audit", "--no-fund"]);
    run_command(npm).await
}

/// Creates a cargo command for the comparison's own workspace.
fn project(task: &str, arguments: &[&str]) -> Command {
    let mut command = cargo([task, "--manifest-path", "compare/Cargo.toml"]);
    // With all packages selected, dependencies have the same features whichever adapters are built.
    command.args(["--workspace", "--target-dir", TARGET]).args(arguments);
    command
}
