//! Downloads the PostgreSQL binaries if none are installed.
//!
//! The archive's digest is verified first. The archive is then unpacked under a temporary name and
//! renamed, so an interrupted download is never mistaken for a complete one and concurrent
//! downloads do not interfere.

use crate::{Binaries, FindError, cache, system};
use flate2::read::GzDecoder;
use sha2::{Digest as _, Sha256};
use std::fmt::Display;
use std::io::Read;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use ureq::tls::{RootCerts, TlsConfig};

/// The major version to fetch: one that has been in use for a year and is supported until 2029.
const MAJOR: &str = "17";
/// The exact release. Pinning it avoids a call to an API that allows only 60 requests per hour per
/// address.
const RELEASE: &str = "17.9.0";
/// The base URL of the archives and their digest files, one per release and platform.
const SOURCE: &str = "https://github.com/theseus-rs/postgresql-binaries/releases/download";
/// The time and size limits of a download. An archive is about 20 MB.
const TIMEOUT: Duration = Duration::from_secs(600);
const ARCHIVE_BYTES_MAX: u64 = 200 * 1024 * 1024;

/// Returns the cached binaries, downloading them first if necessary.
pub(crate) async fn binaries() -> Result<Binaries, FindError> {
    let target = cache::directory().map_err(failed)?.join(MAJOR);
    if !target.exists() {
        let fetched = target.clone();
        tokio::task::spawn_blocking(move || fetch(SOURCE, &fetched))
            .await
            .expect("a download does not panic")?;
    }
    Binaries::at(target.join("bin"))
}

/// Returns the binaries of an earlier download.
pub(crate) fn cached() -> Option<Binaries> {
    Binaries::at(cache::directory().ok()?.join(MAJOR).join("bin")).ok()
}

/// Fetches the archive for this platform and unpacks it as the directory `target`.
fn fetch(source: &str, target: &Path) -> Result<(), FindError> {
    let url = format!("{source}/{RELEASE}/postgresql-{RELEASE}-{}.tar.gz", platform()?);
    let agent = agent();
    let digest = get(&agent, &format!("{url}.sha256"))?;
    let archive = get(&agent, &url)?;

    let found: String = Sha256::digest(&archive).iter().map(|byte| format!("{byte:02x}")).collect();
    // The digest file also has the file name: after the digest, or for Windows in a line before it.
    if !digest
        .split(u8::is_ascii_whitespace)
        .any(|word| word.eq_ignore_ascii_case(found.as_bytes()))
    {
        return Err(failed(format!("the download from {url} is corrupt: its digest is {found}")));
    }

    let staging = target.with_extension(format!("part-{}", crate::random::hex(6)));
    let unpacked = unpack(&archive, &staging, target);
    // A leftover is harmless, because its name is unique.
    let _ = std::fs::remove_dir_all(&staging);
    unpacked.map_err(failed)
}

/// Unpacks an archive into `staging` and renames its only directory to `target`.
fn unpack(archive: &[u8], staging: &Path, target: &Path) -> std::io::Result<()> {
    cache::create_public(staging)?;
    tar::Archive::new(GzDecoder::new(archive)).unpack(staging)?;
    let inner = std::fs::read_dir(staging)?.next();
    let inner = inner.ok_or_else(|| std::io::Error::other("the archive is empty"))??.path();

    // The account that the server runs as when we are root must be able to enter.
    system::make_public(&inner)?;
    cache::publish(&inner, target)
}

/// Builds a client that honours the proxy variables and uses the system's trust store.
fn agent() -> ureq::Agent {
    let tls = TlsConfig::builder()
        .root_certs(RootCerts::PlatformVerifier)
        .unversioned_rustls_crypto_provider(Arc::new(rustls::crypto::ring::default_provider()));
    let config = ureq::Agent::config_builder().tls_config(tls.build());
    config.timeout_global(Some(TIMEOUT)).build().into()
}

