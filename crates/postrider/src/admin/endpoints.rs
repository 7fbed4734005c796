//! Endpoints: create, inspect, update, rotate secrets, test, disable, delete.
//!
//! Settings are validated before anything is stored. A tenant's handle never reads or changes
//! another tenant's endpoints, and reports them as [`ErrorKind::NotFound`]. A secret is shown once.

mod import;
mod values;

use std::collections::BTreeMap;
use std::time::Duration;

use postrider_webhook::SigningSecret;
use serde::Serialize;
use serde_json::json;
use time::OffsetDateTime;
use uuid::Uuid;

pub use import::{EndpointImport, ImportOutcome};

use super::Admin;
use crate::fields::limits::{REASON_BYTES_MAX, SECRET_BYTES_MAX, check_length};
use crate::fields::{ENDPOINT_UPDATE, Values};
use crate::model::page::{Page, check_limit};
use crate::model::request_key::RequestKey;
use crate::store::{SecretPut, Store};
use crate::webhook::{
    Content, Endpoint, EndpointSettings, SecretText, Signing, Webhooks, for_tenant, refused,
};
use crate::{Error, ErrorKind, MasterKeys};

/// The maximum time for which requests are signed with both the old and the new secret.
const OVERLAP_MAX: Duration = Duration::from_secs(30 * 24 * 60 * 60);
/// The type of the message that a test sends.
const TEST_TYPE: &str = "postrider.endpoint.test";

/// The endpoints of all tenants, or of one. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Endpoints {
    pub(super) admin: Admin,
    pub(super) webhooks: Webhooks,
    pub(super) tenant: Option<String>,
    /// For a handle of the portal, how many endpoints the tenant may create through it.
    of_portal_max: Option<i64>,
}

/// A new endpoint with its secret, which is never shown again.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct EndpointCreated {
    /// The endpoint.
    #[serde(flatten)]
    pub endpoint: Endpoint,
    /// The receiver's verification key: the secret, or the public key for ed25519.
    pub secret: String,
}

/// The result of creating an endpoint with an idempotency key.
#[derive(Debug, Clone)]
pub enum EndpointMade {
    /// This request created the endpoint.
    Now(EndpointCreated),
    /// An identical earlier request created the endpoint; its secret is not shown again.
    Before(Endpoint),
}

/// The result of sending a test message.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TestSent {
    /// Whether the receiver accepted the message.
    pub delivered: bool,
    /// The status code, if there was a response.
    pub status: Option<u16>,
    /// The reason there was no response.
    pub failure: Option<String>,
    /// The request and the response.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub report: Option<Box<serde_json::value::RawValue>>,
}

impl Admin {
    /// Returns a handle for the endpoints of all tenants. `webhooks` provides the HTTP client and
    /// the keys that encrypt secrets.
    #[must_use]
    pub fn endpoints(&self, webhooks: &Webhooks) -> Endpoints {
        let admin = self.clone();
        let webhooks = webhooks.clone();
        Endpoints { admin, webhooks, tenant: None, of_portal_max: None }
    }
}

impl Endpoints {
    /// Returns a handle that sees only one tenant's endpoints. A handle that is already restricted
    /// keeps its original tenant.
    #[must_use]
    pub fn of_tenant(&self, tenant: impl Into<String>) -> Self {
        let tenant = self.tenant.clone().unwrap_or_else(|| tenant.into());
        Self { tenant: Some(tenant), ..self.clone() }
    }

    /// Returns a handle for the portal, through which a tenant can create up to `most` endpoints.
    /// Endpoints created outside the portal do not count. The handle omits the operator's
    /// description of an endpoint, the note on why it was disabled, and internal errors.
    #[must_use]
    pub fn of_portal(&self, most: i64) -> Self {
        Self { of_portal_max: Some(most), ..self.clone() }
    }

    /// Returns whether this handle serves the portal.
    pub(super) fn is_portal(&self) -> bool {
        self.of_portal_max.is_some()
    }

    /// Returns the master keys, provided that they are the ones in use.
    async fn master_keys(&self) -> Result<&MasterKeys, Error> {
        let hide = |error| self.without_key_details(error);
        let keys = self.webhooks.keys().map_err(hide)?;
        self.admin.store.check_master_key(keys).await.map_err(hide)?;
        Ok(keys)
    }

    /// In the portal, logs an error about master keys and replaces it with one for the tenant.
    fn without_key_details(&self, error: Error) -> Error {
        if !self.is_portal() || error.field() != Some("master_key") {
            return error;
        }
        tracing::error!(%error, hint = error.hint(), "a portal request failed");
        let message = "the endpoint's secrets are unavailable; contact support";
        Error::new(error.kind(), message).with_field("master_key")
    }

