//! The ways in which senders sign their webhooks.
//!
//! The signature is checked before the time, so only an authentic request is reported as too old.

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD, URL_SAFE_NO_PAD};
use hmac::{Hmac, KeyInit, Mac};
use subtle::ConstantTimeEq as _;

use crate::verify::{check_time, seconds};
use crate::{InvalidSecret, Now, Refusal, VerifyingSecret, verify};

/// The longest header with signatures. Each signature in it costs a pass over the body.
const SIGNATURES_BYTES_MAX: usize = 1024;
/// A larger timestamp is in milliseconds. As seconds it would be after the year 5000.
const SECONDS_MAX: u64 = 100_000_000_000;

/// Returns the value of a request's header, given its name in lowercase.
type Header<'a> = dyn Fn(&str) -> Option<&'a str> + 'a;

/// How a sender signs.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Scheme {
    /// Standard Webhooks, with headers that begin with `webhook-` or `svix-`.
    Standard,
    /// A timestamp and signatures in the header `Stripe-Signature`.
    Stripe,
    /// One HMAC in a header, in hex or base64.
    Hmac(HmacScheme),
}

/// Where a sender puts its HMAC, and what that covers.
#[derive(Debug, Clone)]
pub struct HmacScheme {
    /// The header with the signature.
    pub header: String,
    /// The text before the signature, such as `sha256=`.
    pub prefix: String,
    /// The hash function.
    pub algorithm: Algorithm,
    /// The header with the Unix time in seconds or milliseconds, if the sender signs one.
    pub timestamp_header: Option<String>,
    /// What is signed, with `{body}` and `{timestamp}` standing for those.
    pub content: String,
}

/// The hash function of an HMAC.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Algorithm {
    /// SHA-1.
    Sha1,
    /// SHA-256.
    Sha256,
    /// SHA-512.
    Sha512,
}

/// How an HMAC is written in its header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Encoding {
    /// Hexadecimal, in lower case.
    Hex,
    /// Standard base64, with padding.
    Base64,
}

impl Scheme {
    /// Checks that a secret has the form that the sender uses.
    ///
    /// # Errors
    ///
    /// When it is empty or has another form.
    pub fn check_secret(&self, secret: &str) -> Result<(), InvalidSecret> {
        match self {
            _ if secret.is_empty() => Err(InvalidSecret("is empty")),
            Self::Standard => VerifyingSecret::of_sender(secret).map(drop),
            Self::Stripe if !secret.starts_with("whsec_") => {
                Err(InvalidSecret("expected the signing secret, which begins with whsec_"))
            }
            _ => Ok(()),
        }
    }

    /// Verifies a request with any of `secrets`. A signed time may be `tolerance` seconds off.
    ///
    /// # Errors
    ///
    /// [`Refusal`] with the reason.
    pub fn verify(
        &self,
        secrets: &[&str],
        header: &Header<'_>,
        body: &[u8],
        now: Now,
        tolerance: u64,
    ) -> Result<(), Refusal> {
        let signed_at = match self {
            Self::Standard => Some(standard(secrets, header, body)?),
            Self::Stripe => Some(stripe(secrets, signatures(header("stripe-signature"))?, body)?),
            Self::Hmac(scheme) => scheme.verify(secrets, header, body)?,
        };
        signed_at.map_or(Ok(()), |at| check_time(at, now, tolerance))
    }
}

fn in_seconds(timestamp: u64) -> u64 {
    if timestamp > SECONDS_MAX { timestamp / 1000 } else { timestamp }
}

fn signatures(header: Option<&str>) -> Result<&str, Refusal> {
    let text = header.ok_or(Refusal::NoSignature)?;
    if text.len() > SIGNATURES_BYTES_MAX { Err(Refusal::Mismatch) } else { Ok(text) }
}

fn standard(secrets: &[&str], header: &Header<'_>, body: &[u8]) -> Result<u64, Refusal> {
    let part =
        |name| header(&format!("webhook-{name}")).or_else(|| header(&format!("svix-{name}")));
    let secrets = Vec::from_iter(secrets.iter().flat_map(|text| VerifyingSecret::of_sender(text)));
    let id = part("id").unwrap_or_default();
    let timestamp = part("timestamp").unwrap_or_default();

    verify(&secrets, id, timestamp, signatures(part("signature"))?, body, Now::AnyTime)?;
    seconds(timestamp)
}

