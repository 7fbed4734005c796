//! The temporary directory and the process group of a run.
//!
//! Every child joins the group of a shell that waits for its standard input to close. However the
//! driver ends, the shell then deletes the directory and kills the group.

use std::ffi::OsStr;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use tokio::process::Command;

use crate::Result;

/// The system sends SIGHUP to an orphaned group that has a frozen member.
const WATCHDOG: &str = r#"trap '' HUP; read -r _; rm -rf -- "$1"; kill -s KILL -- "-$$""#;
/// The longest directory name that leaves room for the name of a Unix socket.
const PATH_MAX: usize = 50;

/// Owns the children and temporary files of a run.
pub(crate) struct Sandbox {
    pub(crate) path: PathBuf,
    watchdog: std::process::Child,
}

impl Sandbox {
    pub(crate) fn create() -> Result<Self> {
        let parent = std::path::absolute(std::env::temp_dir())?;
        let parent = if parent.as_os_str().len() > PATH_MAX { "/tmp".into() } else { parent };
        let path = parent.join(format!("postrider-run-{:08x}", crate::random::unseeded() as u32));
        fs::create_dir(&path).map_err(|error| format!("cannot create {path:?}: {error}"))?;

        let mut shell = std::process::Command::new("/bin/sh");
        shell.args(["-c", WATCHDOG, "sh"]).arg(&path).env("PATH", "/usr/bin:/bin");
        let watchdog = shell.stdin(Stdio::piped()).process_group(0).spawn()?;
        let sandbox = Self { path, watchdog };

        // PostgreSQL may run as another user.
        set_mode(&sandbox.path, 0o755)?;
        fs::create_dir(sandbox.sockets())?;
        set_mode(&sandbox.sockets(), 0o1777)?;

        Ok(sandbox)
    }

    /// Returns the directory of the Unix sockets.
    pub(crate) fn sockets(&self) -> PathBuf {
        self.path.join("sockets")
    }

    /// Prepares a child. It inherits no settings, so that it cannot find a real database.
    pub(crate) fn command(&self, program: &dyn AsRef<OsStr>) -> Command {
        let mut command = Command::new(program);
        command.env_clear().env("HOME", &self.path).current_dir(&self.path);
        for name in ["PATH", "LD_LIBRARY_PATH", "RUST_LOG"] {
            command.envs(std::env::var_os(name).map(|value| (name, value)));
        }
        command.process_group(self.watchdog.id().cast_signed()).kill_on_drop(true);
        command.stdin(Stdio::null());
        command
    }

    /// Writes a file with the given permissions.
    pub(crate) fn write(&self, name: &str, content: &[u8], mode: u32) -> Result<PathBuf> {
        let path = self.path.join(name);
        fs::write(&path, "")?;
        set_mode(&path, mode)?;
        fs::write(&path, content)?;
        Ok(path)
    }
}

impl Drop for Sandbox {
    fn drop(&mut self) {
        // Waiting closes the shell's standard input first.
        let _ = self.watchdog.wait();
    }
}

pub(crate) fn set_mode(path: &Path, mode: u32) -> Result {
    Ok(fs::set_permissions(path, Permissions::from_mode(mode))?)
}

/// Runs a command and returns its standard output, or its standard error as the failure.
pub(crate) async fn output_of(command: &mut Command) -> Result<String> {
    let name = command.as_std().get_program().display().to_string();
    let output = command.output().await.map_err(|error| format!("cannot run {name}: {error}"))?;
    if !output.status.success() {
        let errors = String::from_utf8_lossy(&output.stderr);
        Err(format!("{name} failed ({}): {}", output.status, errors.trim()))?;
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Finds an installed program, also in the directories for servers.
pub(crate) fn find(name: &str) -> Option<PathBuf> {
    let directories = postrider_embedded::broker_places();
    directories.into_iter().map(|directory| directory.join(name)).find(|path| path.is_file())
}
