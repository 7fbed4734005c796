//! An endpoint's signing secret as text, and the forms that each preset accepts.

use std::fmt;

use postrider_webhook::{InvalidSecret, Scheme, SigningSecret, canonical_secret};
use zeroize::Zeroizing;

use super::refused;
use crate::{Error, ErrorKind};

/// A secret as it is stored. Most presets use this text as their key.
#[derive(PartialEq, Eq)]
pub(crate) struct SecretText(pub(crate) Zeroizing<String>);

impl SecretText {
    /// Validates a given secret for an endpoint with this preset, which is empty for none.
    pub(crate) fn read(text: &str, preset: &str) -> Result<Self, Error> {
        let stored = match preset {
            "" => canonical_secret(text),
            // Svix also has longer keys than Standard Webhooks allows.
            "svix" => canonical_secret(text).or_else(|problem| {
                let prefixed = format!("whsec_{}", text.strip_prefix("whsec_").unwrap_or(text));
                let prefixed = Zeroizing::new(prefixed);
                Scheme::Standard.check_secret(&prefixed).map_err(|_| problem)?;
                Ok(prefixed)
            }),
            _ => Ok(Zeroizing::new(text.to_owned())),
        };
        stored.map(Self).map_err(invalid)
    }

    /// Checks that an endpoint with this preset could have been given the secret as it is.
    pub(crate) fn check_fit(&self, preset: &str) -> Result<(), Error> {
        if Self::read(&self.0, preset).is_ok_and(|read| read == *self) {
            return Ok(());
        }

        Err(refused("preset", "is needed while a secret in its form signs")
            .with_hint("rotate the secret, and change the preset when the overlap has ended"))
    }

    /// Returns the key for the signature of Standard Webhooks.
    pub(crate) fn key(&self) -> Result<SigningSecret, Error> {
        SigningSecret::of_sender(&self.0).map_err(invalid)
    }
}

fn invalid(problem: InvalidSecret) -> Error {
    Error::new(ErrorKind::Invalid, problem.to_string()).with_field("secret")
}

impl fmt::Debug for SecretText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SecretText(…)")
    }
}
