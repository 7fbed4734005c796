//! The variables and files that complete a connection string.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

use postrider_core::input::unquote;

/// Large enough for a bundle of all public authorities, or a long revocation list.
const MAX_FILE_BYTES: u64 = 16 * 1024 * 1024;

/// The `PG*` variables and the home directory. The default has neither.
#[derive(Default)]
pub(crate) struct Environment {
    pub(crate) variables: BTreeMap<String, Vec<u8>>,
    /// Where libpq looks for the user's files.
    pub(crate) home: Option<PathBuf>,
}

impl Environment {
    pub(crate) fn of_process() -> Self {
        let variables = std::env::vars_os()
            .filter_map(|(name, value)| Some((name.into_string().ok()?, value)))
            .filter(|(name, _)| name.starts_with("PG"))
            .map(|(name, value)| (name, value.into_encoded_bytes()))
            .collect();
        let home = if cfg!(windows) {
            std::env::var_os("APPDATA").map(|data| Path::new(&data).join("postgresql"))
        } else {
            std::env::home_dir()
        };
        Self { variables, home }
    }

    /// The value without white space and quotes around it, which only a password keeps. An empty
    /// variable counts as unset.
    pub(crate) fn variable(&self, name: &str) -> Option<&[u8]> {
        let raw = self.variables.get(name)?.as_slice();
        let value = match str::from_utf8(raw) {
            Ok(text) if name != "PGPASSWORD" => unquote(text).as_bytes(),
            _ => raw,
        };
        Some(value).filter(|value| !value.is_empty())
    }

    pub(crate) fn path(&self, variable: &str) -> Option<PathBuf> {
        self.variable(variable).map(|value| String::from_utf8_lossy(value).into_owned().into())
    }
}

/// Returns libpq's name for a file in the home directory, given its name on Unix.
pub(crate) fn name_in_home(name: &str) -> &str {
    match name {
        _ if cfg!(unix) => name,
        ".pgpass" => "pgpass.conf",
        _ => name.trim_start_matches(".postgresql/"),
    }
}

/// Decodes a password or service file. Text in a code page stays as it is, because libpq sends the
/// bytes of a password unchanged.
pub(crate) fn decode(bytes: Vec<u8>) -> io::Result<Vec<u8>> {
    match postrider_core::input::decode(&bytes) {
        Ok(text) => Ok(text.into_bytes()),
        Err(error) if bytes.contains(&0) => Err(io::Error::other(error)),
        Err(_) => Ok(bytes),
    }
}

/// Reads a file of limited size. A pipe, such as `<(command)`, can be read only once, so its
/// contents are kept for the life of the process.
pub(crate) fn read_file(path: &Path) -> io::Result<Vec<u8>> {
    static PIPES: Mutex<BTreeMap<PathBuf, Vec<u8>>> = Mutex::new(BTreeMap::new());
    if path.is_file() {
        return read_limited(path);
    }

    let mut pipes = PIPES.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(bytes) = pipes.get(path) {
        return Ok(bytes.clone());
    }
    let bytes = read_limited(path)?;
    pipes.insert(path.to_owned(), bytes.clone());
    Ok(bytes)
}

fn read_limited(path: &Path) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if File::open(path)?.take(MAX_FILE_BYTES + 1).read_to_end(&mut bytes)? as u64 > MAX_FILE_BYTES {
        return Err(io::Error::other("it is larger than 16 MiB"));
    }
    Ok(bytes)
}

/// Reads a secret, unless other users have access to it. A file of root may be readable by its
/// group: that is how system packages and Kubernetes hand secrets to a service.
pub(crate) fn read_private_file(path: &Path) -> io::Result<Vec<u8>> {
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

#[cfg(test)]
mod tests {
    use super::decode;

    #[cfg(unix)]
    #[test]
    fn a_pipe_gives_the_same_contents_every_time() {
        use std::io::Write as _;
        use std::os::fd::AsRawFd as _;
        let (reader, mut writer) = std::io::pipe().unwrap();
        writer.write_all(b"root").unwrap();
        drop(writer);
        let path = format!("/dev/fd/{}", reader.as_raw_fd());
        for _ in 0..2 {
            assert_eq!(super::read_file(path.as_ref()).unwrap(), b"root");
        }
    }

    #[test]
    fn unicode_is_decoded_a_code_page_is_kept_and_a_mixture_is_refused() {
        assert_eq!(decode(b"\xff\xfe\xeb\0\r\0".into()).unwrap(), "ë\n".as_bytes());
        assert_eq!(decode(b"Zo\xeb\n".into()).unwrap(), b"Zo\xeb\n");
        assert!(decode(b"[a]\n[\0b\0".into()).unwrap_err().to_string().contains("UTF-16"));
    }
}