    /// Returns a store that audits a change to an endpoint.
    pub(super) fn acting(&self, action: &'static str, id: i64) -> Store {
        self.admin.store.acting(action, format_args!("endpoint/{id}"))
    }

    /// Returns whether a tenant's data is visible to this handle.
    pub(super) fn may_see(&self, tenant: &str) -> bool {
        self.tenant.as_deref().is_none_or(|own| own == tenant)
    }

    /// Creates an endpoint for `tenant`, generating a secret unless one is given. The endpoint
    /// receives the events that are fanned out from then on.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for an invalid value, a blocked URL, or a receiver that does not
    /// consent; [`ErrorKind::Configuration`] without the master key that is in use.
    pub async fn create(
        &self,
        tenant: &str,
        settings: &EndpointSettings,
        signing: Signing,
        secret: Option<&str>,
    ) -> Result<EndpointCreated, Error> {
        self.create_from(&new_values(tenant, settings, signing, secret), None).await
    }

    /// Creates an endpoint from a plan file. `file` has the name of the file and the endpoint's
    /// name within it, by which a later apply finds the endpoint.
    ///
    /// # Errors
    /// See [`Endpoints::create`]; also [`ErrorKind::Conflict`] when the file already created it.
    pub async fn create_applied(
        &self,
        file: (&str, &str),
        tenant: &str,
        settings: &EndpointSettings,
        signing: Signing,
        secret: Option<&str>,
    ) -> Result<EndpointCreated, Error> {
        self.create_from(&new_values(tenant, settings, signing, secret), Some(file)).await
    }

    /// Creates an endpoint like [`Endpoints::create`], with an idempotency key. Repeating the
    /// request within a day returns the existing endpoint, without its secret.
    ///
    /// # Errors
    /// See [`Endpoints::create`]; also [`ErrorKind::Conflict`] when the key was used for another
    /// request.
    pub async fn create_once(
        &self,
        tenant: &str,
        settings: &EndpointSettings,
        signing: Signing,
        secret: Option<&str>,
        key: &RequestKey,
    ) -> Result<EndpointMade, Error> {
        self.create_once_from(&new_values(tenant, settings, signing, secret), Some(key)).await
    }

    /// Returns a page of endpoints, newest first; `before` is [`Page::next`] of the previous page.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range.
    pub async fn list(&self, before: Option<i64>, limit: i64) -> Result<Page<Endpoint>, Error> {
        check_limit(limit)?;
        let items = self.read(None, before, limit + 1).await?;
        Ok(Page::new(items, limit, |endpoint| endpoint.id))
    }

    /// Returns one endpoint.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the endpoint does not exist.
    pub async fn get(&self, id: i64) -> Result<Endpoint, Error> {
        let found = self.read(Some(id), None, 1).await?;
        found.into_iter().next().ok_or_else(|| not_found(id))
    }

    /// Reads endpoints as this handle may see them.
    async fn read(
        &self,
        id: Option<i64>,
        before: Option<i64>,
        limit: i64,
    ) -> Result<Vec<Endpoint>, Error> {
        let mut found =
            self.admin.store.endpoints(self.tenant.as_deref(), id, before, limit).await?;
        if self.is_portal() {
            for endpoint in &mut found {
                endpoint.description.clear();
                for_tenant::error(&mut endpoint.last_error);
                for_tenant::disabled_reason(&mut endpoint.disabled_reason);
            }
        }
        Ok(found)
    }

    /// Updates an endpoint. `change` receives the current settings, including header values.
    /// Waiting deliveries go to the new URL. Concurrent changes to other fields are preserved, and
    /// the receiver's rate limit still applies.
    ///
    /// # Errors
    /// See [`Endpoints::create`]; also [`ErrorKind::NotFound`] when the endpoint does not exist.
    pub async fn update(
        &self,
        id: i64,
        change: impl FnOnce(&mut EndpointSettings) + Send,
    ) -> Result<Endpoint, Error> {
        let before = self.settings(&self.get(id).await?).await?;
        let mut after = before.clone();
        change(&mut after);
        self.patch(id, &after.values().changed_from(&before.values())).await
    }

    /// Updates an endpoint like [`Endpoints::update`], for a caller who may not read header values.
    /// `change` receives no headers; `headers` replaces all of them, and `None` keeps them.
    ///
    /// # Errors
    /// See [`Endpoints::update`]; also [`ErrorKind::Invalid`] when the headers are kept but the URL
    /// changes, which could leak their values to the owner of the new one.
    pub async fn update_sealed(
        &self,
        id: i64,
        headers: Option<BTreeMap<String, String>>,
        change: impl FnOnce(&mut EndpointSettings) + Send,
    ) -> Result<Endpoint, Error> {
        let before = self.settings(&self.get(id).await?).await?;
        let mut after = EndpointSettings { headers: BTreeMap::new(), ..before.clone() };
        change(&mut after);
        after.headers.clone_from(&before.headers);

        let mut changes = after.values().changed_from(&before.values());
        if let Some(headers) = headers {
            changes.set("headers", json!(headers));
        }
        self.patch_sealed(id, &changes).await
    }

