//! Verifies the server. rustls judges ordinary certificates. The sibling modules add what libpq
//! accepts and PostgreSQL's manual produces: self-signed and version 1 certificates, and a host
//! name in the common name.
//!
//! Invariant: in every mode, the server proves that it holds the key of its certificate.

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};

use super::revocation::{self, RevocationList};
use super::x509::Certificate;
use super::{chain, names};

/// The trusted certificates and the revocation lists.
#[derive(Debug)]
pub(super) struct Trust {
    /// For rustls.
    anchors: RootCertStore,
    /// For [`chain::build`].
    roots: Vec<Certificate>,
    pub(super) revocations: Vec<RevocationList>,
}

impl Trust {
    pub(super) fn empty() -> Self {
        Self { anchors: RootCertStore::empty(), roots: Vec::new(), revocations: Vec::new() }
    }

    /// Mozilla's authorities, which are compiled in. Only rustls judges their certificates.
    pub(super) fn bundled() -> Self {
        Self { anchors: webpki_roots::TLS_SERVER_ROOTS.iter().cloned().collect(), ..Self::empty() }
    }

    pub(super) fn add(&mut self, der: CertificateDer<'_>) -> Result<(), Error> {
        let root = Certificate::parse(&der).ok();
        // rustls would let any anchor sign, even an expired one or a server's own certificate.
        let now = UnixTime::now();
        if root.as_ref().is_none_or(|root| {
            root.may_issue(0, true) && root.allows_servers() && root.check_dates(now).is_ok()
        }) {
            self.anchors.add(der)?;
        }
        self.roots.extend(root);
        Ok(())
    }
}

#[derive(Debug)]
pub(super) struct Verifier {
    /// `None` accepts any certificate.
    pub(super) trust: Option<Trust>,
    pub(super) checks_name: bool,
    pub(super) algorithms: WebPkiSupportedAlgorithms,
}

fn parse(der: &CertificateDer<'_>) -> Result<Certificate, CertificateError> {
    Certificate::parse(der).or(Err(CertificateError::BadEncoding))
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        leaf: &CertificateDer<'_>,
        sent: &[CertificateDer<'_>],
        host: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(Trust { anchors, roots, revocations }) = &self.trust else {
            return Ok(ServerCertVerified::assertion());
        };
        let algorithms = self.algorithms.all;
        // rustls ignores the key usage of intermediates.
        let mut issuers = sent.to_vec();
        issuers.retain(|der| parse(der).ok().is_none_or(|issuer| issuer.may_issue(0, false)));
        let by_rustls = ParsedCertificate::try_from(leaf).and_then(|leaf| {
            verify_server_cert_signed_by_trust_anchor(&leaf, anchors, &issuers, now, algorithms)?;
            Ok(leaf)
        });
        let is_accepted = match by_rustls {
            Ok(leaf) => !self.checks_name || verify_server_name(&leaf, host).is_ok(),
            Err(_) if parse(leaf)?.is_outside_web_profile() => false,
            Err(error) => return Err(error),
        };
        if is_accepted && revocations.is_empty() {
            return Ok(ServerCertVerified::assertion());
        }
        let leaf = parse(leaf)?;
        if !is_accepted && self.checks_name {
            names::check(&leaf, host)?;
        }
        let sent: Vec<Certificate> = sent.iter().take(chain::MAX_LENGTH).flat_map(parse).collect();
        let chain = chain::build(&leaf, &sent, roots, now, algorithms)?;
        // Only rustls enforces name constraints.
        if !is_accepted && chain.iter().any(|certificate| certificate.constrains_names()) {
            return Err(CertificateError::UnhandledCriticalExtension.into());
        }
        revocation::check(&chain, revocations, now, algorithms)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if ParsedCertificate::try_from(leaf).is_ok() {
            return crypto::verify_tls12_signature(message, leaf, signed, &self.algorithms);
        }
        let leaf = parse(leaf)?;
        let schemes = self.algorithms.mapping.iter().filter(|(scheme, _)| *scheme == signed.scheme);
        let mut algorithms = schemes.flat_map(|(_, algorithms)| algorithms.iter());
        match algorithms.any(|algorithm| leaf.verifies(*algorithm, message, signed.signature())) {
            true => Ok(HandshakeSignatureValid::assertion()),
            false => Err(CertificateError::BadSignature.into()),
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        leaf: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if ParsedCertificate::try_from(leaf).is_ok() {
            return crypto::verify_tls13_signature(message, leaf, signed, &self.algorithms);
        }
        let key = parse(leaf)?.public_key.into();
        crypto::verify_tls13_signature_with_raw_key(message, &key, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
