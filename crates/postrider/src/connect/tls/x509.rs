//! Certificates of any X.509 version. `x509-cert` parses them and `ring` verifies signatures.
//!
//! Invariant: an extension that is malformed or repeated permits nothing.

use rustls::CertificateError;
use rustls::pki_types::{SignatureVerificationAlgorithm, UnixTime};
use x509_cert::der::asn1::{AnyRef, BitStringRef};
use x509_cert::der::oid::AssociatedOid as _;
use x509_cert::der::oid::db::rfc5280::ID_KP_SERVER_AUTH;
use x509_cert::der::{self, Decode as _, Encode as _, Reader as _};
use x509_cert::ext::pkix::{
    BasicConstraints, ExtendedKeyUsage, KeyUsage, KeyUsages, NameConstraints, SubjectAltName,
};
use x509_cert::{TbsCertificate, Version};

pub(super) type Algorithms = &'static [&'static dyn SignatureVerificationAlgorithm];

/// The envelope of a certificate or a revocation list.
#[derive(Debug, PartialEq)]
pub(super) struct Signed {
    pub(super) content: Vec<u8>,
    algorithm: Vec<u8>,
    signature: Vec<u8>,
}

impl Signed {
    pub(super) fn parse(der: &[u8]) -> der::Result<Self> {
        AnyRef::from_der(der)?.sequence(|reader| {
            Ok(Self {
                content: AnyRef::decode(reader)?.to_der()?,
                algorithm: AnyRef::decode(reader)?.value().to_vec(),
                signature: BitStringRef::decode(reader)?.raw_bytes().to_vec(),
            })
        })
    }

    pub(super) fn is_signed_by(&self, issuer: &Certificate, algorithms: Algorithms) -> bool {
        algorithms.iter().any(|algorithm| {
            *algorithm.signature_alg_id() == *self.algorithm
                && issuer.verifies(*algorithm, &self.content, &self.signature)
        })
    }
}

#[derive(Debug, PartialEq)]
pub(super) struct Certificate {
    pub(super) signed: Signed,
    pub(super) fields: TbsCertificate,
    /// The `SubjectPublicKeyInfo` in DER.
    pub(super) public_key: Vec<u8>,
}

impl Certificate {
    pub(super) fn parse(der: &[u8]) -> der::Result<Self> {
        let signed = Signed::parse(der)?;
        let fields = TbsCertificate::from_der(&signed.content)?;
        Ok(Self { public_key: fields.subject_public_key_info.to_der()?, signed, fields })
    }

    /// Whether the certificate's key made the signature.
    pub(super) fn verifies(
        &self,
        algorithm: &dyn SignatureVerificationAlgorithm,
        message: &[u8],
        signature: &[u8],
    ) -> bool {
        let parts = AnyRef::from_der(&self.public_key).and_then(|info| {
            info.sequence(|reader| Ok((AnyRef::decode(reader)?, reader.decode()?)))
        });
        parts.is_ok_and(|(key_type, key): (_, BitStringRef<'_>)| {
            *algorithm.public_key_alg_id() == *key_type.value()
                && algorithm.verify_signature(key.raw_bytes(), message, signature).is_ok()
        })
    }

    pub(super) fn is_self_issued(&self) -> bool {
        self.fields.subject == self.fields.issuer
    }

    /// Whether OpenSSL accepts this kind of server certificate and the rules of the web do not.
    pub(super) fn is_outside_web_profile(&self) -> bool {
        self.fields.version == Version::V1 || self.is_self_issued() || self.may_issue(0, false)
    }

    /// Whether this is an authority that may have `depth` further authorities below it. A root is
    /// trusted explicitly, so it need not declare itself an authority.
    pub(super) fn may_issue(&self, depth: usize, is_root: bool) -> bool {
        let is_authority = match self.fields.get::<BasicConstraints>() {
            Ok(Some((_, limits))) => {
                limits.ca && limits.path_len_constraint.is_none_or(|most| depth <= most.into())
            }
            Ok(None) => is_root && self.is_self_issued(),
            Err(_) => false,
        };
        is_authority && self.allows(KeyUsages::KeyCertSign)
    }

    pub(super) fn allows(&self, usage: KeyUsages) -> bool {
        let usages = self.fields.get::<KeyUsage>();
        usages.is_ok_and(|usages| usages.is_none_or(|(_, usages)| usages.0.contains(usage)))
    }

    pub(super) fn allows_servers(&self) -> bool {
        let usages = self.fields.get::<ExtendedKeyUsage>();
        usages.is_ok_and(|usages| usages.is_none_or(|(_, ids)| ids.0.contains(&ID_KP_SERVER_AUTH)))
    }

    pub(super) fn constrains_names(&self) -> bool {
        self.fields.filter::<NameConstraints>().next().is_some()
    }

    pub(super) fn check_dates(&self, now: UnixTime) -> Result<(), CertificateError> {
        let validity = &self.fields.validity;
        if now.as_secs() < validity.not_before.to_unix_duration().as_secs() {
            return Err(CertificateError::NotValidYet);
        }
        if now.as_secs() > validity.not_after.to_unix_duration().as_secs() {
            return Err(CertificateError::Expired);
        }
        Ok(())
    }

    /// Checks the dates, the purpose and the critical extensions of a member of a server's chain.
    pub(super) fn check(&self, now: UnixTime) -> Result<(), CertificateError> {
        self.check_dates(now)?;
        if !self.allows_servers() {
            return Err(CertificateError::InvalidPurpose);
        }
        let handled = [
            BasicConstraints::OID,
            KeyUsage::OID,
            ExtendedKeyUsage::OID,
            SubjectAltName::OID,
            NameConstraints::OID,
        ];
        let mut extensions = self.fields.extensions.iter().flatten();
        if extensions.any(|extension| extension.critical && !handled.contains(&extension.extn_id)) {
            return Err(CertificateError::UnhandledCriticalExtension);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fuzzed_signed_content_is_part_of_the_input() {
        let examples: [&[u8]; _] =
            [b"\x30\x0e\x30\x03\x02\x01\x01\x30\x03\x06\x01\x2a\x03\x02\x00\xff"];
        postrider_fuzz::bytes(&examples, &|der| {
            if let Ok(signed) = Signed::parse(der) {
                assert!(
                    der.windows(signed.content.len()).any(|part| part == signed.content.as_slice())
                );
            }
            _ = Certificate::parse(der);
        });
    }
}
