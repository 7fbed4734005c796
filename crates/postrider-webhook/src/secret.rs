//! Secrets for signing and verifying.
//!
//! An HMAC key has 24 to 64 bytes unless another sender issued it, and the two halves of an ed25519
//! key pair must match. Keys are wiped when dropped, and [`InvalidSecret`] never quotes the input.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ed25519_dalek::{Signature, Signer as _, SigningKey, VerifyingKey};
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;
use subtle::ConstantTimeEq as _;
use zeroize::Zeroizing;

use crate::Message;

/// The reason a secret is invalid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct InvalidSecret(pub(crate) &'static str);

impl fmt::Display for InvalidSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "secret: {}", self.0)
    }
}

impl std::error::Error for InvalidSecret {}

/// The bytes of an HMAC key.
type Bytes = Zeroizing<Vec<u8>>;

/// A secret for signing messages.
#[derive(Clone)]
pub struct SigningSecret(Signing);

#[derive(Clone)]
enum Signing {
    Hmac(Bytes),
    Ed25519(SigningKey),
}

/// A secret or public key for verifying signatures.
#[derive(Clone)]
pub struct VerifyingSecret(Verifying);

#[derive(Clone)]
enum Verifying {
    Hmac(Bytes),
    Ed25519(VerifyingKey),
}

impl fmt::Debug for SigningSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SigningSecret(…)")
    }
}

impl fmt::Debug for VerifyingSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("VerifyingSecret(…)")
    }
}

fn decoded(base64: &str) -> Result<Bytes, InvalidSecret> {
    let bytes =
        STANDARD.decode(base64).map_err(|_| InvalidSecret("invalid base64 after the prefix"))?;
    Ok(Zeroizing::new(bytes))
}

impl SigningSecret {
    /// Creates an HMAC secret from bytes, which should be random.
    ///
    /// # Errors
    ///
    /// When the length is not 24 to 64 bytes.
    pub fn hmac(bytes: &[u8]) -> Result<Self, InvalidSecret> {
        match bytes.len() {
            24..=64 => Ok(Self(Signing::Hmac(Zeroizing::new(bytes.to_vec())))),
            _ => Err(InvalidSecret("whsec_ must contain 24 to 64 bytes")),
        }
    }

    /// Reads `whsec_…` or `whsk_…`.
    ///
    /// # Errors
    ///
    /// When the prefix, the base64 encoding or the length is invalid.
    pub fn parse(text: &str) -> Result<Self, InvalidSecret> {
        if let Some(base64) = text.strip_prefix("whsec_") {
            return Self::hmac(&decoded(base64)?);
        }
        let Some(base64) = text.strip_prefix("whsk_") else {
            return Err(InvalidSecret("must begin with whsec_ or whsk_"));
        };

        let bytes = decoded(base64)?;
        let pair = bytes.as_slice().try_into();
        let pair =
            pair.map_err(|_| InvalidSecret("whsk_ must contain 64 bytes: seed and public key"))?;
        let key = SigningKey::from_keypair_bytes(pair);
        let key =
            key.map_err(|_| InvalidSecret("the public key in whsk_ does not match its seed"))?;
        Ok(Self(Signing::Ed25519(key)))
    }

    /// Reads a secret that another sender issued. After `whsec_`, base64 of any length is decoded.
    /// Any other text that [`SigningSecret::parse`] rejects is itself the key.
    ///
    /// # Errors
    ///
    /// When the text is empty.
    pub fn of_sender(text: &str) -> Result<Self, InvalidSecret> {
        if text.is_empty() {
            return Err(InvalidSecret("is empty"));
        }

        Ok(Self::parse(text).unwrap_or_else(|_| {
            let key = text.strip_prefix("whsec_").and_then(|base64| decoded(base64).ok());
            let key = key.filter(|key| !key.is_empty());
            Self(Signing::Hmac(key.unwrap_or_else(|| Zeroizing::new(text.into()))))
        }))
    }

