//! Endpoints: create, look at, change, rotate, test, disable, delete.
//!
//! How it fails: [`ErrorKind::NotFound`] for an endpoint that is not there or belongs to another
//! tenant; [`ErrorKind::Invalid`] before anything is stored. Invariants: a handle for one tenant
//! never shows or touches what is another's; a secret is told once.

use std::collections::BTreeMap;
use std::time::Duration;

use postrider_http_client::Target;
use postrider_webhook::SigningSecret;
use serde::Serialize;
use time::OffsetDateTime;
use uuid::Uuid;

use super::Admin;
use crate::model::page::{Page, check_limit};
use crate::model::request_key::RequestKey;
use crate::store::{EndpointChange, EndpointPut, SecretPut, Store};
use crate::webhook::{Content, Endpoint, EndpointSettings, Headers, Signing, Webhooks, refused};
use crate::{Error, ErrorKind};

/// How long two secrets sign at most.
const OVERLAP_MAX: Duration = Duration::from_secs(30 * 24 * 60 * 60);
/// The type of the message that a test sends.
const TEST_TYPE: &str = "postrider.endpoint.test";

/// The endpoints of all tenants, or of one. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Endpoints {
    pub(super) admin: Admin,
    pub(super) webhooks: Webhooks,
    tenant: Option<String>,
    of_portal_max: Option<i64>,
}

/// A new endpoint with its secret, which is never told again.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct EndpointCreated {
    /// The endpoint.
    #[serde(flatten)]
    pub endpoint: Endpoint,
    /// What the receiver verifies with: the secret, or the public key for ed25519.
    pub secret: String,
}

/// What a request that may be repeated came to.
#[derive(Debug, Clone)]
pub enum EndpointMade {
    /// It made the endpoint.
    Now(EndpointCreated),
    /// The same request made it before; its secret is not told again.
    Before(Endpoint),
}

/// What an endpoint is known by to whoever makes it: a name in a file, or a request.
struct MadeBy<'a> {
    file: Option<(&'a str, &'a str)>,
    request: Option<&'a RequestKey>,
}

/// What came back from a test.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct TestSent {
    /// Whether the receiver took it.
    pub delivered: bool,
    /// The status code, when there was an answer.
    pub status: Option<u16>,
    /// Why there was none.
    pub failure: Option<String>,
    /// What was sent and what came back.
    #[cfg_attr(feature = "openapi", schema(value_type = Option<serde_json::Value>))]
    pub report: Option<Box<serde_json::value::RawValue>>,
}

impl Admin {
    /// The endpoints of all tenants. `webhooks` says how to call them and how to seal their
    /// secrets.
    #[must_use]
    pub fn endpoints(&self, webhooks: &Webhooks) -> Endpoints {
        let (admin, webhooks) = (self.clone(), webhooks.clone());
        Endpoints { admin, webhooks, tenant: None, of_portal_max: None }
    }
}

impl Endpoints {
    /// The same for the endpoints of one tenant alone: those of others are not there. A handle for
    /// one tenant never becomes one for another.
    #[must_use]
    pub fn of_tenant(&self, tenant: impl Into<String>) -> Self {
        let tenant = self.tenant.clone().unwrap_or_else(|| tenant.into());
        Self { tenant: Some(tenant), ..self.clone() }
    }

    /// The same for a portal: through it a tenant has no more than `most` endpoints of its own
    /// making. Those that were made for it do not count.
    #[must_use]
    pub fn of_portal(&self, most: i64) -> Self {
        Self { of_portal_max: Some(most), ..self.clone() }
    }

    /// The store for a change of an endpoint.
    fn acting(&self, action: &'static str, id: i64) -> Store {
        self.admin.store.acting(action, format_args!("endpoint/{id}"))
    }

    /// Whether what belongs to a tenant is there for this handle.
    pub(super) fn may_see(&self, tenant: &str) -> bool {
        self.tenant.as_deref().is_none_or(|own| own == tenant)
    }

    /// Creates an endpoint of `tenant` with a secret of its own, or with one that was made
    /// elsewhere. It gets the events that are fanned out from then on.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a value that breaks a rule, a URL that may not be called, or a
    /// receiver that does not consent; [`ErrorKind::Configuration`] without a master key.
    pub async fn create(
        &self,
        tenant: &str,
        settings: &EndpointSettings,
        signing: Signing,
        secret: Option<&str>,
    ) -> Result<EndpointCreated, Error> {
        let (file, request) = (None, None);
        match self.create_for(tenant, settings, (signing, secret), MadeBy { file, request }).await?
        {
            EndpointMade::Now(created) => Ok(created),
            EndpointMade::Before(_) => Err(made_before()),
        }
    }

