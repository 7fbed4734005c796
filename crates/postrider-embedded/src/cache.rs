//! The cache for PostgreSQL installations that were downloaded or copied.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

/// Returns the cache directory. For root it is outside the home directory, which the server's
/// account cannot enter.
pub(crate) fn directory() -> io::Result<PathBuf> {
    let cache = if nix::unistd::geteuid().is_root() {
        PathBuf::from("/var/cache")
    } else if let Some(path) = std::env::var_os("XDG_CACHE_HOME").filter(|path| !path.is_empty()) {
        PathBuf::from(path)
    } else {
        let unknown = || io::Error::other("the home directory is unknown");
        std::env::home_dir().ok_or_else(unknown)?.join(".cache")
    };
    Ok(cache.join("postrider/postgresql"))
}

/// Creates a directory and its missing parents, readable by all accounts regardless of the umask.
pub(crate) fn create_public(path: &Path) -> io::Result<()> {
    let is_missing = |path: &&Path| !path.as_os_str().is_empty() && !path.exists();
    let missing: Vec<&Path> = path.ancestors().take_while(is_missing).collect();
    fs::create_dir_all(path)?;
    missing.iter().try_for_each(|path| fs::set_permissions(path, Permissions::from_mode(0o755)))
}
