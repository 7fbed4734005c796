//! A directory of PostgreSQL binaries, and their version.

use crate::{FindError, Version, system};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::process::Output;
use std::time::{Duration, Instant};

/// How long a program that was just written may stay busy, and how often to try it.
const BUSY_TIMEOUT: Duration = Duration::from_secs(10);
const BUSY_PAUSE: Duration = Duration::from_millis(10);

/// A directory with PostgreSQL's server programs, `initdb` and `postgres`, of a version that
/// Postrider runs on.
///
/// ```no_run
/// let binaries = postrider_embedded::find_binaries()?;
/// println!("PostgreSQL {} in {}", binaries.version(), binaries.directory().display());
/// # Ok::<(), postrider_embedded::FindError>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Binaries {
    directory: PathBuf,
    version: Version,
}

impl Binaries {
    /// Uses the binaries in `directory`. Runs `postgres --version`, which blocks for a few
    /// milliseconds.
    ///
    /// # Errors
    ///
    /// [`FindError::Unusable`] when a program is missing, does not run, or is older than
    /// [`Version::OLDEST`].
    pub fn at(directory: impl Into<PathBuf>) -> Result<Self, FindError> {
        let directory = directory.into();
        Self::checked(directory.clone()).map_err(|reason| FindError::Unusable { directory, reason })
    }

    /// Uses the binaries in `directory`, or returns the reason they are unusable.
    pub(crate) fn checked(directory: PathBuf) -> Result<Self, String> {
        Ok(Self { version: version_of(&directory)?, directory })
    }

    /// Returns the directory that contains the binaries.
    pub fn directory(&self) -> &Path {
        &self.directory
    }

    /// Returns the version reported by `postgres --version`.
    pub fn version(&self) -> Version {
        self.version
    }

    /// Returns the path of `initdb`, which creates a database cluster.
    pub fn initdb(&self) -> PathBuf {
        system::program(&self.directory, "initdb")
    }

    /// Returns the path of `postgres`, the server.
    pub fn postgres(&self) -> PathBuf {
        system::program(&self.directory, "postgres")
    }
}

/// Returns the version of the binaries in `directory`, or the reason they are unusable.
fn version_of(directory: &Path) -> Result<Version, String> {
    for program in ["initdb", "postgres"] {
        if !system::program(directory, program).is_file() {
            return Err(format!("it does not contain `{program}`"));
        }
    }

    let line = run_version(directory, "postgres")?;
    let version = Version::parse(&line).ok_or_else(|| {
        format!("`postgres --version` printed {:?}, which is not a version", line.trim())
    })?;
    if version < Version::OLDEST {
        let oldest = Version::OLDEST.major();
        return Err(format!("it is version {version}; Postrider needs {oldest} or later"));
    }
    Ok(version)
}

/// Returns what the program `name` prints for `--version`, or the reason it does not run.
pub(crate) fn run_version(directory: &Path, name: &str) -> Result<String, String> {
    let program = system::program(directory, name);
    let output = ask_for_version(&program).map_err(|error| {
        if error.kind() == ErrorKind::NotFound && program.is_file() {
            return format!("`{name}` exists, but its loader is missing, as on Alpine and NixOS");
        }
        format!("cannot run `{name} --version`: {error}")
    })?;

    if !output.status.success() {
        let error = String::from_utf8_lossy(&output.stderr);
        let error = system::exit_hint(output.status).unwrap_or(error.trim());
        return Err(format!("`{name} --version` failed ({}): {error}", output.status));
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Linux runs no file that is open for writing. A child that another thread forked while we wrote
/// `program` keeps it open for a moment.
fn ask_for_version(program: &Path) -> io::Result<Output> {
    let deadline = Instant::now() + BUSY_TIMEOUT;
    loop {
        let output = system::command(program).arg("--version").output();
        let is_busy = output.as_ref().is_err_and(|why| why.kind() == ErrorKind::ExecutableFileBusy);
        if !is_busy || Instant::now() >= deadline {
            return output;
        }
        std::thread::sleep(BUSY_PAUSE);
    }
}

#[cfg(test)]
#[cfg(unix)]
mod tests {
    use super::*;
    use crate::find::from_variable;
    use std::os::unix::fs::PermissionsExt as _;

    /// Calls `check` with a temporary directory whose `initdb` and `postgres` print `output`.
    fn with_fake_programs(output: &str, check: impl FnOnce(&Path)) {
        let directory =
            std::env::temp_dir().join(format!("postrider-bin-{}", crate::random::hex(6)));
        std::fs::create_dir(&directory).unwrap();
        for program in ["initdb", "postgres"].map(|name| directory.join(name)) {
            std::fs::write(&program, format!("#!/bin/sh\necho '{output}'\n")).unwrap();
            std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).unwrap();
        }

        check(&directory);
        std::fs::remove_dir_all(&directory).unwrap();
    }

    #[test]
    fn an_old_version_is_rejected_and_named() {
        with_fake_programs("postgres (PostgreSQL) 13.9", |directory| {
            let error = from_variable(directory.to_path_buf()).unwrap_err().to_string();
            assert!(error.contains("it is version 13.9; Postrider needs 14 or later"), "{error}");
            assert!(error.contains("correct or unset it"), "{error}");
        });
    }

    #[test]
    fn a_supported_version_is_accepted() {
        with_fake_programs("postgres (PostgreSQL) 17.2", |directory| {
            let binaries = Binaries::at(directory).unwrap();
            assert_eq!(binaries.version().to_string(), "17.2");
            assert_eq!(binaries.initdb(), directory.join("initdb"));
        });
    }

    #[test]
    fn a_directory_without_the_programs_is_rejected() {
        let error = Binaries::at("/nonexistent").unwrap_err().to_string();
        assert!(error.contains("does not contain `initdb`"), "{error}");
    }
}
