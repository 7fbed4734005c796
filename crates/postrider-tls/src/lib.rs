//! The certificates that Postrider trusts when it connects to a server, and the [`Identity`] that
//! it can present.
//!
//! Three sources are combined: Mozilla's built-in roots, the [`SystemStore`], and user-supplied
//! certificates. A missing system store is not an error. Connections to PostgreSQL use the same
//! verifier with the rules of [`libpq`].

mod file;
mod formats;
mod identity;
pub mod libpq;
mod system;
mod verifier;
mod web;
mod x509;

use std::sync::Arc;

pub use file::{CertificateFileError, read_certificates};
pub use formats::{FormatError, to_pem};
pub use identity::{Identity, IdentityError, is_identity_refused};
pub use rustls::ClientConfig;
use rustls::crypto::CryptoProvider;
pub use rustls::pki_types::CertificateDer;
pub use system::SystemStore;
use verifier::Verifier;

/// Builds a TLS 1.2 and 1.3 configuration that trusts Mozilla's roots, the system's store and
/// `additional`. Each additional certificate is an authority or a server's own certificate.
#[must_use]
pub fn client_config(additional: Vec<CertificateDer<'static>>) -> ClientConfig {
    config_with(web::Trust::new(additional))
}

/// Builds a configuration that trusts only `trusted`, not Mozilla's roots or the system's store.
#[must_use]
pub fn exclusive_client_config(trusted: Vec<CertificateDer<'static>>) -> ClientConfig {
    config_with(web::Trust::exclusive(trusted))
}

/// Returns the cryptography of all connections. It has no post-quantum key exchange.
#[must_use]
#[allow(deprecated, reason = "with the alternative, every build would compile a large C library")]
pub fn provider() -> CryptoProvider {
    rustls::crypto::ring::default_provider()
}

fn config_with(trust: web::Trust) -> ClientConfig {
    ClientConfig::builder_with_provider(Arc::new(provider()))
        .with_safe_default_protocol_versions()
        .expect("ring has cipher suites for TLS 1.2 and 1.3")
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(Verifier::new(trust)))
        .with_no_client_auth()
}
