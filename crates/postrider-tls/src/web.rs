//! The rules for receivers, brokers, identity providers and collectors.
//!
//! They are those of rustls, with one exception. `openssl req -x509` marks its certificate as an
//! authority, and rustls rejects an authority as a server's certificate. So a certificate that is
//! itself trusted, byte for byte, needs no chain. Its dates and its name are still checked.

use std::sync::OnceLock;

use rustls::pki_types::CertificateDer;
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, Error, RootCertStore};
use x509_cert::Version;
use x509_cert::ext::pkix::{BasicConstraints, KeyUsage, SubjectAltName};

use crate::SystemStore;
use crate::verifier::{Presented, Rules};
use crate::x509::Certificate;

#[derive(Debug)]
pub(crate) struct Trust {
    named: Vec<CertificateDer<'static>>,
    /// Whether only the named certificates are trusted.
    is_exclusive: bool,
    /// Built at the first handshake: most commands make none.
    roots: OnceLock<RootCertStore>,
}

impl Trust {
    pub(crate) fn new(named: Vec<CertificateDer<'static>>) -> Self {
        Self { named, is_exclusive: false, roots: OnceLock::new() }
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

impl Rules for Trust {
    fn check(&self, server: &Presented<'_>) -> Result<(), Error> {
        // Version 1 is refused even if the certificate is trusted.
        ParsedCertificate::try_from(server.leaf)?;

        if self.local_certificates().any(|trusted| trusted == server.leaf)
            && let Ok(leaf) = Certificate::read(server.leaf)
        {
            leaf.check_dates(server.now)?;
            // As in OpenSSL, the common name counts only without alternative names.
            let host = server.host.to_str();
            if !leaf.has::<SubjectAltName>()
                && leaf.common_names().any(|name| name.eq_ignore_ascii_case(host.as_bytes()))
            {
                return Ok(());
            }
        } else if let Err(error) = server.verify_chain(self.roots()) {
            // For an untrusted self-signed certificate, this is clearer than "CaUsedAsEndEntity".
            let is_own = Certificate::read(server.leaf).is_ok_and(|leaf| leaf.is_self_issued());
            return Err(if is_own { CertificateError::UnknownIssuer.into() } else { error });
        }
        server.verify_name()
    }
}

/// Whether a certificate may sign others, which rustls does not check for roots. As in OpenSSL, a
/// certificate without basic constraints needs version 1 or the key usage `keyCertSign`.
fn is_authority(der: &CertificateDer<'_>) -> bool {
    // Some old roots break encoding rules that only this parser enforces.
    let Ok(Certificate { fields, .. }) = Certificate::read(der) else { return true };
    match (fields.get_extension::<BasicConstraints>(), fields.get_extension::<KeyUsage>()) {
        (Ok(Some((_, constraints))), _) => constraints.ca,
        (_, Ok(Some((_, usage)))) => usage.key_cert_sign(),
        _ => fields.version() == Version::V1,
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
    use rustls::client::danger::ServerCertVerifier as _;
    use rustls::pki_types::{ServerName, UnixTime};

    use super::*;
    use crate::verifier::Verifier;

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
        let named = self_signed(params("b", Some("a")));
        let bare = self_signed(params("a", None));
        let twin = self_signed(params("a", None));
        let authority = authority.der();
        let issued = issued.der();
        let named = named.der();
        let bare = bare.der();
        let twin = twin.der();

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
            let verifier = Verifier::new(Trust::new(vec![trusted.clone()]));
            let result = verifier.verify_server_cert(presented, &[], &name, &[], now);
            assert!(format!("{result:?}").contains(expected), "{expected}: {result:?}");
        }
    }

    #[test]
    fn the_public_authorities_stay_trusted_beside_a_private_one() {
        let trust = Trust::new(vec![self_signed(params("company", None)).der().clone()]);
        let roots = &trust.roots().roots;
        assert!(webpki_roots::TLS_SERVER_ROOTS.iter().all(|root| roots.contains(root)));
    }

    #[test]
    fn exclusive_trust_covers_only_the_named_certificates() {
        let trust = Trust::exclusive(vec![self_signed(params("a", None)).der().clone()]);
        assert_eq!((trust.roots().len(), trust.local_certificates().count()), (1, 1));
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
            let verifier = Verifier::new(Trust::new(vec![own.der().clone()]));

            for (presented, host, is_trusted) in [(own.der(), "a", true), (other.der(), "b", false)]
            {
                let name = ServerName::try_from(host).expect("a name");
                let result = verifier.verify_server_cert(presented, &[], &name, &[], now);
                assert_eq!(result.is_ok(), is_trusted, "{host}: {result:?}");
            }
        }
    }
}
