//! Certificates of any X.509 version. `x509-cert` parses them and webpki verifies signatures.
//!
//! Invariant: an extension that is malformed or repeated permits nothing.

use rustls::CertificateError;
use rustls::pki_types::{
    CertificateDer, SignatureVerificationAlgorithm, SubjectPublicKeyInfoDer, UnixTime,
};
use webpki::RawPublicKeyEntity;
use x509_cert::der::asn1::{AnyRef, BitStringRef};
use x509_cert::der::oid::AssociatedOid;
use x509_cert::der::oid::db::{rfc4519::COMMON_NAME, rfc5280::ID_KP_SERVER_AUTH};
use x509_cert::der::{self, Decode as _, Encode as _, Tagged as _};
use x509_cert::ext::pkix::{
    BasicConstraints, ExtendedKeyUsage, KeyUsage, KeyUsages, NameConstraints, SubjectAltName,
};
use x509_cert::{TbsCertificate, Version};

pub(crate) type Algorithms = &'static [&'static dyn SignatureVerificationAlgorithm];

/// The envelope of a certificate or a revocation list.
#[derive(Debug, PartialEq)]
pub(crate) struct Signed {
    pub(crate) content: Vec<u8>,
    algorithm: Vec<u8>,
    signature: Vec<u8>,
}

impl Signed {
    pub(crate) fn parse(der: &[u8]) -> der::Result<Self> {
        AnyRef::from_der(der)?.sequence(|reader| {
            Ok(Self {
                content: AnyRef::decode(reader)?.to_der()?,
                algorithm: AnyRef::decode(reader)?.value().to_vec(),
                signature: BitStringRef::decode(reader)?.raw_bytes().to_vec(),
            })
        })
    }

    pub(crate) fn is_signed_by(&self, issuer: &Certificate, algorithms: Algorithms) -> bool {
        RawPublicKeyEntity::try_from(&issuer.public_key).is_ok_and(|key| {
            algorithms.iter().any(|algorithm| {
                *algorithm.signature_alg_id() == *self.algorithm
                    && key.verify_signature(*algorithm, &self.content, &self.signature).is_ok()
            })
        })
    }
}

#[derive(Debug, PartialEq)]
pub(crate) struct Certificate {
    pub(crate) der: CertificateDer<'static>,
    pub(crate) signed: Signed,
    pub(crate) fields: TbsCertificate,
    pub(crate) public_key: SubjectPublicKeyInfoDer<'static>,
}

impl Certificate {
    pub(crate) fn parse(der: &[u8]) -> der::Result<Self> {
        let signed = Signed::parse(der)?;
        let fields = TbsCertificate::from_der(&signed.content)?;
        let public_key = fields.subject_public_key_info().to_der()?.into();
        Ok(Self { der: der.to_vec().into(), signed, fields, public_key })
    }

    /// Parses a certificate during a handshake.
    pub(crate) fn read(der: &CertificateDer<'_>) -> Result<Self, CertificateError> {
        Self::parse(der).or(Err(CertificateError::BadEncoding))
    }

    /// Returns the same certificate as version 3 without extensions, which webpki can read. The
    /// signature is still that of the original.
    pub(crate) fn plain_copy(&self) -> Result<Self, CertificateError> {
        const VERSION_3: &[u8] = &[0xa0, 3, 2, 1, 2];
        // The fields are copied as bytes. Decoding would sort the parts of a name, and webpki
        // compares names byte by byte.
        let copy = || {
            let mut fields = Vec::<AnyRef<'_>>::from_der(&self.signed.content)?;
            // That leaves out the version, the unique ids and the extensions.
            fields.retain(|field| !field.tag().is_context_specific());
            fields.insert(0, AnyRef::from_der(VERSION_3)?);
            let content = fields.to_der()?;

            let mut envelope = Vec::<AnyRef<'_>>::from_der(&self.der)?;
            envelope[0] = AnyRef::from_der(&content)?;
            Self::parse(&envelope.to_der()?)
        };
        copy().or(Err(CertificateError::BadEncoding))
    }

    /// Whether the extension is present, even if malformed.
    pub(crate) fn has<E: AssociatedOid>(&self) -> bool {
        self.fields.extensions().into_iter().flatten().any(|extension| extension.extn_id == E::OID)
    }

    pub(crate) fn common_names(&self) -> impl Iterator<Item = &[u8]> {
        let attributes = self.fields.subject().iter();
        attributes.filter(|entry| entry.oid == COMMON_NAME).map(|entry| entry.value.value())
    }

    pub(crate) fn is_self_issued(&self) -> bool {
        self.fields.subject() == self.fields.issuer()
    }

    /// Whether OpenSSL accepts this kind of server certificate and the rules of the web do not.
    pub(crate) fn is_outside_web_profile(&self) -> bool {
        self.fields.version() == Version::V1 || self.is_self_issued() || self.may_issue(0, false)
    }

    /// Whether this is an authority that may have `depth` further authorities below it. A root is
    /// trusted explicitly, so it need not declare itself an authority.
    pub(crate) fn may_issue(&self, depth: usize, is_root: bool) -> bool {
        let is_authority = match self.fields.get_extension::<BasicConstraints>() {
            Ok(Some((_, limits))) => {
                limits.ca && limits.path_len_constraint.is_none_or(|most| depth <= most.into())
            }
            Ok(None) => is_root && self.is_self_issued(),
            Err(_) => false,
        };
        is_authority && self.allows(KeyUsages::KeyCertSign)
    }

    pub(crate) fn allows(&self, usage: KeyUsages) -> bool {
        let usages = self.fields.get_extension::<KeyUsage>();
        usages.is_ok_and(|usages| usages.is_none_or(|(_, usages)| usages.0.contains(usage)))
    }

    pub(crate) fn allows_servers(&self) -> bool {
        let usages = self.fields.get_extension::<ExtendedKeyUsage>();
        usages.is_ok_and(|usages| usages.is_none_or(|(_, ids)| ids.0.contains(&ID_KP_SERVER_AUTH)))
    }

    pub(crate) fn check_dates(&self, now: UnixTime) -> Result<(), CertificateError> {
        let validity = self.fields.validity();
        if now.as_secs() < validity.not_before.to_unix_duration().as_secs() {
            return Err(CertificateError::NotValidYet);
        }
        if now.as_secs() > validity.not_after.to_unix_duration().as_secs() {
            return Err(CertificateError::Expired);
        }
        Ok(())
    }

    /// Checks the dates, the purpose and the critical extensions of a member of a server's chain.
    pub(crate) fn check(&self, now: UnixTime) -> Result<(), CertificateError> {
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
        let mut extensions = self.fields.extensions().into_iter().flatten();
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
