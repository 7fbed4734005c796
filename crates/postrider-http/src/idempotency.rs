//! The `Idempotency-Key` header, which makes requests safe to retry.
//!
//! Returns 400 for a key that is empty or longer than 255 bytes. Invariants: a key is scoped to one
//! caller and one operation; a retry must match the original request byte for byte.

use std::collections::BTreeMap;

use axum::extract::{FromRequest, FromRequestParts, Request};
use axum::http::HeaderMap;
use axum::http::request::Parts;
use postrider::Uuid;
use postrider::admin::RequestKey;
use postrider::{Headers, TraceContext};
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;
use sha2::{Digest as _, Sha256};

use super::hashing::{Keys, Purpose};
use super::operation::Operation;
use super::{Problem, Web, input};

/// The header.
const HEADER: &str = "idempotency-key";
/// The longest key.
pub(crate) const KEY_BYTES_MAX: usize = 255;

/// A JSON body with an optional idempotency key.
pub(crate) struct IdempotentBody<T> {
    pub(crate) body: T,
    pub(crate) idempotency: Idempotency,
}

/// A request's idempotency key, if any, and a hash of its body, or of its path if it has no body.
pub(crate) struct Idempotency {
    key: Option<String>,
    request: [u8; 32],
}

/// Names the owner of idempotency keys, in the main or a listed database. The token's id tells
/// tokens of one name apart.
pub(crate) fn owner(name: &str, token_id: i32, listed: Option<&str>) -> String {
    // Names cannot contain a newline, so the separator is unambiguous.
    match listed {
        Some(database) => format!("{name}\n{token_id} in {database}"),
        None => format!("{name}\n{token_id}"),
    }
}

fn key_in(headers: &HeaderMap) -> Result<Option<String>, Problem> {
    let key = headers.get(HEADER).map(|key| key.to_str().unwrap_or_default().to_owned());
    if key.as_ref().is_none_or(|key| (1..=KEY_BYTES_MAX).contains(&key.len())) {
        return Ok(key);
    }
    Err(Problem::invalid(HEADER, "idempotency-key: must be 1 to 255 ASCII characters"))
}

impl FromRequestParts<Web> for Idempotency {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &Web) -> Result<Self, Problem> {
        let request = Sha256::digest(parts.uri.path()).into();
        Ok(Self { key: key_in(&parts.headers)?, request })
    }
}

impl<T: DeserializeOwned> FromRequest<Web> for IdempotentBody<T> {
    type Rejection = Problem;

    async fn from_request(request: Request, _: &Web) -> Result<Self, Problem> {
        let key = key_in(request.headers())?;
        let operation = Operation::of(request.extensions());
        let bytes = input::read(request).await?;

        let untraced = key.as_ref().and_then(|_| without_trace(&bytes));
        let request = Sha256::digest(untraced.as_deref().unwrap_or(&bytes)).into();
        let body = input::parse(&bytes, operation)?;
        Ok(Self { body, idempotency: Idempotency { key, request } })
    }
}

/// Removes the trace from the headers in a body, because a repeated request has a new span. Returns
/// `None` if there is no trace, or the body is no object.
fn without_trace(body: &[u8]) -> Option<Vec<u8>> {
    let mut fields: BTreeMap<String, &RawValue> = serde_json::from_slice(body).ok()?;
    let mut headers: Headers = serde_json::from_str(fields.remove("headers")?.get()).ok()?;
    headers.remove(TraceContext::HEADER)?;
    headers.remove(TraceContext::STATE_HEADER);
    serde_json::to_vec(&(fields, headers)).ok()
}

impl Idempotency {
    /// Stands for any request with this key, to find what it has created.
    pub(crate) fn of(key: &str) -> Self {
        Self { key: Some(key.to_owned()), request: [0; 32] }
    }

    /// Returns the key in its stored form, scoped to `caller` and `operation`.
    pub(super) fn key(&self, keys: &Keys, caller: &str, operation: &str) -> Option<RequestKey> {
        let key = self.key.as_deref()?;
        // Names cannot contain a newline, so the separator is unambiguous.
        let hash = keys.hash(Purpose::Request, &format!("{caller}\n{operation}\n{key}"));
        Some(RequestKey { hash, request: self.request })
    }

    /// Returns whether the request has a key.
    pub(crate) fn has_key(&self) -> bool {
        self.key.is_some()
    }

    /// Derives event ids from the key, if there is one. The database deduplicates events by id.
    pub(super) fn event_ids(&self, keys: &Keys, caller: &str, events: usize) -> Vec<Uuid> {
        let id = |index| {
            let key = self.key(keys, caller, &format!("event {index}"))?;
            let (first, _) = key.hash.split_first_chunk::<16>()?;
            Some(uuid::Builder::from_custom_bytes(*first).into_uuid())
        };
        (0..events).filter_map(id).collect()
    }
}
