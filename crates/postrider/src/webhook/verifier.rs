//! Verifies a request as the receiver of an endpoint does, in any style.

use postrider_webhook::{Now, Refusal, Scheme, TOLERANCE_SECONDS, VerifyingSecret, verify};

use super::style::{self, StyleSettings};
use super::{SecretText, hmac};
use crate::fields::{Described, Description, STYLE, Values};
use crate::{Error, ErrorKind};

/// The three headers that a signature can concern: their names, or their values.
#[doc(hidden)]
#[derive(Debug, Clone, Copy)]
pub struct SignedHeaders<T> {
    /// The message's id.
    pub id: T,
    /// The time of signing.
    pub timestamp: T,
    /// The signatures.
    pub signature: T,
}

/// An endpoint's style and secret, on the side of its receiver.
#[doc(hidden)]
pub struct Verifier {
    names: SignedHeaders<String>,
    key: Option<Key>,
}

enum Key {
    /// For Standard Webhooks, and for Svix, which only names the headers differently.
    Standard(Box<VerifyingSecret>),
    Other {
        preset: &'static str,
        scheme: Scheme,
        secret: SecretText,
    },
}

impl Described for Verifier {
    const DESCRIPTION: &'static Description = &STYLE;
}

impl Verifier {
    /// Takes the settings of a style. Without a secret, it only knows the names of the headers.
    pub fn new(settings: &Values, secret: Option<&str>) -> Result<Self, Error> {
        style::check_preset(settings)?;
        let values = &StyleSettings::of(settings).with_defaults();

        let name = |key, standard: &str| -> Result<String, Error> {
            let name = hmac::header_name(values, key)?;
            Ok(name.map_or_else(|| standard.to_owned(), |name| name.to_string()))
        };
        let names = SignedHeaders {
            id: name("id_header", "webhook-id")?,
            timestamp: name("timestamp_header", "webhook-timestamp")?,
            signature: name("signature_header", "webhook-signature")?,
        };

        Ok(Self { names, key: secret.map(|secret| Key::new(values, secret)).transpose()? })
    }

    /// Returns the names of the headers, in lower case.
    #[must_use]
    pub fn names(&self) -> &SignedHeaders<String> {
        &self.names
    }

    /// Returns whether the signature covers each header, so that its value is needed.
    #[must_use]
    pub fn needs(&self) -> SignedHeaders<bool> {
        let (id, timestamp) = match &self.key {
            Some(Key::Other { scheme: Scheme::Hmac(scheme), .. }) => {
                (false, scheme.timestamp_header.is_some())
            }
            Some(Key::Other { .. }) => (false, false),
            _ => (true, true),
        };
        SignedHeaders { id, timestamp, signature: true }
    }

    /// Returns the signature version or the preset of the valid signature, or `None` without a
    /// secret.
    #[must_use]
    pub fn verify(
        &self,
        headers: SignedHeaders<&str>,
        body: &[u8],
        now: Now,
    ) -> Option<Result<&'static str, Refusal>> {
        let SignedHeaders { id, timestamp, signature } = headers;
        let (preset, scheme, secret) = match self.key.as_ref()? {
            Key::Other { preset, scheme, secret } => (*preset, scheme, secret),
            Key::Standard(secret) => {
                let secrets = std::slice::from_ref(&**secret);
                let verified = verify(secrets, id, timestamp, signature, body, now);
                return Some(verified.map(|verified| verified.version));
            }
        };

        let header = |name: &str| {
            let value = if name == self.names.timestamp { timestamp } else { signature };
            Some(value).filter(|value| !value.is_empty())
        };
        let check = |body, now| scheme.verify(&[&secret.0], &header, body, now, TOLERANCE_SECONDS);
        let without_newline = body.strip_suffix(b"\r\n").or_else(|| body.strip_suffix(b"\n"));

        Some(check(body, now).map(|()| preset).map_err(|refusal| match without_newline {
            Some(trimmed) if check(trimmed, Now::AnyTime).is_ok() => Refusal::TrailingNewline,
            _ => refusal,
        }))
    }
}

impl Key {
    fn new(values: &Values, secret: &str) -> Result<Self, Error> {
        let (preset, scheme) = match values.text("preset") {
            "stripe" => ("stripe", Scheme::Stripe),
            "github" => ("github", Scheme::Hmac(hmac::scheme(values)?)),
            "hmac" => ("hmac", Scheme::Hmac(hmac::scheme(values)?)),
            preset => return Ok(Self::Standard(Box::new(standard_secret(preset, secret)?))),
        };

        let secret = SecretText::read(secret, preset)?;
        // Refuses an empty secret.
        secret.key()?;
        Ok(Self::Other { preset, scheme, secret })
    }
}

fn standard_secret(preset: &str, secret: &str) -> Result<VerifyingSecret, Error> {
    match VerifyingSecret::read(secret) {
        Ok(secret) => Ok(secret),
        Err(_) if preset == "svix" => Ok(SecretText::read(secret, preset)?.key()?.verifying()),
        Err(problem) => Err(Error::new(ErrorKind::Invalid, problem.to_string()).with_hint(
            "expected whsec_ (v1) or whpk_ (v1a), followed by base64; for a secret in another \
             sender's form, give the endpoint's --preset",
        )),
    }
}
