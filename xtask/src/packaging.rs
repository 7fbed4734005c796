//! Checks the files of `deploy/` with the programs that read them.
//!
//! How it fails: with the first file that its program refuses. What is to be checked by a program
//! that is not installed is announced, and stays unchecked. That dashboard and alert rules ask for
//! metrics which exist is a test of the server.

use crate::process::{announce, run as run_command, run_quietly};
use std::process::Stdio;
use tokio::process::Command;

/// How to tell that a program is there, and what it checks. Both are for a shell.
const CHECKS: [(&str, &str); 3] = [
    // It says what it does not know and succeeds all the same. The program of the unit need not be
    // here.
    (
        "systemd-analyze --version",
        "mkdir -p target && sed 's|/usr/local/bin/postrider|/bin/true|' deploy/postrider.service \
            >target/postrider.service &&
         ! systemd-analyze verify target/postrider.service 2>&1 | grep postrider.service",
    ),
    ("promtool --version", "promtool check rules deploy/alerts.yml"),
    // The Python among the tools, with what reads YAML.
    (
        "target/ci-tools/bin/python3 -c 'import yaml'",
        "target/ci-tools/bin/python3 -c \
            'import sys, yaml; [yaml.safe_load(open(name)) for name in sys.argv[1:]]' deploy/*.yml",
    ),
];

/// Validates against the schema of the Compose specification, which the tool includes.
const COMPOSE: &str =
    "target/ci-tools/bin/check-jsonschema --builtin-schema vendor.compose-spec deploy/compose.yml";

/// Validates the compose file, and runs those other checks whose programs are there.
///
/// # Errors
///
/// That of the first check which fails.
pub(crate) async fn run() -> anyhow::Result<()> {
    run_command(shell(COMPOSE)).await?;
    for (is_there, check) in CHECKS {
        let mut look = shell(is_there);
        look.stdout(Stdio::null()).stderr(Stdio::null());
        match run_quietly(look).await?.success() {
            true => run_command(shell(check)).await?,
            false => announce(&format!("`{is_there}` fails, so this is NOT checked: {check}")),
        }
    }
    Ok(())
}

fn shell(script: &str) -> Command {
    let mut command = Command::new("sh");
    command.args(["-c", script]).current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/.."));
    command
}
