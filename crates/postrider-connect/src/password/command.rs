//! Runs a password command.
//!
//! Invariant: neither the command nor its output appears in an error.

use std::process::Stdio;

use tokio::io::AsyncReadExt as _;
use tokio::process::{Child, Command};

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

    let child = shell(&script)
        .env("PGHOST", login.host)
        .env("PGPORT", login.port.to_string())
        .env("PGUSER", login.user)
        // A command that itself uses Postrider must not start itself again.
        .env_remove(VARIABLE)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null())
        .kill_on_drop(true)
        .spawn();
    let mut running = Running(child.map_err(|error| format!("the shell cannot start: {error}"))?);

    let mut output = Vec::new();
    if let Some(stdout) = running.0.stdout.take() {
        let read = stdout.take(PASSWORD_BYTES_MAX as u64 + 1).read_to_end(&mut output).await;
        read.map_err(|error| format!("its output cannot be read: {error}"))?;
    }

    // A command whose output is too long may never end. The caller refuses that output.
    if output.len() <= PASSWORD_BYTES_MAX {
        let status = running.0.wait().await.map_err(|error| error.to_string())?;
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

/// A shell. On Unix, dropping it before its end also kills the programs that it has started.
struct Running(Child);

#[cfg(unix)]
impl Drop for Running {
    fn drop(&mut self) {
        use nix::sys::signal::{Signal, killpg};

        if let Some(id) = self.0.id().and_then(|id| i32::try_from(id).ok()) {
            let _ = killpg(nix::unistd::Pid::from_raw(id), Signal::SIGKILL);
        }
    }
}

#[cfg(unix)]
fn shell(script: &str) -> Command {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", script]).process_group(0);
    shell
}

#[cfg(windows)]
fn shell(script: &str) -> Command {
    let mut shell = Command::new("cmd");
    // With /S, cmd removes the outer quotes and keeps the others.
    shell.args(["/D", "/S", "/C"]).raw_arg(format!("\"{script}\""));
    shell
}
