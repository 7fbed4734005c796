//! Lints and type-checks the example workers, which users copy into their own projects.

use crate::process::{command, run as run_command};
use crate::setup::PYTHON;

const TSC: &str = "target/ci-tools/node_modules/typescript/bin/tsc --noEmit --allowJs --strict \
    --noUnusedLocals --noUnusedParameters --noImplicitReturns --skipLibCheck --module nodenext \
    --typeRoots target/ci-tools/node_modules/@types --types node examples/node/worker.mjs";

/// Runs the checks.
///
/// # Errors
///
/// The error of the first check that fails.
pub(crate) async fn lint() -> anyhow::Result<()> {
    for check in [
        "ruff format --no-cache --config=packaging/ruff.toml --check",
        "ruff check --no-cache --config=packaging/ruff.toml",
        "mypy --strict --python-version=3.11 --cache-dir=target/mypy",
    ] {
        let mut python = command(PYTHON, &["-m"]);
        python.args(check.split(' ')).arg("examples/python/worker.py");
        run_command(python).await?;
    }
    run_command(command("node", &TSC.split(' ').collect::<Vec<_>>())).await
}
