//! The state shared by all handlers.
//!
//! Invariant: handlers get the admin handle only from a role extractor, so this module does not
//! export it.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock, PoisonError, RwLock};

use axum::http::request::Parts;
use axum::http::{HeaderMap, Request};
use postrider::admin::Admin;
use postrider::webhook::Webhooks;
use postrider::{Error, Observer};
use tokio::sync::watch;

use super::budget::ResponseBudget;
use super::concern_count::ConcernCount;
use super::hashing::{Keys, Purpose};
use super::identity::form_session;
use super::redaction::{RedactedAdmin, RedactedObserver};
use super::settings::Settings;
use super::throttle::Throttle;
use super::{BasePath, Databases, Logo, Oidc};

/// The state shared by all handlers. Cheap to clone.
#[derive(Clone)]
pub struct Web(Arc<Shared>);

struct Shared {
    admin: RedactedAdmin,
    webhooks: Webhooks,
    /// `None` for a user of the command line, and for an application's panel without the API.
    observer: Option<RedactedObserver>,
    keys: Keys,
    throttle: Throttle,
    budget: ResponseBudget,
    concern_count: ConcernCount,
    /// Whether a token has ever been created. This never reverts.
    is_closed: AtomicBool,
    stopping: watch::Receiver<bool>,
    settings: RwLock<Arc<Settings>>,
    base_path: RwLock<BasePath>,
    oidc: RwLock<Option<Oidc>>,
    logo: RwLock<Option<Logo>>,
    fleet: OnceLock<Databases>,
}

impl Web {
    pub(super) fn new(
        admin: Admin,
        keys: Keys,
        webhooks: Webhooks,
        observer: Option<Observer>,
        stopping: watch::Receiver<bool>,
        settings: Settings,
    ) -> Self {
        let admin = observer.iter().fold(admin, Admin::woken_by);
        let throttle = Throttle::default();
        let is_closed = AtomicBool::new(false);
        Self(Arc::new(Shared {
            admin: admin.into(),
            webhooks,
            observer: observer.map(RedactedObserver::new),
            keys,
            throttle,
            budget: ResponseBudget::default(),
            concern_count: ConcernCount::default(),
            is_closed,
            stopping,
            settings: RwLock::new(Arc::new(settings)),
            base_path: RwLock::default(),
            oidc: RwLock::default(),
            logo: RwLock::default(),
            fleet: OnceLock::new(),
        }))
    }

    /// Adds a fleet, before the first request.
    pub(super) fn with_fleet(self, fleet: Option<Databases>) -> Self {
        if let Some(fleet) = fleet {
            self.0.fleet.get_or_init(|| fleet);
        }
        self
    }

    pub(super) fn fleet(&self) -> Option<&Databases> {
        self.0.fleet.get()
    }

    /// Returns the main database's handle, for this crate's extractors. It shows no job's text.
    pub(super) fn admin(&self) -> &RedactedAdmin {
        &self.0.admin
    }

    /// Returns the current settings.
    pub fn settings(&self) -> Arc<Settings> {
        // The value is replaced in one step, so it is valid even if the lock is poisoned.
        Arc::clone(&self.0.settings.read().unwrap_or_else(PoisonError::into_inner))
    }

    /// Replaces the settings.
    pub fn set(&self, settings: Settings) {
        *self.0.settings.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(settings);
    }

    /// Returns the path under which a proxy publishes the panel and the API.
    pub(super) fn base_path(&self) -> BasePath {
        self.0.base_path.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Replaces the base path.
    pub fn set_base_path(&self, base_path: BasePath) {
        *self.0.base_path.write().unwrap_or_else(PoisonError::into_inner) = base_path;
    }

    /// Returns the sign-in with OpenID Connect, if it is configured.
    pub fn oidc(&self) -> Option<Oidc> {
        self.0.oidc.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Replaces the sign-in with OpenID Connect. Open sessions are not affected.
    pub fn set_oidc(&self, oidc: Option<Oidc>) {
        crate::oidc::warn_of_change(self.oidc().as_ref(), oidc.as_ref());
        *self.0.oidc.write().unwrap_or_else(PoisonError::into_inner) = oidc;
    }

    /// Returns the portal's logo, if it has one.
    pub fn logo(&self) -> Option<Logo> {
        self.0.logo.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Replaces the portal's logo.
    pub fn set_logo(&self, logo: Option<Logo>) {
        *self.0.logo.write().unwrap_or_else(PoisonError::into_inner) = logo;
    }

    /// Returns the webhook configuration.
    pub(super) fn webhooks(&self) -> &Webhooks {
        &self.0.webhooks
    }

    /// Returns the observer of this process's engine.
    pub(crate) fn observer(&self) -> &RedactedObserver {
        self.0.observer.as_ref().expect("only the requests of a server use its engine")
    }

    pub(super) fn keys(&self) -> &Keys {
        &self.0.keys
    }

    pub(super) fn throttle(&self) -> &Throttle {
        &self.0.throttle
    }

    pub(super) fn concern_count(&self) -> &ConcernCount {
        &self.0.concern_count
    }

    /// Returns the memory budget for pull responses.
    pub(crate) fn budget(&self) -> &ResponseBudget {
        &self.0.budget
    }

    /// Computes the hash under which a token is stored.
    pub(crate) fn token_hash(&self, token: &str) -> [u8; 32] {
        self.0.keys.hash(Purpose::Token, token)
    }

    /// Returns the value that forms in this request's session must send in their `csrf` field.
    pub fn csrf_token(&self, request: &Parts) -> String {
        self.0.keys.csrf_token(&form_session(request))
    }

    /// Returns [`Web::csrf_token`] for a request with these headers under the configured base path.
    pub fn form_proof(&self, headers: &HeaderMap) -> String {
        let (mut request, ()) = Request::new(()).into_parts();
        request.headers = headers.clone();
        request.extensions.insert(self.base_path());
        self.csrf_token(&request)
    }

    /// Returns the shutdown signal, which ends long responses.
    pub(crate) fn stopping(&self) -> watch::Receiver<bool> {
        self.0.stopping.clone()
    }

    /// Returns whether authentication is off: there is no identity provider, and no token has ever
    /// been created.
    pub(super) async fn is_open(&self) -> Result<bool, Error> {
        if self.0.is_closed.load(Ordering::Relaxed) || self.oidc().is_some() {
            return Ok(false);
        }

        let is_open = self.0.admin.access_is_open().await?;
        self.0.is_closed.store(!is_open, Ordering::Relaxed);
        Ok(is_open)
    }
}