    /// The same for an endpoint that a file calls `name`: the file finds it again by that.
    ///
    /// # Errors
    /// As [`Endpoints::create`]; [`ErrorKind::Conflict`] when the file has made it already.
    pub async fn create_applied(
        &self,
        file: (&str, &str),
        tenant: &str,
        settings: &EndpointSettings,
        signing: Signing,
        secret: Option<&str>,
    ) -> Result<EndpointCreated, Error> {
        let (file, request) = (Some(file), None);
        match self.create_for(tenant, settings, (signing, secret), MadeBy { file, request }).await?
        {
            EndpointMade::Now(created) => Ok(created),
            EndpointMade::Before(_) => Err(made_before()),
        }
    }

    /// Creates an endpoint as [`Endpoints::create`] does, once for all requests under a key. A
    /// repetition within a day gets the endpoint that is there, without its secret.
    ///
    /// # Errors
    /// As [`Endpoints::create`], and [`ErrorKind::Conflict`] when the key was used for another
    /// request.
    pub async fn create_once(
        &self,
        tenant: &str,
        settings: &EndpointSettings,
        signing: Signing,
        secret: Option<&str>,
        key: &RequestKey,
    ) -> Result<EndpointMade, Error> {
        let (file, request) = (None, Some(key));
        self.create_for(tenant, settings, (signing, secret), MadeBy { file, request }).await
    }

    async fn create_for(
        &self,
        tenant: &str,
        settings: &EndpointSettings,
        (signing, secret): (Signing, Option<&str>),
        made_by: MadeBy<'_>,
    ) -> Result<EndpointMade, Error> {
        if !self.may_see(tenant) {
            return Err(refused("tenant", "is another's"));
        }
        self.webhooks.keys()?;
        let settings = self.check(settings)?;
        let made = Made::of(signing, secret)?;
        let consent = self.webhooks.consent(&settings.url).await?;
        let (id, secret_id) = self.admin.store.endpoint_numbers().await?;
        let store = self.admin.store.acting("endpoint.create", format_args!("endpoint/{id}"));
        store.set_up_endpoints().await?;
        let MadeBy { file, request } = made_by;
        let (settings, of_portal_max) = (&settings, self.of_portal_max);
        let put = EndpointPut { id, tenant, settings, consent, file, request, of_portal_max };
        let secret = made.put(secret_id, Duration::ZERO);
        if let Some(before) = store.put_endpoint(&put, &secret, &self.webhooks).await? {
            return Ok(EndpointMade::Before(self.get(before).await?));
        }
        let endpoint = self.get(id).await?;
        Ok(EndpointMade::Now(EndpointCreated { endpoint, secret: made.told }))
    }

    /// A page of endpoints, newest first; `before` is [`Page::next`] of the page before.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range.
    pub async fn list(&self, before: Option<i64>, limit: i64) -> Result<Page<Endpoint>, Error> {
        check_limit(limit)?;
        let items =
            self.admin.store.endpoints(self.tenant.as_deref(), None, before, limit + 1).await?;
        Ok(Page::new(items, limit, |endpoint| endpoint.id))
    }

    /// One endpoint.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none.
    pub async fn get(&self, id: i64) -> Result<Endpoint, Error> {
        let found = self.admin.store.endpoints(self.tenant.as_deref(), Some(id), None, 1).await?;
        found.into_iter().next().ok_or_else(|| missing(id))
    }

    /// Changes an endpoint: `change` gets what is set, the values of headers included. What waits
    /// for it goes to the new URL. What somebody else changes meanwhile stays, and a rate that the
    /// receiver allows is kept to.
    ///
    /// # Errors
    /// As [`Endpoints::create`], and [`ErrorKind::NotFound`] when there is none.
    pub async fn update(
        &self,
        id: i64,
        change: impl FnOnce(&mut EndpointSettings) + Send,
    ) -> Result<Endpoint, Error> {
        let before = self.settings(&self.get(id).await?).await?;
        let mut after = before.clone();
        change(&mut after);
        self.change(id, &before, &after, Headers::Read).await
    }

