//! The build of the project theseus-rs on GitHub, for machines that know no npm registry.
//!
//! It uses the system's libraries, so it does not run where those are missing or too new.

use super::source::{Source, digest, get};
use crate::system;
use flate2::read::GzDecoder;
use std::env::consts::{ARCH, OS};
use std::path::Path;
use std::{fs, io};

/// Pinning the version avoids a call to an API that allows only 60 requests an hour.
const VERSION: &str = "17.9.0";
/// The base URL of the archives and their digest files.
const RELEASES: &str = "https://github.com/theseus-rs/postgresql-binaries/releases/download";

/// One platform's archive.
pub(super) struct Release {
    pub(super) url: String,
}

impl Release {
    pub(super) fn of_this_platform(is_musl: bool) -> Option<Self> {
        let system = match OS {
            "linux" if is_musl => "unknown-linux-musl",
            "linux" => "unknown-linux-gnu",
            "macos" => "apple-darwin",
            "windows" => "pc-windows-msvc",
            _ => return None,
        };
        Some(Self {
            url: format!("{RELEASES}/{VERSION}/postgresql-{VERSION}-{ARCH}-{system}.tar.gz"),
        })
    }
}

impl Source for Release {
    fn fetch(&self) -> Result<Vec<u8>, String> {
        let digest_file = get(&format!("{}.sha256", self.url))?;
        let archive = get(&self.url)?;

        // The digest file also has the file name: after the digest, or for Windows before it.
        let found = digest(&archive);
        let mut words = digest_file.split(u8::is_ascii_whitespace);
        if !words.any(|word| word.eq_ignore_ascii_case(found.as_bytes())) {
            return Err(format!("{} is corrupt: its digest is {found}\nTry again.", self.url));
        }
        Ok(archive)
    }

    fn unpack(&self, archive: &[u8], directory: &Path) -> io::Result<()> {
        tar::Archive::new(GzDecoder::new(archive)).unpack(directory)?;

        // The archive has one directory, which is named after the version.
        let inner = fs::read_dir(directory)?.next();
        let inner = inner.ok_or_else(|| io::Error::other("the archive is empty"))??.path();
        for entry in fs::read_dir(&inner)? {
            let entry = entry?;
            system::when_closed(|| fs::rename(entry.path(), directory.join(entry.file_name())))?;
        }
        fs::remove_dir(inner)
    }

    fn needs(&self) -> &str {
        "libraries of the system, such as libxml2.so.2 on Linux and Homebrew's OpenSSL on macOS"
    }
}
