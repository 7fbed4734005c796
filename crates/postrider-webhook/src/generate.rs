//! Generates secrets and normalizes imported ones.
//!
//! Secrets are always returned in the canonical form that every Standard Webhooks library accepts.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ed25519_dalek::SigningKey;
use zeroize::Zeroizing;

use crate::{InvalidSecret, SigningSecret, VerifyingSecret};

impl SigningSecret {
    /// Generates an HMAC secret: `whsec_` and 32 random bytes.
    ///
    /// ```
    /// use postrider_webhook::SigningSecret;
    /// let text = SigningSecret::generate_hmac();
    /// assert!(SigningSecret::parse(&text).is_ok());
    /// ```
    ///
    /// # Panics
    ///
    /// When the operating system cannot provide random bytes.
    #[must_use]
    pub fn generate_hmac() -> Zeroizing<String> {
        Zeroizing::new(format!("whsec_{}", STANDARD.encode(random().as_slice())))
    }

    /// Generates an ed25519 secret: `whsk_`, the seed and its public key.
    ///
    /// # Panics
    ///
    /// When the operating system cannot provide random bytes.
    #[must_use]
    pub fn generate_ed25519() -> Zeroizing<String> {
        let pair = Zeroizing::new(SigningKey::from_bytes(&random()).to_keypair_bytes());
        Zeroizing::new(format!("whsk_{}", STANDARD.encode(pair.as_slice())))
    }
}

fn random() -> Zeroizing<[u8; 32]> {
    let mut bytes = Zeroizing::new([0; 32]);
    getrandom::fill(bytes.as_mut_slice()).expect("the operating system has random bytes");
    bytes
}

/// Normalizes an imported signing secret to a prefix followed by standard, padded base64. Input
/// without a prefix is treated as an HMAC secret.
///
/// ```
/// use postrider_webhook::canonical_secret;
/// let text = canonical_secret("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")?;
/// assert_eq!(*text, "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw");
/// # Ok::<(), postrider_webhook::InvalidSecret>(())
/// ```
///
/// # Errors
///
/// When the secret is not base64 or has the wrong length. Misspelled prefixes and passphrases are
/// also rejected, because other programs would derive a different key from them.
pub fn canonical_secret(text: &str) -> Result<Zeroizing<String>, InvalidSecret> {
    let canonical = canonical(text)?;
    SigningSecret::parse(&canonical)?;
    Ok(canonical)
}

impl VerifyingSecret {
    /// Parses a user-supplied secret or public key, normalizing it like [`canonical_secret`].
    ///
    /// # Errors
    ///
    /// When the input is a passphrase, has a misspelled prefix, or is rejected by
    /// [`VerifyingSecret::parse`] after normalization.
    pub fn read(text: &str) -> Result<Self, InvalidSecret> {
        Self::parse(&canonical(text)?)
    }
}

/// Normalizes the prefix, alphabet and padding of a secret.
fn canonical(text: &str) -> Result<Zeroizing<String>, InvalidSecret> {
    const PREFIXES: [&str; 3] = ["whsec_", "whsk_", "whpk_"];
    let text = text.trim();
    let (prefix, rest) = PREFIXES
        .into_iter()
        .find_map(|prefix| Some((prefix, text.strip_prefix(prefix)?)))
        .unwrap_or(("whsec_", text));

    let is_bare = rest.len() == text.len();
    if is_bare && rest.split(['-', '_']).all(is_word) {
        return Err(InvalidSecret(
            "looks like a passphrase; generate a random secret with `openssl rand -base64 32`",
        ));
    }
    let has_other_prefix =
        || rest.split_once('_').is_some_and(|(word, _)| word.len() > 2 && is_word(word));
    if PREFIXES.iter().any(|prefix| begins(rest, prefix)) || is_bare && has_other_prefix() {
        return Err(InvalidSecret(
            "must begin with a single lower-case prefix: whsec_, whpk_ or whsk_",
        ));
    }

    let mut normalized = Zeroizing::new(String::with_capacity(prefix.len() + rest.len() + 4));
    normalized.push_str(prefix);
    normalized.extend(rest.trim_end_matches('=').chars().map(|c| match c {
        '-' => '+',
        '_' => '/',
        c => c,
    }));
    while !(normalized.len() - prefix.len()).is_multiple_of(4) {
        normalized.push('=');
    }
    Ok(normalized)
}

/// Whether `text` begins with the word of `prefix` in any case. The separator is ignored, because
/// it may have been mistyped.
fn begins(text: &str, prefix: &str) -> bool {
    let start = text.as_bytes().get(..prefix.len() - 1);
    let word = &prefix[..prefix.len() - 1];
    start.is_some_and(|start| start.eq_ignore_ascii_case(word.as_bytes()))
}

/// Whether `part` looks like a word, optionally followed by digits. Random base64 practically never
/// consists only of such parts.
fn is_word(part: &str) -> bool {
    let letters = part.trim_end_matches(|c: char| c.is_ascii_digit());
    let tail = letters.get(1..).unwrap_or_default();
    !part.is_empty()
        && letters.bytes().all(|c| c.is_ascii_alphabetic())
        && (tail.bytes().all(|c| c.is_ascii_lowercase())
            || letters.bytes().all(|c| c.is_ascii_uppercase()))
}
