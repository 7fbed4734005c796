//! The variables and files that complete a connection string.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

/// Large enough for a bundle of all public authorities, or a long revocation list.
const MAX_FILE_BYTES: u64 = 16 * 1024 * 1024;

/// The `PG*` variables and the home directory. The default has neither.
#[derive(Default)]
pub(super) struct Environment {
    pub(super) variables: BTreeMap<String, Vec<u8>>,
    pub(super) home: Option<PathBuf>,
}

impl Environment {
    pub(super) fn of_process() -> Self {
        let variables = std::env::vars_os()
            .filter_map(|(name, value)| Some((name.into_string().ok()?, value)))
            .filter(|(name, _)| name.starts_with("PG"))
            .map(|(name, value)| (name, value.into_encoded_bytes()))
            .collect();
        Self { variables, home: std::env::home_dir() }
    }

    /// An empty variable counts as unset.
    pub(super) fn variable(&self, name: &str) -> Option<&[u8]> {
        self.variables.get(name).map(Vec::as_slice).filter(|value| !value.is_empty())
    }

    pub(super) fn path(&self, variable: &str) -> Option<PathBuf> {
        self.variable(variable).map(|value| String::from_utf8_lossy(value).into_owned().into())
    }
}

/// Reads a file of limited size. Unicode text becomes UTF-8. Other content, such as a key in DER
/// or a password in a code page, stays as it is.
pub(super) fn read_file(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if File::open(path)?.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)? as u64 > MAX_FILE_BYTES {
        return Err(io::Error::other("it is larger than 16 MiB"));
    }
    Ok(postrider_core::input::decode(&bytes).map_or(bytes, String::into_bytes))
}

/// Reads a secret, unless other users have access to it. A file of root may be readable by its
/// group: that is how system packages and Kubernetes hand secrets to a service.
pub(super) fn read_private_file(path: &Path) -> io::Result<Vec<u8>> {
    let metadata = path.metadata()?;
    if !metadata.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    #[cfg(unix)]
    {
        use std::os::unix::fs::MetadataExt as _;
        let forbidden = if metadata.uid() == 0 { 0o037 } else { 0o077 };
        if metadata.mode() & forbidden != 0 {
            return Err(io::Error::other("other users have access to it; run chmod 600 on it"));
        }
    }
    read_file(path)
}