fn stripe(secrets: &[&str], header: &str, body: &[u8]) -> Result<u64, Refusal> {
    let items = |prefix| header.split(',').filter_map(move |item| item.trim().strip_prefix(prefix));
    let timestamp = items("t=").next().unwrap_or_default();
    let at = in_seconds(seconds(timestamp)?);
    let given = Vec::from_iter(items("v1=").flat_map(hex::decode));
    Algorithm::Sha256.check(secrets, &[timestamp.as_bytes(), b".", body], &given).map(|()| at)
}

/// Returns the value of a header in Stripe's style, with a signature for each secret. The key is a
/// secret's whole text, including any `whsec_`.
#[must_use]
pub fn stripe_signature(secrets: &[&str], timestamp: &str, body: &[u8]) -> String {
    secrets.iter().fold(format!("t={timestamp}"), |header, secret| {
        let signature = Algorithm::Sha256.sign(secret, &[timestamp.as_bytes(), b".", body]);
        header + ",v1=" + &hex::encode(signature)
    })
}

impl HmacScheme {
    /// Returns the value of the header with the signature. The key is the secret's whole text.
    #[must_use]
    pub fn sign(&self, secret: &str, timestamp: &str, body: &[u8], encoding: Encoding) -> String {
        let [before, after] = self.around_body(timestamp);
        let signature = self.algorithm.sign(secret, &[before.as_bytes(), body, after.as_bytes()]);
        let encoded = match encoding {
            Encoding::Hex => hex::encode(signature),
            Encoding::Base64 => STANDARD.encode(signature),
        };
        format!("{}{encoded}", self.prefix)
    }

    /// Returns the signed text before the body, and that after it.
    fn around_body(&self, timestamp: &str) -> [String; 2] {
        let (before, after) = self.content.split_once("{body}").unwrap_or((&self.content, ""));
        [before, after].map(|text| text.replace("{timestamp}", timestamp))
    }

    fn verify(
        &self,
        secrets: &[&str],
        header: &Header<'_>,
        body: &[u8],
    ) -> Result<Option<u64>, Refusal> {
        let text = signatures(header(&self.header))?;
        let text = text.strip_prefix(&self.prefix).ok_or(Refusal::Mismatch)?.trim_end_matches('=');
        let in_base64 = [STANDARD_NO_PAD.decode(text), URL_SAFE_NO_PAD.decode(text)];
        let given = Vec::from_iter(in_base64.into_iter().flatten().chain(hex::decode(text)));

        let timestamp = self.timestamp_header.as_ref().map(|name| header(name).unwrap_or_default());
        let at = timestamp.map(seconds).transpose()?;

        let [before, after] = self.around_body(timestamp.unwrap_or_default());
        self.algorithm.check(secrets, &[before.as_bytes(), body, after.as_bytes()], &given)?;
        Ok(at.map(in_seconds))
    }
}

impl Algorithm {
    /// Succeeds if one of the `given` signatures is that of `parts` under one of the secrets.
    fn check(self, secrets: &[&str], parts: &[&[u8]], given: &[Vec<u8>]) -> Result<(), Refusal> {
        let is_given = |right: Vec<u8>| given.iter().any(|given| right.ct_eq(given).into());
        let mut right = secrets.iter().map(|secret| self.sign(secret, parts));
        if right.any(is_given) { Ok(()) } else { Err(Refusal::Mismatch) }
    }

    fn sign(self, secret: &str, parts: &[&[u8]]) -> Vec<u8> {
        match self {
            Self::Sha1 => sign::<Hmac<sha1::Sha1>>(secret, parts),
            Self::Sha256 => sign::<Hmac<sha2::Sha256>>(secret, parts),
            Self::Sha512 => sign::<Hmac<sha2::Sha512>>(secret, parts),
        }
    }
}

fn sign<M: Mac + KeyInit>(secret: &str, parts: &[&[u8]]) -> Vec<u8> {
    let mut mac = M::new_from_slice(secret.as_bytes()).expect("HMAC takes a key of any length");
    parts.iter().for_each(|part| mac.update(part));
    mac.finalize().into_bytes().to_vec()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fuzzed_stripe_headers_verify_only_with_the_signed_time_and_version() {
        let right = hex::encode(sign::<Hmac<sha2::Sha256>>("key", &[b"1000.{}"]));
        let valid = format!("t=1000,v1=00,v1={right}");
        let downgraded = format!("t=1000,v0={right}");
        postrider_fuzz::text(&[&valid, &downgraded], &|text| match stripe(
            &["old", "key"],
            text,
            b"{}",
        ) {
            Ok(at) => assert!(at == 1000 && text.to_lowercase().contains(&format!("v1={right}"))),
            Err(_) => assert_ne!(text, valid),
        });
    }
}
