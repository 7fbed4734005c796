//! Verifies the certificate of a server.
//!
//! `openssl req -x509` marks a self-signed certificate as an authority, and rustls rejects an
//! authority as a server's certificate. So a certificate that is itself trusted, byte for byte,
//! needs no chain here. Its dates, its name and the handshake signature are still checked.

use std::sync::OnceLock;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{self, WebPkiSupportedAlgorithms};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme};
use x509_cert::der::Decode as _;
use x509_cert::der::oid::db::{rfc4519::COMMON_NAME, rfc5280::ID_CE_SUBJECT_ALT_NAME};
use x509_cert::ext::pkix::{BasicConstraints, KeyUsage};
use x509_cert::{Certificate, TbsCertificate, Version};

use crate::SystemStore;

#[derive(Debug)]
pub(crate) struct Verifier {
    named: Vec<CertificateDer<'static>>,
    /// Whether only the named certificates are trusted.
    is_exclusive: bool,
    /// Built at the first handshake: most commands make none.
    roots: OnceLock<RootCertStore>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    pub(crate) fn new(named: Vec<CertificateDer<'static>>) -> Self {
        let algorithms = crypto::ring::default_provider().signature_verification_algorithms;
        Self { named, is_exclusive: false, roots: OnceLock::new(), algorithms }
    }

    pub(crate) fn exclusive(named: Vec<CertificateDer<'static>>) -> Self {
        Self { is_exclusive: true, ..Self::new(named) }
    }