    /// Changes an endpoint as [`Endpoints::update`] does, for somebody who may not read the values
    /// of its headers: `change` gets none of them, and `headers` are all of them anew, or `None` to
    /// leave them as they are.
    ///
    /// # Errors
    /// As [`Endpoints::update`], and [`ErrorKind::Invalid`] when headers would be left as they are
    /// and the URL is that of another server: whoever has it could read them there.
    pub async fn update_sealed(
        &self,
        id: i64,
        headers: Option<BTreeMap<String, String>>,
        change: impl FnOnce(&mut EndpointSettings) + Send,
    ) -> Result<Endpoint, Error> {
        let before = self.settings(&self.get(id).await?).await?;
        let mut after = EndpointSettings { headers: BTreeMap::new(), ..before.clone() };
        change(&mut after);
        let known = if headers.is_some() { Headers::Given } else { Headers::Sealed };
        after.headers = headers.unwrap_or_else(|| before.headers.clone());
        self.change(id, &before, &after, known).await
    }

    async fn change(
        &self,
        id: i64,
        before: &EndpointSettings,
        after: &EndpointSettings,
        headers: Headers,
    ) -> Result<Endpoint, Error> {
        let after = &self.check(after)?;
        // Before the new server is asked whether it agrees; and again with what stands by then.
        headers.check(before, after, self.webhooks.client.guard())?;
        let consent = match after.url == before.url {
            true => None,
            false => self.webhooks.consent(&after.url).await?,
        };
        let change = EndpointChange { id, before, after, headers, consent };
        if !self.acting("endpoint.update", id).change_endpoint(&change, &self.webhooks).await? {
            return Err(missing(id));
        }
        self.get(id).await
    }

    /// What is set for an endpoint, the values of its headers included.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] when it has headers and their master key is not there.
    pub async fn settings(&self, endpoint: &Endpoint) -> Result<EndpointSettings, Error> {
        let headers = self.admin.store.endpoint_headers(endpoint.id, &self.webhooks).await?;
        Ok(EndpointSettings::of(endpoint, headers))
    }

    /// Gives an endpoint a new secret and returns it. Requests are signed with both for `overlap`,
    /// at most 30 days, so that the receiver can change over.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none; [`ErrorKind::Invalid`] for a secret that cannot
    /// be or an overlap that is too long.
    pub async fn rotate_secret(
        &self,
        id: i64,
        overlap: Duration,
        secret: Option<&str>,
    ) -> Result<String, Error> {
        if overlap > OVERLAP_MAX {
            return Err(refused("overlap", "is over 30 days"));
        }
        let endpoint = self.get(id).await?;
        let signing = if endpoint.public_key.is_some() { Signing::Ed25519 } else { Signing::Hmac };
        let made = Made::of(signing, secret)?;
        let (_, secret_id) = self.admin.store.endpoint_numbers().await?;
        let put = made.put(secret_id, overlap);
        let (store, keys) = (self.acting("endpoint.rotate", id), self.webhooks.keys()?);
        if !store.rotate_secret(id, &endpoint.tenant, &put, keys).await? {
            return Err(missing(id));
        }
        Ok(made.told)
    }

    /// Lets a disabled endpoint get webhooks again. What it missed can be sent with
    /// [`Endpoints::recover`].
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none.
    pub async fn enable(&self, id: i64) -> Result<Endpoint, Error> {
        self.get(id).await?;
        let kind = self.admin.store.delivery_kind().await?;
        let store = self.acting("endpoint.enable", id);
        store.enable_endpoint(kind, id, self.tenant.as_deref()).await?;
        self.get(id).await
    }

    /// Disables an endpoint: it gets nothing more, and what waits for it is discarded. Doing so
    /// twice changes nothing.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none.
    pub async fn disable(&self, id: i64, reason: &str) -> Result<Endpoint, Error> {
        self.get(id).await?;
        let reason = if reason.trim().is_empty() { "by a person" } else { reason };
        let reason = postrider_core::text::storable(reason);
        let store = self.acting("endpoint.disable", id);
        store.disable_endpoint(id, &reason, self.tenant.as_deref()).await?;
        self.get(id).await
    }

