//! Runs a password command.
//!
//! Invariant: neither the command nor its output appears in an error.

use std::process::Stdio;

use postrider_system::{ProcessTree, check_script, shell};
use tokio::io::AsyncReadExt as _;

use super::{Answer, DatabaseLogin, PASSWORD_BYTES_MAX};

/// The variable that names a command for the whole process.
pub(super) const VARIABLE: &str = "POSTRIDER_PASSWORD_COMMAND";
/// The exit code of `sh` for a program that it cannot find.
const NOT_FOUND: i32 = 127;

/// Returns what the command prints. Dropping the future ends the command.
pub(super) async fn run(script: String, login: DatabaseLogin) -> Answer {
    if !is_plain(&login.host) || !is_plain(&login.user) {
        return Err("a shell could misread this host or user; use a callback".to_owned());
    }

    check_script(&script, &[])?;
    let mut command = shell(&script);
    command
        .env("PGHOST", login.host)
        .env("PGPORT", login.port.to_string())
        .env("PGUSER", login.user)
        // `cmd` would prefer a program in the working directory to the one on the PATH.
        .env("NoDefaultCurrentDirectoryInExePath", "1")
        // A command that itself uses Postrider must not start itself again.
        .env_remove(VARIABLE)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null());
    let (mut child, tree) = ProcessTree::spawn(&mut command)
        .map_err(|error| format!("the shell cannot start: {error}"))?;

    let mut output = Vec::new();
    if let Some(stdout) = child.stdout.take() {
        let read = stdout.take(PASSWORD_BYTES_MAX as u64 + 1).read_to_end(&mut output).await;
        read.map_err(|error| format!("its output cannot be read: {error}"))?;
    }

    // A command whose output is too long may never end. The caller refuses that output.
    if output.len() <= PASSWORD_BYTES_MAX {
        let status = child.wait().await.map_err(|error| error.to_string())?;
        tree.release();
        match status.code() {
            Some(0) => {}
            Some(NOT_FOUND) => return Err("the shell cannot find its program".to_owned()),
            _ => return Err(format!("it ended with {status}")),
        }
    }
    String::from_utf8(output).map_err(|_| "its output is not UTF-8".to_owned())
}

/// Whether a name is harmless as an argument or in a path. Names can come from a fleet's list, and
/// `cmd` expands variables before it parses a command.
fn is_plain(name: &str) -> bool {
    let is_special = |c: char| c.is_control() || "\"%!^&|<>()".contains(c);
    let has_option = name.split(' ').any(|word| word.starts_with('-'));
    !has_option && !name.contains("..") && !name.contains(is_special)
}