fn get(agent: &ureq::Agent, url: &str) -> Result<Vec<u8>, FindError> {
    let from = |error: &dyn Display| failed(format!("{error} (from {url})"));
    let response = agent.get(url).call().map_err(|error| from(&error))?;
    let mut bytes = Vec::new();
    let mut reader = response.into_body().into_with_config().limit(ARCHIVE_BYTES_MAX).reader();
    reader.read_to_end(&mut bytes).map_err(|error| from(&error))?;
    Ok(bytes)
}

/// Returns this platform's name as used in archive names.
fn platform() -> Result<String, FindError> {
    let system = match std::env::consts::OS {
        "linux" if cfg!(target_env = "musl") => "unknown-linux-musl",
        "linux" => "unknown-linux-gnu",
        "macos" => "apple-darwin",
        "windows" => "pc-windows-msvc",
        other => return Err(failed(format!("no build is available for {other}"))),
    };
    Ok(format!("{}-{system}", std::env::consts::ARCH))
}

fn failed(reason: impl Display) -> FindError {
    FindError::Download { reason: reason.to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use flate2::{Compression, write::GzEncoder};
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::{TcpListener, TcpStream};
    use std::path::PathBuf;

    /// Builds an archive with the real layout and a single binary.
    fn archive() -> Vec<u8> {
        let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
        let mut header = tar::Header::new_gnu();
        header.set_size(3);
        header.set_mode(0o755);
        archive.append_data(&mut header, "postgresql-17/bin/postgres", &b"it\n"[..]).unwrap();
        archive.into_inner().unwrap().finish().unwrap()
    }

    /// Serves two requests: one for the digest file and one for the archive.
    fn serve(digest: String) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let source = format!("http://{}", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            for stream in listener.incoming().take(2) {
                respond(stream.unwrap(), &digest);
            }
        });
        source
    }

    fn respond(mut stream: TcpStream, digest: &str) {
        let lines = BufReader::new(&stream).lines().map(Result::unwrap);
        let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
        let body = if head[0].contains(".sha256") {
            format!("{digest}  postgresql.tar.gz\n").into_bytes()
        } else {
            archive()
        };

        let length = body.len();
        write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: {length}\r\nconnection: close\r\n\r\n")
            .unwrap();
        stream.write_all(&body).unwrap();
    }

    /// Downloads from a server that advertises `digest`. Returns the result and the target path.
    fn fetched(digest: String) -> (Result<(), FindError>, PathBuf) {
        let parent =
            std::env::temp_dir().join(format!("postrider-fetch-{}", crate::random::hex(6)));
        let target = parent.join(MAJOR);
        (fetch(&serve(digest), &target), target)
    }

    #[test]
    fn an_archive_is_unpacked_where_its_programs_are_looked_for() {
        let digest = Sha256::digest(archive()).iter().map(|byte| format!("{byte:02X}")).collect();
        let (result, target) = fetched(digest);
        result.unwrap();
        let program = target.join("bin/postgres");
        assert_eq!(std::fs::read_to_string(&program).unwrap(), "it\n");
        #[cfg(unix)]
        assert_eq!(
            std::os::unix::fs::MetadataExt::mode(&program.metadata().unwrap()) & 0o777,
            0o755
        );
        std::fs::remove_dir_all(target.parent().unwrap()).unwrap();
    }

    #[test]
    fn a_digest_file_written_on_windows_is_understood() {
        let digest: String =
            Sha256::digest(archive()).iter().map(|byte| format!("{byte:02x}")).collect();
        let (result, target) = fetched(format!("SHA256 hash of a.tar.gz:\r\n{digest}\r\n"));
        result.unwrap();
        std::fs::remove_dir_all(target.parent().unwrap()).unwrap();
    }

    #[test]
    fn a_damaged_archive_is_rejected_before_it_is_unpacked() {
        let (result, target) = fetched("00".repeat(32));
        let error = result.unwrap_err().to_string();
        assert!(error.contains("is corrupt"), "{error}");
        assert!(!target.parent().unwrap().exists());
    }
}
