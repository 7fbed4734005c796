//! A client certificate with its private key. Errors never quote either.

use std::fmt;
use std::sync::Arc;
use std::time::SystemTime;

use rustls::ClientConfig;
use rustls::client::Resumption;
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SingleCertAndKey};

use crate::to_pem;
use crate::x509::Certificate;

/// Why a certificate and a key make no [`Identity`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum IdentityError {
    /// There is no certificate, or a malformed one.
    NoCertificate,
    /// There is no key of a supported kind.
    NoKey,
    /// The key needs a password.
    EncryptedKey,
    /// The certificate was issued for another key.
    Mismatch,
}

impl fmt::Display for IdentityError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NoCertificate => "contains no certificate, or a malformed one",
            Self::NoKey => "contains no RSA, P-256, P-384 or Ed25519 private key",
            Self::EncryptedKey => {
                "contains an encrypted key; decrypt it with `openssl pkey -in KEY -out NEW_KEY`"
            }
            Self::Mismatch => "contains a key that does not match the client certificate",
        })
    }
}

impl std::error::Error for IdentityError {}

/// What a client presents to a server that asks for a certificate.
#[derive(Debug, Clone)]
pub struct Identity {
    key: Arc<CertifiedKey>,
    expires_at: SystemTime,
}

impl Identity {
    /// Parses a certificate chain, the client's own first, and a key. Each is in PEM or DER form.
    /// One text with both may be passed twice.
    ///
    /// # Errors
    /// [`IdentityError`] if a part is unusable, or the two do not belong together.
    pub fn parse(certificates: &[u8], key: &[u8]) -> Result<Self, IdentityError> {
        let chain = parse_chain(certificates)?;
        let own = Certificate::read(&chain[0]).or(Err(IdentityError::NoCertificate))?;

        let pem = to_pem(key).or(Err(IdentityError::NoKey))?;
        if pem.contains("ENCRYPTED") {
            return Err(IdentityError::EncryptedKey);
        }
        let key = PrivateKeyDer::from_pem_slice(pem.as_bytes())
            .ok()
            .and_then(|key| rustls::crypto::ring::sign::any_supported_type(&key).ok())
            .ok_or(IdentityError::NoKey)?;

        // rustls has this check too, but it rejects version 1 certificates.
        if key.public_key().is_some_and(|public| *public != *own.public_key) {
            return Err(IdentityError::Mismatch);
        }

        let expires_at = own.fields.validity().not_after.to_system_time();
        Ok(Self { key: Arc::new(CertifiedKey::new(chain, key)), expires_at })
    }

    /// When the client's own certificate expires.
    #[must_use]
    pub fn expires_at(&self) -> SystemTime {
        self.expires_at
    }

    /// Makes connections with `config` present this identity.
    pub fn present_in(&self, config: &mut ClientConfig) {
        config.client_auth_cert_resolver = Arc::new(SingleCertAndKey::from(Arc::clone(&self.key)));
        // Clones of a configuration share their sessions, and a resumed session keeps its identity.
        config.resumption = Resumption::in_memory_sessions(32);
    }
}

/// Whether the error is a server's alert about the client certificate, or about its absence.
#[must_use]
pub fn is_identity_refused(error: &rustls::Error) -> bool {
    use rustls::AlertDescription as Alert;
    matches!(
        error,
        rustls::Error::AlertReceived(
            Alert::UnknownCA
                | Alert::BadCertificate
                | Alert::UnsupportedCertificate
                | Alert::CertificateExpired
                | Alert::CertificateRevoked
                | Alert::CertificateRequired
                | Alert::CertificateUnknown
                | Alert::AccessDenied
                // The issuer has the name of the server's authority, but another key.
                | Alert::DecryptError
        )
    )
}

/// Returns at least one certificate.
fn parse_chain(bytes: &[u8]) -> Result<Vec<CertificateDer<'static>>, IdentityError> {
    let pem = to_pem(bytes).or(Err(IdentityError::NoCertificate))?;
    let chain = CertificateDer::pem_slice_iter(pem.as_bytes()).collect::<Result<Vec<_>, _>>();
    chain.ok().filter(|chain| !chain.is_empty()).ok_or(IdentityError::NoCertificate)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_identity_needs_a_certificate_and_its_own_plain_key() {
        let generate = || {
            let made = rcgen::generate_simple_self_signed(["a".to_owned()]).expect("a certificate");
            (made.cert.pem(), made.signing_key.serialize_pem())
        };
        let (certificate, key) = generate();
        let (_, other) = generate();
        let both = format!("{key}{certificate}").replace('\n', "\r\n");
        let encrypted = key.replace("PRIVATE", "ENCRYPTED PRIVATE");

        for (certificate, key, expected) in [
            (&certificate, &key, None),
            (&both, &both, None),
            (&key, &key, Some(IdentityError::NoCertificate)),
            (&certificate, &certificate, Some(IdentityError::NoKey)),
            (&certificate, &encrypted, Some(IdentityError::EncryptedKey)),
            (&certificate, &other, Some(IdentityError::Mismatch)),
        ] {
            assert_eq!(Identity::parse(certificate.as_bytes(), key.as_bytes()).err(), expected);
        }
    }
}