    /// Returns an endpoint's settings, including header values.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] when the master key that encrypted its headers is missing.
    pub async fn settings(&self, endpoint: &Endpoint) -> Result<EndpointSettings, Error> {
        EndpointSettings::of(&self.values(endpoint).await?)
    }

    /// Gives an endpoint a new secret and returns it. Requests are signed with both the old and the
    /// new secret for `overlap`, at most 30 days, so that the receiver has time to switch.
    /// An endpoint that was failing because its secret could not be decrypted resumes immediately.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the endpoint does not exist; [`ErrorKind::Invalid`] for an
    /// invalid secret or an overlap that is too long.
    pub async fn rotate_secret(
        &self,
        id: i64,
        overlap: Duration,
        secret: Option<&str>,
    ) -> Result<String, Error> {
        if overlap > OVERLAP_MAX {
            return Err(refused("overlap", "must be at most 30 days"));
        }

        let endpoint = self.get(id).await?;
        // The one signature would otherwise change to the secret in between, which may be lost.
        let is_rotating = endpoint.old_secret_expires_at.is_some();
        if is_rotating && endpoint.has_single_signature() && !overlap.is_zero() {
            return Err(refused("overlap", "the preset still signs with an earlier secret")
                .with_hint("wait until that has expired, or rotate without an overlap"));
        }

        let signing = if endpoint.public_key.is_some() { Signing::Ed25519 } else { Signing::Hmac };
        let new_secret = NewSecret::new(signing, secret, endpoint.values().text("preset"))?;
        let (_, secret_id) = self.admin.store.endpoint_numbers().await?;
        let put = new_secret.put(secret_id, overlap);

        let store = self.acting("endpoint.rotate", id);
        let keys = self.master_keys().await?;
        let is_failing = endpoint.state == crate::webhook::EndpointState::Failing;
        let lacked_key = is_failing && !self.can_decrypt(id).await?;

        if !store.rotate_secret(id, &endpoint.tenant, &put, keys).await? {
            return Err(not_found(id));
        }

        // A style is encrypted too, but an update restores it from the row, and fails if it would
        // lose a secret. That must not cost the caller the new secret, which is shown only now.
        if self.values(&endpoint).await.is_err() {
            _ = Box::pin(self.patch(id, &Values::new(&ENDPOINT_UPDATE))).await;
        }

        if lacked_key && self.can_decrypt(id).await? {
            self.enable(id).await?;
        }
        Ok(new_secret.shown)
    }

    /// Returns whether this process can decrypt an endpoint's secret and headers.
    async fn can_decrypt(&self, id: i64) -> Result<bool, Error> {
        let found = self.admin.store.endpoints_to_call(&[id], &self.webhooks).await?;
        Ok(found.get(&id).is_some_and(Result::is_ok))
    }

    /// Enables a disabled endpoint. Use [`Endpoints::resend`] to send the events that it missed.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the endpoint does not exist.
    pub async fn enable(&self, id: i64) -> Result<Endpoint, Error> {
        self.get(id).await?;
        let kind = self.admin.store.delivery_kind().await?;
        let store = self.acting("endpoint.enable", id);
        store.enable_endpoint(kind, id, self.tenant.as_deref()).await?;
        self.get(id).await
    }

    /// Disables an endpoint: it receives no more webhooks, and its waiting deliveries are
    /// discarded. Idempotent.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the endpoint does not exist; [`ErrorKind::Invalid`] for a
    /// reason over 16 MiB.
    pub async fn disable(&self, id: i64, reason: &str) -> Result<Endpoint, Error> {
        check_length("reason", reason, REASON_BYTES_MAX)?;
        self.get(id).await?;
        let reason = if reason.trim().is_empty() { "by a person" } else { reason };
        let reason = postrider_core::text::storable(reason);
        let store = self.acting("endpoint.disable", id);
        store.disable_endpoint(id, &reason, self.tenant.as_deref()).await?;
        self.get(id).await
    }

    /// Deletes an endpoint and its secrets, and discards its waiting deliveries. Its delivery
    /// history stays available until it expires.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the endpoint does not exist.
    pub async fn delete(&self, id: i64) -> Result<(), Error> {
        let endpoint = self.get(id).await?;
        let store = self.acting("endpoint.delete", id);
        store.delete_endpoint(id, self.tenant.as_deref()).await?;
        let error = "the endpoint was deleted";
        store.discard_deliveries(id, &endpoint.tenant, crate::EndReason::Deleted, error).await
    }

