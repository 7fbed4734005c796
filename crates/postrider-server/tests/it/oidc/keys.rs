//! The provider's signing keys. Tokens are put together by hand, not by the library under test.

use std::sync::LazyLock;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::rand::SystemRandom;
use ring::signature::{
    self, EcdsaKeyPair, Ed25519KeyPair, KeyPair as _, RsaEncoding, RsaKeyPair,
    RsaPublicKeyComponents,
};
use serde_json::{Value, json};

pub(super) fn encode(bytes: impl AsRef<[u8]>) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}

/// `ring` cannot generate RSA keys.
static RSA: LazyLock<RsaKeyPair> = LazyLock::new(|| {
    let arguments = "genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:2048 -outform DER".split(' ');
    let der = std::process::Command::new("openssl").args(arguments).output().unwrap().stdout;
    RsaKeyPair::from_der(&der).or_else(|_| RsaKeyPair::from_pkcs8(&der)).unwrap()
});

enum Pair {
    Rsa(&'static dyn RsaEncoding),
    Ecdsa(EcdsaKeyPair),
    Ed(Ed25519KeyPair),
    Hmac(ring::hmac::Key),
}

pub(super) struct Key {
    algorithm: &'static str,
    id: String,
    pair: Pair,
}

impl Key {
    /// A key for HS256 is the client secret.
    pub(super) fn generate(algorithm: &'static str, id: &str) -> Self {
        let random = SystemRandom::new();
        let ecdsa = |scheme| {
            let der = EcdsaKeyPair::generate_pkcs8(scheme, &random).unwrap();
            Pair::Ecdsa(EcdsaKeyPair::from_pkcs8(scheme, der.as_ref(), &random).unwrap())
        };
        let secret = super::provider::SECRET.as_bytes();
        let pair = match algorithm {
            "RS256" => Pair::Rsa(&signature::RSA_PKCS1_SHA256),
            "RS384" => Pair::Rsa(&signature::RSA_PKCS1_SHA384),
            "RS512" => Pair::Rsa(&signature::RSA_PKCS1_SHA512),
            "PS256" => Pair::Rsa(&signature::RSA_PSS_SHA256),
            "PS384" => Pair::Rsa(&signature::RSA_PSS_SHA384),
            "PS512" => Pair::Rsa(&signature::RSA_PSS_SHA512),
            "ES256" => ecdsa(&signature::ECDSA_P256_SHA256_FIXED_SIGNING),
            "ES384" => ecdsa(&signature::ECDSA_P384_SHA384_FIXED_SIGNING),
            "EdDSA" => {
                let der = Ed25519KeyPair::generate_pkcs8(&random).unwrap();
                Pair::Ed(Ed25519KeyPair::from_pkcs8(der.as_ref()).unwrap())
            }
            _ => Pair::Hmac(ring::hmac::Key::new(ring::hmac::HMAC_SHA256, secret)),
        };
        Self { algorithm, id: id.to_owned(), pair }
    }

    pub(super) fn header(&self) -> Value {
        json!({ "alg": self.algorithm, "kid": self.id })
    }

    pub(super) fn jwk(&self) -> Value {
        let mut jwk = match &self.pair {
            Pair::Rsa(_) => {
                let RsaPublicKeyComponents::<Vec<u8>> { n, e } = RSA.public().into();
                json!({ "kty": "RSA", "n": encode(n), "e": encode(e) })
            }
            Pair::Ecdsa(pair) => {
                let point = &pair.public_key().as_ref()[1..];
                let (x, y) = point.split_at(point.len() / 2);
                let curve = self.algorithm.replace("ES", "P-");
                json!({ "kty": "EC", "crv": curve, "x": encode(x), "y": encode(y) })
            }
            Pair::Ed(pair) => {
                json!({ "kty": "OKP", "crv": "Ed25519", "x": encode(pair.public_key()) })
            }
            Pair::Hmac(_) => json!({ "kty": "oct", "k": encode(super::provider::SECRET) }),
        };
        jwk["kid"] = json!(self.id);
        jwk["alg"] = json!(self.algorithm);
        jwk["use"] = json!("sig");
        jwk
    }

    pub(super) fn sign(&self, header: &Value, claims: &Value) -> String {
        let message = format!("{}.{}", encode(header.to_string()), encode(claims.to_string()));
        let bytes = message.as_bytes();
        let random = SystemRandom::new();
        let signature = match &self.pair {
            _ if header["alg"] == "none" => String::new(),
            Pair::Rsa(padding) => {
                let mut signature = vec![0; RSA.public().modulus_len()];
                RSA.sign(*padding, &random, bytes, &mut signature).unwrap();
                encode(signature)
            }
            Pair::Ecdsa(pair) => encode(pair.sign(&random, bytes).unwrap()),
            Pair::Ed(pair) => encode(pair.sign(bytes)),
            Pair::Hmac(key) => encode(ring::hmac::sign(key, bytes)),
        };
        format!("{message}.{signature}")
    }
}
