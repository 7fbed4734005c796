//! Master keys, which encrypt secrets at rest.
//!
//! Secrets are encrypted with XChaCha20-Poly1305 under a key that exists only in the configuration.
//! Each ciphertext is bound to its tenant and row, so write access to the tables is not enough to
//! give one endpoint another's secret. The first key encrypts; all keys decrypt.

use std::fmt;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chacha20poly1305::aead::{Aead, Generate, KeyInit, Payload};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};
use sha2::{Digest, Sha256};
use zeroize::Zeroizing;

use crate::{Error, ErrorKind};

/// The length of the nonce that precedes each ciphertext.
const NONCE_BYTES: usize = 24;
/// The maximum number of keys: the current one plus those being rotated out.
const KEYS_MAX: usize = 16;
/// Advice for a missing or invalid key. It points to the server's key, because secrets that this
/// process encrypted with a new one could not be decrypted there.
pub(crate) const MASTER_KEY_HINT: &str = "set POSTRIDER_MASTER_KEY to the same key as the server; \
    if it has none yet, generate one with `openssl rand -base64 32` and start the server with it";

/// The keys that encrypt endpoint and sink secrets, current key first.
///
/// ```
/// use postrider::MasterKeys;
/// let old = MasterKeys::generate();
/// let keys = MasterKeys::parse(&format!("{} {}", *MasterKeys::generate(), *old))?;
/// assert_eq!(keys.ids().count(), 2);
/// # Ok::<(), postrider::Error>(())
/// ```
#[derive(Clone)]
pub struct MasterKeys(Arc<[Key]>);

struct Key {
    id: String,
    cipher: XChaCha20Poly1305,
    /// The key from which nonces for deterministic encryption are derived.
    nonces: Zeroizing<[u8; 32]>,
}

/// An encrypted secret, as stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Sealed {
    pub(crate) key_id: String,
    pub(crate) bytes: Vec<u8>,
}

impl fmt::Debug for MasterKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.ids()).finish()
    }
}

impl MasterKeys {
    /// Parses 32-byte keys in base64, separated by commas or whitespace. The first key encrypts;
    /// the others decrypt older secrets until those are re-encrypted.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] when there is no key, there are more than 16, or one is
    /// invalid. The error never includes the input.
    pub fn parse(text: &str) -> Result<Self, Error> {
        let words = text.split(|c: char| c == ',' || c.is_whitespace()).filter(|w| !w.is_empty());
        let keys = words.map(key).collect::<Result<Vec<_>, _>>()?;
        match keys.len() {
            0 => Err(invalid("no key was given")),
            1..=KEYS_MAX => Ok(Self(keys.into())),
            _ => Err(invalid("at most 16 keys are allowed")),
        }
    }

    /// Generates a key in the format that [`MasterKeys::parse`] accepts.
    #[must_use]
    pub fn generate() -> Zeroizing<String> {
        let key = Zeroizing::new(<[u8; 32]>::generate());
        Zeroizing::new(STANDARD.encode(key.as_slice()))
    }

    /// Returns the key ids, current key first. An id reveals nothing about its key.
    pub fn ids(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|key| key.id.as_str())
    }

    /// Returns the id of the current key.
    pub(crate) fn current_id(&self) -> &str {
        self.ids().next().expect("there is at least one key")
    }

    /// Encrypts `plain`, bound to `context`.
    #[cfg_attr(not(feature = "webhook"), allow(dead_code, reason = "used for endpoints"))]
    pub(crate) fn seal(&self, context: &str, plain: &[u8]) -> Sealed {
        self.encrypt_with(&XNonce::generate(), context, plain)
    }

    /// Encrypts `plain` deterministically, bound to `context`. Comparing ciphertexts reveals
    /// whether the secret changed, and nothing else.
    pub(crate) fn seal_deterministic(&self, context: &str, plain: &[u8]) -> Sealed {
        let key = self.0.first().expect("there is at least one key");
        let length = (context.len() as u64).to_be_bytes();
        let parts = [key.nonces.as_slice(), &length, context.as_bytes(), plain].concat();
        let digest = Sha256::digest(Zeroizing::new(parts).as_slice());
        let nonce = XNonce::try_from(&digest[..NONCE_BYTES]).expect("a digest is longer");

        self.encrypt_with(&nonce, context, plain)
    }

    fn encrypt_with(&self, nonce: &XNonce, context: &str, plain: &[u8]) -> Sealed {
        let key = self.0.first().expect("there is at least one key");
        let payload = Payload { msg: plain, aad: context.as_bytes() };
        let sealed = key.cipher.encrypt(nonce, payload).expect("a secret is short enough");
        let bytes = [nonce.as_slice(), &sealed].concat();
        Sealed { key_id: key.id.clone(), bytes }
    }

    /// Decrypts a secret that was encrypted with the same `context`.
    pub(crate) fn open(&self, context: &str, sealed: &Sealed) -> Result<Zeroizing<Vec<u8>>, Error> {
        let Some(key) = self.0.iter().find(|key| key.id == sealed.key_id) else {
            let known: Vec<&str> = self.ids().collect();
            let message = format!("a secret is encrypted with the master key {}", sealed.key_id);
            return Err(Error::new(ErrorKind::Configuration, message)
                .with_field("master_key")
                .with_hint(format!(
                    "this process has {}; add the missing key, or replace the secret",
                    known.join(", ")
                )));
        };

        let broken = || {
            let message = "an encrypted secret was changed or moved, so it cannot be decrypted";
            Error::new(ErrorKind::Conflict, message)
                .with_hint("create a new secret, or set it again")
        };

        let (nonce, rest) = sealed.bytes.split_at_checked(NONCE_BYTES).ok_or_else(broken)?;
        let nonce = XNonce::try_from(nonce).map_err(|_| broken())?;
        let payload = Payload { msg: rest, aad: context.as_bytes() };
        key.cipher.decrypt(&nonce, payload).map(Zeroizing::new).map_err(|_| broken())
    }
}

