//! Lints and type-checks the client packages, and the examples that use them.

use crate::process::{command, run as run_command};
use crate::setup::{NODE_CLIENT, PYTHON};

/// The Python package's tests, and the programs that use it or compare it with a release. They are
/// in groups because mypy refuses two modules with the same name.
const PYTHON_PROGRAMS: [&str; 5] = [
    "clients/python/tests examples/python/consumer.py examples/python/worker.py \
     examples/python/order_process.py",
    "released/interface.py released/43/client.py released/43/worker.py",
    "released/56/app.py released/56/client.py released/56/pipe.py released/56/test_app.py",
    "crates/postrider/tests/it/conformance/worker.py",
    "crates/postrider-torture/workers/worker.py examples/django-shop",
];

/// Runs the checks.
///
/// # Errors
///
/// The error of the first check that fails.
pub(crate) async fn lint() -> anyhow::Result<()> {
    let node = command("npm", &["run", "--silent", "--prefix", NODE_CLIENT, "lint"]);
    // Each type checker uses one core.
    let (python, node) = tokio::join!(lint_python(), run_command(node));
    python.and(node)
}

async fn lint_python() -> anyhow::Result<()> {
    for check in [
        "ruff format --no-cache --config=clients/python/pyproject.toml --check",
        "ruff check --no-cache --config=clients/python/pyproject.toml",
        "mypy --strict --python-version=3.11 --cache-dir=target/mypy",
    ] {
        for programs in PYTHON_PROGRAMS {
            let mut python = command(PYTHON, &["-m"]);
            python.args(check.split(' ')).arg("clients/python/src");
            python.args(programs.split(' '));
            run_command(python).await?;
        }
    }
    Ok(())
}
