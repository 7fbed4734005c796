//! Verifies signatures for `jsonwebtoken` with `ring`, which TLS uses already, and which accepts
//! RSA keys of 2,048 to 8,192 bits. The `rsa` crate accepts short keys and none above 4,096 bits.
//!
//! Invariant: only asymmetric algorithms are implemented, so a public key or the client secret can
//! never serve as an HMAC key.

use jsonwebtoken::crypto::{CryptoProvider, JwtVerifier, KeyUtils};
use jsonwebtoken::errors::{Error, ErrorKind};
use jsonwebtoken::{Algorithm, DecodingKey, DecodingKeyKind, signature};
use ring::signature::{self as schemes, RsaParameters, VerificationAlgorithm};

/// The accepted algorithms, for messages.
pub(super) const ALGORITHMS: &str = "RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, EdDSA";

static PROVIDER: CryptoProvider = CryptoProvider {
    signer_factory: |_, _| Err(ErrorKind::UnsupportedAlgorithm.into()),
    verifier_factory: verifier,
    key_utils: KeyUtils::new_unimplemented(),
};

/// Makes `jsonwebtoken` use this module, unless the program has chosen another implementation.
pub(super) fn install() {
    if CryptoProvider::try_get_default().is_none() {
        // This fails only if another thread has installed a provider meanwhile, which is as good.
        let _ = PROVIDER.install_default();
    }
}

enum Scheme {
    Rsa(&'static RsaParameters),
    Curve(&'static dyn VerificationAlgorithm),
}

fn scheme(algorithm: Algorithm) -> Option<Scheme> {
    Some(match algorithm {
        Algorithm::RS256 => Scheme::Rsa(&schemes::RSA_PKCS1_2048_8192_SHA256),
        Algorithm::RS384 => Scheme::Rsa(&schemes::RSA_PKCS1_2048_8192_SHA384),
        Algorithm::RS512 => Scheme::Rsa(&schemes::RSA_PKCS1_2048_8192_SHA512),
        Algorithm::PS256 => Scheme::Rsa(&schemes::RSA_PSS_2048_8192_SHA256),
        Algorithm::PS384 => Scheme::Rsa(&schemes::RSA_PSS_2048_8192_SHA384),
        Algorithm::PS512 => Scheme::Rsa(&schemes::RSA_PSS_2048_8192_SHA512),
        Algorithm::ES256 => Scheme::Curve(&schemes::ECDSA_P256_SHA256_FIXED),
        Algorithm::ES384 => Scheme::Curve(&schemes::ECDSA_P384_SHA384_FIXED),
        Algorithm::EdDSA => Scheme::Curve(&schemes::ED25519),
        _ => return None,
    })
}

/// Returns whether ID tokens may be signed with this algorithm.
pub(super) fn is_accepted(algorithm: Algorithm) -> bool {
    scheme(algorithm).is_some()
}

struct Verifier {
    algorithm: Algorithm,
    key: DecodingKey,
}

fn verifier(algorithm: &Algorithm, key: &DecodingKey) -> Result<Box<dyn JwtVerifier>, Error> {
    if !is_accepted(*algorithm) || algorithm.family() != key.family() {
        return Err(ErrorKind::InvalidAlgorithm.into());
    }
    Ok(Box::new(Verifier { algorithm: *algorithm, key: key.clone() }))
}

impl signature::Verifier<Vec<u8>> for Verifier {
    fn verify(&self, message: &[u8], signature: &Vec<u8>) -> Result<(), signature::Error> {
        let is_valid = match (scheme(self.algorithm), self.key.kind()) {
            (Some(Scheme::Rsa(scheme)), DecodingKeyKind::RsaModulusExponent { n, e }) => {
                // Some providers publish the modulus with a sign byte, which `ring` rejects.
                let n = n.strip_prefix(&[0]).unwrap_or(n);
                let key = schemes::RsaPublicKeyComponents { n, e: e.as_slice() };
                key.verify(scheme, message, signature).is_ok()
            }
            (Some(Scheme::Curve(scheme)), DecodingKeyKind::SecretOrDer(point)) => {
                schemes::UnparsedPublicKey::new(scheme, point).verify(message, signature).is_ok()
            }
            _ => false,
        };
        if is_valid { Ok(()) } else { Err(signature::Error::new()) }
    }
}

impl JwtVerifier for Verifier {
    fn algorithm(&self) -> Algorithm {
        self.algorithm
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    #[test]
    fn an_rsa_key_needs_2048_bits_and_may_have_more_than_4096() {
        install();
        // From `printf message | openssl dgst -sha256 -sign KEY`: `ring` cannot sign with all.
        let signed: Value = serde_json::from_str(include_str!("rsa_signatures.json")).unwrap();
        for (bits, is_accepted) in [("1024", false), ("2048", true), ("4608", true)] {
            let field = |name: &str| signed[bits][name].as_str().unwrap();
            let key = DecodingKey::from_rsa_components(field("modulus"), "AQAB").unwrap();
            let verifies = |message: &[u8]| {
                jsonwebtoken::crypto::verify(field("signature"), message, &key, Algorithm::RS256)
            };
            assert_eq!(verifies(b"message").unwrap(), is_accepted, "{bits}");
            assert!(!verifies(b"another").unwrap(), "{bits}");
        }
    }
}
