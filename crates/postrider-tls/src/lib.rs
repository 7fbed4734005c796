//! The certificates that Postrider trusts when it connects to receivers, brokers and collectors.
//!
//! Three sources count together: Mozilla's roots, which are built in; the [`SystemStore`]; and the
//! certificates that the user names. A missing system store is not an error.

mod file;
mod system;
mod verifier;

use std::sync::Arc;

pub use file::{CertificateFileError, read_certificates};
pub use rustls::ClientConfig;
pub use rustls::pki_types::CertificateDer;
pub use system::SystemStore;
use verifier::Verifier;

/// A configuration for TLS 1.2 and 1.3 that trusts `additional` besides Mozilla's roots and the
/// system's store. Each additional certificate is an authority or a server's own certificate.
#[must_use]
pub fn client_config(additional: Vec<CertificateDer<'static>>) -> ClientConfig {
    config_with(Verifier::new(additional))
}

/// Like [`client_config`], but trusts neither Mozilla's roots nor the system's store.
#[must_use]
pub fn exclusive_client_config(trusted: Vec<CertificateDer<'static>>) -> ClientConfig {
    config_with(Verifier::exclusive(trusted))
}

fn config_with(verifier: Verifier) -> ClientConfig {
    ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
        .with_safe_default_protocol_versions()
        .expect("ring has cipher suites for TLS 1.2 and 1.3")
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier))
        .with_no_client_auth()
}
