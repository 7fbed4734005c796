//! The verifier of every TLS connection.
//!
//! rustls judges a certificate first. What it refuses passes only by an exception of the
//! connection's rules: those of [`web`](crate::web) or of [`libpq`](crate::libpq).
//!
//! Invariant: under any rules, the server proves that it holds the key of its certificate.

use std::fmt::Debug;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

use crate::x509::{Algorithms, Certificate};

/// Decides which servers are trusted.
pub(crate) trait Rules: Debug + Send + Sync + 'static {
    fn check(&self, server: &Presented<'_>) -> Result<(), Error>;
}

/// The certificates that a server sent, and what they are checked for.
pub(crate) struct Presented<'a> {
    pub(crate) leaf: &'a CertificateDer<'a>,
    pub(crate) intermediates: &'a [CertificateDer<'a>],
    pub(crate) host: &'a ServerName<'a>,
    pub(crate) now: UnixTime,
    pub(crate) algorithms: Algorithms,
}

impl Presented<'_> {
    /// Has rustls check the chain.
    pub(crate) fn verify_chain(&self, anchors: &RootCertStore) -> Result<(), Error> {
        rustls::client::verify_server_cert_signed_by_trust_anchor(
            &self.leaf.try_into()?,
            anchors,
            self.intermediates,
            self.now,
            self.algorithms,
        )
    }

    /// Has rustls look for the host among the alternative names.
    pub(crate) fn verify_name(&self) -> Result<(), Error> {
        rustls::client::verify_server_name(&self.leaf.try_into()?, self.host)
    }
}

#[derive(Debug)]
pub(crate) struct Verifier {
    rules: Box<dyn Rules>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    pub(crate) fn new(rules: impl Rules) -> Self {
        let algorithms = crate::provider().signature_verification_algorithms;
        Self { rules: Box::new(rules), algorithms }
    }
}

/// Returns a certificate from which rustls can read the key of `leaf`.
fn readable(leaf: &CertificateDer<'_>) -> Result<CertificateDer<'static>, Error> {
    match ParsedCertificate::try_from(leaf) {
        Ok(_) => Ok(leaf.clone().into_owned()),
        Err(_) => Ok(Certificate::read(leaf)?.plain_copy()?.der),
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let server = Presented { leaf, intermediates, host, now, algorithms: self.algorithms.all };
        self.rules.check(&server)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, &readable(leaf)?, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls13_signature(message, &readable(leaf)?, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
