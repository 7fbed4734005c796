//! The cache for PostgreSQL installations that were downloaded or copied.

use crate::system;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// Returns the cache directory.
pub(crate) fn directory() -> io::Result<PathBuf> {
    let cache =
        system::cache_home().ok_or_else(|| io::Error::other("the home directory is unknown"))?;
    Ok(cache.join("postrider").join("postgresql"))
}

/// Creates a directory and its missing parents, readable by all accounts regardless of the umask.
pub(crate) fn create_public(path: &Path) -> io::Result<()> {
    let is_missing = |path: &&Path| !path.as_os_str().is_empty() && !path.exists();
    let missing: Vec<&Path> = path.ancestors().take_while(is_missing).collect();
    fs::create_dir_all(path)?;
    missing.iter().try_for_each(|path| system::make_public(path))
}

/// Gives a complete installation its final name. Another process may have been faster; its copy is
/// as good.
pub(crate) fn publish(staging: &Path, target: &Path) -> io::Result<()> {
    system::when_closed(|| match fs::rename(staging, target) {
        Err(_) if target.is_dir() => Ok(()),
        other => other,
    })
}
