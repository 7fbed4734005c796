//! The directory of a private server: its data, its password, its log.
//!
//! ```text
//! DIRECTORY/lock           held while a process owns the server
//! DIRECTORY/data/          the database cluster; exists only once complete
//! DIRECTORY/data.new/      a cluster being created
//! DIRECTORY/password       the superuser's password, which only its owner can read
//! DIRECTORY/postgres.log   the log of the current run
//! DIRECTORY/postgres.log.1 the log of the previous run
//! ```
//!
//! A temporary directory is created fresh and deleted on drop. A caller's directory is kept. It is
//! rejected if it contains anything else, because as root we would change its owner.

use crate::system::{self, Account};
use crate::{StartError, random};
use postrider_system::{create_private_directory, create_private_file};
use std::fs::{File, TryLockError};
use std::io::Write as _;
use std::path::{Path, PathBuf};

/// The entries allowed in a server's directory. The Finder of macOS adds the last.
const KNOWN_ENTRIES: [&str; 7] =
    ["lock", "data", "data.new", "password", "postgres.log", "postgres.log.1", ".DS_Store"];

/// The name of a temporary directory is this prefix and so many random bytes, in hexadecimal.
const TEMPORARY_PREFIX: &str = "postrider-postgres-";
const TEMPORARY_BYTES: usize = 8;

/// How much of the log an error shows, in lines.
const LOG_LINES: usize = 15;

/// The directory of a private server, owned by this process until dropped.
#[derive(Debug)]
pub(crate) struct Directory {
    path: PathBuf,
    temporary: bool,
    account: Account,
    /// Locked as long as it is open, so other processes can tell that the directory is in use.
    lock: Option<File>,
}

impl Directory {
    /// Locks the given directory, or creates a temporary one in `parent`.
    pub(crate) fn acquire(given: Option<&Path>, parent: &Path) -> Result<Self, StartError> {
        let temporary = given.is_none();
        let path = match given {
            Some(path) => absolute(path)?,
            None => {
                if !system::HAS_WATCHDOG {
                    remove_abandoned(parent);
                }
                absolute(parent)?
                    .join(format!("{TEMPORARY_PREFIX}{}", random::hex(TEMPORARY_BYTES)))
            }
        };

        let account = Account::choose(&path.join("data"))?;
        account.check_access(&path)?;

        create_private(&path)?;
        reject_unknown_entries(&path)?;
        let lock = lock(&path)?;
        account.give(&path)?;
        Ok(Self { path, temporary, account, lock: Some(lock) })
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    pub(crate) fn account(&self) -> &Account {
        &self.account
    }

    pub(crate) fn is_temporary(&self) -> bool {
        self.temporary
    }

    pub(crate) fn data(&self) -> PathBuf {
        self.path.join("data")
    }

    pub(crate) fn staging_data(&self) -> PathBuf {
        self.path.join("data.new")
    }

    /// Creates the empty directory for a new cluster. `initdb` could not, if it may pass through a
    /// parent but not inspect it.
    pub(crate) fn create_staging_data(&self) -> Result<(), StartError> {
        create_private(&self.staging_data())?;
        self.account.give(&self.staging_data())
    }

    pub(crate) fn password_file(&self) -> PathBuf {
        self.path.join("password")
    }

    pub(crate) fn log(&self) -> PathBuf {
        self.path.join("postgres.log")
    }

    /// Returns the major version that wrote the data, or `None` if there is no data yet.
    pub(crate) fn data_major(&self) -> Option<String> {
        let text = std::fs::read_to_string(self.data().join("PG_VERSION")).ok()?;
        Some(text.trim().to_owned())
    }

    /// Reads the superuser's password from its file.
    pub(crate) fn read_password(&self) -> Result<String, StartError> {
        let file = self.password_file();
        let text = std::fs::read_to_string(&file)
            .map_err(StartError::io(format!("read the password in {}", file.display())))?;
        Ok(text.trim().to_owned())
    }

    /// Writes the superuser's password where only the server's account (and root) can read it.
    pub(crate) fn write_password(&self, password: &str) -> Result<(), StartError> {
        let file = self.password_file();
        let write = || {
            // Delete any existing file first, because the mode only applies to a new one.
            remove_if_exists(&file)?;
            create_private_file(&file)?.write_all(password.as_bytes())
        };
        write().map_err(StartError::io(format!("write the password to {}", file.display())))?;
        self.account.give(&file)
    }

    /// Renames the previous run's log, so that [`Self::log_tail`] covers only this run and logs
    /// do not grow across runs.
    pub(crate) fn rotate_log(&self) -> Result<(), StartError> {
        let log = self.log();
        match system::when_closed(|| std::fs::rename(&log, self.path.join("postgres.log.1"))) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                Err(StartError::io(format!("rename {}", log.display()))(error))
            }
            _ => Ok(()),
        }
    }

    /// Returns the last lines of the current log, for error messages.
    pub(crate) fn log_tail(&self) -> String {
        let bytes = std::fs::read(self.log()).unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes);
        let lines: Vec<_> = text.lines().collect();
        let tail = &lines[lines.len().saturating_sub(LOG_LINES)..];
        if tail.is_empty() { "(its log is empty)".to_owned() } else { tail.join("\n") }
    }

    /// Deletes the directory if it is temporary. Unlike dropping it, this reports failure.
    pub(crate) fn remove_if_temporary(&mut self) -> std::io::Result<()> {
        if !self.temporary {
            return Ok(());
        }

        // On Windows, an open file can keep its directory from being deleted.
        self.lock = None;
        match system::when_closed(|| std::fs::remove_dir_all(&self.path)) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error),
            _ => Ok(()),
        }
    }
}

