//! Files that belong to one user, by their owner and access control list.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io;
use std::os::windows::ffi::OsStringExt as _;
use std::os::windows::io::AsRawHandle as _;
use std::path::{Path, PathBuf};
use std::ptr::null_mut;

use windows_sys::Win32::Foundation::{GENERIC_READ, GENERIC_WRITE, MAX_PATH};
use windows_sys::Win32::Storage::FileSystem::{
    CREATE_NEW, CreateDirectoryW, CreateFileW, FILE_FLAG_OPEN_REPARSE_POINT, FILE_SHARE_DELETE,
    FILE_SHARE_READ, FILE_SHARE_WRITE, GetShortPathNameW, LockFile,
};

use super::calls::{checked, owned, wide};
use super::security::{has_trusted_owner, privately};

/// The variable that names the directory for temporary files.
pub const TEMPORARY_VARIABLE: &str = "TMP";

/// Creates a file that only this user can open. It can be renamed or deleted while it is open.
///
/// # Errors
/// If the path exists, even as a link, or cannot be created.
pub fn create_private_file(path: &Path) -> io::Result<File> {
    let name = wide(path);
    // SAFETY: The name ends with NUL, and the call returns a new handle.
    let created = privately(|attributes| unsafe {
        owned(CreateFileW(
            name.as_ptr(),
            GENERIC_READ | GENERIC_WRITE,
            FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE,
            attributes,
            CREATE_NEW,
            FILE_FLAG_OPEN_REPARSE_POINT,
            null_mut(),
        ))
    });
    created.map(File::from)
}

/// Creates a directory whose content only this user can open.
///
/// # Errors
/// If the path exists, or cannot be created.
pub fn create_private_directory(path: &Path) -> io::Result<()> {
    let name = wide(path);
    // SAFETY: The name ends with NUL.
    privately(|attributes| checked(unsafe { CreateDirectoryW(name.as_ptr(), attributes) }))
}

/// Checks that a path is this user's own. Access that its owner has granted is not examined.
///
/// # Errors
/// For a link, and another user's path.
pub fn check_private(path: &Path) -> io::Result<()> {
    let problem = if fs::symlink_metadata(path)?.is_symlink() {
        "is a link"
    } else if !has_trusted_owner(path) {
        "belongs to another user, or its drive records no owners"
    } else {
        return Ok(());
    };
    Err(io::Error::other(format!("{} {problem}", path.display())))
}

/// Accepts any working directory: the right to modify one does not include replacing its private
/// entries.
///
/// # Errors
/// None.
pub fn check_working_directory() -> io::Result<()> {
    Ok(())
}

/// Locks a file until it is closed. A lock keeps others from reading its range, so this locks one
/// byte far beyond the end, which [`File::try_lock_shared`] still meets.
///
/// # Errors
/// If the file system has no locks.
pub fn lock_readable(file: &File) -> io::Result<()> {
    // SAFETY: The file is open.
    checked(unsafe { LockFile(file.as_raw_handle(), u32::MAX, 0, 1, 0) })
}

/// Returns an existing path with the short names that its volume keeps.
#[must_use]
pub fn short_path(path: &Path) -> Option<PathBuf> {
    let mut short = [0; MAX_PATH as usize];
    // SAFETY: The path ends with a zero, and the buffer has the stated length.
    let length = unsafe { GetShortPathNameW(wide(path).as_ptr(), short.as_mut_ptr(), MAX_PATH) };
    (1..MAX_PATH).contains(&length).then(|| OsString::from_wide(&short[..length as usize]).into())
}