    /// Sends a signed test message immediately and returns the result. No event or delivery is
    /// created. If the receiver accepts it, a failing endpoint becomes healthy and its waiting
    /// deliveries are sent. A disabled endpoint can be tested, but stays disabled.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the endpoint does not exist; [`ErrorKind::Configuration`] when
    /// its secret cannot be decrypted.
    pub async fn test(&self, id: i64) -> Result<TestSent, Error> {
        self.get(id).await?;
        self.admin.note("endpoint.test", &format!("endpoint/{id}")).await?;

        let mut found = self.admin.store.endpoints_to_call(&[id], &self.webhooks).await?;
        let endpoint = found.remove(&id).ok_or_else(|| not_found(id))?;
        let endpoint = endpoint.map_err(|error| self.without_key_details(error))?;

        let data = serde_json::value::to_raw_value(&serde_json::json!({ "endpoint_id": id }));
        let data = data.map_err(|error| refused("data", &error.to_string()))?;
        let test = Uuid::new_v4().simple();
        let now = OffsetDateTime::now_utc();
        let content = Content::plain(format!("test_{test}"), TEST_TYPE, now, &data);

        let sent = self.webhooks.send(&endpoint, &content).await;
        let status = sent.called.as_ref().ok().map(|response| response.status);
        let delivered = status.is_some_and(|status| (200..300).contains(&status));
        if delivered {
            self.test_succeeded(id).await?;
        }

        let mut failure = sent.called.err().map(|failure| failure.to_string());
        let mut report = sent.report;
        if self.is_portal() {
            for_tenant::error(&mut failure);
            for_tenant::report(&mut report);
        }
        Ok(TestSent { delivered, status, failure, report })
    }

    /// Re-encrypts all stored secrets with the first master key, without downtime, and
    /// returns their number. The other keys can be removed afterwards.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] when a key needed for decryption is missing. Secrets that were
    /// already re-encrypted keep the new key.
    pub async fn rewrap(&self) -> Result<i64, Error> {
        let keys = self.master_keys().await?;
        let store = self.admin.store.acting("endpoint.rewrap", "endpoints");

        // Sink secrets use the same master keys.
        let mut wrapped = store.reseal_settings(keys).await?;
        loop {
            let (changed, has_more) = store.rewrap(keys).await?;
            wrapped += changed;
            if !has_more {
                return Ok(wrapped);
            }
        }
    }

    /// Validates settings and returns them as they would be stored, with the URL normalized.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for an invalid value or a blocked URL.
    pub fn check(&self, settings: &EndpointSettings) -> Result<EndpointSettings, Error> {
        EndpointSettings::of(&self.checked(None, settings.values())?)
    }
}

/// A newly generated or imported secret.
struct NewSecret {
    text: SecretText,
    shown: String,
    public_key: Option<String>,
}

impl NewSecret {
    /// Takes the secret from the settings of a new endpoint, or generates it.
    fn of(values: &Values) -> Result<Self, Error> {
        Self::new(values.typed("signing")?, values.get("secret").as_str(), values.text("preset"))
    }

    fn new(signing: Signing, secret: Option<&str>, preset: &str) -> Result<Self, Error> {
        let text = match secret {
            Some(text) => SecretText::read(text, preset)?,
            None if signing == Signing::Ed25519 => SecretText(SigningSecret::generate_ed25519()),
            None => SecretText(SigningSecret::generate_hmac()),
        };
        check_length("secret", &text.0, SECRET_BYTES_MAX)?;

        let public_key = text.key()?.public_key();
        if public_key.is_some() != (signing == Signing::Ed25519) {
            let message = "secret: does not match the signature scheme";
            return Err(Error::new(ErrorKind::Invalid, message).with_field("secret"));
        }

        let shown = public_key.clone().unwrap_or_else(|| text.0.to_string());
        Ok(Self { text, shown, public_key })
    }

    fn put(&self, id: i64, overlap: Duration) -> SecretPut<'_> {
        SecretPut { id, text: &self.text.0, public_key: self.public_key.clone(), overlap }
    }
}

/// Collects the values of a new endpoint.
fn new_values(
    tenant: &str,
    settings: &EndpointSettings,
    signing: Signing,
    secret: Option<&str>,
) -> Values {
    let mut values = settings.values();
    values.set("tenant", tenant);
    values.set("signing", json!(signing));
    values.set("secret", secret);
    values
}

pub(super) fn not_found(id: i64) -> Error {
    Error::new(ErrorKind::NotFound, format!("endpoint {id} does not exist"))
        .with_hint("see: postrider endpoints list")
}
