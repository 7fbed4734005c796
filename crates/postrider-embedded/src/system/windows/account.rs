//! The account that the server's processes run as.

use crate::StartError;
use std::path::Path;
use std::process::Command;

/// The user of this process, without the rights of an administrator, which PostgreSQL refuses.
#[derive(Debug)]
pub(crate) struct Account;

impl Account {
    /// Returns the account, which is the same for every data directory.
    pub(crate) fn choose(_data: &Path) -> Result<Self, StartError> {
        Ok(Self)
    }

    /// Does nothing: `initdb` drops its rights itself, and the server starts without them.
    pub(crate) fn apply(&self, _command: &mut Command) {}

    /// Opens `path` to this account, and closes it to other users. An administrator's directory may
    /// otherwise admit only the group that the server has left.
    pub(crate) fn give(&self, path: &Path) -> Result<(), StartError> {
        postrider_system::make_private(path)
            .map_err(StartError::io(format!("set the permissions of {}", path.display())))
    }

    /// Accepts every path, because Windows does not check the directories above a file.
    pub(crate) fn check_access(&self, _path: &Path) -> Result<(), StartError> {
        Ok(())
    }
}
