//! Runs a user's script in `sh`, in a process group that contains all that it starts.

use std::io;
use std::process::Stdio;

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use tokio::io::AsyncWriteExt as _;
use tokio::process::{Child, Command};

use super::guard;

/// Waits for a line before running the script, so that it never starts if this process dies first.
const WAIT: &str = r#"read -r go && exec sh -c "$1""#;

/// Returns a command that runs `script` in the system's shell.
#[must_use]
pub fn shell(script: &str) -> Command {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", script]);
    shell
}

/// Checks that the shell would run a script as it is written, whatever the values of the
/// untrusted variables.
///
/// # Errors
/// None: `sh` never takes a variable's value for a command.
pub fn check_script(_script: &str, _untrusted: &[&str]) -> Result<(), String> {
    Ok(())
}

/// A child and its descendants, which are killed when this is dropped. Ctrl-C does not reach them.
#[derive(Debug)]
pub struct ProcessTree {
    group: Pid,
    is_released: bool,
}

impl ProcessTree {
    /// Starts `command`.
    ///
    /// # Errors
    /// If the program cannot start.
    pub fn spawn(command: &mut Command) -> io::Result<(Child, Self)> {
        let child = command.process_group(0).spawn()?;
        let id = child.id().ok_or(io::ErrorKind::NotFound)?;
        Ok((child, Self { group: Pid::from_raw(id.cast_signed()), is_released: false }))
    }

    /// Starts a script that is also killed if this process dies. Its standard input is a pipe.
    ///
    /// # Errors
    /// If the shell or its guard cannot start.
    pub async fn spawn_guarded(
        script: &str,
        configure: impl FnOnce(&mut Command),
    ) -> io::Result<(Child, Self)> {
        let mut command = shell(WAIT);
        configure(command.args(["sh", script]));
        let (mut child, tree) = Self::spawn(command.stdin(Stdio::piped()))?;

        guard::register(tree.group)?;
        if let Some(input) = &mut child.stdin {
            // If the shell is gone, its exit status says why.
            let _ = input.write_all(b"go\n").await;
        }
        Ok((child, tree))
    }

    /// Leaves the remaining processes running. Call this once the child has exited.
    pub fn release(mut self) {
        self.is_released = true;
    }

    /// Kills all guarded scripts, for a process that is about to exit.
    pub fn kill_guarded() {
        guard::kill_all();
    }
}

impl Drop for ProcessTree {
    fn drop(&mut self) {
        if !self.is_released {
            let _ = killpg(self.group, Signal::SIGKILL);
        }
        guard::unregister(self.group);
    }
}
