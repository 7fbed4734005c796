//! Lints and type-checks the client packages, and the examples that use them.

use crate::process::{command, run as run_command};
use crate::setup::{NODE_CLIENT, NODE_GUIDES, PYTHON};

/// The Python package's tests, and the programs that use it or compare it with a release. They are
/// in groups because mypy refuses two modules with the same name.
const PYTHON_PROGRAMS: [&str; 10] = [
    "clients/python/tests examples/python/consumer.py examples/python/worker.py \
     examples/python/order_process.py examples/python/workflow_patterns.py",
    "released/interface.py released/43/client.py released/43/worker.py",
    "released/56/app.py released/56/client.py released/56/pipe.py released/56/test_app.py",
    "released/69/app.py released/69/client.py released/69/pipe.py",
    "released/80/app.py released/80/client.py released/80/pipe.py",
    "crates/postrider/tests/it/conformance/worker.py",
    "crates/postrider-torture/workers examples/django-shop",
    "examples/booking clients/python/reference",
    "examples/guides/python examples/guides/runner",
    CONFORMANCE,
];

/// The runner and the workers of the table of scenarios.
const CONFORMANCE: &str = "clients/conformance";

/// Runs the checks.
///
/// # Errors
///
/// The error of the first check that fails.
pub(crate) async fn lint() -> anyhow::Result<()> {
    // Each type checker uses one core.
    let (python, node, java) = tokio::join!(lint_python(), lint_node(), lint_java());
    python.and(node).and(java)
}

/// The checks run in the compiler, so they leave the build that the tests use.
async fn lint_java() -> anyhow::Result<()> {
    run_command(command("bash", &["clients/java/install.sh", "--checks"])).await?;
    run_command(command("bash", &["examples/guides/java/build.sh"])).await
}

async fn lint_node() -> anyhow::Result<()> {
    run_command(command("npm", &["run", "--silent", "--prefix", NODE_CLIENT, "lint"])).await?;

    let tool = |name: &str| format!("{NODE_CLIENT}/node_modules/.bin/{name}");
    let workers = format!("{CONFORMANCE}/workers");
    let biome = ["ci", "--error-on-warnings", "--config-path", NODE_CLIENT, &workers, NODE_GUIDES];
    run_command(command(tool("biome"), &biome)).await?;
    run_command(command(tool("tsc"), &["--project", CONFORMANCE])).await?;
    run_command(command(tool("tsc"), &["--project", NODE_GUIDES])).await
}

async fn lint_python() -> anyhow::Result<()> {
    for check in [
        "ruff format --no-cache --config=clients/python/pyproject.toml --check",
        "ruff check --no-cache --config=clients/python/pyproject.toml",
        "mypy --strict --cache-dir=target/mypy",
    ] {
        for programs in PYTHON_PROGRAMS {
            let mut python = command(PYTHON, &["-m"]);
            python.args(check.split(' ')).arg("clients/python/src");
            python.args(programs.split(' '));
            run_command(python).await?;
        }
    }

    let pyright = format!("{NODE_CLIENT}/node_modules/.bin/pyright");
    let sample = ["--pythonpath", PYTHON, "--project", "clients/python"];
    run_command(command(pyright, &sample)).await?;

    check_python_for_other_systems().await
}

/// Only the standard library differs between systems, so this leaves out the slow types of others.
async fn check_python_for_other_systems() -> anyhow::Result<()> {
    for platform in ["win32", "darwin"] {
        let mut mypy = command(PYTHON, &["-m", "mypy"]);
        mypy.args(["--no-site-packages", "--ignore-missing-imports", "--platform", platform]);
        mypy.arg(format!("--cache-dir=target/mypy/{platform}")).arg("clients/python/src");
        run_command(mypy).await?;
    }
    Ok(())
}
