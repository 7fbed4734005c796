//! Files that belong to one user, by their owner and mode.

use std::fs::{self, DirBuilder, File};
use std::io;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _};
use std::path::Path;

use nix::unistd::geteuid;

/// The variable that names the directory for temporary files.
pub const TEMPORARY_VARIABLE: &str = "TMPDIR";

/// Creates a file that only this user can open. It is open for reading and writing.
///
/// # Errors
/// If the path exists, even as a link, or cannot be created.
pub fn create_private_file(path: &Path) -> io::Result<File> {
    File::options().read(true).write(true).create_new(true).mode(0o600).open(path)
}

/// Creates a directory that only this user can enter.
///
/// # Errors
/// If the path exists, or cannot be created.
pub fn create_private_directory(path: &Path) -> io::Result<()> {
    DirBuilder::new().mode(0o700).create(path)
}

/// Checks that a path is this user's own.
///
/// # Errors
/// For a link, another user's path, a file that others can open, and a directory that others can
/// change.
pub fn check_private(path: &Path) -> io::Result<()> {
    let metadata = fs::symlink_metadata(path)?;
    let forbidden = if metadata.is_dir() { 0o022 } else { 0o077 };

    let problem = if !metadata.is_dir() && !metadata.is_file() {
        "is a link or a special file"
    } else if metadata.uid() != geteuid().as_raw() {
        "belongs to another user"
    } else if metadata.mode() & forbidden != 0 {
        "is accessible to other users"
    } else {
        return Ok(());
    };
    Err(io::Error::other(format!("{} {problem}", path.display())))
}

/// Checks that no stranger can replace this user's entries in the working directory.
///
/// # Errors
/// If it belongs to another user than root, or if anyone can write to it.
pub fn check_working_directory() -> io::Result<()> {
    let metadata = fs::metadata(".")?;
    if ![0, geteuid().as_raw()].contains(&metadata.uid()) {
        return Err(io::Error::other("the working directory belongs to another user"));
    }

    // The sticky bit, as on /tmp, protects each user's entries.
    if metadata.mode() & 0o1002 == 0o002 {
        return Err(io::Error::other("any user can write to the working directory"));
    }
    Ok(())
}

/// Locks a file until it is closed. Others can still read it, but cannot lock it.
///
/// # Errors
/// If the file system has no locks.
pub fn lock_readable(file: &File) -> io::Result<()> {
    file.lock()
}
