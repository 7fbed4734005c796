//! Checks the files of `deploy/` and the workflows with the programs that read them.
//!
//! A check whose program is not installed is skipped with a notice. A server test checks that the
//! dashboard and the alert rules only use metrics that exist.

use crate::process::{announce, run as run_command, run_quietly};
use std::process::Stdio;
use tokio::process::Command;

/// Pairs of shell commands: a probe for whether a program is installed, and the check to run.
const CHECKS: &[(&str, &str)] = &[
    // `systemd-analyze` warns about unknown settings but still succeeds, so check its output. The
    // unit's binary need not be installed.
    (
        "systemd-analyze --version",
        "mkdir -p target && sed 's|/usr/local/bin/postrider|/bin/true|' deploy/postrider.service \
            >target/postrider.service &&
         ! systemd-analyze verify target/postrider.service 2>&1 | grep postrider.service",
    ),
    ("actionlint --version", "actionlint"),
    ("promtool --version", "promtool check rules deploy/alerts.yml"),
    // The Python in the tools directory, which has a YAML parser.
    (
        "target/ci-tools/bin/python3 -c 'import yaml'",
        "target/ci-tools/bin/python3 -c \
            'import sys, yaml; [yaml.safe_load(open(name)) for name in sys.argv[1:]]' deploy/*.yml",
    ),
];

/// Validates against the schema of the Compose specification, which the tool includes.
const COMPOSE: &str =
    "target/ci-tools/bin/check-jsonschema --builtin-schema vendor.compose-spec deploy/compose.yml";

const ACTIONS: &str = "target/ci-tools/bin/check-jsonschema \
    --builtin-schema vendor.github-actions .github/actions/*/action.yml";

const WORKFLOWS: &str = "target/ci-tools/bin/check-jsonschema \
    --builtin-schema vendor.github-workflows .github/workflows/*.yml";

/// Validates against the schemas, then runs every other check whose program is installed.
///
/// # Errors
///
/// The error of the first check that fails.
pub(crate) async fn run() -> anyhow::Result<()> {
    run_command(shell(COMPOSE)).await?;
    run_command(shell(ACTIONS)).await?;
    run_command(shell(WORKFLOWS)).await?;

    for (probe, check) in CHECKS {
        let mut command = shell(probe);
        command.stdout(Stdio::null()).stderr(Stdio::null());
        if run_quietly(command).await?.success() {
            run_command(shell(check)).await?;
        } else {
            announce(&format!("`{probe}` fails, so this is NOT checked: {check}"));
        }
    }

    Ok(())
}

fn shell(script: &str) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", script]);
    command
}
