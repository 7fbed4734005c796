//! The account that the server's processes run as.
//!
//! PostgreSQL refuses to run as root. A process which is root, as in most containers, therefore
//! runs the server as an unprivileged user and gives that user the server's directory.

use crate::StartError;
use nix::unistd::{User, geteuid};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Command;

/// Users to run the server as when we are root. The packages of PostgreSQL create `postgres`.
const CANDIDATES: [&str; 2] = ["postgres", "nobody"];

/// The account that the server's processes run as.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Account {
    /// The account of this process.
    Ours,
    /// An unprivileged account, used when this process is root.
    Other { uid: u32, gid: u32, name: String },
}

impl Account {
    /// Chooses the account for a server with the data directory `data`. If the directory exists,
    /// PostgreSQL must run as its owner.
    ///
    /// # Errors
    ///
    /// [`StartError::NoAccount`] when we are root and there is no account to drop to.
    pub(crate) fn choose(data: &Path) -> Result<Self, StartError> {
        if !geteuid().is_root() {
            return Ok(Self::Ours);
        }

        if let Ok(metadata) = std::fs::metadata(data)
            && metadata.uid() != 0
        {
            let uid = metadata.uid();
            let gid = metadata.gid();
            return Ok(Self::Other { uid, gid, name: format!("user {uid}") });
        }

        let user = CANDIDATES.iter().find_map(|name| User::from_name(name).ok().flatten());
        let user = user.ok_or(StartError::NoAccount)?;
        Ok(Self::Other { uid: user.uid.as_raw(), gid: user.gid.as_raw(), name: user.name })
    }

    /// Makes `command` run as this account.
    pub(crate) fn apply(&self, command: &mut Command) {
        if let Self::Other { uid, gid, .. } = self {
            command.uid(*uid).gid(*gid);
        }
    }

    /// Makes this account the owner of `path`, non-recursively.
    pub(crate) fn give(&self, path: &Path) -> Result<(), StartError> {
        let Self::Other { uid, gid, name } = self else {
            return Ok(());
        };
        std::os::unix::fs::chown(path, Some(*uid), Some(*gid))
            .map_err(StartError::io(format!("change the owner of {} to {name}", path.display())))
    }

    /// Checks that this account can traverse every directory above `path`.
    ///
    /// # Errors
    ///
    /// [`StartError::Directory`], naming the first directory that denies access.
    pub(crate) fn check_access(&self, path: &Path) -> Result<(), StartError> {
        let Self::Other { uid, gid, name } = self else {
            return Ok(());
        };

        let blocked = |directory: &&Path| !is_traversable(directory, *uid, *gid);
        let Some(denied) = path.ancestors().skip(1).find(blocked) else {
            return Ok(());
        };

        Err(StartError::Directory {
            path: path.to_path_buf(),
            reason: format!(
                "this process is root, so the server runs as {name}, but {} is not accessible to \
                 {name}: choose another directory, set TMPDIR to one, or run `chmod o+x {}`",
                denied.display(),
                denied.display()
            ),
        })
    }
}

/// Returns whether the permission bits let the account traverse `directory`. A directory that
/// cannot be inspected passes: the server itself will report the exact problem.
fn is_traversable(directory: &Path, uid: u32, gid: u32) -> bool {
    let directory = if directory.as_os_str().is_empty() { Path::new(".") } else { directory };
    let Ok(metadata) = std::fs::metadata(directory) else {
        return true;
    };
    let shift = if metadata.uid() == uid {
        6
    } else if metadata.gid() == gid {
        3
    } else {
        0
    };
    metadata.permissions().mode() >> shift & 1 == 1
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::os::unix::fs::DirBuilderExt as _;

    #[test]
    fn the_error_names_the_inaccessible_directory() {
        let denied =
            std::env::temp_dir().join(format!("postrider-denied-{}", crate::random::hex(6)));
        std::fs::DirBuilder::new().mode(0o700).create(&denied).unwrap();
        let account = Account::Other { uid: 54_321, gid: 54_321, name: "somebody".into() };

        let error = account.check_access(&denied.join("server")).unwrap_err().to_string();
        std::fs::remove_dir(&denied).unwrap();
        let expected = format!("{} is not accessible to somebody", denied.display());
        assert!(error.contains(&expected), "{error}");
    }

    #[test]
    fn our_own_account_is_not_checked() {
        assert!(Account::Ours.check_access(Path::new("/nonexistent/server")).is_ok());
    }
}