    /// Deletes an endpoint with its secrets, and discards what waits for it. Its deliveries can be
    /// looked at until their retention is over.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none.
    pub async fn delete(&self, id: i64) -> Result<(), Error> {
        let endpoint = self.get(id).await?;
        let store = self.acting("endpoint.delete", id);
        store.delete_endpoint(id, self.tenant.as_deref()).await?;
        let reason = "the endpoint was deleted";
        store.discard_deliveries(id, &endpoint.tenant, reason).await
    }

    /// Sends a signed test message at once and tells what came back. It is no event, and no
    /// delivery comes of it. Works for a disabled endpoint too.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none; [`ErrorKind::Configuration`] when its secret
    /// cannot be opened.
    pub async fn test(&self, id: i64) -> Result<TestSent, Error> {
        self.get(id).await?;
        self.admin.note("endpoint.test", &format!("endpoint/{id}")).await?;
        let mut found = self.admin.store.endpoints_to_call(&[id], &self.webhooks).await?;
        let endpoint = found.remove(&id).ok_or_else(|| missing(id))??;
        let data = serde_json::value::to_raw_value(&serde_json::json!({ "endpoint_id": id }));
        let data = data.map_err(|error| refused("data", &error.to_string()))?;
        let (test, now) = (Uuid::new_v4().simple(), OffsetDateTime::now_utc());
        let content = Content::plain(format!("test_{test}"), TEST_TYPE, now, &data);
        let sent = self.webhooks.send(&endpoint, &content).await;
        let status = sent.called.as_ref().ok().map(|answer| answer.status);
        Ok(TestSent {
            delivered: status.is_some_and(|status| (200..300).contains(&status)),
            status,
            failure: sent.called.err().map(|failure| failure.to_string()),
            report: sent.report,
        })
    }

    /// Seals every secret anew, those of sinks too, under the first master key, while everything
    /// runs on. Returns how many there were; the other keys can go then.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] when a key is missing that something is sealed under: what was
    /// wrapped before stays so.
    pub async fn rewrap(&self) -> Result<i64, Error> {
        let keys = self.webhooks.keys()?;
        let store = self.admin.store.acting("endpoint.rewrap", "endpoints");
        // Sinks have secrets under the same keys.
        let mut wrapped = store.reseal_settings(keys).await?;
        loop {
            let (changed, has_more) = store.rewrap(keys).await?;
            wrapped += changed;
            if !has_more {
                return Ok(wrapped);
            }
        }
    }

    /// The settings as they would be stored: with the URL as it will be called.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a value that breaks a rule or a URL that may not be called.
    pub fn check(&self, settings: &EndpointSettings) -> Result<EndpointSettings, Error> {
        settings.check()?;
        let guard = self.webhooks.client.guard();
        let target = Target::parse(&settings.url, guard)
            .map_err(|problem| refused("url", &problem.to_string()))?;
        Ok(EndpointSettings { url: target.as_str().to_owned(), ..settings.clone() })
    }
}

/// A secret that was just made or read.
struct Made {
    text: zeroize::Zeroizing<String>,
    told: String,
    public_key: Option<String>,
}

impl Made {
    fn of(signing: Signing, secret: Option<&str>) -> Result<Self, Error> {
        let refused = |problem: postrider_webhook::InvalidSecret| {
            Error::new(ErrorKind::Invalid, problem.to_string()).with_field("secret")
        };
        let text = match secret {
            Some(text) => postrider_webhook::canonical_secret(text).map_err(refused)?,
            None if signing == Signing::Ed25519 => SigningSecret::generate_ed25519(),
            None => SigningSecret::generate_hmac(),
        };
        let secret = SigningSecret::parse(&text).map_err(refused)?;
        let public_key = secret.public_key();
        if public_key.is_some() != (signing == Signing::Ed25519) {
            let message = "secret: it is of the other kind of signature";
            return Err(Error::new(ErrorKind::Invalid, message).with_field("secret"));
        }
        let told = public_key.clone().unwrap_or_else(|| text.to_string());
        Ok(Self { text, told, public_key })
    }

    fn put(&self, id: i64, overlap: Duration) -> SecretPut<'_> {
        SecretPut { id, text: &self.text, public_key: self.public_key.clone(), overlap }
    }
}

/// Only a request that may be repeated finds an endpoint that is there.
fn made_before() -> Error {
    Error::new(ErrorKind::Bug, "an endpoint was there before it was made")
}

fn missing(id: i64) -> Error {
    Error::new(ErrorKind::NotFound, format!("there is no endpoint {id}"))
        .with_hint("see: postrider endpoints list")
}
