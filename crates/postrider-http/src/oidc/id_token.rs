//! Validates an ID token, following OpenID Connect Core, section 3.1.3.7.
//!
//! Invariant: keys come only from the provider's key set, never from the token's header.

use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::jwk::{Jwk, KeyAlgorithm, PublicKeyUse};
use jsonwebtoken::{AlgorithmFamily, DecodingKey, Header, Validation};
use serde_json::Value;

use super::failure::Failure;
use super::signature::{self, ALGORITHMS};

/// How far the clocks of the provider and this server may differ, in seconds.
const LEEWAY_S: u64 = 60;
/// The most keys that are read from a key set.
const KEYS_MAX: usize = 100;

/// The provider's signing keys.
pub(super) struct KeySet(Vec<Key>);

struct Key {
    id: Option<String>,
    algorithm: Option<KeyAlgorithm>,
    key: DecodingKey,
}

impl Key {
    /// Returns `None` for anything but a public key for signatures.
    fn read(key: Value) -> Option<Self> {
        let jwk: Jwk = serde_json::from_value(key).ok()?;
        let key = DecodingKey::from_jwk(&jwk).ok()?;
        let signs = matches!(jwk.common.public_key_use, None | Some(PublicKeyUse::Signature));
        let id = jwk.common.key_id;
        let algorithm = jwk.common.key_algorithm;
        (signs && key.family() != AlgorithmFamily::Hmac).then_some(Self { id, algorithm, key })
    }

    fn fits(&self, header: &Header) -> bool {
        self.key.family() == header.alg.family()
            && self.algorithm.is_none_or(|algorithm| algorithm == header.alg.into())
            && (header.kid.is_none() || self.id.is_none() || header.kid == self.id)
    }
}

/// What the token must say.
pub(super) struct Expected<'a> {
    pub(super) issuer: &'a str,
    pub(super) client_id: &'a str,
    pub(super) nonce: &'a str,
}

impl KeySet {
    /// Keeps the usable ones among the keys of a JWK set.
    pub(super) fn read(keys: Vec<Value>) -> Self {
        Self(keys.into_iter().filter_map(Key::read).take(KEYS_MAX).collect())
    }

    pub(super) fn count(&self) -> usize {
        self.0.len()
    }

    /// Returns the claims of a valid token, or `None` if none of these keys signed it.
    pub(super) fn validate(
        &self,
        token: &str,
        expected: &Expected<'_>,
    ) -> Result<Option<Value>, Failure> {
        signature::install();
        let header = jsonwebtoken::decode_header(token).ok();
        let Some(header) = header.filter(|header| signature::is_accepted(header.alg)) else {
            let check = format!("the ID token is not signed with one of {ALGORITHMS}");
            return Err(Failure::Invalid(check));
        };

        let mut validation = Validation::new(header.alg);
        validation.leeway = LEEWAY_S;
        validation.validate_nbf = true;
        validation.set_required_spec_claims(&["iss", "sub", "aud", "exp"]);
        validation.set_issuer(&[expected.issuer]);
        validation.set_audience(&[expected.client_id]);

        for key in self.0.iter().filter(|key| key.fits(&header)) {
            match jsonwebtoken::decode::<Value>(token, &key.key, &validation) {
                Ok(token) => return check(&token.claims, expected).map(|()| Some(token.claims)),
                Err(error) if matches!(error.kind(), ErrorKind::InvalidSignature) => {}
                Err(error) => return Err(explain(error.kind())),
            }
        }
        Ok(None)
    }
}

const OTHER_ISSUER: &str = "comes from another issuer";
const OTHER_CLIENT: &str = "was issued to another client";
const NOT_YET: &str = "is not valid yet; the clock of the server or the provider is wrong";

fn rejected(problem: &str) -> Failure {
    Failure::Invalid(format!("the ID token {problem}"))
}

fn explain(error: &ErrorKind) -> Failure {
    match error {
        ErrorKind::InvalidIssuer => rejected(OTHER_ISSUER),
        ErrorKind::InvalidAudience => rejected(OTHER_CLIENT),
        ErrorKind::ImmatureSignature => rejected(NOT_YET),
        ErrorKind::ExpiredSignature => {
            rejected("has expired; the clock of the server or the provider may be wrong")
        }
        ErrorKind::MissingRequiredClaim(claim) | ErrorKind::InvalidClaimFormat(claim) => {
            rejected(&format!("has no valid `{claim}` claim"))
        }
        _ => rejected("is malformed"),
    }
}

/// Applies the rules that OpenID Connect adds to those of a JWT.
fn check(claims: &Value, expected: &Expected<'_>) -> Result<(), Failure> {
    // `jsonwebtoken` also accepts a list of issuers.
    if claims["iss"] != expected.issuer {
        return Err(rejected(OTHER_ISSUER));
    }

    let is_shared = claims["aud"].as_array().is_some_and(|audiences| audiences.len() > 1);
    if (is_shared || !claims["azp"].is_null()) && claims["azp"] != expected.client_id {
        return Err(rejected(OTHER_CLIENT));
    }

    if claims["nonce"] != expected.nonce {
        return Err(rejected("belongs to another sign-in"));
    }
    if claims["sub"] == "" {
        return Err(rejected("has no valid `sub` claim"));
    }

    match claims["iat"].as_f64() {
        None => Err(rejected("has no valid `iat` claim")),
        Some(at) if at > (jsonwebtoken::get_current_timestamp() + LEEWAY_S) as f64 => {
            Err(rejected(NOT_YET))
        }
        Some(_) => Ok(()),
    }
}
