//! Certificate revocation lists.
//!
//! webpki cannot take this over. It rejects version 1, which `openssl ca` writes, and never asks
//! whether a trusted certificate was revoked.
//!
//! Invariant: as in libpq, once there is a list, every authority of the chain needs a current one.

use rustls::CertificateError;
use rustls::pki_types::UnixTime;
use x509_cert::crl::RevokedCert;
use x509_cert::der::asn1::AnyRef;
use x509_cert::der::{self, Decode as _, Reader as _, TagMode, TagNumber};
use x509_cert::ext::Extensions;
use x509_cert::ext::pkix::KeyUsages;
use x509_cert::name::Name;
use x509_cert::time::Time;

use crate::x509::{Algorithms, Certificate, Signed};

#[derive(Debug)]
pub(super) struct RevocationList {
    signed: Signed,
    issuer: Name,
    this_update: Time,
    next_update: Option<Time>,
    revoked: Option<Vec<RevokedCert>>,
    extensions: Option<Extensions>,
}

impl RevocationList {
    /// Parses a `CertificateList` of RFC 5280, section 5.1.
    pub(super) fn parse(der: &[u8]) -> der::Result<Self> {
        let signed = Signed::parse(der)?;
        let content = signed.content.clone();
        AnyRef::from_der(&content)?.sequence(|reader| {
            let _version: Option<u8> = reader.decode()?;
            let _algorithm: AnyRef<'_> = reader.decode()?;
            Ok(Self {
                signed,
                issuer: reader.decode()?,
                this_update: reader.decode()?,
                next_update: reader.decode()?,
                revoked: reader.decode()?,
                extensions: reader.context_specific(TagNumber(0), TagMode::Explicit)?,
            })
        })
    }

    /// Whether a certificate that is not listed is known to be good. Critical extensions mark
    /// lists that may be partial, such as deltas.
    fn is_conclusive(&self, now: UnixTime) -> bool {
        let seconds = |time: Time| time.to_unix_duration().as_secs();
        seconds(self.this_update) <= now.as_secs()
            && self.next_update.is_none_or(|next| now.as_secs() <= seconds(next))
            && !self.extensions.iter().flatten().any(|extension| extension.critical)
    }
}

pub(super) fn check(
    chain: &[&Certificate],
    lists: &[RevocationList],
    now: UnixTime,
    algorithms: Algorithms,
) -> Result<(), CertificateError> {
    let own_issuer = chain.last().filter(|root| root.is_self_issued());
    for (certificate, issuer) in chain.iter().zip(chain.iter().skip(1).chain(own_issuer)) {
        let mut is_covered = lists.is_empty();
        for list in lists.iter().filter(|list| {
            list.issuer == *issuer.fields.subject()
                && issuer.allows(KeyUsages::CRLSign)
                && list.signed.is_signed_by(issuer, algorithms)
        }) {
            let mut revoked = list.revoked.iter().flatten();
            if revoked.any(|entry| entry.serial_number == *certificate.fields.serial_number()) {
                return Err(CertificateError::Revoked);
            }
            is_covered |= list.is_conclusive(now);
        }

        if !is_covered {
            return Err(CertificateError::UnknownRevocationStatus);
        }
    }
    Ok(())
}