    fn local_certificates(&self) -> impl Iterator<Item = &CertificateDer<'static>> {
        let system = if self.is_exclusive { &[][..] } else { &SystemStore::get().certificates };
        self.named.iter().chain(system)
    }

    fn roots(&self) -> &RootCertStore {
        self.roots.get_or_init(|| {
            let public = if self.is_exclusive { &[] } else { webpki_roots::TLS_SERVER_ROOTS };
            let mut roots = RootCertStore { roots: public.to_vec() };
            let authorities = self.local_certificates().filter(|der| is_authority(der));
            roots.add_parsable_certificates(authorities.cloned());
            roots
        })
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let parsed = ParsedCertificate::try_from(end_entity)?;
        let fields = || Certificate::from_der(end_entity).ok().map(|read| read.tbs_certificate);
        if self.local_certificates().any(|trusted| trusted == end_entity)
            && let Some(fields) = fields()
        {
            check_dates(&fields, now)?;
            if matches_common_name(&fields, server_name) {
                return Ok(ServerCertVerified::assertion());
            }
        } else {
            let (roots, all) = (self.roots(), self.algorithms.all);
            verify_server_cert_signed_by_trust_anchor(&parsed, roots, intermediates, now, all)
                .map_err(|error| match fields() {
                    // Clearer than "CaUsedAsEndEntity".
                    Some(own) if own.issuer == own.subject => {
                        CertificateError::UnknownIssuer.into()
                    }
                    _ => error,
                })?;
        }
        verify_server_name(&parsed, server_name)?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls12_signature(message, certificate, signature, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        crypto::verify_tls13_signature(message, certificate, signature, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

/// Whether a certificate may sign others, which rustls does not check for roots. As in OpenSSL, a
/// certificate without basic constraints needs version 1 or the key usage `keyCertSign`.
fn is_authority(der: &CertificateDer<'_>) -> bool {
    // Some old roots break encoding rules that only this parser enforces.
    let Ok(certificate) = Certificate::from_der(der) else { return true };
    let fields = certificate.tbs_certificate;
    match (fields.get::<BasicConstraints>(), fields.get::<KeyUsage>()) {
        (Ok(Some((_, constraints))), _) => constraints.ca,
        (_, Ok(Some((_, usage)))) => usage.key_cert_sign(),
        _ => fields.version == Version::V1,
    }
}

fn check_dates(fields: &TbsCertificate, now: UnixTime) -> Result<(), CertificateError> {
    if now.as_secs() < fields.validity.not_before.to_unix_duration().as_secs() {
        return Err(CertificateError::NotValidYet);
    }
    if now.as_secs() > fields.validity.not_after.to_unix_duration().as_secs() {
        return Err(CertificateError::Expired);
    }
    Ok(())
}

/// As in OpenSSL, the common name counts only in a certificate without alternative names.
fn matches_common_name(fields: &TbsCertificate, server_name: &ServerName<'_>) -> bool {
    let mut extensions = fields.extensions.iter().flatten();
    if extensions.any(|extension| extension.extn_id == ID_CE_SUBJECT_ALT_NAME) {
        return false;
    }
    let host = server_name.to_str();
    fields.subject.0.iter().flat_map(|part| part.0.iter()).any(|attribute| {
        attribute.oid == COMMON_NAME
            && attribute.value.value().eq_ignore_ascii_case(host.as_bytes())
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};

    use super::*;

    /// Valid from 2020 to 2030.
    fn params(common_name: &str, alternative_name: Option<&str>) -> CertificateParams {
        let names = Vec::from_iter(alternative_name.map(str::to_owned));
        let mut params = CertificateParams::new(names).expect("valid names");
        params.distinguished_name.push(DnType::CommonName, common_name);
        params.not_before = rcgen::date_time_ymd(2020, 1, 1);
        params.not_after = rcgen::date_time_ymd(2030, 1, 1);
        params
    }

    fn self_signed(mut params: CertificateParams) -> CertifiedIssuer<'static, KeyPair> {
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        CertifiedIssuer::self_signed(params, KeyPair::generate().expect("a key")).expect("signed")
    }

    #[test]
    fn a_certificate_needs_trust_the_right_name_and_valid_dates() {
        let authority = self_signed(params("company", None));
        let key = KeyPair::generate().expect("a key");
        let issued = params("b", Some("a")).signed_by(&key, &authority).expect("signed");
        let (named, bare) = (self_signed(params("b", Some("a"))), self_signed(params("a", None)));
        let twin = self_signed(params("a", None));
        let (authority, issued) = (authority.der(), issued.der());
        let (named, bare, twin) = (named.der(), bare.der(), twin.der());
        for (presented, trusted, host, year, expected) in [
            (issued, authority, "a", 2025, "Ok"),
            (issued, issued, "a", 2025, "Ok"),
            (issued, authority, "b", 2025, "NotValidForName"),
            (issued, authority, "a", 2035, "Expired"),
            (issued, bare, "a", 2025, "UnknownIssuer"),
            (named, named, "a", 2025, "Ok"),
            (named, named, "b", 2025, "NotValidForName"),
            (bare, bare, "a", 2025, "Ok"),
            (bare, bare, "b", 2025, "NotValidForName"),
            (bare, bare, "a", 2015, "NotValidYet"),
            (bare, bare, "a", 2035, "Expired"),
            (twin, bare, "a", 2025, "UnknownIssuer"),
        ] {
            let now = UnixTime::since_unix_epoch(Duration::from_hours((year - 1970) * 365 * 24));
            let name = ServerName::try_from(host).expect("a name");
            let verifier = Verifier::new(vec![trusted.clone()]);
            let result = verifier.verify_server_cert(presented, &[], &name, &[], now);
            assert!(format!("{result:?}").contains(expected), "{expected}: {result:?}");
        }
    }

    #[test]
    fn the_public_authorities_stay_trusted_beside_a_private_one() {
        let verifier = Verifier::new(vec![self_signed(params("company", None)).der().clone()]);
        let roots = &verifier.roots().roots;
        assert!(webpki_roots::TLS_SERVER_ROOTS.iter().all(|root| roots.contains(root)));
    }

    #[test]
    fn exclusive_trust_covers_only_the_named_certificates() {
        let verifier = Verifier::exclusive(vec![self_signed(params("a", None)).der().clone()]);
        assert_eq!((verifier.roots().len(), verifier.local_certificates().count()), (1, 1));
    }

    #[test]
    fn a_trusted_server_certificate_cannot_sign_for_other_hosts() {
        let key = || KeyPair::generate().expect("a key");
        let now = UnixTime::since_unix_epoch(Duration::from_hours(55 * 365 * 24));
        for is_ca in [IsCa::ExplicitNoCa, IsCa::NoCa] {
            let mut own = params("a", Some("a"));
            own.is_ca = is_ca;
            let own = CertifiedIssuer::self_signed(own, key()).expect("signed");
            let other = params("b", Some("b")).signed_by(&key(), &own).expect("signed");
            let verifier = Verifier::new(vec![own.der().clone()]);
            for (presented, host, is_trusted) in [(own.der(), "a", true), (other.der(), "b", false)]
            {
                let name = ServerName::try_from(host).expect("a name");
                let result = verifier.verify_server_cert(presented, &[], &name, &[], now);
                assert_eq!(result.is_ok(), is_trusted, "{host}: {result:?}");
            }
        }
    }
}
