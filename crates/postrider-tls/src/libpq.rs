//! The rules for PostgreSQL servers, which are those of libpq.
//!
//! rustls judges ordinary certificates. This module adds what libpq accepts and PostgreSQL's manual
//! produces: a server's certificate that is self-signed, of version 1 or marked as an authority, a
//! host name in the common name, and revocation lists of version 1.

mod chain;
mod names;
mod revocation;
#[cfg(test)]
mod tests;

use std::fmt;
use std::sync::Arc;

use rustls::client::danger::ServerCertVerifier;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer, UnixTime};
use rustls::{CertificateError, Error, RootCertStore};
use x509_cert::ext::pkix::NameConstraints;

use self::revocation::RevocationList;
use crate::verifier::{Presented, Rules, Verifier};
use crate::x509::Certificate;

/// Returns whether `der` is a certificate revocation list.
pub(crate) fn is_revocation_list(der: &[u8]) -> bool {
    RevocationList::parse(der).is_ok()
}

/// Why a certificate or a revocation list cannot be parsed.
#[derive(Debug)]
pub struct ParseError(String);

impl ParseError {
    fn new(cause: impl fmt::Display) -> Self {
        Self(cause.to_string())
    }
}

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ParseError {}

/// Returns a verifier that accepts any certificate, as `sslmode=prefer` does.
#[must_use]
pub fn encrypt_only() -> Arc<dyn ServerCertVerifier> {
    Arc::new(Verifier::new(EncryptOnly))
}

/// The trusted certificates and the revocation lists. The default trusts nothing.
#[derive(Debug)]
pub struct Trust {
    /// For ordinary certificates.
    anchors: RootCertStore,
    /// For [`chain::build`].
    roots: Vec<Certificate>,
    revocations: Vec<RevocationList>,
}

impl Default for Trust {
    fn default() -> Self {
        Self { anchors: RootCertStore::empty(), roots: Vec::new(), revocations: Vec::new() }
    }
}

impl Trust {
    /// Trusts Mozilla's authorities, for ordinary certificates only.
    #[must_use]
    pub fn bundled() -> Self {
        let anchors = webpki_roots::TLS_SERVER_ROOTS.iter().cloned().collect();
        Self { anchors, ..Self::default() }
    }

    /// Reads the system's authorities anew. Returns `None` if there are none.
    #[must_use]
    pub fn system() -> Option<Self> {
        let mut trust = Self::default();
        let mut has_any = false;
        for certificate in rustls_native_certs::load_native_certs().certs {
            has_any |= trust.add(certificate).is_ok();
        }
        has_any.then_some(trust)
    }

    /// Trusts an authority, or a server's self-signed certificate.
    ///
    /// # Errors
    /// [`ParseError`] if the certificate is malformed.
    pub fn add(&mut self, der: CertificateDer<'_>) -> Result<(), ParseError> {
        let root = Certificate::parse(&der).ok();
        // rustls would let any anchor sign, even an expired one or a server's own certificate.
        let now = UnixTime::now();
        if root.as_ref().is_none_or(|root| {
            root.may_issue(0, true) && root.allows_servers() && root.check_dates(now).is_ok()
        }) {
            self.anchors.add(der).map_err(ParseError::new)?;
        }

        self.roots.extend(root);
        Ok(())
    }

    /// Adds a revocation list. From then on, every authority of a chain needs a current one.
    ///
    /// # Errors
    /// [`ParseError`] if the list is malformed.
    pub fn add_revocation_list(
        &mut self,
        der: &CertificateRevocationListDer<'_>,
    ) -> Result<(), ParseError> {
        self.revocations.push(RevocationList::parse(der).map_err(ParseError::new)?);
        Ok(())
    }

    /// Returns a verifier of the certificate alone, as for `sslmode=verify-ca`.
    #[must_use]
    pub fn verify_ca(self) -> Arc<dyn ServerCertVerifier> {
        Arc::new(Verifier::new(Verify { trust: self, checks_name: false }))
    }

    /// Returns a verifier of the certificate and the host name, as for `sslmode=verify-full`.
    #[must_use]
    pub fn verify_full(self) -> Arc<dyn ServerCertVerifier> {
        Arc::new(Verifier::new(Verify { trust: self, checks_name: true }))
    }

    pub(crate) fn verify(&self, server: &Presented<'_>, checks_name: bool) -> Result<(), Error> {
        // rustls ignores the key usage of intermediates.
        let mut issuers = server.intermediates.to_vec();
        issuers.retain(|der| Certificate::read(der).ok().is_none_or(|it| it.may_issue(0, false)));
        let by_rustls =
            Presented { intermediates: &issuers, ..*server }.verify_chain(&self.anchors);
        let is_ordinary = match by_rustls {
            Ok(()) => !checks_name || server.verify_name().is_ok(),
            Err(_) if Certificate::read(server.leaf)?.is_outside_web_profile() => false,
            Err(error) => return Err(error),
        };
        if is_ordinary && self.revocations.is_empty() {
            return Ok(());
        }

        let leaf = Certificate::read(server.leaf)?;
        if !is_ordinary && checks_name {
            names::check(&leaf, server.host)?;
        }

        let sent = server.intermediates.iter().take(chain::MAX_LENGTH);
        let sent: Vec<Certificate> = sent.flat_map(Certificate::read).collect();
        let chain = chain::build(&leaf, &sent, &self.roots, server.now, server.algorithms)?;
        // Name constraints are enforced only on ordinary certificates.
        if !is_ordinary && chain.iter().any(|member| member.has::<NameConstraints>()) {
            return Err(CertificateError::UnhandledCriticalExtension.into());
        }

        Ok(revocation::check(&chain, &self.revocations, server.now, server.algorithms)?)
    }
}

/// The rules under which any certificate passes, as with `sslmode=prefer`.
#[derive(Debug)]
struct EncryptOnly;

impl Rules for EncryptOnly {
    fn check(&self, _: &Presented<'_>) -> Result<(), Error> {
        Ok(())
    }
}

/// The rules of `sslmode=verify-ca`, and with `checks_name` those of `verify-full`.
#[derive(Debug)]
struct Verify {
    trust: Trust,
    checks_name: bool,
}

impl Rules for Verify {
    fn check(&self, server: &Presented<'_>) -> Result<(), Error> {
        self.trust.verify(server, self.checks_name)
    }
}
