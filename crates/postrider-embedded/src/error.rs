//! Error types. Each message says what went wrong and how to fix it.

use crate::Version;
use std::path::PathBuf;
use std::time::Duration;

/// Installation instructions for common systems, and the alternatives to installing.
const HOW_TO_INSTALL: &str = "Install the server:
  Debian, Ubuntu   apt-get install postgresql
  Fedora, RHEL     dnf install postgresql-server
  Arch             pacman -S postgresql
  Alpine           apk add postgresql
  macOS            brew install postgresql
  Windows          winget install PostgreSQL.PostgreSQL.17
or set POSTRIDER_POSTGRES_BIN to the directory that contains `initdb` and `postgres`,
or use a server that is already running: --database-url or DATABASE_URL.";

/// Why no PostgreSQL programs can be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FindError {
    /// No usable binaries were found in the usual locations.
    #[error(
        "there are no PostgreSQL server programs ({version} or later) on this machine.\n\
         Searched:\n{}\n{HOW_TO_INSTALL}",
        bullets(looked_at),
        version = Version::OLDEST.major()
    )]
    NotFound {
        /// Each location searched, with the reason it was rejected.
        looked_at: Vec<String>,
    },
    /// An explicitly configured directory is unusable.
    #[error(
        "cannot use the PostgreSQL programs in {}: {reason}",
        directory.display()
    )]
    Unusable {
        /// The directory which should contain `initdb` and `postgres`.
        directory: PathBuf,
        /// What is wrong with it.
        reason: String,
    },
    /// No binaries are installed, and the download failed or does not run.
    #[error(
        "there are no PostgreSQL server programs on this machine, and they cannot be downloaded: \
         {reason}\n{HOW_TO_INSTALL}"
    )]
    Download {
        /// Why the download failed.
        reason: String,
    },
}

/// Why a private broker did not start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum BrokerError {
    /// The broker is not installed.
    #[error("{name} is not installed: {how}")]
    Missing {
        /// The broker's name.
        name: &'static str,
        /// Installation instructions.
        how: &'static str,
    },
    /// The broker exited, or did not accept connections in time.
    #[error("{name} {problem}: {words}")]
    Silent {
        /// The broker's name.
        name: &'static str,
        /// Whether the broker exited or timed out.
        problem: String,
        /// The last lines of the broker's output.
        words: String,
    },
    /// A file, socket or process operation failed.
    #[error("cannot start a private broker: {0}")]
    System(#[from] std::io::Error),
}

/// Why a private server did not start.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StartError {
    /// There is no PostgreSQL to start.
    #[error(transparent)]
    Find(#[from] FindError),
    /// The directory cannot be used for a server.
    #[error("cannot use {} for a PostgreSQL server: {reason}", path.display())]
    Directory {
        /// The directory, or the one of its parents that is in the way.
        path: PathBuf,
        /// What is wrong, and what to do.
        reason: String,
    },
    /// A file or a program could not be used.
    #[error("cannot {action}")]
    Io {
        /// The operation that failed, including the path.
        action: String,
        /// The operating system's error.
        #[source]
        source: std::io::Error,
    },
    /// The process is root, PostgreSQL refuses to run as root, and there is no account to drop to.
    #[error(
        "PostgreSQL refuses to run as root, and this machine has neither a user `postgres` nor \
         `nobody` to run it as: create one, or start as another user"
    )]
    NoAccount,
    /// `initdb` failed.
    #[error(
        "initdb could not create a database cluster in {}:\n{}\n\
         Check that the disk has room. If the cause lies in the programs, use others. \
         {HOW_TO_INSTALL}",
        directory.display(),
        output.trim_end()
    )]
    Init {
        /// The directory of the server.
        directory: PathBuf,
        /// What initdb printed, or why it did not start.
        output: String,
    },
    /// The data was written by another major version.
    #[error(
        "the data in {} is from PostgreSQL {data_major}, but version {found} was found: set \
         POSTRIDER_POSTGRES_BIN to the programs of version {data_major}, upgrade the data with \
         pg_upgrade, or choose another directory",
        directory.display()
    )]
    OtherVersion {
        /// The directory of the server.
        directory: PathBuf,
        /// The major version that wrote the data.
        data_major: String,
        /// The version of the programs.
        found: Version,
    },
    /// Another server is running in the directory.
    #[error(
        "another server is running in {}{}: stop it, or choose another directory",
        directory.display(),
        in_brackets(owner)
    )]
    AlreadyRunning {
        /// The directory of the server.
        directory: PathBuf,
        /// The process that owns the directory; empty if unknown.
        owner: String,
    },
    /// The server exited before it was ready.
    #[error("the PostgreSQL server exited ({status}) before it was ready. End of its log:\n{log}")]
    Ended {
        /// The exit status.
        status: String,
        /// The end of its log.
        log: String,
    },
    /// The server started but was not ready in time.
    #[error(
        "the PostgreSQL server was not ready within {} s: {last}. End of its log:\n{log}",
        limit.as_secs()
    )]
    NotReady {
        /// The start timeout.
        limit: Duration,
        /// The error of the last connection attempt.
        last: String,
        /// The end of its log.
        log: String,
    },
    /// Every port tried was taken.
    #[error("there is no free port on 127.0.0.1 for the PostgreSQL server{}", in_brackets(detail))]
    NoPort {
        /// The port that was tried, if any; may be empty.
        detail: String,
    },
}

/// Why a private server did not stop cleanly.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum StopError {
    /// The server process survived every signal, which means that it hangs inside the kernel.
    #[error("the PostgreSQL server (process {pid}) did not exit, even after SIGKILL")]
    Survived {
        /// The process ID.
        pid: u32,
    },
    /// The temporary data could not be removed.
    #[error("cannot delete the temporary data in {}: delete it manually", path.display())]
    Cleanup {
        /// The directory that was left behind.
        path: PathBuf,
        /// The operating system's error.
        #[source]
        source: std::io::Error,
    },
}

impl StartError {
    /// Returns a closure that builds a [`StartError::Io`], for use in `map_err`.
    pub(crate) fn io(action: impl Into<String>) -> impl FnOnce(std::io::Error) -> Self {
        let action = action.into();
        move |source| Self::Io { action, source }
    }
}

pub(crate) fn bullets(lines: &[String]) -> String {
    lines.iter().map(|line| format!("  - {line}")).collect::<Vec<_>>().join("\n")
}

fn in_brackets(text: &str) -> String {
    if text.is_empty() { String::new() } else { format!(" ({text})") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn not_found_lists_install_commands_and_alternatives() {
        let error = FindError::NotFound { looked_at: vec!["PATH: no initdb".into()] };
        let text = error.to_string();
        for expected in [
            "14 or later",
            "  - PATH: no initdb",
            "apt-get install postgresql",
            "dnf install",
            "brew install",
            "--database-url",
            "POSTRIDER_POSTGRES_BIN",
        ] {
            assert!(text.contains(expected), "{expected:?} is missing in:\n{text}");
        }
    }
}