    /// Returns the signature, `v1,…` or `v1a,…`. During a rotation, the header contains the
    /// signatures of both secrets, separated by a space.
    #[must_use]
    pub fn sign(&self, message: &Message<'_>) -> String {
        let signed = message.signed();
        match &self.0 {
            Signing::Hmac(key) => format!("v1,{}", STANDARD.encode(hmac(key, &signed))),
            Signing::Ed25519(key) => {
                format!("v1a,{}", STANDARD.encode(key.sign(&signed).to_bytes()))
            }
        }
    }

    /// Returns the public key, `whpk_…`, or `None` for HMAC, where both sides share the secret.
    #[must_use]
    pub fn public_key(&self) -> Option<String> {
        let Signing::Ed25519(key) = &self.0 else { return None };
        Some(format!("whpk_{}", STANDARD.encode(key.verifying_key().as_bytes())))
    }

    /// Returns the matching secret or public key for verification.
    #[must_use]
    pub fn verifying(&self) -> VerifyingSecret {
        VerifyingSecret(match &self.0 {
            Signing::Hmac(key) => Verifying::Hmac(key.clone()),
            Signing::Ed25519(key) => Verifying::Ed25519(key.verifying_key()),
        })
    }
}

impl VerifyingSecret {
    /// Parses `whsec_…`, `whpk_…` or `whsk_…`. Only the public half of a key pair is kept.
    ///
    /// # Errors
    ///
    /// When the prefix, the base64 encoding, the length or the ed25519 key is invalid.
    pub fn parse(text: &str) -> Result<Self, InvalidSecret> {
        let Some(base64) = text.strip_prefix("whpk_") else {
            return if text.starts_with("whsec_") || text.starts_with("whsk_") {
                Ok(SigningSecret::parse(text)?.verifying())
            } else {
                Err(InvalidSecret("must begin with whsec_, whpk_ or whsk_"))
            };
        };

        let bytes = decoded(base64)?;
        let bytes = bytes.as_slice().try_into();
        let bytes = bytes.map_err(|_| InvalidSecret("whpk_ must contain 32 bytes"))?;
        match VerifyingKey::from_bytes(bytes) {
            // A weak key would accept forged signatures.
            Ok(key) if !key.is_weak() => Ok(Self(Verifying::Ed25519(key))),
            _ => Err(InvalidSecret("whpk_ does not contain a usable ed25519 key")),
        }
    }

    /// Parses another sender's secret as the official libraries do: `whsec_` is optional, and the
    /// key may have any length.
    pub(crate) fn of_sender(text: &str) -> Result<Self, InvalidSecret> {
        if text.starts_with("whpk_") {
            return Self::parse(text);
        }
        match decoded(text.strip_prefix("whsec_").unwrap_or(text)) {
            Ok(key) if !key.is_empty() => Ok(Self(Verifying::Hmac(key))),
            _ => Err(InvalidSecret("expected whsec_ or whpk_, followed by base64")),
        }
    }

    /// The version of the signatures that it verifies.
    #[must_use]
    pub fn version(&self) -> &'static str {
        match &self.0 {
            Verifying::Hmac(_) => "v1",
            Verifying::Ed25519(_) => "v1a",
        }
    }

    /// Whether `base64` is a valid signature of `signed`, or `None` if it is malformed.
    pub(crate) fn matches(&self, signed: &[u8], base64: &str) -> Option<bool> {
        let signature = STANDARD.decode(base64).ok()?;
        match &self.0 {
            Verifying::Hmac(key) => (signature.len() == 32)
                .then(|| hmac(key, signed).as_slice().ct_eq(&signature).into()),
            Verifying::Ed25519(key) => {
                let signature = Signature::from_slice(&signature).ok()?;
                Some(key.verify_strict(signed, &signature).is_ok())
            }
        }
    }
}

fn hmac(key: &[u8], signed: &[u8]) -> [u8; 32] {
    #[expect(clippy::expect_used, reason = "HMAC takes a key of any length")]
    let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("HMAC takes a key of any length");
    mac.update(signed);
    mac.finalize().into_bytes().into()
}
