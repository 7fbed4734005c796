//! Token generation and keyed hashing.
//!
//! Invariants: a token has 256 random bits; the same text hashes differently for each purpose and
//! each instance.

use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha256;
use uuid::Uuid;

/// The prefix that lets secret scanners recognize leaked tokens.
const TOKEN_PREFIX: &str = "postrider_";

/// What a hash is for.
#[derive(Debug, Clone, Copy)]
pub enum Purpose {
    /// An API token.
    Token,
    /// A panel session.
    Session,
    /// A CSRF token.
    Form,
    /// The signature of a portal link.
    Portal,
    /// An idempotency key.
    Request,
}

/// An instance's HMAC key.
#[derive(Clone)]
pub struct Keys(Vec<u8>);

impl Keys {
    /// Wraps the key stored in the database.
    pub fn new(key: Vec<u8>) -> Self {
        Self(key)
    }

    /// Computes the keyed hash of `text`.
    pub fn hash(&self, purpose: Purpose, text: &str) -> [u8; 32] {
        self.mac(purpose, text).finalize().into_bytes().into()
    }

    /// Computes a session's CSRF token.
    pub(super) fn csrf_token(&self, session: &str) -> String {
        hex(&self.hash(Purpose::Form, session))
    }

    /// Verifies a session's CSRF token in constant time.
    pub(super) fn is_csrf_token(&self, session: &str, token: &str) -> bool {
        self.is_hash(Purpose::Form, session, token)
    }

    /// Verifies in constant time that `hash` is the hex-encoded hash of `text`.
    pub(super) fn is_hash(&self, purpose: Purpose, text: &str, hash: &str) -> bool {
        let hash = unhex(hash).filter(|hash| hash.len() == 32);
        hash.is_some_and(|hash| self.mac(purpose, text).verify_slice(&hash).is_ok())
    }

    /// Computes a hash for sign-in with OpenID Connect, which differs from that of any [`Purpose`].
    pub(super) fn oidc_hash(&self, label: &'static str, text: &str) -> [u8; 32] {
        self.tagged(6, &format!("{label}\n{text}")).finalize().into_bytes().into()
    }

    /// Derives the key of a listed database, whose signatures are valid in no other.
    pub(super) fn of_database(&self, listed: Option<&str>) -> Self {
        let derive = |name| Self(self.tagged(7, name).finalize().into_bytes().to_vec());
        listed.map_or_else(|| self.clone(), derive)
    }

    fn mac(&self, purpose: Purpose, text: &str) -> Hmac<Sha256> {
        let tag = match purpose {
            Purpose::Token => 1,
            Purpose::Session => 2,
            Purpose::Form => 3,
            Purpose::Portal => 4,
            Purpose::Request => 5,
        };
        self.tagged(tag, text)
    }

    fn tagged(&self, tag: u8, text: &str) -> Hmac<Sha256> {
        let mut mac = Hmac::<Sha256>::new_from_slice(&self.0).expect("HMAC takes any key");
        mac.update(&[tag]);
        mac.update(text.as_bytes());
        mac
    }
}

/// Generates the secret for a token or session: 64 hexadecimal digits.
///
/// A version 4 UUID has 122 random bits, so three provide more than the 256 needed.
pub(crate) fn secret() -> String {
    use sha2::Digest as _;
    let mut hash = Sha256::new();
    for _ in 0..3 {
        hash.update(Uuid::new_v4().as_bytes());
    }
    hex(&hash.finalize())
}

/// Generates a token.
pub fn new_token() -> String {
    format!("{TOKEN_PREFIX}{}", secret())
}

pub(super) fn hex(bytes: &[u8]) -> String {
    use std::fmt::Write as _;
    bytes.iter().fold(String::with_capacity(bytes.len() * 2), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    })
}

fn unhex(text: &str) -> Option<Vec<u8>> {
    let (pairs, []) = text.as_bytes().as_chunks() else { return None };
    let digit = |digit: u8| (digit as char).to_digit(16);
    pairs.iter().map(|&[high, low]| u8::try_from(digit(high)? * 16 + digit(low)?).ok()).collect()
}

/// Decodes hex-encoded UTF-8.
pub(super) fn unhex_text(text: &str) -> Option<String> {
    String::from_utf8(unhex(text)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hash_depends_on_the_key_the_purpose_and_the_text() {
        let one = Keys::new(vec![1; 32]);
        let other = Keys::new(vec![2; 32]);
        let hash = one.hash(Purpose::Token, "text");
        assert_eq!(hash, one.hash(Purpose::Token, "text"));
        assert_ne!(hash, one.hash(Purpose::Session, "text"));
        assert_ne!(hash, one.hash(Purpose::Token, "texts"));
        assert_ne!(hash, other.hash(Purpose::Token, "text"));
    }

    #[test]
    fn a_csrf_token_is_valid_only_for_its_session() {
        let keys = Keys::new(vec![1; 32]);
        let token = keys.csrf_token("mine");
        assert!(keys.is_csrf_token("mine", &token));
        assert!(!keys.is_csrf_token("yours", &token));
        for invalid in ["", "00", &token[1..], &format!("{token}0"), &"é".repeat(32)] {
            assert!(!keys.is_csrf_token("mine", invalid), "{invalid}");
        }
    }

    #[test]
    fn tokens_are_long_and_never_the_same() {
        let one = new_token();
        let other = new_token();
        assert_eq!(one.len(), TOKEN_PREFIX.len() + 64);
        assert_ne!(one, other);
    }
}