fn key(text: &str) -> Result<Key, Error> {
    let bytes =
        STANDARD.decode(text).map(Zeroizing::new).map_err(|_| invalid("not valid base64"))?;
    if bytes.len() != 32 {
        return Err(invalid("must be 32 bytes long"));
    }

    let cipher =
        XChaCha20Poly1305::new_from_slice(&bytes).map_err(|_| invalid("not a valid key"))?;

    let digest = Sha256::digest([b"postrider master key: ".as_slice(), &bytes].concat());
    let id = digest[..4].iter().map(|byte| format!("{byte:02x}")).collect();
    let nonces = Sha256::digest([b"postrider nonces: ".as_slice(), &bytes].concat());
    Ok(Key { id, cipher, nonces: Zeroizing::new(nonces.into()) })
}

fn invalid(problem: &str) -> Error {
    Error::new(ErrorKind::Configuration, format!("master key: {problem}"))
        .with_field("master_key")
        .with_hint(MASTER_KEY_HINT)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_decrypts_only_unchanged_and_in_its_context() {
        let keys = MasterKeys::parse(&MasterKeys::generate()).expect("a key");
        let sealed = keys.seal("acme 7", b"secret");
        assert!(!sealed.bytes.windows(6).any(|bytes| bytes == b"secret"));
        assert_eq!(keys.open("acme 7", &sealed).expect("decrypts").as_slice(), b"secret");
        assert_ne!(keys.seal("acme 7", b"secret"), sealed, "another nonce each time");

        let changed = |at: usize| {
            let mut changed = sealed.clone();
            changed.bytes[at] ^= 1;
            changed
        };
        let cut = Sealed { bytes: vec![0; 9], ..sealed.clone() };
        for (context, sealed) in [
            ("acme 8", sealed.clone()),
            ("acme 7", changed(0)),
            ("acme 7", changed(30)),
            ("acme 7", cut),
        ] {
            let invalid = keys.open(context, &sealed).expect_err("changed or moved");
            assert_eq!(invalid.kind(), ErrorKind::Conflict);
        }
    }

    #[test]
    fn deterministic_nonces_depend_on_context_and_secret() {
        let keys = MasterKeys::parse(&MasterKeys::generate()).expect("a key");
        let sealed = keys.seal_deterministic("a", b"secret");
        assert_eq!(keys.seal_deterministic("a", b"secret"), sealed);
        assert_eq!(keys.open("a", &sealed).expect("decrypts").as_slice(), b"secret");
        for (context, plain) in [("b", "secret"), ("a", "secreu"), ("as", "ecret")] {
            let other = keys.seal_deterministic(context, plain.as_bytes());
            assert_ne!(other.bytes[..NONCE_BYTES], sealed.bytes[..NONCE_BYTES]);
        }
    }

    #[test]
    fn an_old_key_decrypts_and_the_first_encrypts() {
        let old = MasterKeys::generate();
        let new = MasterKeys::generate();
        let before = MasterKeys::parse(&old).expect("a key");
        let sealed = before.seal("x", b"secret");
        let both = MasterKeys::parse(&format!("{},\n{}", *new, *old)).expect("two keys");
        assert!(both.open("x", &sealed).is_ok());
        let sealed = both.seal("x", b"secret");
        let unknown = before.open("x", &sealed).expect_err("the new key is not there");
        assert_eq!(unknown.kind(), ErrorKind::Configuration);
        assert!(unknown.to_string().contains(both.current_id()));
    }

    #[test]
    fn invalid_keys_are_rejected_and_not_echoed() {
        for text in ["", " , ", "c2hvcnQ=", "not base 64!", &"A".repeat(44)] {
            let invalid = MasterKeys::parse(text).expect_err(text);
            assert_eq!(invalid.kind(), ErrorKind::Configuration);
            assert!(text.trim().len() < 4 || !invalid.to_string().contains(text), "{invalid}");
        }
    }

    #[test]
    fn fuzzed_keys_never_appear_in_an_error() {
        let key = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
        let list = format!("{key},\nB{}", &key[1..]);
        let examples = [key, &list];
        postrider_fuzz::text(&examples, &|text| match MasterKeys::parse(text) {
            Ok(keys) => assert!(keys.ids().next().is_some()),
            Err(error) => assert!(!error.to_string().contains(&key[8..24])),
        });
    }
}
