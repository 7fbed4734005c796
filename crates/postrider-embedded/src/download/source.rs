//! What all sources of PostgreSQL offer, and their common transfer.

use sha2::{Digest as _, Sha256};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use ureq::tls::{RootCerts, TlsConfig};

/// The limits of a transfer. The largest archive has 51 MB.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(30);
const TIMEOUT: Duration = Duration::from_secs(1200);
const BYTES_MAX: u64 = 200 * 1024 * 1024;

/// A place that has a build of PostgreSQL for this platform.
pub(super) trait Source {
    /// Returns the archive if it has the right digest. An error says what to do.
    fn fetch(&self) -> Result<Vec<u8>, String>;

    /// Puts `bin`, `lib` and `share` into `directory`, readable by every account.
    fn unpack(&self, archive: &[u8], directory: &Path) -> io::Result<()>;

    /// What the programs need of the system.
    fn needs(&self) -> &str;
}

pub(super) fn digest(archive: &[u8]) -> String {
    Sha256::digest(archive).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Fetches `url` through the proxy that the variables name, trusting the system's certificates.
#[allow(deprecated, reason = "the alternative to ring is a large C library")]
pub(super) fn get(url: &str) -> Result<Vec<u8>, String> {
    let tls = TlsConfig::builder()
        .root_certs(RootCerts::PlatformVerifier)
        .unversioned_rustls_crypto_provider(Arc::new(rustls::crypto::ring::default_provider()));
    let config = ureq::Agent::config_builder()
        .tls_config(tls.build())
        .timeout_connect(Some(CONNECT_TIMEOUT))
        .timeout_global(Some(TIMEOUT));

    let response = ureq::Agent::from(config.build()).get(url).call();
    response
        .and_then(|response| response.into_body().into_with_config().limit(BYTES_MAX).read_to_vec())
        .map_err(|error| {
            format!("{error} (from {url})\nTry again. Behind a proxy, set HTTPS_PROXY.")
        })
}