impl Drop for Directory {
    fn drop(&mut self) {
        // Callers that need the error call `remove_if_temporary` first.
        let _ = self.remove_if_temporary();
    }
}

/// Makes `path` absolute, so that it means the same in the server's processes.
fn absolute(path: &Path) -> Result<PathBuf, StartError> {
    std::path::absolute(path)
        .map_err(StartError::io(format!("resolve the path {}", path.display())))
}

/// Deletes the temporary directories in `parent` whose owners have died.
fn remove_abandoned(parent: &Path) {
    let entries = std::fs::read_dir(parent).into_iter().flatten().flatten();
    for path in entries.map(|entry| entry.path()).filter(|path| is_abandoned(path)) {
        // After a failure, the next temporary server tries again.
        let _ = std::fs::remove_dir_all(path);
    }
}

fn is_abandoned(path: &Path) -> bool {
    let suffix = path.file_name().and_then(|name| name.to_str()?.strip_prefix(TEMPORARY_PREFIX));
    let is_random = |text: &str| {
        text.len() == 2 * TEMPORARY_BYTES && text.bytes().all(|byte| byte.is_ascii_hexdigit())
    };

    // A directory without a password may be so new that its owner has yet to lock it.
    suffix.is_some_and(is_random)
        && path.join("password").exists()
        && File::open(path.join("lock")).is_ok_and(|lock| lock.try_lock().is_ok())
}

/// Creates the directory, accessible only to its owner, and any missing parents.
fn create_private(path: &Path) -> Result<(), StartError> {
    let create = || {
        if let Some(parent) = path.parent() {
            std::fs::create_dir_all(parent)?;
        }
        match create_private_directory(path) {
            Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => Ok(()),
            other => other,
        }
    };
    create().map_err(StartError::io(format!("create the directory {}", path.display())))
}

fn reject_unknown_entries(path: &Path) -> Result<(), StartError> {
    let entries = std::fs::read_dir(path)
        .map_err(StartError::io(format!("read the directory {}", path.display())))?;
    let foreign = entries
        .flatten()
        .map(|entry| entry.file_name())
        .find(|name| !KNOWN_ENTRIES.iter().any(|known| name == known));

    let Some(name) = foreign else { return Ok(()) };
    Err(StartError::Directory {
        path: path.to_path_buf(),
        reason: format!(
            "it contains the unrelated entry {name:?}: choose an empty directory, or one that does \
             not exist yet"
        ),
    })
}

/// Locks the directory. The lock is released when this process exits, even if it crashes.
fn lock(path: &Path) -> Result<File, StartError> {
    let file = path.join("lock");
    let action = || format!("lock {}", file.display());
    let opened = match create_private_file(&file) {
        Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => {
            File::options().write(true).open(&file)
        }
        other => other,
    };
    let lock = opened.map_err(StartError::io(action()))?;

    match lock.try_lock() {
        Ok(()) => Ok(lock),
        Err(TryLockError::WouldBlock) => Err(StartError::AlreadyRunning {
            directory: path.to_path_buf(),
            owner: "a running process holds its lock".to_owned(),
        }),
        Err(TryLockError::Error(error)) => Err(StartError::io(action())(error)),
    }
}

fn remove_if_exists(file: &Path) -> std::io::Result<()> {
    match std::fs::remove_file(file) {
        Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_temporary_directories_whose_owner_died_are_removed() {
        let parent = std::env::temp_dir().join(format!("postrider-sweep-{}", random::hex(6)));
        let add = |suffix: &str, files: &[&str]| {
            let path = parent.join(format!("{TEMPORARY_PREFIX}{suffix}"));
            std::fs::create_dir_all(&path).unwrap();
            files.iter().for_each(|file| std::fs::write(path.join(file), "").unwrap());
            path
        };
        let abandoned = add("00000000000000a1", &["lock", "password"]);
        let running = add("00000000000000a2", &["lock", "password"]);
        let new = add("00000000000000a3", &["lock"]);
        let named = add("kept", &["lock", "password"]);
        let held = lock(&running).unwrap();

        remove_abandoned(&parent);
        let left = [abandoned, running, new, named].map(|path| path.exists());
        drop(held);
        std::fs::remove_dir_all(&parent).unwrap();
        assert_eq!(left, [false, true, true, true]);
    }
}
