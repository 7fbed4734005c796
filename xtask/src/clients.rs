//! Lints and type-checks the client packages, and the examples that use them.

use crate::process::{command, run as run_command};
use crate::setup::{NODE_CLIENT, NODE_GUIDES, PYTHON};

const PYTHON_SOURCE: &str = "clients/python/src";

/// The Python package's tests, and the programs that use it. They are in groups because mypy
/// refuses two modules with the same name.
const PYTHON_PROGRAMS: [&str; 5] = [
    "clients/python/tests examples/python/consumer.py examples/python/worker.py \
     examples/python/order_process.py examples/python/workflow_patterns.py",
    "crates/postrider-torture/workers examples/django-shop",
    "examples/booking clients/python/reference",
    "examples/guides/python examples/guides/runner",
    CONFORMANCE,
];

/// The runner and the workers of the table of scenarios.
const CONFORMANCE: &str = "clients/conformance";

/// The checks run in the compiler, so they leave the build that the tests use.
pub(crate) async fn lint_java() -> anyhow::Result<()> {
    run_command(command("bash", &["clients/java/install.sh", "--checks"])).await?;
    run_command(command("bash", &["examples/guides/java/build.sh"])).await
}

pub(crate) async fn lint_node() -> anyhow::Result<()> {
    run_command(command("npm", &["run", "--silent", "--prefix", NODE_CLIENT, "lint"])).await?;

    let tool = |name: &str| format!("{NODE_CLIENT}/node_modules/.bin/{name}");
    let workers = format!("{CONFORMANCE}/workers");
    let biome = ["ci", "--error-on-warnings", "--config-path", NODE_CLIENT, &workers, NODE_GUIDES];
    run_command(command(tool("biome"), &biome)).await?;
    run_command(command(tool("tsc"), &["--project", CONFORMANCE])).await?;
    run_command(command(tool("tsc"), &["--project", NODE_GUIDES])).await
}

pub(crate) async fn lint_python() -> anyhow::Result<()> {
    for check in ["format --check", "check"] {
        let mut ruff = command(PYTHON, &["-m", "ruff"]);
        ruff.args(check.split(' ')).args(["--no-cache", "--config=clients/python/pyproject.toml"]);
        ruff.arg(PYTHON_SOURCE).args(PYTHON_PROGRAMS.iter().flat_map(|group| group.split(' ')));
        run_command(ruff).await?;
    }

    for programs in PYTHON_PROGRAMS {
        let mut mypy = command(PYTHON, &["-m", "mypy", "--strict", "--cache-dir=target/mypy"]);
        mypy.arg(PYTHON_SOURCE).args(programs.split(' '));
        run_command(mypy).await?;
    }
    Ok(())
}

/// Checks the package's types as users of pyright and of other systems see them.
pub(crate) async fn check_python_further() -> anyhow::Result<()> {
    let pyright = format!("{NODE_CLIENT}/node_modules/.bin/pyright");
    let sample = ["--pythonpath", PYTHON, "--project", "clients/python"];
    run_command(command(pyright, &sample)).await?;

    // Only the standard library differs between systems, so the slow types of others stay out.
    for platform in ["win32", "darwin"] {
        let mut mypy = command(PYTHON, &["-m", "mypy"]);
        mypy.args(["--no-site-packages", "--ignore-missing-imports", "--platform", platform]);
        mypy.arg(format!("--cache-dir=target/mypy/{platform}")).arg(PYTHON_SOURCE);
        run_command(mypy).await?;
    }
    Ok(())
}
